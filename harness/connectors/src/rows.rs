//! Turns records and JSON documents into rows.

use crate::limits::ROWS;
use aftermath_core::application::Row;
use aftermath_core::application::cells::{BYTE_ORDER_MARK, as_strict_json, from_element};
use aftermath_tables::decode;
use serde_json::value::RawValue;
use std::borrow::Cow;
use std::io;

pub use aftermath_core::application::cells::{
    VALUE, add_cell, add_column, from_text, text_of, unquoted,
};

/// What a program has written, as UTF-8 and without the byte order marks that some programs put
/// before the first line of each start. Such a mark would make one row differ from its copies.
pub fn decoded(bytes: &[u8]) -> Cow<'_, [u8]> {
    let bytes = decode::as_utf8(bytes);
    let mark = BYTE_ORDER_MARK.as_bytes();
    if !bytes.contains(&mark[0]) {
        return bytes;
    }
    let lines = bytes.split_inclusive(|byte| *byte == b'\n');
    lines.flat_map(|line| line.strip_prefix(mark).unwrap_or(line)).copied().collect()
}

/// One row for each line that is not blank. A last line without its end counts too. A carriage
/// return alone ends a line only in a text that has no line feed.
pub fn from_lines(bytes: &[u8]) -> io::Result<Vec<Row>> {
    let end = if bytes.contains(&b'\n') { b'\n' } else { b'\r' };
    let mut lines = Vec::new();
    let mut start = 0;
    for at in memchr::memchr_iter(end, bytes).chain([bytes.len()]) {
        let line = &bytes[std::mem::replace(&mut start, at + 1)..at];
        if !line.trim_ascii().is_empty() {
            lines.push(line.strip_suffix(b"\r").unwrap_or(line));
            ROWS.check(lines.len())?;
        }
    }
    Ok(lines.into_iter().map(from_text).collect())
}

/// The rows of a JSON array or of a sequence of JSON objects, however they are divided into lines.
/// Any other text has one row for each line.
pub fn from_document(bytes: &[u8]) -> io::Result<Vec<Row>> {
    let repaired = || from_json(as_strict_json(bytes).as_bytes());
    from_json(bytes).or_else(repaired).unwrap_or_else(|| from_lines(bytes))
}

/// `None` if the text is no such array or sequence.
fn from_json(bytes: &[u8]) -> Option<io::Result<Vec<Row>>> {
    let values = serde_json::Deserializer::from_slice(bytes).into_iter::<&RawValue>();
    let mut values: Vec<&RawValue> = values.take(ROWS.max + 1).collect::<Result<_, _>>().ok()?;
    if let [only] = values[..]
        && only.get().starts_with('[')
    {
        values = serde_json::from_str(only.get()).ok()?;
    } else if !values.iter().all(|value| value.get().starts_with('{')) {
        return None;
    }
    Some(from_elements(&values))
}

/// A row for each element of a JSON array.
pub fn from_elements(elements: &[&RawValue]) -> io::Result<Vec<Row>> {
    ROWS.check(elements.len())?;
    Ok(elements.iter().copied().map(from_element).collect())
}

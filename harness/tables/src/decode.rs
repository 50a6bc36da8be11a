//! A stream of bytes as UTF-8 text: unpacks gzip, and converts UTF-16 and lone carriage returns. A
//! binary format is named, with a way to convert it.

use crate::diagnostic::Problem;
use std::borrow::Cow;
use std::io::{self, Read};

/// Appends the next part of a text, which may end within a character. Returns `false` at the end.
pub(super) type Chunks = Box<dyn FnMut(&mut Vec<u8>) -> Result<bool, Problem>>;

/// Bytes that are read at once. A block of this size stays in the processor's cache.
pub(super) const CHUNK: usize = 128 << 10;

pub(super) const GZIP: &[u8] = b"\x1f\x8b";
pub(super) const PARQUET: &[u8] = b"PAR1\x15";

pub const NOT_UNICODE: &str = "the file is neither UTF-8 nor UTF-16 with a byte order mark";

pub(super) const SAVE_AS_UTF8: &str =
    "save the file as UTF-8; a spreadsheet calls that `CSV UTF-8`";

/// The first bytes of formats that are not read, with their names and a command that converts them.
const OTHER_FORMATS: [(&[u8], &str, &str); 8] = [
    (
        b"Obj\x01",
        "Avro",
        "avro-tools tojson FILE; then name a nullable field with its type: `value.long`",
    ),
    (b"ORC\x0a", "ORC", "orc-contents FILE"),
    (b"SQLite format 3\0", "an SQLite database", "sqlite3 -csv -header FILE 'select * from TABLE'"),
    (b"PK\x03\x04", "a ZIP archive or a spreadsheet", "unzip -p FILE; or save the sheet as CSV"),
    (b"\xd0\xcf\x11\xe0", "an Excel workbook", "save the sheet as CSV"),
    (b"\x28\xb5\x2f\xfd", "compressed with zstd", "zstd -dc FILE"),
    (b"\xfd7zXZ\0", "compressed with xz", "xz -dc FILE"),
    (b"BZh91AY&SY", "compressed with bzip2", "bzip2 -dc FILE"),
];

/// A text that is all in memory, converted if a byte order mark says that it is UTF-16. The mark
/// stays. Half a character becomes U+FFFD, because a file can be torn anywhere.
pub fn as_utf8(bytes: &[u8]) -> Cow<'_, [u8]> {
    match bytes {
        [0xff, 0xfe, ..] => Cow::Owned(String::from_utf16le_lossy(bytes).into_bytes()),
        [0xfe, 0xff, ..] => Cow::Owned(String::from_utf16be_lossy(bytes).into_bytes()),
        _ => Cow::Borrowed(bytes),
    }
}

/// With `has_rows`, the last line of UTF-16 gets a line end, so that it never counts as torn: rows
/// that were appended in UTF-8 read as one open line.
///
/// # Errors
/// If the start of the stream cannot be read, or is no text.
pub(super) fn chunks(stream: impl Read + 'static, has_rows: bool) -> Result<Chunks, Problem> {
    let mut stream: Box<dyn Read> = Box::new(stream);
    let mut failed: fn(io::Error) -> Problem = |error| Problem::new(error.to_string());
    let mut start = Vec::new();
    read(&mut stream, &mut start).map_err(failed)?;
    if start.starts_with(GZIP) {
        failed = |error| {
            let help = "check the file with `gzip -t`, or unpack it with `gzip -d`";
            Problem::new(format!("cannot unpack it: {error}")).help(help)
        };
        stream =
            gunzip(io::Cursor::new(std::mem::take(&mut start)).chain(stream)).map_err(failed)?;
        read(&mut stream, &mut start).map_err(failed)?;
    }
    if start.starts_with(PARQUET) {
        return Err(no_parquet());
    }
    if let Some((_, what, how)) = OTHER_FORMATS.iter().find(|(own, ..)| start.starts_with(own)) {
        let wrong = Problem::new(format!("the file is {what}, which is not read"));
        return Err(wrong.help(format!("convert it to CSV or JSON Lines: {how}")));
    }
    let unit: Option<fn([u8; 2]) -> u16> = match start[..] {
        [0xff, 0xfe, 0, 0, ..] | [0, ..] | [_, 0, ..] => return Err(not_unicode()),
        [0xff, 0xfe, ..] => Some(u16::from_le_bytes),
        [0xfe, 0xff, ..] => Some(u16::from_be_bytes),
        _ => None,
    };
    let bytes = after(start, Box::new(move |out| read(&mut stream, out).map_err(failed)));
    line_feeds(match unit {
        Some(unit) => utf16(bytes, unit, has_rows),
        None => bytes,
    })
}

fn read(stream: &mut dyn Read, out: &mut Vec<u8>) -> io::Result<bool> {
    Ok(stream.take(CHUNK as u64).read_to_end(out)? > 0)
}

/// Puts back what was read ahead.
fn after(mut start: Vec<u8>, mut rest: Chunks) -> Chunks {
    Box::new(move |out| {
        let has_start = !start.is_empty();
        out.append(&mut start);
        Ok(has_start || rest(out)?)
    })
}

fn not_unicode() -> Problem {
    Problem::new(NOT_UNICODE).help(SAVE_AS_UTF8)
}

fn no_parquet() -> Problem {
    if cfg!(feature = "parquet") {
        let wrong = Problem::new("Parquet cannot be read from a pipe or from gzip");
        return wrong.help("save it as a plain file, and name that");
    }
    let help = "build aftermath with `--features parquet`, or convert the file: \
                duckdb -csv -c \"from 'FILE'\"";
    Problem::new("the file is Parquet, which this build does not read").help(help)
}

fn utf16(mut bytes: Chunks, unit: fn([u8; 2]) -> u16, has_rows: bool) -> Chunks {
    let mut rest = Vec::new();
    let mut is_line_open = false;
    Box::new(move |out| {
        if !bytes(&mut rest)? {
            out.extend(std::mem::take(&mut is_line_open).then_some(b'\n'));
            return if rest.is_empty() { Ok(false) } else { Err(not_unicode()) };
        }
        let mut units: Vec<u16> = rest.as_chunks().0.iter().copied().map(unit).collect();
        // The second half of a surrogate pair is in the next chunk.
        units.pop_if(|last| (0xd800..0xdc00).contains(last));
        rest.drain(..2 * units.len());
        is_line_open = has_rows && units.last() != Some(&u16::from(b'\n'));
        out.extend(String::from_utf16(&units).map_err(|_| not_unicode())?.into_bytes());
        Ok(true)
    })
}

/// Spreadsheets on macOS can end lines with a carriage return alone.
fn line_feeds(mut text: Chunks) -> Result<Chunks, Problem> {
    let mut start = Vec::new();
    text(&mut start)?;
    let before_last = &start[..start.len().saturating_sub(1)];
    let has_only_returns = !start.contains(&b'\n') && before_last.contains(&b'\r');
    let mut text = after(start, text);
    if !has_only_returns {
        return Ok(text);
    }
    Ok(Box::new(move |out| {
        let from = out.len();
        let has_more = text(out)?;
        out[from..].iter_mut().filter(|byte| **byte == b'\r').for_each(|byte| *byte = b'\n');
        Ok(has_more)
    }))
}

#[cfg(feature = "gzip")]
fn gunzip(stream: impl Read + 'static) -> io::Result<Box<dyn Read>> {
    Ok(Box::new(flate2::read::MultiGzDecoder::new(stream)))
}

#[cfg(not(feature = "gzip"))]
fn gunzip(_: impl Read) -> io::Result<Box<dyn Read>> {
    Err(io::Error::other("the package `aftermath-sim` reads no gzip"))
}

//! The syntax of CSV: its parser, where the fields of a row are, and quotes that are not closed.

use crate::diagnostic::Problem;
use memchr::memchr;
use std::ops::Range;

pub fn reader(text: &str, separator: u8) -> csv::Reader<&[u8]> {
    let mut builder = csv::ReaderBuilder::new();
    builder.delimiter(separator).has_headers(false).flexible(true).from_reader(text.as_bytes())
}

/// The spans of the fields of the row at `start`.
pub fn fields(text: &str, start: usize, separator: u8) -> impl Iterator<Item = Range<usize>> {
    let (text, mut next) = (text.as_bytes(), Some(start));
    std::iter::from_fn(move || {
        let from = next.take()?;
        let (mut quoted, mut closed) = (false, None);
        for (at, byte) in (from..).zip(&text[from..]) {
            match *byte {
                b'"' if quoted => (quoted, closed) = (false, Some(at + 1)),
                // A quote behind the closing one opens the field again: two stand for one. Any other
                // quote within a field is a character like any other.
                b'"' if at == from || closed == Some(at) => quoted = true,
                byte if !quoted && [separator, b'\n', b'\r'].contains(&byte) => {
                    next = (byte == separator).then_some(at + 1);
                    return Some(from..at);
                }
                _ => {}
            }
        }
        Some(from..text.len())
    })
}

/// A field of the row whose quote is not closed at its end, so that it has taken in the rows below.
pub fn unclosed(text: &str, row: Range<usize>, separator: u8) -> Option<Range<usize>> {
    // Only a row of several lines and the last one of the text can have taken in others.
    let before_last = &text.as_bytes()[row.start..row.end.saturating_sub(1).max(row.start)];
    if row.end < text.len() && memchr(b'\n', before_last).is_none() {
        return None;
    }
    fields(text, row.start, separator).find(|field| {
        let Some(text) = text[field.clone()].strip_prefix('"') else { return false };
        let text = text.replace("\"\"", "");
        let text = text.trim_end_matches([' ', '\t']);
        text.find('"').is_none_or(|end| end + 1 < text.len() && text.contains('\n'))
    })
}

pub fn problem() -> Problem {
    let help = "close it at the end of the field; escape a quote inside a field as `\"\"`";
    Problem::new("unclosed quote").help(help)
}

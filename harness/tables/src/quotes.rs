//! The syntax of CSV: its parser, where the fields of a row are, and quotes that cannot be trusted.

use crate::diagnostic::Problem;
use crate::meaning::number;
use memchr::memchr;
use std::ops::Range;

/// How a file quotes its fields.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Quotes {
    /// Within quotes, `""` is a quote.
    #[default]
    Standard,
    /// So is `\"`, as Spark writes it.
    Backslash,
    /// A quote is a character like any other, as in the output of `sqlite3` and `mysql -B`.
    None,
}

pub fn reader(text: &str, separator: u8, quotes: Quotes) -> csv::Reader<&[u8]> {
    let mut builder = csv::ReaderBuilder::new();
    builder.quoting(quotes != Quotes::None).escape((quotes == Quotes::Backslash).then_some(b'\\'));
    builder.delimiter(separator).has_headers(false).flexible(true).from_reader(text.as_bytes())
}

/// The spans of the fields of the row at `start`.
pub fn fields(
    text: &str,
    start: usize,
    separator: u8,
    quotes: Quotes,
) -> impl Iterator<Item = Range<usize>> {
    let text = text.as_bytes();
    let mut next = Some(start);
    std::iter::from_fn(move || {
        let from = next.take()?;
        let mut quoted = false;
        let mut closed = None;
        let mut is_escaped = false;
        for (at, byte) in (from..).zip(&text[from..]) {
            match *byte {
                _ if is_escaped => is_escaped = false,
                b'\\' if quoted && quotes == Quotes::Backslash => is_escaped = true,
                b'"' if quotes == Quotes::None => {}
                b'"' if quoted => {
                    quoted = false;
                    closed = Some(at + 1);
                }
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
pub fn unclosed(
    text: &str,
    row: Range<usize>,
    separator: u8,
    quotes: Quotes,
) -> Option<Range<usize>> {
    // Only a row of several lines and the last one of the text can have taken in others.
    let before_last = &text.as_bytes()[row.start..row.end.saturating_sub(1).max(row.start)];
    if quotes == Quotes::None || row.end < text.len() && memchr(b'\n', before_last).is_none() {
        return None;
    }
    fields(text, row.start, separator, quotes).find(|field| {
        inside(&text[field.clone()], quotes).is_some_and(|text| {
            text.find('"').is_none_or(|end| end + 1 < text.len() && text.contains('\n'))
        })
    })
}

/// What follows the opening quote of a field, without the quotes that it escapes.
fn inside(field: &str, quotes: Quotes) -> Option<String> {
    let mut text = field.strip_prefix('"')?.trim_end_matches([' ', '\t']).to_string();
    if quotes == Quotes::Backslash {
        text = text.replace("\\\\", "").replace("\\\"", "");
    }
    Some(text.replace("\"\"", ""))
}

/// The text of a field with backslashes. Unlike the parser, it keeps one that escapes nothing.
pub fn unescaped(field: &str) -> String {
    let Some(inner) = field.strip_prefix('"') else { return field.to_string() };
    let mut text = String::new();
    let mut all = inner.chars().peekable();
    while let Some(next) = all.next() {
        text.extend(match next {
            '\\' => all.next_if(|escaped| matches!(escaped, '"' | '\\')).or(Some('\\')),
            '"' => all.next_if_eq(&'"'),
            other => Some(other),
        });
    }
    text
}

/// Whether the quotes of the first row in a text are right only if a backslash escapes them.
pub fn needs_backslash(text: &str, separator: u8) -> bool {
    let is_right = |quotes| {
        let mut quoted =
            fields(text, 0, separator, quotes).filter_map(|it| inside(&text[it], quotes));
        quoted.all(|text| text.find('"').is_some_and(|end| end + 1 == text.len()))
    };
    memchr(b'\\', text.as_bytes()).is_some()
        && !is_right(Quotes::Standard)
        && is_right(Quotes::Backslash)
}

/// The field with line breaks, if each line of the row would be a row like the first without quotes.
pub fn swallowing(
    text: &str,
    row: Range<usize>,
    separator: u8,
    columns: usize,
) -> Option<Range<usize>> {
    let lines = text[row.clone()].trim_end_matches(['\r', '\n']);
    let (first, others) = lines.split_at(memchr(b'\n', lines.as_bytes())?);
    let cells = |line| str::split(line, char::from(separator)).map(str::trim);
    let is_row = |line| {
        let mut pairs = cells(first).zip(cells(line));
        cells(line).count() == columns
            && !line.is_empty()
            && pairs.all(|(model, cell)| {
                number(model).is_none() || cell.is_empty() || number(cell).is_some()
            })
    };
    let mut fields = fields(text, row.start, separator, Quotes::Standard);
    (is_row(first) && others[1..].lines().all(is_row))
        .then(|| fields.find(|field| text[field.clone()].contains('\n')))?
}

/// `is_guessed`: the user can say how fields are quoted.
pub fn problem(is_guessed: bool) -> Problem {
    let help = "close it at the end of the field; escape a quote inside a field as `\"\"`";
    let option = if is_guessed { "; if no field is quoted, pass `--quotes none`" } else { "" };
    Problem::new("unclosed quote").help(format!("{help}{option}"))
}

//! Recorded streams: CSV files whose header and every field are checked.

use super::diagnostic::{Diagnostic, Source, utf8, whole};
use super::sections::TUPLES_MAX;
use crate::scenario::config::Recording;
use aftermath_record::words::plural;
use aftermath_systems::pipelines::{Column, ColumnType};
use aftermath_systems::protocol::{Field, Symbol};
use chrono::NaiveDateTime;
use std::collections::BTreeMap;
use std::io::Read;
use std::ops::Range;
use std::path::Path;

/// A wrong file is wrong in every row: the first mistakes say it.
const MISTAKES_MAX: usize = 10;
/// Larger files are refused: everything is held in memory.
const FILE_MAX: u64 = 256 << 20;

/// Why a recorded stream cannot be had.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReadError {
    /// The file cannot be opened or read.
    File(String),
    /// Its header or rows are wrong.
    Data(Vec<Diagnostic>),
}

/// Reads the first `take` rows, or all.
///
/// # Errors
/// The first mistakes in the file, each with line and column.
pub fn read(path: &Path, columns: &[Column], take: Option<u64>) -> Result<Recording, ReadError> {
    let bytes = read_file(path, FILE_MAX).map_err(ReadError::File)?;
    let file = path.display().to_string();
    let text = utf8(&file, &bytes).map_err(ReadError::Data)?;
    parse(&file, text, columns, take).map_err(ReadError::Data)
}

/// The content of a file that is not too large.
pub(crate) fn read_file(path: &Path, max: u64) -> Result<Vec<u8>, String> {
    match std::fs::File::open(path) {
        Ok(_) if path.is_dir() => Err("it is a directory".to_string()),
        // The length that the system names may be wrong (pipes, devices), so it is not asked.
        Ok(file) => read_all(file, max),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
            Err("there is no such file".to_string())
        }
        Err(error) => Err(error.to_string()),
    }
}

/// All bytes of a stream that is not too long.
pub(crate) fn read_all(stream: impl Read, max: u64) -> Result<Vec<u8>, String> {
    let mut bytes = Vec::new();
    match stream.take(max + 1).read_to_end(&mut bytes) {
        Ok(_) if bytes.len() as u64 > max => Err(format!("it is larger than {} MiB", max >> 20)),
        Ok(_) => Ok(bytes),
        Err(error) => Err(error.to_string()),
    }
}

fn parse(
    file: &str,
    text: &str,
    columns: &[Column],
    take: Option<u64>,
) -> Result<Recording, Vec<Diagnostic>> {
    let text = text.strip_prefix('\u{feff}').unwrap_or(text);
    let source = Source { file, text };
    let names: Vec<&str> = columns.iter().map(|column| column.name).collect();
    let expected = || format!("the header must be {}", names.join(","));
    let mut reader =
        csv::ReaderBuilder::new().has_headers(false).flexible(true).from_reader(text.as_bytes());
    let mut rows = reader.records();
    let record_error = |error: csv::Error| {
        let at = error.position().map_or(0, |p| index(p.byte()));
        source.at(at..at, format!("not CSV: {error}"))
    };
    match rows.next() {
        None => {
            let mut empty = whole(file, "the recorded stream is empty");
            empty.help = Some(expected());
            return Err(vec![empty]);
        }
        Some(Err(error)) => return Err(vec![record_error(error)]),
        Some(Ok(header)) => {
            if let Some(mut wrong) = check_header(&source, &header, &names) {
                wrong.help = Some(expected());
                return Err(vec![wrong]);
            }
        }
    }
    let mut recording = Recording::default();
    let mut symbols = BTreeMap::new();
    let mut mistakes = Vec::new();
    let take = take.map_or(usize::MAX, index);
    for row in rows.take(take) {
        if mistakes.len() >= MISTAKES_MAX {
            break;
        }
        if recording.rows.len() as u64 >= TUPLES_MAX {
            let mut long =
                whole(file, format!("the recorded stream has more than {TUPLES_MAX} rows"));
            long.help = Some(format!("write take = {TUPLES_MAX} or less next to `recorded`"));
            return Err(vec![long]);
        }
        let row = match row {
            Ok(row) => row,
            Err(error) => {
                mistakes.push(record_error(error));
                break;
            }
        };
        if row.len() != columns.len() {
            let spans = fields(text, start(text, &row), b',');
            let span = match spans.get(columns.len()) {
                Some(extra) => extra.clone(),
                None => spans.last().map_or(0..0, |last| last.end..last.end),
            };
            let message =
                format!("{} expected, found {}", plural(columns.len() as u64, "column"), row.len());
            mistakes.push(source.at(span, message));
            continue;
        }
        let mut record = Vec::with_capacity(columns.len());
        for (number, (column, value)) in columns.iter().zip(&row).enumerate() {
            match field(column.kind, value, &mut symbols, &mut recording.symbols) {
                Ok(field) => record.push(field),
                Err(why) => {
                    let spans = fields(text, start(text, &row), b',');
                    let span = spans.get(number).cloned().unwrap_or(0..0);
                    mistakes.push(source.at(span, format!("column `{}`: {why}", column.name)));
                }
            }
        }
        recording.rows.push(record);
    }
    mistakes.truncate(MISTAKES_MAX);
    if !mistakes.is_empty() {
        return Err(mistakes);
    }
    if recording.rows.is_empty() {
        return Err(vec![whole(file, "the recorded stream has a header but no rows")]);
    }
    Ok(recording)
}

fn check_header(source: &Source, header: &csv::StringRecord, names: &[&str]) -> Option<Diagnostic> {
    let spans = fields(source.text, start(source.text, header), b',');
    let at = |number: usize| match spans.get(number) {
        Some(span) => span.clone(),
        None => spans.last().map_or(0..0, |last| last.end..last.end),
    };
    for (number, name) in names.iter().enumerate() {
        let message = match header.get(number) {
            Some(found) if found == *name => continue,
            Some(found) => format!("column {} must be `{name}`, not `{found}`", number + 1),
            None => format!("column `{name}` is missing"),
        };
        return Some(source.at(at(number), message));
    }
    let extra = header.get(names.len())?;
    Some(source.at(at(names.len()), format!("unknown column `{extra}`")))
}

fn field(
    kind: ColumnType,
    value: &str,
    known: &mut BTreeMap<String, u32>,
    symbols: &mut Vec<String>,
) -> Result<Field, String> {
    match kind {
        ColumnType::Integer => {
            let number = value.parse::<i64>();
            number.map(Field::Integer).map_err(|_| format!("`{value}` is not a whole number"))
        }
        ColumnType::Minute => minute(value)
            .map(Field::Integer)
            .ok_or_else(|| format!("`{value}` is not a timestamp of the form YYYY-MM-DDTHH:MM")),
        ColumnType::Text => {
            if let Some(number) = known.get(value) {
                return Ok(Field::Text(Symbol(*number)));
            }
            let number = u32::try_from(symbols.len()).map_err(|_| "too many distinct strings")?;
            known.insert(value.to_string(), number);
            symbols.push(value.to_string());
            Ok(Field::Text(Symbol(number)))
        }
    }
}

/// Minutes from 1970-01-01T00:00 to an instant `YYYY-MM-DDTHH:MM`, without a zone.
fn minute(text: &str) -> Option<i64> {
    const FORM: &str = "%Y-%m-%dT%H:%M";
    let instant = NaiveDateTime::parse_from_str(text, FORM).ok()?;
    // The parser also takes numbers without their leading zeros.
    let is_exact = instant.format(FORM).to_string() == text;
    is_exact.then(|| instant.and_utc().timestamp() / 60)
}

/// Where a record starts: the reader's position may be before blank lines that it skips.
pub(crate) fn start(text: &str, row: &csv::StringRecord) -> usize {
    let at = row.position().map_or(0, |p| index(p.byte())).min(text.len());
    let blank = text.as_bytes()[at..].iter().take_while(|b| matches!(b, b'\n' | b'\r')).count();
    at + blank
}

/// The spans of the fields of the record at `start`: only needed to point at a mistake.
pub(super) fn fields(text: &str, start: usize, separator: u8) -> Vec<Range<usize>> {
    let mut spans = Vec::new();
    let (mut from, mut quoted, mut closed) = (start, false, None);
    for (at, byte) in text.bytes().enumerate().skip(start) {
        match byte {
            b'"' if quoted => (quoted, closed) = (false, Some(at + 1)),
            // A quote behind the closing one opens the field again: two stand for one. Any other
            // quote within a field is a character like any other.
            b'"' if at == from || closed == Some(at) => quoted = true,
            _ if byte == separator && !quoted => {
                spans.push(from..at);
                from = at + 1;
            }
            b'\n' | b'\r' if !quoted => {
                spans.push(from..at);
                return spans;
            }
            _ => {}
        }
    }
    spans.push(from.min(text.len())..text.len());
    spans
}

fn index(number: u64) -> usize {
    usize::try_from(number).unwrap_or(usize::MAX)
}

//! Recorded streams with the fixed, typed columns of a pipeline.

use crate::TUPLES_MAX;
use crate::symbols::{self, Symbols};
use aftermath_core::hash::TraceHash;
use aftermath_systems::pipelines::{Column, ColumnType};
use aftermath_systems::protocol::{Field, Symbol};
use aftermath_tables::clock::EPOCH;
use aftermath_tables::diagnostic::{Diagnostic, Problem, whole};
use aftermath_tables::files::Unread;
use aftermath_tables::{Layout, Row, meaning};
use jiff::civil::DateTime;
use std::hash::Hash;
use std::path::{Path, PathBuf};

/// A wrong file is wrong in every row: the first problems say it.
const PROBLEMS_MAX: usize = 10;

/// The rows of a recorded stream.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recording {
    /// The file it was read from.
    pub file: PathBuf,
    /// The rows, in file order.
    pub rows: Vec<Vec<Field>>,
    /// Text of each symbol, by number.
    pub symbols: Vec<String>,
    /// What may not be read as the user means it.
    pub warnings: Vec<String>,
}

/// Takes the rows of a recording, or its absence, into a hash, but not where they were read from.
pub fn hash(recording: Option<&Recording>, hasher: &mut TraceHash) {
    recording.map(|read| (&read.rows, &read.symbols)).hash(hasher);
}

/// Why a recorded stream cannot be had.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReadError {
    /// The file cannot be opened or read.
    File(String),
    /// Its header or rows are wrong.
    Data(Vec<Diagnostic>),
}

impl From<Unread> for ReadError {
    fn from(unread: Unread) -> ReadError {
        match unread {
            Unread::File(error) => ReadError::File(error.message),
            Unread::Content(error) => ReadError::Data(vec![error]),
        }
    }
}

/// Reads the first `take` rows, or all.
///
/// # Errors
/// The first problems in the file, each with line and column.
pub fn read(path: &Path, columns: &[Column], take: Option<u64>) -> Result<Recording, ReadError> {
    let names: Vec<&str> = columns.iter().map(|column| column.name).collect();
    let header = format!("the header must be {}", names.join(","));
    let refused = |message: &str, help: Option<String>| {
        let wrong = whole(&path.display().to_string(), format!("the recorded stream {message}"));
        Err(ReadError::Data(vec![Diagnostic { help, ..wrong }]))
    };
    let mut rows = Vec::new();
    let mut symbols = Symbols::default();
    let mut problems = Vec::new();
    let mut left = take.unwrap_or(TUPLES_MAX + 1);
    let mut is_empty = true;
    let tables = aftermath_tables::tables(path, Layout::new(names[0], &[]))?;
    let mut warnings = tables.notes().to_vec();
    for table in tables {
        let table = table?;
        is_empty = false;
        if let Some(name) = names.iter().find(|name| table.head.count(name) != 1) {
            let how = if table.head.count(name) == 0 { "missing" } else { "named twice" };
            let wrong = Problem::new(format!("column `{name}` is {how}"))
                .help(table.head.doubt().unwrap_or(header));
            return Err(ReadError::Data(vec![table.head.at(wrong)]));
        }
        let read = table.rows(&names, &mut |row| {
            match row {
                Ok(row) => rows.push(fields(row, columns, &mut symbols, &mut problems)),
                Err(error) => problems.push(error()),
            }
            left = left.saturating_sub(1);
            left > 0 && problems.len() < PROBLEMS_MAX
        });
        problems.extend(read.err());
        if left == 0 || !problems.is_empty() {
            break;
        }
    }
    problems.truncate(PROBLEMS_MAX);
    if !problems.is_empty() {
        Err(ReadError::Data(problems))
    } else if is_empty {
        refused("is empty", Some(header))
    } else if rows.is_empty() {
        refused("has a header but no rows", None)
    } else if rows.len() as u64 > TUPLES_MAX {
        let help = format!("write take = {TUPLES_MAX} or less next to `recorded`");
        refused(&format!("has more than {TUPLES_MAX} rows"), Some(help))
    } else {
        let symbols = symbols.into_list();
        warnings.extend(symbols::warnings(&symbols));
        Ok(Recording { rows, warnings, symbols, ..Recording::default() })
    }
}

fn fields(
    row: &Row,
    columns: &[Column],
    symbols: &mut Symbols,
    problems: &mut Vec<Diagnostic>,
) -> Vec<Field> {
    let mut fields = Vec::with_capacity(columns.len());
    for (nth, column) in columns.iter().enumerate() {
        match field(column.kind, row.cell(nth), symbols) {
            Ok(field) => fields.push(field),
            Err(wrong) => problems.push(row.wrong(nth, wrong)),
        }
    }
    fields
}

fn field(kind: ColumnType, value: &str, symbols: &mut Symbols) -> Result<Field, Problem> {
    let is_not = |what: &str| Problem::new(format!("`{value}` is not {what}"));
    match kind {
        ColumnType::Integer => meaning::number(value)
            .as_deref()
            .unwrap_or(value)
            .parse()
            .map(Field::Integer)
            .map_err(|_| is_not("a whole number")),
        ColumnType::Minute => minute(value)
            .map(Field::Integer)
            .ok_or_else(|| is_not("a timestamp of the form YYYY-MM-DDTHH:MM")),
        ColumnType::Text => Ok(Field::Text(Symbol(symbols.number(value)?))),
    }
}

/// Minutes from 1970-01-01T00:00 to an instant `YYYY-MM-DDTHH:MM`, without a zone.
fn minute(text: &str) -> Option<i64> {
    const FORM: &str = "%Y-%m-%dT%H:%M";
    let instant = DateTime::strptime(FORM, text).ok()?;
    // The parser also takes numbers without their leading zeros.
    let is_exact = instant.strftime(FORM).to_string() == text;
    is_exact.then(|| instant.duration_since(EPOCH).as_mins())
}

//! Outputs that a system left in a file: CSV with a header, or one JSON object a line.

use crate::scenario::diagnostic::{Diagnostic, Mistake, list, nearest, whole};
use crate::scenario::events::clock::{Clock, Stamp};
use crate::scenario::events::number;
use crate::scenario::table::{Row, Table, meaning};

/// Everything is held in memory, and lines are numbered with 32 bits.
pub const FILE_MAX: u64 = 4 << 30;

/// The names of the columns that are compared.
pub struct Columns {
    /// Together they name an output.
    pub id: Vec<String>,
    /// None: only ids are compared.
    pub value: Vec<String>,
    /// Gives the order of outputs; in a file without it they are in the order of its lines.
    pub time: String,
    /// Whether a value that cannot be read counts as plain text.
    pub is_lenient: bool,
}

/// Letters of an id or a value in the evidence; the list of all differences has them whole.
const SHOWN_MAX: usize = 80;

/// Stands between the parts of an id or a value. A comma would make ("x, y", "z") the same as
/// ("x", "y, z").
pub(super) const BETWEEN: &str = "\u{1f}";

/// One output of a file.
pub struct Output {
    /// Its parts stand between separators that no text has; `shown` writes it for people.
    pub id: Box<str>,
    pub value: Box<str>,
    pub line: u32,
    /// The number of its file in a folder.
    pub part: u32,
    /// Only the order matters, so a number may have any unit.
    time: i128,
}

/// An id or a value as people read it.
pub fn shown(text: &str) -> String {
    text.replace(BETWEEN, ", ")
}

/// The same, cut where a line of evidence would have no end.
pub fn shortened(text: &str) -> String {
    let text = shown(text);
    match text.char_indices().nth(SHOWN_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text,
    }
}

/// # Errors
/// When there is no such column. `option` is what names another one, with `NAME` for its name,
/// and `all` the option that names the columns of a file without a header.
pub fn need(table: &Table, column: &str, option: &str, all: &str) -> Result<(), Diagnostic> {
    let names: Vec<&str> = table.names.iter().map(String::as_str).collect();
    match names.iter().filter(|name| **name == column).count() {
        // An empty file has no outputs.
        0 if table.names.is_empty() || table.has(column) => return Ok(()),
        0 => {}
        1 => return Ok(()),
        _ => {
            let wrong = whole(table.source.file, format!("several columns are called `{column}`"));
            return Err(with_help(wrong, "rename all but one"));
        }
    }
    let text = table.source.text;
    let at = table.begin;
    let end = text[at..].find(['\r', '\n']).map_or(text.len(), |end| at + end);
    let mut wrong = table.source.at(at..end, format!("there is no column `{column}`"));
    if table.lacks_header() {
        wrong.message += ": the file has no header";
        let help = format!(
            "name its columns, such as `{all} id,value`; read JSON in a column with a path, such as `value.amount`"
        );
        return Err(with_help(wrong, &help));
    }
    wrong.notes.push(format!("the first line names the columns {}", list(&names)));
    let near = nearest(column, names.into_iter()).unwrap_or("NAME");
    Err(with_help(wrong, &format!("choose one with `{}`", option.replace("NAME", near))))
}

/// The outputs, in the order of arrival.
///
/// # Errors
/// The first mistake in the file.
pub fn outputs(tables: &[Table], columns: &Columns) -> Result<Vec<Output>, Diagnostic> {
    let mut outputs = Vec::new();
    for (part, table) in (0..).zip(tables) {
        add(table, part, columns, &mut outputs)?;
    }
    outputs.sort_by_key(|output| output.time);
    Ok(outputs)
}

fn add(
    table: &Table,
    part: u32,
    columns: &Columns,
    outputs: &mut Vec<Output>,
) -> Result<(), Diagnostic> {
    let has_time = table.names.contains(&columns.time)
        || (columns.time.contains('.') && table.has(&columns.time));
    let time = has_time.then_some(&columns.time);
    let names = columns.id.iter().chain(&columns.value).chain(time);
    let names: Vec<&str> = names.map(String::as_str).collect();
    let (ids, values) = (columns.id.len(), columns.id.len() + columns.value.len());
    let (mut clock, mut first) = (Clock::default(), None);
    let has_commas = table.shows_decimal_commas();
    let mut output = |row: &Row| {
        if let Some(empty) = row.cells[..ids].iter().position(String::is_empty) {
            let wrong = Mistake::new("the cell is empty");
            return Err((empty, wrong.help("fill it in, or delete the line")));
        }
        let value = |nth: usize| match value(&row.cells[nth], table.separator, has_commas) {
            Err(_) if columns.is_lenient => Ok(row.cells[nth].clone()),
            value => value.map_err(|wrong| (nth, wrong)),
        };
        let value = (ids..values).map(value).collect::<Result<Vec<String>, _>>()?;
        let time = match row.cells.get(values) {
            None => Stamp::Number(0),
            Some(time) => {
                let at = clock.read(time).and_then(|at| at.like(first));
                *first.insert(at.map_err(|wrong| (values, wrong))?)
            }
        };
        let (Stamp::Date(time) | Stamp::Number(time)) = time;
        let id = row.cells[..ids].join(BETWEEN).into();
        Ok(Output { id, value: value.join(BETWEEN).into(), line: row.line, part, time })
    };
    let mut mistake = None;
    table.rows(&names, &mut |row| {
        let read = row.map_err(|error| error()).and_then(|row| {
            output(&row).map_err(|(nth, wrong)| table.wrong(&row, nth, names[nth], wrong))
        });
        match read {
            Ok(output) => outputs.push(output),
            Err(wrong) => mistake = Some(wrong),
        }
        mistake.is_none()
    })?;
    mistake.map_or(Ok(()), Err)
}

fn with_help(mistake: Diagnostic, help: &str) -> Diagnostic {
    Diagnostic { help: Some(help.to_string()), ..mistake }
}

/// The one spelling of a value. Where semicolons separate the columns, a comma is the sign before
/// the decimals; in JSON it is part of a text.
fn value(text: &str, separator: Option<u8>, has_commas: bool) -> Result<String, Mistake> {
    if let Some(wrong) = has_commas.then(|| number::ambiguous_point(text)).flatten() {
        return Err(wrong);
    }
    match separator.zip(number::with_point(text)) {
        Some((b';', point)) => Ok(meaning::value(&point)?.into_owned()),
        Some(_) => Err(number::mistake(text)),
        None => Ok(meaning::value(text)?.into_owned()),
    }
}

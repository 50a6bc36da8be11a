//! Outputs that a system left in a file: CSV with a header, or one JSON object a line.

use crate::scenario::diagnostic::{Diagnostic, Mistake, list, nearest, utf8, whole};
use crate::scenario::events::clock::{Clock, Stamp};
use crate::scenario::events::number;
use crate::scenario::recording::read_file;
use crate::scenario::table::{Row, Table};
use std::path::Path;

/// Everything is held in memory, and lines are numbered with 32 bits.
const FILE_MAX: u64 = 4 << 30;

/// The names of the columns that are compared.
pub struct Columns {
    /// Together they name an output.
    pub id: Vec<String>,
    /// None: only ids are compared.
    pub value: Vec<String>,
    /// Gives the order of outputs; in a file without it they are in the order of its lines.
    pub time: String,
}

/// Letters of an id or a value in the evidence; the list of all differences has them whole.
const SHOWN_MAX: usize = 80;

/// Stands between the parts of an id or a value. A comma would make ("x, y", "z") the same as
/// ("x", "y, z").
const BETWEEN: &str = "\u{1f}";

/// One output of a file.
pub struct Output {
    /// Its parts stand between separators that no text has; `shown` writes it for people.
    pub id: Box<str>,
    pub value: Box<str>,
    pub line: u32,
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

/// Reads the text of a file.
///
/// # Errors
/// When it cannot be read.
pub fn read(path: &Path) -> Result<String, Diagnostic> {
    let name = path.display().to_string();
    let bytes = read_file(path, FILE_MAX).map_err(|why| whole(&name, why))?;
    let text = utf8(&name, &bytes).map_err(|mistakes| {
        let help = "save the file as UTF-8; a spreadsheet calls it `CSV UTF-8`";
        with_help(mistakes.into_iter().next().expect("there is one"), help)
    })?;
    Ok(text.to_string())
}

/// Whether the file has that column. An empty file lacks none.
pub fn has(table: &Table, column: &str) -> bool {
    table.names.is_empty() || table.names.iter().any(|name| name == column)
}

/// # Errors
/// When there is no such column. `option` is what names another one, with `NAME` for its name.
pub fn need(table: &Table, column: &str, option: &str) -> Result<(), Diagnostic> {
    let names: Vec<&str> = table.names.iter().map(String::as_str).collect();
    match names.iter().filter(|name| **name == column).count() {
        // An empty file has no outputs.
        0 if table.names.is_empty() => return Ok(()),
        0 => {}
        1 => return Ok(()),
        _ => {
            let wrong = whole(table.source.file, format!("several columns are called `{column}`"));
            return Err(with_help(wrong, "rename all but one"));
        }
    }
    let text = table.source.text;
    let at = text.len() - text.trim_start().len();
    let end = text[at..].find(['\r', '\n']).map_or(text.len(), |end| at + end);
    let mut wrong = table.source.at(at..end, format!("there is no column `{column}`"));
    wrong.notes.push(format!("the first line names the columns {}", list(&names)));
    let near = nearest(column, names.into_iter()).unwrap_or("NAME");
    Err(with_help(wrong, &format!("choose one with `{}`", option.replace("NAME", near))))
}

/// The outputs, in the order of arrival.
///
/// # Errors
/// The first mistake in the file.
pub fn outputs(table: &Table, columns: &Columns) -> Result<Vec<Output>, Diagnostic> {
    let time = table.names.contains(&columns.time).then_some(&columns.time);
    let names = columns.id.iter().chain(&columns.value).chain(time);
    let names: Vec<&str> = names.map(String::as_str).collect();
    let (ids, values) = (columns.id.len(), columns.id.len() + columns.value.len());
    let (mut clock, mut first) = (Clock::default(), None);
    let mut output = |row: &Row| {
        if let Some(empty) = row.cells[..ids].iter().position(String::is_empty) {
            let wrong = Mistake::new("the cell is empty");
            return Err((empty, wrong.help("fill it in, or delete the line")));
        }
        let value = |nth: usize| value(&row.cells[nth], table.separator).map_err(|e| (nth, e));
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
        Ok(Output { id, value: value.join(BETWEEN).into(), line: row.line, time })
    };
    let (mut outputs, mut mistake) = (Vec::new(), None);
    table.rows(&names, &mut |row| {
        let read = row.and_then(|row| {
            output(&row).map_err(|(nth, wrong)| table.wrong(&row, nth, names[nth], wrong))
        });
        match read {
            Ok(output) => outputs.push(output),
            Err(wrong) => mistake = Some(wrong),
        }
        mistake.is_none()
    })?;
    outputs.sort_by_key(|output| output.time);
    mistake.map_or(Ok(outputs), Err)
}

fn with_help(mistake: Diagnostic, help: &str) -> Diagnostic {
    Diagnostic { help: Some(help.to_string()), ..mistake }
}

/// A value without what only the way of writing adds. Where semicolons separate the columns, a
/// comma is the sign before the decimals.
fn value(text: &str, separator: Option<u8>) -> Result<String, Mistake> {
    match number::with_point(text) {
        Some(point) if separator == Some(b';') => Ok(plain(&point).to_string()),
        Some(_) => Err(number::mistake(text)),
        None => Ok(plain(text).to_string()),
    }
}

/// A value without what only the way of writing adds: `17.50` is `17.5`.
fn plain(text: &str) -> &str {
    let digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    match text.trim_start_matches('-').split_once('.') {
        Some((whole, fraction)) if digits(whole) && digits(fraction) => {
            text.trim_end_matches('0').trim_end_matches('.')
        }
        _ => text,
    }
}

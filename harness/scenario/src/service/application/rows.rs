//! The rows of an input: generated from `count` and `values`, or read from CSV or JSON Lines.

use crate::application_sections::InputTable;
use crate::run::Reader;
use crate::service::entries::Entry;
use aftermath_core::application::MESSAGES_MAX;
use aftermath_record::words::plural;
use aftermath_tables::diagnostic::{Diagnostic, Problem, Source, whole};
use aftermath_tables::number::with_point;
use aftermath_tables::{Head, Layout, Row, Table};
use serde_json::Value;
use serde_json::value::RawValue;
use std::collections::BTreeMap;
use std::path::Path;

/// The number of generated rows if `count` is not given.
const DEFAULT_COUNT: usize = 10;

const HEADER_HELP: &str =
    "start the file with a line that names every column, without a title or a comment above it";

/// One value of a row. It is kept as JSON text, so that a number keeps its spelling.
#[derive(Clone)]
pub struct Cell {
    pub json: String,
}

impl Cell {
    fn of(value: impl Into<Value>) -> Cell {
        Cell { json: value.into().to_string() }
    }

    pub fn is_null(&self) -> bool {
        self.json == "null"
    }

    /// Whether it is a number or a boolean, which SQL writes without quotes.
    pub fn is_bare(&self) -> bool {
        !self.json.starts_with(['"', '[', '{'])
    }

    /// A string without its quotes, nothing for null, and any other value as JSON.
    pub fn text(&self) -> String {
        let string = serde_json::from_str::<Option<String>>(&self.json);
        string.map_or_else(|_| self.json.clone(), Option::unwrap_or_default)
    }
}

#[derive(Clone, Default)]
pub struct InputRow {
    /// Its position in the input, counted from 1.
    pub number: usize,
    /// All columns, which include `n` and `id`.
    pub cells: BTreeMap<String, Cell>,
    /// The row as a JSON object.
    pub json: String,
}

/// The fields of a row as its source has them.
struct Fields {
    cells: Vec<(String, Cell)>,
    json: String,
}

impl Fields {
    fn of(cells: Vec<(String, Cell)>) -> Fields {
        let json = json_object(cells.iter().map(|(name, cell)| (name.as_str(), cell.json.clone())));
        Fields { cells, json }
    }
}

/// A JSON object whose values are JSON text already.
pub fn json_object<'n>(fields: impl IntoIterator<Item = (&'n str, String)>) -> String {
    let fields = fields.into_iter().map(|(name, json)| format!("{}:{json}", Value::from(name)));
    format!("{{{}}}", fields.collect::<Vec<_>>().join(","))
}

/// Reads the rows of an input, whose file is relative to `folder`; `None` after an error.
pub fn read(
    entry: &Entry,
    table: &InputTable,
    reader: &Reader,
    folder: &Path,
) -> Option<Vec<InputRow>> {
    let all = match &table.file {
        Some(file) => {
            entry.reject("values", "the rows of a `file`", "remove `values` or `file`");
            let text = entry.file("file", file, folder, reader)?;
            first_rows(entry, table, file, of_file(&folder.join(file), &text))?
        }
        None => generated(entry, table)?,
    };
    let mut rows = Vec::new();
    for (number, Fields { cells: own, json }) in (1..).zip(all) {
        let mut cells: BTreeMap<String, Cell> =
            numbering(&entry.name, number).into_iter().collect();
        cells.extend(own);
        rows.push(InputRow { number, cells, json });
    }
    Some(rows)
}

/// The columns that each row has, unless it has its own with these names.
fn numbering(input: &str, number: usize) -> Vec<(String, Cell)> {
    let id = format!("{input}-{number}");
    vec![("n".to_string(), Cell::of(number)), ("id".to_string(), Cell::of(id))]
}

fn generated(entry: &Entry, table: &InputTable) -> Option<Vec<Fields>> {
    let mut columns = Vec::new();
    for (name, values) in &table.values.0 {
        let Some(values) = values.as_array().filter(|values| !values.is_empty()) else {
            let problem = Problem::new(format!("the column `{name}` needs a list of values"));
            let help = "the rows take them in turn: values = { amount = [5, 7, 9] }";
            entry.error(&format!("values.{name}"), problem.help(help));
            return None;
        };
        columns.push((name, values));
    }
    let mut rows = Vec::new();
    for index in 0..table.count.unwrap_or(DEFAULT_COUNT) {
        let mut cells = numbering(&entry.name, index + 1);
        cells.retain(|(name, _)| !table.values.0.contains_key(name));
        for (name, values) in &columns {
            cells.push((name.to_string(), Cell::of(values[index % values.len()].clone())));
        }
        rows.push(Fields::of(cells));
    }
    Some(rows)
}

/// The first `count` rows of a file, if it has that many.
fn first_rows(
    entry: &Entry,
    table: &InputTable,
    file: &str,
    rows: Result<Vec<Fields>, Diagnostic>,
) -> Option<Vec<Fields>> {
    let report = |error| {
        entry.settings.errors.elsewhere(vec![error]);
        entry.error("file", Problem::new(format!("`{file}` has an error")));
    };
    let mut rows = rows.map_err(report).ok()?;
    let (key, problem) = match table.count {
        _ if rows.is_empty() => {
            let help = "a CSV file has a header, and then one row on each line";
            ("file", Problem::new(format!("`{file}` has no rows")).help(help))
        }
        Some(count) if count > rows.len() => {
            let message = format!("`{file}` has only {}", plural(rows.len() as u64, "row"));
            ("count", Problem::new(message).help("remove `count` to send all of them"))
        }
        None if rows.len() > MESSAGES_MAX => {
            let problem = Problem::new(format!("`{file}` has more than {MESSAGES_MAX} rows"));
            ("file", problem.help("send only the first of them: count = 100"))
        }
        count => {
            rows.truncate(count.unwrap_or(MESSAGES_MAX));
            return Some(rows);
        }
    };
    entry.error(key, problem);
    None
}

/// The rows of a file that has this text, up to one more than an application can have.
fn of_file(path: &Path, text: &str) -> Result<Vec<Fields>, Diagnostic> {
    // Parquet would be opened as a table of JSON, but its text has no columns.
    if path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("parquet")) {
        let error = whole(&path.display().to_string(), "an input cannot be read from Parquet");
        return Err(Diagnostic { help: Some("export CSV or JSON Lines".to_string()), ..error });
    }
    let Some(table) = aftermath_tables::tables(path, Layout::new("", &[]))?.next() else {
        return Ok(Vec::new());
    };
    let table = table?;
    match table.head.separator {
        Some(_) => of_csv(table),
        None => of_json_lines(Source { file: &table.head.file, text }),
    }
}

/// The cells of a table have lost their types and their spaces, so JSON is parsed from the text.
fn of_json_lines(source: Source) -> Result<Vec<Fields>, Diagnostic> {
    let not_an_object = |at: usize, why: String| Diagnostic {
        help: Some("write one object per line: {\"id\": \"a\", \"amount\": 1.5}".to_string()),
        ..source.at(at..at, format!("not a JSON object: {why}"))
    };
    let mut rows = Vec::new();
    let mut objects = serde_json::Deserializer::from_str(source.text).into_iter::<&RawValue>();
    while rows.len() <= MESSAGES_MAX {
        let start = source.text.len() - source.text[objects.byte_offset()..].trim_start().len();
        let Some(object) = objects.next() else { break };
        let parsed = object.and_then(|object| {
            let fields: BTreeMap<String, &RawValue> = serde_json::from_str(object.get())?;
            Ok((object.get(), fields))
        });
        let (json, fields) = parsed.map_err(|error| {
            let why = error.to_string();
            not_an_object(start, why.split(" at line ").next().unwrap_or_default().to_string())
        })?;
        let cells =
            fields.into_iter().map(|(name, value)| (name, Cell { json: value.get().into() }));
        rows.push(Fields { cells: cells.collect(), json: json.to_string() });
    }
    Ok(rows)
}

fn of_csv(table: Table) -> Result<Vec<Fields>, Diagnostic> {
    let head = table.head.clone();
    check_header(&head).map_err(|problem| head.at(problem))?;
    let names: Vec<&str> = head.names.iter().map(String::as_str).collect();
    let mut rows: Vec<Vec<String>> = Vec::new();
    let mut error = None;
    let scanned = table.rows(&names, &mut |row| {
        match row.map_err(|describe| describe()).and_then(|row| texts(row, names.len())) {
            Ok(texts) => rows.push(texts),
            Err(found) => error = Some(found),
        }
        error.is_none() && rows.len() <= MESSAGES_MAX
    });
    if let Some(mut error) = error {
        if names.len() == 1 {
            error.help = Some(format!("{HEADER_HELP}, and quote any field with a comma"));
        }
        return Err(error);
    }
    scanned?;
    let has_decimal_commas = head.separator == Some(b';');
    let mut cells: Vec<Vec<(String, Cell)>> = vec![Vec::new(); rows.len()];
    for (index, name) in names.iter().enumerate() {
        let column: Vec<&str> = rows.iter().map(|row| row[index].as_str()).collect();
        if name.is_empty() {
            // Some programs end each line with a separator.
            if column.iter().all(|text| text.is_empty()) {
                continue;
            }
            return Err(head.at(unnamed(index)));
        }
        for (row, cell) in cells.iter_mut().zip(typed(&column, has_decimal_commas)) {
            row.push((name.to_string(), cell));
        }
    }
    Ok(cells.into_iter().map(Fields::of).collect())
}

fn check_header(head: &Head) -> Result<(), Problem> {
    if head.lacks_header() {
        let problem = Problem::new("the first line looks like a row, and not like a header");
        return Err(problem.help("start the file with the names of its columns"));
    }
    for (index, name) in head.names.iter().enumerate() {
        if name.is_empty() && index + 1 < head.names.len() {
            return Err(unnamed(index));
        }
        if head.names[..index].contains(name) {
            let problem = Problem::new(format!("the file has several columns `{name}`"));
            return Err(problem.help("give each column a unique name in the header line"));
        }
    }
    Ok(())
}

fn unnamed(index: usize) -> Problem {
    Problem::new(format!("column {} has no name", index + 1)).help(HEADER_HELP)
}

fn texts(row: &Row, columns: usize) -> Result<Vec<String>, Diagnostic> {
    let text = |index| row.unambiguous(index).map_err(|problem| row.wrong(index, problem));
    (0..columns).map(|index| text(index).map(str::to_string)).collect()
}

/// CSV has no types. A column has numbers or booleans only if each of its cells is one or is empty,
/// so that a postal code does not change its type from one row to the next.
fn typed(column: &[&str], has_decimal_commas: bool) -> Vec<Cell> {
    let cells: Option<Vec<Cell>> =
        column.iter().map(|text| bare_cell(text, has_decimal_commas)).collect();
    let cells = cells.filter(|cells| !cells.iter().all(Cell::is_null));
    cells.unwrap_or_else(|| column.iter().map(|text| Cell::of(*text)).collect())
}

/// The number, boolean or null that a cell of CSV may be. `007` and `1e5` are likely to be codes.
fn bare_cell(text: &str, has_decimal_commas: bool) -> Option<Cell> {
    if text.is_empty() {
        return Some(Cell::of(Value::Null));
    }
    if let Ok(flag) = text.to_ascii_lowercase().parse::<bool>() {
        return Some(Cell::of(flag));
    }
    let json = with_point(text).filter(|_| has_decimal_commas).unwrap_or_else(|| text.to_string());
    let is_number = !json.contains(['e', 'E']) && json.parse::<serde_json::Number>().is_ok();
    is_number.then_some(Cell { json })
}

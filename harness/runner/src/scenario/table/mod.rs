//! A file as rows of texts: CSV with any of the usual separators, a table of psql, or JSON with one
//! object a line. A column can be a dotted path into the JSON of a line or of a cell.

pub mod files;
mod header;
mod json;
pub mod meaning;

use super::diagnostic::{Diagnostic, Mistake, Source, whole};
use super::recording::{fields, start};
use aftermath_record::words::plural;
use json::{NoObject, Object};
use serde_json::Value;
use std::collections::BTreeSet;
use std::ops::Range;

pub struct Table<'t> {
    pub source: Source<'t>,
    /// The names of its columns; none: the file is empty.
    pub names: Vec<String>,
    /// What separates the columns; `None`: the lines are JSON.
    pub separator: Option<u8>,
    /// The byte at which the header begins, or the first row if there is none.
    pub begin: usize,
    is_psql: bool,
}

/// What the user has said about the columns of a file.
#[derive(Clone, Copy)]
pub struct Layout<'a> {
    /// A column that the file must have; it tells the header from a title above it.
    pub key: &'a str,
    /// The names of all columns, if the file has no header.
    pub columns: &'a [String],
}

/// Describes an error. That takes a pass over the file, so it is done only for those that are shown.
pub type LazyError<'a> = &'a dyn Fn() -> Diagnostic;

/// Gets each row, or why it cannot be read, and returns whether to go on.
pub type Visitor<'a> = &'a mut dyn FnMut(Result<Row, LazyError>) -> bool;

/// The cells of one row in the wanted columns, and where each is in the file.
pub struct Row<'r> {
    pub cells: &'r [String],
    pub place: &'r dyn Fn(usize) -> Range<usize>,
    pub line: u32,
    /// Whether the row has the first of the wanted columns, even if it is empty or null.
    has_first: bool,
}

/// So many lines of JSON are looked at for the names of columns.
const JSON_HEAD: usize = 100;

impl<'t> Table<'t> {
    /// # Errors
    /// A first line that names no columns.
    pub fn open(file: &'t str, text: &'t str, layout: Layout) -> Result<Table<'t>, Diagnostic> {
        let text = text.strip_prefix('\u{feff}').unwrap_or(text);
        let (source, names) = (Source { file, text }, Vec::new());
        let mut table = Table { source, names, separator: None, begin: 0, is_psql: false };
        let begin = text.len() - text.trim_start().len();
        let first = text[begin..].lines().next().unwrap_or_default();
        let told = |message: &str, help: &str| Diagnostic {
            help: Some(help.to_string()),
            ..table.source.at(begin..begin + 1, message)
        };
        if first.is_empty() {
            return Ok(table);
        }
        if !layout.columns.is_empty() {
            table.separator = Some(header::separator_of_row(first, layout.columns.len()));
            return Ok(Table { names: layout.columns.to_vec(), ..table });
        }
        if first.trim_start_matches(['[', '(']).starts_with("{:") {
            let help = "check a Jepsen history with `aftermath history FILE --model MODEL`";
            return Err(told("this is EDN, not JSON Lines", help));
        }
        if first.starts_with('[') {
            let help = "write one object per line: convert the file with `jq -c '.[]' FILE`";
            return Err(told("this is a JSON array, not JSON Lines", help));
        }
        if first.starts_with('{') {
            if let Err(error) = serde_json::from_str::<Object>(first) {
                return Err(not_an_object(&table.source, begin, &error));
            }
            // A line may lack some. One that cannot be read is told when the rows are.
            let lines = text[begin..].lines().take(JSON_HEAD);
            let objects = lines.filter_map(|line| serde_json::from_str::<Object>(line).ok());
            let names: BTreeSet<String> = objects.flat_map(Object::into_keys).collect();
            return Ok(Table { names: Vec::from_iter(names), begin, ..table });
        }
        let (begin, separator) = header::find(text, layout.key);
        table.is_psql = text[begin..].lines().nth(1).is_some_and(header::is_rule);
        let separator = if table.is_psql { b'|' } else { separator };
        (table.begin, table.separator) = (begin, Some(separator));
        let mut rows = reader(&text[begin..], separator).into_records();
        let header = rows.next().and_then(Result::ok).unwrap_or_default();
        closed(&table.source, begin..begin + end(&rows), separator)?;
        Ok(Table { names: header.iter().map(|name| name.trim().to_string()).collect(), ..table })
    }

    /// Whether the file has a column or path of this name, in any row.
    pub fn has(&self, name: &str) -> bool {
        if self.names.iter().any(|own| own == name) {
            return true;
        }
        let mut found = false;
        if self.is_of_json(name) {
            // A table that breaks off is told when its rows are read.
            let _ = self.rows(&[name], &mut |row| {
                found = row.is_ok_and(|row| row.has_first);
                !found
            });
        }
        found
    }

    /// Whether a name would be a key of JSON, which rows may lack, and no column of CSV.
    fn is_of_json(&self, name: &str) -> bool {
        self.separator.is_none() || self.column(name).is_some_and(|(_, path)| path.is_some())
    }

    /// The number of lines with a title above the header.
    pub fn title_lines(&self) -> usize {
        self.source.text[..self.begin].lines().filter(|line| header::has_content(line)).count()
    }

    /// Whether semicolons separate the columns, and some number has a decimal comma.
    pub fn shows_decimal_commas(&self) -> bool {
        let mut cells =
            self.source.text.split([';', '\n']).map(|cell| cell.trim().trim_matches('"'));
        let is_decimal = |cell: &str| {
            cell.contains(',')
                && meaning::number(&cell.replace('.', "").replace(',', ".")).is_some()
        };
        self.separator == Some(b';') && cells.any(is_decimal)
    }

    /// Whether the first line looks like data, so that the file seems to have no header.
    pub fn lacks_header(&self) -> bool {
        let is_data = |name: &String| name.starts_with('{') || meaning::number(name).is_some();
        self.separator.is_some() && self.names.iter().any(is_data)
    }

    /// Visits the rows. `columns` are the names of those that are wanted.
    ///
    /// # Errors
    /// A quote that is not closed: nobody knows which rows behind it are rows.
    pub fn rows(&self, columns: &[&str], go_on: Visitor) -> Result<(), Diagnostic> {
        match self.separator {
            Some(separator) => self.csv(separator, columns, go_on),
            None => {
                self.json(columns, go_on);
                Ok(())
            }
        }
    }

    /// A mistake in the cell of a row, of the column with that name.
    pub fn wrong(&self, row: &Row, nth: usize, name: &str, wrong: Mistake) -> Diagnostic {
        let message = format!("column `{name}`: {}", wrong.message);
        Diagnostic { help: wrong.help, ..self.source.at((row.place)(nth), message) }
    }

    /// The number of a column of CSV, and the path into the JSON of its cells.
    fn column<'n>(&self, name: &'n str) -> Option<(usize, Option<&'n str>)> {
        let number = |name: &str| self.names.iter().position(|other| other == name);
        let whole = number(name).map(|number| (number, None));
        whole
            .or_else(|| json::splits(name).find_map(|(key, path)| Some((number(key)?, Some(path)))))
    }

    /// Whether a row is no data: the header, which joined files repeat, or a line around a table.
    fn is_decoration(&self, row: &csv::StringRecord) -> bool {
        let cells = || row.iter().map(|cell| cell.trim_start_matches('\u{feff}').trim());
        let is_of_psql = |line: &str| header::is_rule(line) || header::is_footer(line);
        // Spreadsheets write rows of separators below the last one.
        (!self.is_psql && cells().all(str::is_empty))
            || cells().map(|cell| cell.trim_matches('"')).eq(&self.names)
            || (self.is_psql && row.len() == 1 && is_of_psql(&row[0]))
    }

    fn csv(&self, separator: u8, columns: &[&str], go_on: Visitor) -> Result<(), Diagnostic> {
        let (all, begin) = (self.source.text, self.begin);
        let (text, above) = (&all[begin..], all[..begin].matches('\n').count() as u32);
        let columns: Vec<_> = columns.iter().filter_map(|name| self.column(name)).collect();
        let mut rows = reader(text, separator).into_records();
        while let Some(row) = rows.next() {
            let row = row.map_err(|e| whole(self.source.file, format!("not CSV: {e}")))?;
            let at = begin + start(text, &row);
            closed(&self.source, at..begin + end(&rows), separator)?;
            if self.is_decoration(&row) {
                continue;
            }
            let place = |column: usize| {
                let spans = fields(all, at, separator);
                let last = spans.last().map_or(0, |last| last.end);
                spans.get(column).cloned().unwrap_or(last..last)
            };
            let more = row
                .iter()
                .skip(self.names.len())
                .any(|cell| self.is_psql || !cell.trim().is_empty());
            let wrong_length = || {
                let (wanted, found) = (self.names.len(), row.len());
                let message =
                    format!("{} expected, found {found}", plural(wanted as u64, "column"));
                let wrong = self.source.at(place(wanted.min(found)), message);
                let help = match self.is_psql {
                    true => "export the table with `psql --csv`",
                    false => "quote any field that contains the separator",
                };
                Diagnostic { help: (more || self.is_psql).then(|| help.to_string()), ..wrong }
            };
            let cell = |(number, path): &(usize, Option<&str>)| {
                let cell = row.get(*number).unwrap_or_default().trim();
                path.map_or_else(|| Ok(Some(cell.to_string())), |path| json::within(cell, path))
            };
            let goes_on = if row.len() < self.names.len() || more {
                go_on(Err(&wrong_length))
            } else {
                let place = |nth: usize| place(columns[nth].0);
                self.visit(columns.iter().map(cell), &place, above + line(text, &row), go_on)
            };
            if !goes_on {
                break;
            }
        }
        Ok(())
    }

    /// Visits a row with the cells that were found; missing ones are empty.
    fn visit(
        &self,
        found: impl Iterator<Item = Result<Option<String>, NoObject>>,
        place: &dyn Fn(usize) -> Range<usize>,
        line: u32,
        go_on: Visitor,
    ) -> bool {
        let (mut cells, mut has_first) = (Vec::new(), false);
        for (nth, cell) in found.enumerate() {
            let Ok(cell) = cell else {
                return go_on(Err(&|| Diagnostic {
                    help: Some("correct its JSON, which has no NaN and quotes all keys".into()),
                    ..self
                        .source
                        .at(place(nth), "a path leads through a text that is no JSON object")
                }));
            };
            has_first |= nth == 0 && cell.is_some();
            cells.push(cell.unwrap_or_default());
        }
        go_on(Ok(Row { cells: &cells, place, line, has_first }))
    }

    fn json(&self, columns: &[&str], go_on: Visitor) {
        let mut end = 0;
        for (line, text) in (1..).zip(self.source.text.split_inclusive('\n')) {
            end += text.len();
            // Joined files may each have had a byte order mark.
            let text = text.trim_start_matches('\u{feff}');
            let (begin, text) = (end - text.len(), text.trim_end());
            if text.is_empty() {
                continue;
            }
            let place = |nth: usize| {
                let key = Value::from(columns[nth]).to_string();
                match text.find(&key) {
                    Some(at) => begin + at..begin + at + key.len(),
                    None => begin..begin + text.len(),
                }
            };
            let goes_on = match serde_json::from_str::<Object>(text) {
                Ok(object) => self.visit(
                    columns.iter().map(|name| json::cell(&object, name)),
                    &place,
                    line,
                    go_on,
                ),
                Err(error) => go_on(Err(&|| not_an_object(&self.source, begin, &error))),
            };
            if !goes_on {
                return;
            }
        }
    }
}

/// The files of a folder that must have a column. A key of JSON need be in only one of them.
pub fn must_have<'a, 't>(
    tables: &'a [Table<'t>],
    name: &'a str,
) -> impl Iterator<Item = &'a Table<'t>> {
    let is_somewhere = tables.len() > 1 && tables.iter().any(|table| table.has(name));
    tables.iter().filter(move |table| !(is_somewhere && table.is_of_json(name)))
}

fn reader(text: &str, separator: u8) -> csv::Reader<&[u8]> {
    let mut builder = csv::ReaderBuilder::new();
    builder.delimiter(separator).has_headers(false).flexible(true).from_reader(text.as_bytes())
}

/// The line in which a row begins. The reader counts from before the blank lines that it skips.
fn line(text: &str, row: &csv::StringRecord) -> u32 {
    let Some(from) = row.position() else { return 1 };
    let blank = &text[from.byte() as usize..start(text, row)];
    from.line() as u32 + blank.matches('\n').count() as u32
}

/// The byte behind the last row that was read.
fn end(rows: &csv::StringRecordsIntoIter<&[u8]>) -> usize {
    rows.reader().position().byte() as usize
}

/// Refuses a row with a quote that is not closed at the end of its field: the rows below are a part
/// of that field.
fn closed(source: &Source, row: Range<usize>, separator: u8) -> Result<(), Diagnostic> {
    let text = source.text[row.clone()].trim_end();
    // Only a row of several lines and the last one of the file can have taken in others.
    if !text.contains('\n') && row.end < source.text.len() {
        return Ok(());
    }
    let is_open = |field: &Range<usize>| {
        let Some(text) = source.text[field.clone()].strip_prefix('"') else { return false };
        let text = text.replace("\"\"", "");
        let text = text.trim_end_matches([' ', '\t']);
        text.find('"').is_none_or(|end| end + 1 < text.len() && text.contains('\n'))
    };
    match fields(source.text, row.start, separator).into_iter().find(is_open) {
        None => Ok(()),
        Some(field) => {
            let mut wrong = source.at(field, "unclosed quote");
            let help = "close it at the end of the field; escape a quote inside a field as `\"\"`";
            wrong.help = Some(help.to_string());
            Err(wrong)
        }
    }
}

/// The error for the line that starts at byte `begin`.
fn not_an_object(source: &Source, begin: usize, error: &serde_json::Error) -> Diagnostic {
    let at = begin + error.column().saturating_sub(1);
    let message = error.to_string();
    let message = message.split(" at line ").next().unwrap_or_default();
    let help = "write one object per line: {\"id\": \"a\", \"value\": 1.5}";
    Diagnostic {
        help: Some(help.into()),
        ..source.at(at..at, format!("not a JSON object: {message}"))
    }
}

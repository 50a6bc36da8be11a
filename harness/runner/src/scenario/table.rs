//! A file as rows of texts: CSV with any of the usual separators, or JSON with one object a line.

use super::diagnostic::{Diagnostic, Mistake, Source, whole};
use super::recording::{fields, start};
use aftermath_record::words::plural;
use serde_json::{Map, Number, Value};
use std::ops::Range;

/// Bytes that separate the columns of CSV.
const SEPARATORS: [u8; 3] = *b",;\t";

pub struct Table<'t> {
    pub source: Source<'t>,
    /// The names of its columns; none: the file is empty.
    pub names: Vec<String>,
    /// What separates the columns; `None`: the lines are JSON.
    pub separator: Option<u8>,
}

/// The cells of one row in the wanted columns, and where each is in the file.
pub struct Row<'r> {
    pub cells: &'r [String],
    pub place: &'r dyn Fn(usize) -> Range<usize>,
    pub line: u32,
}

/// So many lines of JSON are looked at for the names of columns.
const JSON_HEAD: usize = 100;

impl<'t> Table<'t> {
    /// # Errors
    /// A first line that names no columns.
    pub fn open(file: &'t str, text: &'t str) -> Result<Table<'t>, Diagnostic> {
        let text = text.strip_prefix('\u{feff}').unwrap_or(text);
        let source = Source { file, text };
        let begin = text.len() - text.trim_start().len();
        let first = text[begin..].lines().next().unwrap_or_default();
        let told = |message: &str, help: &str| {
            let mut wrong = source.at(begin..begin + 1, message);
            wrong.help = Some(help.to_string());
            wrong
        };
        if first.is_empty() {
            return Ok(Table { source, names: Vec::new(), separator: None });
        }
        if first.starts_with('[') {
            let help = "write one object per line: convert the file with `jq -c '.[]' FILE`";
            return Err(told("this is a JSON array, not JSON Lines", help));
        }
        if first.starts_with('{') {
            object(&source, begin..begin + first.len())?;
            // A line may lack some. One that cannot be read is told when the rows are.
            let lines = text.lines().take(JSON_HEAD);
            let objects = lines.filter_map(|line| serde_json::from_str(line).ok());
            let mut names: Vec<String> = Vec::new();
            for name in objects.flat_map(|object: Map<String, Value>| object.into_iter()) {
                if !names.contains(&name.0) {
                    names.push(name.0);
                }
            }
            return Ok(Table { source, names, separator: None });
        }
        // Every second part is between quotes, where a separator separates nothing.
        let outside = || first.split('"').step_by(2).flat_map(str::bytes);
        let count = |separator: &u8| outside().filter(|byte| byte == separator).count();
        // Of those that separate equally much, the first.
        let separator = *SEPARATORS.iter().rev().max_by_key(|s| count(s)).unwrap_or(&b',');
        let mut rows = reader(text, separator).into_records();
        let header = rows.next().and_then(Result::ok).unwrap_or_default();
        closed(&source, start(text, &header)..end(&rows), separator)?;
        let names = header.iter().map(|name| name.trim().to_string()).collect();
        Ok(Table { source, names, separator: Some(separator) })
    }

    /// Shows every row that is there, or why it cannot be read, until `go_on` says no. `columns`
    /// are the names of those that are wanted.
    ///
    /// # Errors
    /// A quote that is not closed: nobody knows which rows behind it are rows.
    pub fn rows(
        &self,
        columns: &[&str],
        go_on: &mut dyn FnMut(Result<Row, Diagnostic>) -> bool,
    ) -> Result<(), Diagnostic> {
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

    fn csv(
        &self,
        separator: u8,
        columns: &[&str],
        go_on: &mut dyn FnMut(Result<Row, Diagnostic>) -> bool,
    ) -> Result<(), Diagnostic> {
        let text = self.source.text;
        let number = |name: &&str| self.names.iter().position(|other| other == name);
        let numbers: Vec<usize> = columns.iter().filter_map(number).collect();
        let mut rows = reader(text, separator).into_records();
        rows.next();
        while let Some(row) = rows.next() {
            let row = row.map_err(|e| whole(self.source.file, format!("not CSV: {e}")))?;
            closed(&self.source, start(text, &row)..end(&rows), separator)?;
            // Spreadsheets write rows of separators below the last one.
            if row.iter().all(|cell| cell.trim().is_empty()) {
                continue;
            }
            let place = |column: usize| {
                let spans = fields(text, start(text, &row), separator);
                let last = spans.last().map_or(0, |last| last.end);
                spans.get(column).cloned().unwrap_or(last..last)
            };
            let more = row.iter().skip(self.names.len()).any(|cell| !cell.trim().is_empty());
            let read = if row.len() < self.names.len() || more {
                let (wanted, found) = (self.names.len(), row.len());
                let message =
                    format!("{} expected, found {found}", plural(wanted as u64, "column"));
                let wrong = self.source.at(place(wanted.min(found)), message);
                let help = "quote any field that contains the separator";
                Err(Diagnostic { help: more.then(|| help.to_string()), ..wrong })
            } else {
                Ok(())
            };
            let cell = |number: &usize| row.get(*number).unwrap_or_default().trim().to_string();
            let cells: Vec<String> = numbers.iter().map(cell).collect();
            let place = |nth: usize| place(numbers[nth]);
            let line = line(text, &row);
            if !go_on(read.map(|()| Row { cells: &cells, place: &place, line })) {
                break;
            }
        }
        Ok(())
    }

    fn json(&self, columns: &[&str], go_on: &mut dyn FnMut(Result<Row, Diagnostic>) -> bool) {
        let text = self.source.text;
        let mut begin = 0;
        for (line, text) in (1..).zip(text.split_inclusive('\n')) {
            let span = begin..begin + text.trim_end().len();
            begin += text.len();
            if span.is_empty() {
                continue;
            }
            let place = |nth: usize| {
                let key = Value::from(columns[nth]).to_string();
                match text.find(&key) {
                    Some(at) => span.start + at..span.start + at + key.len(),
                    None => span.clone(),
                }
            };
            let object = object(&self.source, span.clone());
            let cells = object.map(|object| {
                columns.iter().map(|name| cell(text, name, &object)).collect::<Vec<String>>()
            });
            let row = match &cells {
                Ok(cells) => Ok(Row { cells, place: &place, line }),
                Err(wrong) => Err(wrong.clone()),
            };
            if !go_on(row) {
                return;
            }
        }
    }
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

/// A value of JSON as CSV would have it; empty if there is none.
fn cell(line: &str, name: &str, object: &Map<String, Value>) -> String {
    match object.get(name) {
        None | Some(Value::Null) => String::new(),
        Some(Value::String(text)) => text.trim().to_string(),
        Some(Value::Number(number)) => as_written(line, name, number),
        Some(value) => value.to_string(),
    }
}

/// A number with all its digits: the parsed one may have lost some.
fn as_written(line: &str, name: &str, number: &Number) -> String {
    let key = Value::from(name).to_string();
    let texts = line.match_indices(&key).filter_map(|(at, _)| {
        let value = line[at + key.len()..].trim_start().strip_prefix(':')?.trim_start();
        value.split([',', '}', ' ', '\t']).next()
    });
    let same = |text: &&str| serde_json::from_str::<Number>(text).is_ok_and(|own| own == *number);
    texts.filter(same).last().map_or_else(|| number.to_string(), str::to_string)
}

fn object(source: &Source, line: Range<usize>) -> Result<Map<String, Value>, Diagnostic> {
    serde_json::from_str(&source.text[line.clone()]).map_err(|error| {
        let at = line.start + error.column().saturating_sub(1);
        let message = error.to_string();
        let message = message.split(" at line ").next().unwrap_or_default();
        let mut wrong = source.at(at..at, format!("not a JSON object: {message}"));
        wrong.help = Some("write one object per line: {\"id\": \"a\", \"value\": 1.5}".to_string());
        wrong
    })
}

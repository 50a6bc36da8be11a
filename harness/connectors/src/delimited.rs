//! Reads CSV and TSV files as programs write them: with a header or without, and perhaps a title.
//!
//! A line that is taken for the wrong one of these shows as a lost or duplicated row as soon as a
//! restart begins a second file.

use crate::limits::{COLUMN_NAMES, COLUMNS, ROWS};
use crate::rows;
use aftermath_core::application::{Row, Table};
use aftermath_core::ids::is_hex_id;
use aftermath_tables::{separator, separator_of_data};
use std::collections::BTreeMap;
use std::io;

/// The most lines above a header.
const TITLE_LINES_MAX: usize = 10;

/// The rows of a file. Without a `delimiter`, its first line shows one. `named` are the columns that
/// the scenario names. Cells without a header get names such as `column_4`.
pub fn read(bytes: &[u8], delimiter: Option<u8>, named: &[String]) -> io::Result<Vec<Row>> {
    // Excel takes its delimiter from this line.
    let (bytes, delimiter) = match bytes {
        [b's', b'e', b'p', b'=', delimiter, rest @ ..] if rest.first().is_none_or(is_line_end) => {
            (rest, Some(*delimiter))
        }
        _ => (bytes, delimiter),
    };
    let bytes = without_title(bytes, delimiter, named);
    let mut records = parse(bytes, delimiter.unwrap_or_else(|| delimiter_of(bytes, named)))?;
    let has_header = records.first().is_some_and(|cells| is_header(cells, named));
    let mut columns = Vec::new();
    if has_header {
        columns.extend(records.remove(0).iter().map(|name| name.trim_ascii().to_string()));
    }
    let width = records.iter().map(Vec::len).max().unwrap_or(0);
    while columns.len() < width {
        columns.push(format!("column_{}", columns.len() + 1));
    }
    ROWS.check(records.len())?;
    let names = records.iter().flat_map(|cells| &columns[..cells.len()]);
    COLUMN_NAMES.check(names.map(String::len).sum())?;
    number_namesakes(&mut columns);
    let records = records.into_iter().map(|cells| cells.into_iter().map(Some).collect());
    let records = records.collect();
    Ok(Table { columns, records }.into_rows().collect())
}

/// Calls the second column `id` `id_2`. A table does so too, but takes a time that is quadratic in
/// the number of namesakes, and a spreadsheet may pad a header with thousands of empty names.
fn number_namesakes(columns: &mut [String]) {
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    for name in columns {
        let count = counts.entry(name.clone()).or_default();
        *count += 1;
        if *count > 1 {
            *name = format!("{name}_{count}");
        }
    }
}

fn parse(bytes: &[u8], delimiter: u8) -> io::Result<Vec<Vec<String>>> {
    let mut builder = csv::ReaderBuilder::new();
    let mut reader =
        builder.delimiter(delimiter).has_headers(false).flexible(true).from_reader(bytes);
    let mut records = Vec::new();
    for record in reader.byte_records() {
        let record = record?;
        COLUMNS.check(record.len())?;
        // The first record may be a header.
        ROWS.check(records.len())?;
        records.push(record.iter().map(rows::text_of).collect());
    }
    Ok(records)
}

fn is_line_end(byte: &u8) -> bool {
    b"\r\n".contains(byte)
}

fn first_line(bytes: &[u8]) -> &[u8] {
    bytes.split(is_line_end).find(|line| !line.is_empty()).unwrap_or_default()
}

fn delimiter_of(bytes: &[u8], named: &[String]) -> u8 {
    let line = rows::text_of(first_line(bytes));
    let of_data = separator_of_data(&line);
    let of_header = separator(&line);
    let is_header_with = |delimiter| {
        let records = parse(line.as_bytes(), delimiter).unwrap_or_default();
        records.first().is_some_and(|cells| is_header(cells, named))
    };
    if is_header_with(of_header) && is_header_with(of_data) { of_header } else { of_data }
}

/// Leaves out the comments at the top, and lines of one cell above a header of several.
fn without_title<'a>(bytes: &'a [u8], delimiter: Option<u8>, named: &[String]) -> &'a [u8] {
    let cells_of = |line: &[u8]| {
        let records = parse(line, delimiter.unwrap_or_else(|| delimiter_of(line, named)));
        let records = records.unwrap_or_default();
        let mut cells = records.into_iter().next().unwrap_or_default();
        // A spreadsheet pads a title with empty cells, to the width of the table.
        while cells.len() > 1 && cells.last().is_some_and(String::is_empty) {
            cells.pop();
        }
        cells
    };
    let mut below_comments = None;
    let mut rest = bytes;
    for _ in 0..=TITLE_LINES_MAX {
        rest = &rest[rest.iter().take_while(|byte| is_line_end(byte)).count()..];
        let line = first_line(rest);
        let cells = cells_of(line);
        let is_header = is_header(&cells, named);
        // A first column may be called `#`, and NumPy writes its header as a comment.
        let is_comment = line.starts_with(b"#") && !cells.iter().any(|cell| is_named(cell, named));
        if !is_comment {
            if is_header && cells.len() > 1 {
                return rest;
            }
            below_comments.get_or_insert(rest);
            if cells.len() != 1 || !is_header {
                break;
            }
        }
        rest = &rest[line.len()..];
    }
    below_comments.unwrap_or(bytes)
}

fn is_named(cell: &str, named: &[String]) -> bool {
    named.iter().any(|name| name == cell.trim_ascii())
}

/// Whether a line names columns. It does unless a cell is a number, a time, an address or an id such
/// as `order-7`, and always if the scenario names one of its cells.
fn is_header(cells: &[String], named: &[String]) -> bool {
    let is_value = |cell: &String| {
        let cell = cell.trim_ascii();
        let without_number = cell.trim_end_matches(|c: char| c.is_ascii_digit());
        cell.trim_start_matches(['-', '+', '$']).starts_with(|c: char| c.is_ascii_digit())
            || (without_number.len() < cell.len() && without_number.ends_with(['-', '#']))
            || is_hex_id(cell)
            || cell.find('@').is_some_and(|at| at > 0)
    };
    cells.iter().any(|cell| is_named(cell, named)) || !cells.iter().any(is_value)
}

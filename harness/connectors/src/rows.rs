//! Turns records, JSON documents and the results of queries into rows.

use aftermath_core::application::Row;
use serde_json::value::RawValue;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// The column of a record that is no JSON object.
pub const VALUE: &str = "value";

/// Objects that are nested more deeply stay JSON text, which bounds the recursion.
const DEPTH_MAX: usize = 32;

type Object<'a> = BTreeMap<String, &'a RawValue>;

const BYTE_ORDER_MARK: &str = "\u{feff}";

/// What a program has written, as UTF-8 and without the byte order marks that some programs put
/// before the first line of each start. Such a mark would make one row differ from its copies.
/// A file can be torn anywhere, so half a character of UTF-16 is replaced, and is no error.
pub fn decoded(bytes: &[u8]) -> Cow<'_, [u8]> {
    let bytes = match bytes {
        [0xff, 0xfe, ..] => Cow::Owned(from_utf16(bytes, u16::from_le_bytes)),
        [0xfe, 0xff, ..] => Cow::Owned(from_utf16(bytes, u16::from_be_bytes)),
        _ => Cow::Borrowed(bytes),
    };
    let mark = BYTE_ORDER_MARK.as_bytes();
    if !bytes.contains(&mark[0]) {
        return bytes;
    }
    let lines = bytes.split_inclusive(|byte| *byte == b'\n');
    lines.flat_map(|line| line.strip_prefix(mark).unwrap_or(line)).copied().collect()
}

fn from_utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Vec<u8> {
    let (pairs, half) = bytes.as_chunks();
    let units: Vec<u16> = pairs.iter().copied().map(unit).collect();
    let mut text = String::from_utf16_lossy(&units);
    if !half.is_empty() {
        text.push(char::REPLACEMENT_CHARACTER);
    }
    text.into_bytes()
}

/// The row of one record: the fields of a JSON object, or else the whole text as `value`.
pub fn from_text(bytes: &[u8]) -> Row {
    let text = text_of(bytes);
    let mut row = Row::new();
    match object(text.trim_start_matches(BYTE_ORDER_MARK)) {
        Some(fields) => add_fields(&mut row, "", fields, 0),
        None => add_column(&mut row, VALUE, text),
    }
    row
}

/// One row for each line that is not blank. A last line without its end counts too.
pub fn from_lines(bytes: &[u8]) -> Vec<Row> {
    let lines = bytes.split(|byte| *byte == b'\n').filter(|line| !line.trim_ascii().is_empty());
    lines.map(|line| from_text(line.strip_suffix(b"\r").unwrap_or(line))).collect()
}

/// The rows of a JSON array or of a sequence of JSON objects, however they are divided into lines.
/// Any other text has one row for each line.
pub fn from_document(bytes: &[u8]) -> Vec<Row> {
    from_json(bytes).unwrap_or_else(|| from_lines(bytes))
}

/// As [`from_document`], but an object whose only list has objects stands for that list, since many
/// APIs wrap their results: `{"count": 2, "results": [{…}, {…}]}`.
pub fn from_response(bytes: &[u8]) -> Vec<Row> {
    let bytes = &*decoded(bytes);
    let fields = str::from_utf8(bytes).ok().and_then(object).unwrap_or_default();
    let mut lists = fields.into_values().filter_map(|value| {
        let elements: Vec<&RawValue> = serde_json::from_str(value.get()).ok()?;
        elements.iter().all(|element| element.get().starts_with('{')).then_some(elements)
    });
    match (lists.next(), lists.next()) {
        (Some(elements), None) => elements.into_iter().map(from_element).collect(),
        _ => from_document(bytes),
    }
}

fn from_json(bytes: &[u8]) -> Option<Vec<Row>> {
    let values = serde_json::Deserializer::from_slice(bytes).into_iter::<&RawValue>();
    let mut values: Vec<&RawValue> = values.collect::<Result<_, _>>().ok()?;
    if let [only] = values[..]
        && only.get().starts_with('[')
    {
        values = serde_json::from_str(only.get()).ok()?;
    } else if !values.iter().all(|value| value.get().starts_with('{')) {
        return None;
    }
    Some(values.into_iter().map(from_element).collect())
}

fn from_element(element: &RawValue) -> Row {
    if element.get().starts_with('{') {
        return from_text(element.get().as_bytes());
    }
    let mut row = Row::new();
    add_json(&mut row, VALUE, element, 0);
    row
}

/// The rows of a table. A cell that is `None` is NULL.
pub fn from_table(columns: &[String], records: Vec<Vec<Option<String>>>) -> Vec<Row> {
    // The names are made distinct first, so that a NULL does not move a later cell to another name.
    let mut taken = Row::new();
    let mut names = Vec::new();
    for column in columns {
        let name = free_name(&taken, column);
        taken.insert(name.clone(), String::new());
        names.push(name);
    }
    records.into_iter().map(|cells| from_cells(&names, cells)).collect()
}

fn from_cells(names: &[String], cells: Vec<Option<String>>) -> Row {
    let mut row = Row::new();
    for (name, cell) in names.iter().zip(cells) {
        if let Some(text) = cell {
            add_cell(&mut row, name, text);
        }
    }
    row
}

/// Adds a cell to a row. If it holds a JSON object, its fields become columns such as `payload.id`.
pub fn add_cell(row: &mut Row, name: &str, text: String) {
    match object(&text) {
        Some(fields) if !fields.is_empty() => add_fields(row, &format!("{name}."), fields, 1),
        _ => add_column(row, name, text),
    }
}

/// Adds a column to a row. If `id` is taken, the column is called `id_2`.
pub fn add_column(row: &mut Row, name: &str, text: String) {
    row.insert(free_name(row, name), text);
}

fn free_name(row: &Row, name: &str) -> String {
    let mut candidate = name.to_string();
    let mut number = 1;
    while row.contains_key(&candidate) {
        number += 1;
        candidate = format!("{name}_{number}");
    }
    candidate
}

/// Bytes as text. Those that are not UTF-8 are written like `\xff`, so that they still differ.
pub fn text_of(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        text.push_str(chunk.valid());
        text.extend(chunk.invalid().escape_ascii().map(char::from));
    }
    text
}

fn object(text: &str) -> Option<Object<'_>> {
    if !text.trim_start().starts_with('{') {
        return None;
    }
    serde_json::from_str(text).ok()
}

fn add_fields(row: &mut Row, prefix: &str, fields: Object, depth: usize) {
    for (name, value) in fields {
        add_json(row, &format!("{prefix}{name}"), value, depth);
    }
}

fn add_json(row: &mut Row, name: &str, value: &RawValue, depth: usize) {
    let json = value.get();
    if json == "null" {
        return;
    }
    match object(json) {
        Some(fields) if !fields.is_empty() && depth < DEPTH_MAX => {
            add_fields(row, &format!("{name}."), fields, depth + 1);
        }
        _ => add_column(row, name, unquoted(value)),
    }
}

/// The text of a JSON string, or the spelling of any other value.
pub fn unquoted(value: &RawValue) -> String {
    let json = value.get();
    if !json.starts_with('"') {
        return json.to_string();
    }
    serde_json::from_str(json).unwrap_or_else(|_| json.to_string())
}

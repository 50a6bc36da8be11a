//! Turns one record into the cells of a row. The fields of a JSON object become columns, with dots
//! in the names of nested ones.

use serde_json::value::RawValue;
use std::collections::BTreeMap;

/// The text of each column. A column that is NULL is absent, and a nested field of JSON has a name
/// with dots, such as `order.id`.
pub type Row = BTreeMap<String, String>;

/// The column of a record that is no JSON object.
pub const VALUE: &str = "value";

/// Objects that are nested more deeply stay JSON text, which bounds the recursion.
const DEPTH_MAX: usize = 32;

pub type Object<'a> = BTreeMap<String, &'a RawValue>;

pub const BYTE_ORDER_MARK: &str = "\u{feff}";

/// The fields beside the list of a response make one row, whose columns are nested in this one.
pub const BESIDE: &str = "$";

/// The column of a call at a stand-in that has the number of that call. It is never compared, but
/// a program that stores the number from the reply is checked against it.
pub const CALL_NUMBER: &str = "#call";

/// The column of a row of `files` that has the path of its file, with `*` for each word that has a
/// digit. It is not compared as a cell, but a row must not move to the file of other rows.
pub const FILE: &str = "#file";

/// The column of a row of discovered files that has the whole path of its file. It is compared as any
/// other, so a random name in it is linked to the row that points at the file.
pub const PATH: &str = "#path";

/// The columns of the one row of a discovered file that is no text.
pub const DIGEST: &str = "#digest";
pub const BYTES: &str = "#bytes";

/// The columns of a reply to an input, beside the fields of its body. A page of HTML is one cell.
pub const STATUS: &str = "#status";
pub const LOCATION: &str = "#location";
pub const PAGE: &str = "#page";

/// The column of a key of Redis that has a time to live.
pub const EXPIRES: &str = "expires";

/// The further column of a row that a large table had before the load, and no longer has.
pub const REMOVED: &str = "#removed";

/// The only column of the row that stands for a gzip or Parquet file that is not whole. It names the
/// file and its damage. No reference run may have such a row, so it is always a difference.
pub const TORN: &str = "#torn";

/// The names that APIs give to the number of all rows, in small letters and without `_`.
const COUNTS: &[&str] = &["count", "totalcount", "totalelements", "totalitems", "totalresults"];

/// Whether a row has the fields [beside](BESIDE) a list.
pub fn is_beside(row: &Row) -> bool {
    row.keys().any(|column| column.split('.').next() == Some(BESIDE))
}

/// The first message in the list `errors` of a reply, with which GraphQL reports a failure in a 200.
pub fn graphql_error(reply: &Row) -> Option<String> {
    let errors: Vec<Object> = serde_json::from_str(reply.get("errors")?).ok()?;
    Some(unquoted(errors.first()?.get("message")?))
}

/// Whether a reply of GraphQL has some `data`, which makes its `errors` a partial success.
pub fn has_graphql_data(reply: &Row) -> bool {
    reply.keys().any(|column| column.starts_with("data.") && !column.ends_with(".__typename"))
}

/// Whether the name of a field beside a list says that it is the number of all rows.
pub fn is_count(column: &str) -> bool {
    let name = column.rsplit('.').next().unwrap_or_default();
    COUNTS.contains(&name.to_lowercase().replace('_', "").as_str())
}

/// As [`is_count`], and also for `total`, which may as well be a sum of money.
pub fn may_be_count(column: &str) -> bool {
    is_count(column) || column.rsplit('.').next() == Some("total")
}

/// Where a reply leads, if it is a redirect that acknowledges its request.
pub fn redirect_of(reply: &Row) -> Option<&String> {
    let is_redirect = matches!(reply.get(STATUS)?.as_str(), "301" | "302" | "303");
    reply.get(LOCATION).filter(|_| is_redirect)
}

/// The row of one record: the fields of a JSON object, or else the whole text as `value`.
pub fn from_text(bytes: &[u8]) -> Row {
    let text = text_of(bytes);
    let mut row = Row::new();
    let json = text.trim_start_matches(BYTE_ORDER_MARK);
    if let Some(fields) = object(json) {
        add_fields(&mut row, "", fields, 0);
    } else if json.trim_start().starts_with('{')
        && let Some(fields) = object(&as_strict_json(bytes))
    {
        add_fields(&mut row, "", fields, 0);
    } else {
        add_column(&mut row, VALUE, text);
    }
    row
}

/// Repairs what programs write although JSON forbids it: Python's `NaN` and `Infinity` become
/// strings, and a byte that is not UTF-8, such as a letter of Latin-1, becomes the text `\xe9`.
pub fn as_strict_json(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        text.push_str(chunk.valid());
        for byte in chunk.invalid() {
            text.push_str(&format!("\\\\x{byte:02x}"));
        }
    }
    let mut json = String::with_capacity(text.len());
    let mut rest = text.trim_start_matches(BYTE_ORDER_MARK);
    while let Some(first) = rest.chars().next() {
        let word = ["NaN", "Infinity", "-Infinity"].into_iter().find(|word| rest.starts_with(word));
        let length = match word {
            Some(word) => word.len(),
            None if first == '"' => string_length(rest),
            None => first.len_utf8(),
        };
        let quote = if word.is_some() { "\"" } else { "" };
        json.extend([quote, &rest[..length], quote]);
        rest = &rest[length..];
    }
    json
}

/// The bytes of the JSON string that a text starts with, or of the whole text if that is cut off.
fn string_length(text: &str) -> usize {
    let mut is_escaped = false;
    for (at, byte) in text.bytes().enumerate().skip(1) {
        if byte == b'"' && !is_escaped {
            return at + 1;
        }
        is_escaped = byte == b'\\' && !is_escaped;
    }
    text.len()
}

/// The row of one element of a JSON array.
pub fn from_element(element: &RawValue) -> Row {
    if element.get().starts_with('{') {
        return from_text(element.get().as_bytes());
    }
    let mut row = Row::new();
    add_json(&mut row, VALUE, element, 0);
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

/// The name, or the first of `name_2`, `name_3` and so on that the row lacks.
pub fn free_name(row: &Row, name: &str) -> String {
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

/// The fields of a text that is a JSON object.
pub fn object(text: &str) -> Option<Object<'_>> {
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

/// Adds a JSON value under a name. `null` adds nothing. `depth` counts the objects around it.
pub fn add_json(row: &mut Row, name: &str, value: &RawValue, depth: usize) {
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

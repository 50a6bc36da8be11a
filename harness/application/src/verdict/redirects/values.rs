//! Finds the values of a request's body in the rows of an output.

use super::{RowCounts, decoded};
use aftermath_core::application::{Application, Message, Row, Source, cells};
use serde_json::Value;

const TELLING_LENGTH_MIN: usize = 3;

/// The column that names the field of a hash of Redis.
const FIELD_OF_HASH: &str = "field";

/// The values of a message that tell it from the others of its input. One that every form has, such as
/// `_method=PATCH`, may also stand in a log. Of a single message, only its id is known to be its own.
pub fn own_values(application: &Application, number: usize) -> Vec<String> {
    let message = &application.messages[number];
    let mut own = all_values(message);
    let all = application.messages.iter().enumerate();
    let others = all.filter(|(other, it)| *other != number && it.input == message.input);
    let others = Vec::from_iter(others.map(|(_, other)| all_values(other)));
    let id = message.flow.as_ref().map_or(&message.id, |part| &part.flow);
    let is_unique = |value: &String| !others.iter().any(|sent| sent.contains(value));
    own.retain(|value| if others.is_empty() { value.contains(id) } else { is_unique(value) });
    own
}

/// How many cells are one of these values. A session may keep a rejected form, but within a longer text
/// or as a field of a document, so those do not count.
pub fn cells_with(values: &[String], source: &Source, rows: &RowCounts) -> u64 {
    let is_field_of_document = |row: &Row, column: &str| match source {
        Source::Keys(_) if row.contains_key(FIELD_OF_HASH) => true,
        Source::Files(_) | Source::Keys(_) => column != cells::VALUE,
        _ => column.contains('.'),
    };
    let in_row = |row: &Row| {
        let cells = row.iter().filter(|(column, _)| !is_field_of_document(row, column));
        cells.filter(|(_, cell)| values.contains(cell)).count()
    };
    rows.iter().map(|(row, count)| in_row(row) as u64 * count).sum()
}

/// The values of the fields of a request's body, which is JSON, a form or a multipart form.
pub fn all_values(request: &Message) -> Vec<String> {
    let body = &request.body;
    let of_json = cells::from_text(body.as_bytes()).into_values();
    let of_form = body.split('&').filter_map(|pair| pair.split_once('='));
    let of_form = of_form.map(|(_, value)| decoded(&value.replace('+', " ")));
    let parts = body.split("\r\n--").filter_map(|part| part.split_once("\r\n\r\n"));
    let of_parts = parts.map(|(_, content)| content.to_string());
    // A copy of the whole body is a log.
    of_json
        .chain(of_form)
        .chain(of_parts)
        .filter(|value| value != body && is_telling(value))
        .collect()
}

/// A short text, a number, `true` or `null` could be anywhere by chance.
fn is_telling(text: &str) -> bool {
    let json = serde_json::from_str(text);
    text.len() >= TELLING_LENGTH_MIN
        && !matches!(json, Ok(Value::Number(_) | Value::Bool(_) | Value::Null))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_counts_in_a_column_and_not_in_a_field_of_a_document() {
        let [table, files, keys]: [fn(String) -> Source; 3] =
            [Source::Sql, Source::Files, Source::Keys];
        for (source, row, count) in [
            (table, &[("email", "ann-1")][..], 1),
            (table, &[("field", "email"), ("value", "ann-1")], 1),
            (table, &[("session.email", "ann-1")], 0),
            (files, &[("value", "ann-1")], 1),
            (files, &[("email", "ann-1")], 0),
            (keys, &[("key", "users"), ("value", "ann-1")], 1),
            (keys, &[("key", "session:7"), ("field", "email"), ("value", "ann-1")], 0),
        ] {
            let row =
                Row::from_iter(row.iter().map(|(name, it)| (name.to_string(), it.to_string())));
            let rows = RowCounts::from([(row, 1)]);
            let found = cells_with(&["ann-1".to_string()], &source(String::new()), &rows);
            assert_eq!(found, count, "{rows:?}");
        }
    }
}

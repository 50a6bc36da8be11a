//! Turns a list in a cell into rows, so that each element can be lost, duplicated or linked.
//!
//! ```text
//! customer = ann, items = [{"n": 1}, {"n": 2}]      customer = ann
//!                                               ─▶  ^customer = ann, items.n = 1
//!                                                   ^customer = ann, items.n = 2
//! ```

use super::cells::{Row, add_json, as_strict_json};
use serde_json::value::RawValue;

/// An element has cells of the row that it came from, with this before their names.
pub const INHERITED: char = '^';

/// Whether a column is `outer`, or nested in it.
pub fn is_within(column: &str, outer: &str) -> bool {
    column.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
}

/// The rows of the elements of the JSON array in a column; `None` if the cell has none.
pub fn elements(row: &Row, column: &str) -> Option<Vec<Row>> {
    let cell = row.get(column).filter(|cell| cell.trim_start().starts_with('['))?;
    let json = as_strict_json(cell.as_bytes());
    let values: Vec<&RawValue> = serde_json::from_str(&json).ok()?;
    let row_of = |value: &RawValue| {
        let mut row = Row::new();
        add_json(&mut row, column, value, 0);
        if row.is_empty() {
            row.insert(column.to_string(), value.get().to_string());
        }
        row
    };
    Some(values.into_iter().map(row_of).collect())
}

/// Replaces the list in a column of each row by rows, which have those other cells that they
/// `inherit`. The rest of the row stays too, if it `keeps_parents`.
pub fn unfold(
    rows: Vec<Row>,
    column: &str,
    inherit: &dyn Fn(&Row, &str) -> bool,
    keeps_parents: bool,
) -> Vec<Row> {
    let mut unfolded = Vec::new();
    for mut row in rows {
        let Some(elements) = elements(&row, column) else {
            unfolded.push(row);
            continue;
        };
        row.remove(column);
        let inherited = row.iter().filter(|(name, _)| inherit(&row, name));
        let inherited: Row =
            inherited.map(|(name, text)| (format!("{INHERITED}{name}"), text.clone())).collect();
        if keeps_parents {
            unfolded.push(row);
        }
        for mut element in elements {
            element.extend(inherited.clone());
            unfolded.push(element);
        }
    }
    unfolded
}

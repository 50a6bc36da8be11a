//! The rows of an output, and the part of them that is compared.

use super::cells::{BESIDE, is_beside};
use super::{Compare, Output};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The text of each column. A column that is NULL is absent, and a nested field of JSON has a name
/// with dots, such as `order.id`.
pub type Row = BTreeMap<String, String>;

/// The part of an output that is compared.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct View {
    pub key: Vec<String>,
    pub compare: Compare,
    /// Leaving out a column also leaves out the fields that are nested in it.
    pub left_out: BTreeSet<String>,
}

impl View {
    /// The view that the scenario describes.
    pub fn of(output: &Output) -> View {
        let left_out = output.ignore.iter().cloned().collect();
        View { key: output.key.clone(), compare: output.compare, left_out }
    }

    /// Whether a column is compared.
    pub fn shows(&self, column: &str) -> bool {
        let mut parents = column.match_indices('.').map(|(end, _)| &column[..end]);
        !self.left_out.contains(column) && !parents.any(|parent| self.left_out.contains(parent))
    }

    /// A row without the columns that are left out.
    pub fn project(&self, row: &Row) -> Row {
        let shown = row.iter().filter(|(column, _)| self.shows(column));
        shown.map(|(column, text)| (column.clone(), text.clone())).collect()
    }

    /// The columns that identify a row. In a multiset, that is all which are compared.
    pub fn key_of(&self, row: &Row) -> Row {
        if is_beside(row) {
            return Row::from([(BESIDE.to_string(), String::new())]);
        }
        if self.compare == Compare::Multiset {
            return self.project(row);
        }
        let in_key = row.iter().filter(|(column, _)| self.key.contains(column));
        in_key.map(|(column, text)| (column.clone(), text.clone())).collect()
    }

    /// The rows that count, without the columns that are left out.
    pub fn reduce(&self, rows: &[Row]) -> Vec<Row> {
        if self.compare != Compare::Last {
            return rows.iter().map(|row| self.project(row)).collect();
        }
        let last: BTreeMap<Row, &Row> = rows.iter().map(|row| (self.key_of(row), row)).collect();
        last.into_values().map(|row| self.project(row)).collect()
    }
}

/// How often each item occurs.
pub fn counted<T: Ord>(items: impl IntoIterator<Item = T>) -> BTreeMap<T, u64> {
    let mut counts = BTreeMap::new();
    for item in items {
        *counts.entry(item).or_default() += 1;
    }
    counts
}

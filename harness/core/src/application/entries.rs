//! Turns the entries of a JSON object whose keys are generated into rows, as `lists` does with elements.
//!
//! ```text
//! who = ann, carts.7f….sum = 5, carts.c2….sum = 7      who = ann
//!                                                  ─▶  ^who = ann, carts.*.#key = 7f…, carts.*.sum = 5
//!                                                      ^who = ann, carts.*.#key = c2…, carts.*.sum = 7
//! ```

use super::cells::{BESIDE, REMOVED, Row};
use super::lists::INHERITED;
use super::masks::Mask;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The last part of the column that has the key of an entry.
const KEY: &str = "#key";

/// The fields of an output that are entries with a generated key.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Entries {
    /// Their [masked](masked_path) paths, such as `carts.*`.
    pub patterns: BTreeSet<String>,
    /// The paths that fit a pattern but are the same in every run, such as that of a seeded account.
    pub fixed: BTreeSet<String>,
}

impl Entries {
    /// Adds the entries that show in the columns of several runs without faults: the outermost paths that
    /// some run lacks, if each run has one with the same pattern.
    pub fn learn(&mut self, columns_of_runs: &[BTreeSet<String>]) {
        let runs = Vec::from_iter(
            columns_of_runs
                .iter()
                .map(|own| BTreeSet::from_iter(own.iter().flat_map(|it| paths(it)))),
        );
        let is_common = |path: &str| runs.iter().all(|run| run.contains(path));
        let patterns_of = |columns: &BTreeSet<String>| -> BTreeSet<String> {
            let own = columns.iter().filter_map(|column| paths(column).find(|it| !is_common(it)));
            own.filter(|path| may_be_generated(path)).map(masked_path).collect()
        };
        let shared = columns_of_runs.iter().map(patterns_of).reduce(|one, other| &one & &other);
        self.patterns.extend(shared.unwrap_or_default());
        let is_fixed = |path: &str| is_common(path) && self.patterns.contains(&masked_path(path));
        let fixed = runs.iter().flatten().filter(|path| is_fixed(path)).map(|it| it.to_string());
        self.fixed.extend(Vec::from_iter(fixed));
    }

    /// Replaces the entries in each row by rows, which have those other cells that they `inherit`.
    pub fn unfold(&self, rows: Vec<Row>, inherit: &dyn Fn(&Row, &str) -> bool) -> Vec<Row> {
        if self.patterns.is_empty() {
            return rows;
        }
        let mut unfolded = Vec::new();
        for mut row in rows {
            let mut entries = self.take_from(&mut row);
            for (name, text) in &row {
                let name = match name.as_str() {
                    REMOVED => name.clone(),
                    _ if inherit(&row, name) => format!("{INHERITED}{name}"),
                    _ => continue,
                };
                entries.iter_mut().for_each(|entry| _ = entry.insert(name.clone(), text.clone()));
            }
            unfolded.push(row);
            // An entry may have entries of its own.
            unfolded.extend(self.unfold(entries, inherit));
        }
        unfolded
    }

    /// Moves the cells of each entry into a row of its own.
    fn take_from(&self, row: &mut Row) -> Vec<Row> {
        let mut entries: BTreeMap<String, Row> = BTreeMap::new();
        row.retain(|column, text| {
            let Some(path) = paths(column).find(|path| self.contains(path)) else { return true };
            let (object, key) = split_key(path);
            // An output has only one row with the fields beside its list.
            let mark =
                if object.starts_with(BESIDE) { INHERITED.to_string() } else { String::new() };
            let name = format!("{mark}{object}{}", masked_path(key));
            let entry = entries.entry(path.to_string()).or_default();
            entry.insert(format!("{name}.{KEY}"), key.to_string());
            entry.insert(format!("{name}{}", &column[path.len()..]), std::mem::take(text));
            false
        });
        entries.into_values().collect()
    }

    fn contains(&self, path: &str) -> bool {
        may_be_generated(path)
            && !self.fixed.contains(path)
            && self.patterns.contains(&masked_path(path))
    }
}

/// Whether a row is an entry.
pub fn is_entry(row: &Row) -> bool {
    row.keys().any(|column| split_key(column).1 == KEY)
}

/// A column and the objects around it, from the outermost: `carts`, `carts.7`, `carts.7.sum`.
fn paths(column: &str) -> impl Iterator<Item = &str> {
    column.match_indices('.').map(|(end, _)| &column[..end]).chain([column])
}

/// The path of an object with its last dot, and the key in it.
fn split_key(path: &str) -> (&str, &str) {
    path.split_at(path.rfind('.').map_or(0, |dot| dot + 1))
}

fn may_be_generated(path: &str) -> bool {
    let (_, key) = split_key(path);
    masked_path(key) != key
}

/// A path without its ids, times and numbers: `carts.*` for `carts.1042`.
fn masked_path(path: &str) -> String {
    let mask = Mask::Numbers { kept: BTreeSet::new() };
    Vec::from_iter(path.split('.').map(|part| mask.apply(part).text)).join(".")
}

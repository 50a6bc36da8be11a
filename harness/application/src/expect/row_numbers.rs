//! Finds the columns that only number the rows, such as the rowid of SQLite or a counter in Redis.
//!
//! Servers are made to skip their sequences, but these cannot be. So they are equal in the two main
//! reference runs, and show only in a run with the inputs in reverse.

use super::columns::{ColumnNames, agree, columns_of};
use aftermath_core::application::{OutputLog, Row, View, counted};
use std::collections::BTreeSet;

/// One output in the runs that tell its row numbers.
pub struct RowNumbering<'a> {
    pub view: &'a View,
    pub plain: &'a OutputLog,
    pub reversed: &'a OutputLog,
    /// The rows of the run that is judged.
    pub judged: &'a [Row],
}

impl RowNumbering<'_> {
    /// The columns that count the rows in the order of their arrival, and those that `point` at such a
    /// column of another output. There are none unless they explain all that the order changes.
    ///
    /// A number that the judged rows have twice is no such gap or reordering as a sequence shows, so
    /// its column is still compared.
    pub fn columns(&self, points: impl Fn(&str) -> bool) -> ColumnNames {
        let view = self.view;
        let tables = [self.plain, self.reversed].map(|log| view.reduce(&log.rows));
        let distinct: BTreeSet<Row> = view.reduce(self.judged).into_iter().collect();
        let shown = columns_of(tables[0].iter());
        let mut numbers = ColumnNames::new();
        for column in shown.iter().filter(|column| !view.masks.contains_key(*column)) {
            let has_same_values = agree(&tables, &ColumnNames::from([column.clone()]));
            let is_unique =
                counted(distinct.iter().map(|row| row.get(column))).len() == distinct.len();
            let counts = counts_up(self.plain, column) && counts_up(self.reversed, column);
            if has_same_values && is_unique && counts {
                numbers.insert(column.clone());
            }
        }
        let mut rest: ColumnNames = shown.difference(&numbers).cloned().collect();
        let pointers: Vec<String> = rest.iter().filter(|column| points(column)).cloned().collect();
        rest.retain(|column| !pointers.contains(column));
        // A column that stays with its row in any order comes from the inputs, whatever its name.
        for column in pointers {
            rest.insert(column.clone());
            if !agree(&tables, &rest) {
                rest.remove(&column);
                numbers.insert(column);
            }
        }
        let explains_difference = !agree(&tables, &shown) && agree(&tables, &rest);
        if explains_difference && !rest.is_empty() { numbers } else { ColumnNames::new() }
    }
}

/// Whether a column ends in consecutive integers in the order in which its rows arrived. Larger steps
/// are those of a running total.
fn counts_up(log: &OutputLog, column: &str) -> bool {
    let mut all = Vec::new();
    let mut seen = BTreeSet::new();
    for change in &log.changes {
        let numbers = change.rows.iter().map(|row| last_number(row.get(column)?));
        let Some(mut numbers) = numbers.collect::<Option<Vec<i64>>>() else { return false };
        numbers.sort_unstable();
        // The rows from before the load may have gaps, or be only a part of a seed.
        if change.at_ns == 0 {
            seen.extend(numbers);
        } else {
            all.extend(numbers);
        }
    }
    // A row that is updated arrives again, with its number.
    all.retain(|number| seen.insert(*number));
    log.changes.len() > 1
        && !all.is_empty()
        && all.windows(2).all(|pair| pair[0].checked_add(1) == Some(pair[1]))
}

/// The number at the end of a cell such as `7` or `ticket:7`.
fn last_number(cell: &str) -> Option<i64> {
    let prefix = cell.trim_end_matches(|c: char| c.is_ascii_digit());
    let is_fraction = prefix.ends_with('.');
    if is_fraction { None } else { cell[prefix.len()..].parse().ok() }
}

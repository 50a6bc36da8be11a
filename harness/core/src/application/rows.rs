//! The rows of an output, and the part of them that is compared.

use super::cells::{BESIDE, CALL_NUMBER, FILE, REMOVED, Row, is_beside};
use super::entries::{Entries, is_entry};
use super::lists::{self, INHERITED, is_within};
use super::masks::Mask;
use super::{Compare, Output};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// A float is compared to so many significant digits, and to no more than so many decimals.
const FLOAT_DIGITS: usize = 12;
const FLOAT_DECIMALS: usize = 9;

/// A number with fewer characters or fewer decimals is taken to have no rounding error.
const NOISY_FLOAT_LENGTH: usize = 16;
const NOISY_FLOAT_DECIMALS: usize = 5;

/// The part of an output that is compared.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct View {
    pub key: Vec<String>,
    pub compare: Compare,
    /// Leaving out a column also leaves out the fields that are nested in it.
    pub left_out: BTreeSet<String>,
    /// The columns with generated values.
    pub masks: BTreeMap<String, Mask>,
    /// The columns whose [lists](super::lists) become rows.
    pub lists: BTreeSet<String>,
    /// Whether the rows with those lists are batches, of which only the elements count.
    pub is_batched: bool,
    /// The columns of batches that are compared by their sums, which make one more row.
    pub summed: BTreeSet<String>,
    /// The fields that become rows, because their names are generated.
    #[serde(default)]
    pub entries: Entries,
}

/// One generated value of a row.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Generated {
    pub column: String,
    /// Its place among the values of its cell.
    pub nth: usize,
    pub value: String,
}

/// Rows of a [seed](super::Seed) that look the same as they are compared.
#[derive(Default)]
pub struct Rewritten {
    pub before: Vec<Row>,
    pub now: Vec<Row>,
}

impl View {
    /// The view that the scenario describes.
    pub fn of(output: &Output) -> View {
        View {
            key: output.key.clone(),
            compare: output.compare,
            left_out: output.ignore.iter().cloned().collect(),
            masks: BTreeMap::new(),
            lists: BTreeSet::new(),
            is_batched: false,
            summed: BTreeSet::new(),
            entries: Entries::default(),
        }
    }

    /// Whether a column is compared.
    pub fn shows(&self, column: &str) -> bool {
        let own = column.trim_start_matches(INHERITED);
        let hides = |outer: &String| is_within(column, outer) || is_within(own, outer);
        own != CALL_NUMBER && own != FILE && !self.left_out.iter().any(hides)
    }

    /// The rows that count, with all their cells: the last of each key, the entries of objects, and the
    /// elements of lists.
    pub fn unfold(&self, rows: &[Row]) -> Vec<Row> {
        let mut rows: Vec<Row> = if self.compare == Compare::Last {
            let last: BTreeMap<Row, &Row> =
                rows.iter().map(|row| (self.written_key(row), row)).collect();
            last.into_values().cloned().collect()
        } else {
            rows.to_vec()
        };
        let inherit = |row: &Row, column: &str| self.is_inherited(row, column);
        rows = self.entries.unfold(rows, &inherit);
        self.drop_rewritten_seed(&mut rows);
        if !self.shows(BESIDE) {
            rows.retain(|row| !is_beside(row));
        }
        if !self.summed.is_empty() {
            let cell = |column: &String| (format!("{BESIDE}.sum of {column}"), sum(&rows, column));
            let sums: Row = self.summed.iter().map(cell).collect();
            match rows.iter_mut().find(|row| is_beside(row)) {
                Some(beside) => beside.extend(sums),
                None => rows.push(sums),
            }
        }
        for column in &self.lists {
            rows = lists::unfold(rows, column, &inherit, !self.is_batched);
            rows = self.entries.unfold(rows, &inherit);
        }
        rows
    }

    /// Whether a cell of a row is repeated in the rows of its elements and entries.
    fn is_inherited(&self, row: &Row, column: &str) -> bool {
        let is_identified_by_key =
            self.compare != Compare::Multiset && !is_inheriting(row) && !is_entry(row);
        !self.lists.contains(column)
            && (!is_identified_by_key || self.key.iter().any(|key| key == column))
    }

    /// Whether one row of the output can become several.
    pub fn unfolds_rows(&self) -> bool {
        !self.lists.is_empty() || !self.entries.patterns.is_empty()
    }

    /// A hidden row of a [seed](super::Seed) stays hidden if only what is not compared has changed in it.
    fn drop_rewritten_seed(&self, rows: &mut Vec<Row>) {
        let rewritten = self.pair_with_seed(rows).into_iter();
        let mut to_drop: BTreeMap<Row, [usize; 2]> =
            rewritten.map(|(shown, it)| (shown, [it.now.len().min(it.before.len()); 2])).collect();
        if to_drop.is_empty() {
            return;
        }
        rows.retain(|row| {
            let mut shown = self.project(row);
            let side = usize::from(shown.remove(REMOVED).is_some());
            let Some(left) = to_drop.get_mut(&shown).map(|both| &mut both[side]) else {
                return true;
            };
            left.checked_sub(1).map(|rest| *left = rest).is_none()
        });
    }

    /// The hidden rows of a seed that have changed only in what [`View::project`] hides, by their
    /// projection. [`View::unfold`] leaves them out.
    pub fn rewritten_seed(&self, rows: &[Row]) -> BTreeMap<Row, Rewritten> {
        if !has_removed_rows(rows) {
            return BTreeMap::new();
        }
        let inherit = |row: &Row, column: &str| self.is_inherited(row, column);
        self.pair_with_seed(&self.entries.unfold(rows.to_vec(), &inherit))
    }

    fn pair_with_seed(&self, rows: &[Row]) -> BTreeMap<Row, Rewritten> {
        let mut pairs: BTreeMap<Row, Rewritten> = BTreeMap::new();
        if !has_removed_rows(rows) {
            return pairs;
        }
        for row in rows {
            let mut shown = self.project(row);
            let is_removed = shown.remove(REMOVED).is_some();
            let Rewritten { before, now } = pairs.entry(shown).or_default();
            if is_removed { before } else { now }.push(row.clone());
        }
        pairs.retain(|_, it| !it.before.is_empty() && !it.now.is_empty());
        pairs
    }

    /// An [unfolded](View::unfold) row as it is compared: without the columns that are left out, with
    /// its generated values masked, and with its floats rounded.
    pub fn project(&self, row: &Row) -> Row {
        let shown = row.iter().filter(|(column, _)| self.shows(column));
        let text_of = |column: &String, text: &String| match self.masks.get(column) {
            Some(mask) => mask.apply(text).text,
            None => rounded(text).unwrap_or_else(|| text.clone()),
        };
        shown.map(|(column, text)| (column.clone(), text_of(column, text))).collect()
    }

    /// The rows that count, as they are compared.
    pub fn reduce(&self, rows: &[Row]) -> Vec<Row> {
        self.unfold(rows).iter().map(|row| self.project(row)).collect()
    }

    /// The values that [`View::project`] hides in a row, except for times.
    pub fn generated(&self, row: &Row) -> Vec<Generated> {
        let mut generated = Vec::new();
        for (column, text) in row {
            let values = match self.masks.get(column) {
                Some(mask) => mask.apply(text).values,
                None if column.trim_start_matches(INHERITED) == CALL_NUMBER => vec![text.clone()],
                None => continue,
            };
            for (nth, value) in values.into_iter().enumerate() {
                generated.push(Generated { column: column.clone(), nth, value });
            }
        }
        generated
    }

    /// Whether a row is compared as a whole: in a multiset, under a generated key, or as an element
    /// or an entry.
    pub fn is_keyless(&self, row: &Row) -> bool {
        let is_in_list = |column: &String| self.lists.iter().any(|list| is_within(column, list));
        !is_beside(row)
            && (self.compare == Compare::Multiset
                || row.contains_key(REMOVED)
                || self.key.iter().any(|column| self.masks.contains_key(column))
                || is_inheriting(row)
                || is_entry(row)
                || row.keys().any(is_in_list))
    }

    /// The columns that identify a [projected](View::project) row.
    pub fn key_of(&self, row: &Row) -> Row {
        if self.is_keyless(row) { row.clone() } else { self.written_key(row) }
    }

    fn written_key(&self, row: &Row) -> Row {
        if is_beside(row) {
            return Row::from([(BESIDE.to_string(), String::new())]);
        }
        let in_key = row.iter().filter(|(column, _)| self.key.contains(column));
        in_key.map(|(column, text)| (column.clone(), text.clone())).collect()
    }
}

/// The sum of the numbers in a column.
pub fn sum(rows: &[Row], column: &str) -> String {
    let numbers = rows.iter().filter_map(|row| row.get(column)?.parse::<f64>().ok());
    let text = numbers.fold(0.0, |sum, number| sum + number).to_string();
    rounded(&text).unwrap_or(text)
}

fn has_removed_rows(rows: &[Row]) -> bool {
    rows.iter().any(|row| row.contains_key(REMOVED))
}

fn is_inheriting(row: &Row) -> bool {
    row.keys().any(|column| column.starts_with(INHERITED))
}

/// A float without the error that depends on the order in which it was summed: 219.31 for
/// 219.30999999999997, and 219 for 219.0. `None` for any other text.
fn rounded(text: &str) -> Option<String> {
    let (whole, fraction) = text.split_once('.')?;
    if fraction == "0" {
        return whole.parse::<i64>().is_ok().then(|| whole.to_string());
    }
    if text.len() < NOISY_FLOAT_LENGTH || fraction.len() < NOISY_FLOAT_DECIMALS {
        return None;
    }
    let value: f64 = text.parse().ok()?;
    // An exact decimal, such as an amount with 18 decimals, has more digits than a float keeps.
    if !text.contains(['e', 'E']) && value.to_string() != text {
        return None;
    }
    let whole_digits = format!("{:.0}", value.abs().trunc()).len();
    let decimals = FLOAT_DIGITS.saturating_sub(whole_digits).min(FLOAT_DECIMALS);
    let short: f64 = format!("{value:.decimals$}").parse().ok()?;
    // Adding zero turns -0 into 0.
    Some((short + 0.0).to_string())
}

/// How often each item occurs.
pub fn counted<T: Ord>(items: impl IntoIterator<Item = T>) -> BTreeMap<T, u64> {
    let mut counts = BTreeMap::new();
    for item in items {
        *counts.entry(item).or_default() += 1;
    }
    counts
}

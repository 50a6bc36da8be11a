//! Finds the rows of an output that are lost, duplicated, wrong or unexpected.
//!
//! They are usually compared with one right result. If too many results may be right to try each,
//! they are compared with several at once, and a key differs only if it lies outside their range:
//!
//! ```text
//! without input 3   with input 3   judged run    counted as
//! 1: 10             1: 10          1: 10, 1: 10  one duplicate
//! 2: 20             2: 20                        lost
//!                   3: 30                        nothing: it may be missing
//! sum: 30           sum: 60        sum: 70       wrong
//! ```

use super::state::{RowSlot, RowsByKey};
use aftermath_core::application::cells::{REMOVED, is_beside};
use aftermath_core::application::masks::ANY;
use aftermath_core::application::{Compare, Output, Row, View};
use aftermath_record::record::Counts;
use std::collections::{BTreeMap, BTreeSet};

pub fn keyed(view: &View, rows: &[Row]) -> RowsByKey {
    let mut keyed = RowsByKey::new();
    for row in view.reduce(rows) {
        keyed.entry(view.key_of(&row)).or_default().push(row);
    }
    keyed
}

/// A row whose key is right, and whose values are not.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct WrongRow {
    pub key: Row,
    pub observed: Row,
    pub expected: Row,
}

impl WrongRow {
    /// The first column that lacks the generated value that it should have.
    pub fn unset_column(&self, view: &View) -> Option<&String> {
        let is_set =
            |row: &Row, column: &String| row.get(column).is_some_and(|it| it.contains(ANY));
        self.expected.keys().find(|column| {
            view.masks.contains_key(*column)
                && is_set(&self.expected, column)
                && !is_set(&self.observed, column)
        })
    }
}

/// A generated value that is in other rows than without faults.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BrokenLink {
    /// The place of the value that is blamed.
    pub slot: RowSlot,
    /// Whether it is a time or a size that is off, and no id.
    pub is_measure: bool,
    pub text: String,
}

/// A row that comes too early, or is in the wrong file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MisplacedRow {
    pub text: String,
    /// What to write if its place does not matter.
    pub remedy: String,
}

/// The keys that differ. A key is listed once for each row that it lacks or has too many.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct RowDifferences {
    pub lost: Vec<Row>,
    pub duplicates: Vec<Row>,
    pub wrong: Vec<WrongRow>,
    /// These are whole rows, since a key that no run should have explains little.
    pub unexpected: Vec<Row>,
    /// The rows whose generated values are not linked as they should be. They count as wrong.
    pub links: Vec<BrokenLink>,
    /// The first broken link that is only possible, if all else is right. It counts as no difference,
    /// and keeps the run from holding.
    pub doubtful_link: Option<BrokenLink>,
    /// The first row that is right, but in the wrong place. It counts as wrong.
    pub misplaced: Option<MisplacedRow>,
    /// The keys that would differ, and belong to inputs which the program was allowed to give up.
    pub given_up: Vec<Row>,
    /// The rows that the output has.
    pub delivered: u64,
}

impl RowDifferences {
    /// Compares an output with its right results, of which there is at least one.
    pub fn of(view: &View, observed: &RowsByKey, right: &[&RowsByKey]) -> RowDifferences {
        let keys: BTreeSet<&Row> =
            right.iter().copied().chain([observed]).flat_map(RowsByKey::keys).collect();
        let mut found = RowDifferences { delivered: size(observed), ..RowDifferences::default() };
        for key in keys {
            let rows = observed.get(key).map_or(&[][..], Vec::as_slice);
            let counts = right.iter().map(|result| result.get(key).map_or(0, Vec::len));
            let fewest = counts.clone().min().unwrap_or(0);
            let most = counts.max().unwrap_or(0);
            found.lost.extend((rows.len()..fewest).map(|_| key.clone()));
            if most == 0 {
                found.unexpected.extend_from_slice(rows);
            } else {
                found.duplicates.extend((most..rows.len()).map(|_| key.clone()));
            }
            let values: Vec<&Row> =
                right.iter().filter_map(|result| result.get(key)).flatten().collect();
            if let Some(expected) = values.first()
                && let Some(row) = rows.iter().find(|row| !values.contains(row))
            {
                let expected = (*expected).clone();
                found.wrong.push(WrongRow { key: key.clone(), observed: row.clone(), expected });
            }
        }
        if view.compare == Compare::Multiset {
            found.add_rows_lost_in_every_version(observed, right);
        }
        found.restore_seeded_rows();
        found.pair_by_generated_cells(view);
        found
    }

    /// The mark of a removed row of a seed is the opposite of that row.
    fn restore_seeded_rows(&mut self) {
        let take = |rows: &mut Vec<Row>| {
            Vec::from_iter(rows.extract_if(.., |row| row.remove(REMOVED).is_some()))
        };
        let [lost, kept] = [take(&mut self.unexpected), take(&mut self.lost)];
        self.lost.extend(lost);
        self.unexpected.extend(kept);
    }

    /// Without a key, a row that lacks a generated value would be one lost and one unexpected row.
    fn pair_by_generated_cells(&mut self, view: &View) {
        let unmasked = |row: &Row| {
            let mut rest = row.clone();
            rest.retain(|column, _| !view.masks.contains_key(column));
            rest
        };
        if view.masks.is_empty() || self.unexpected.is_empty() {
            return;
        }
        let mut places: BTreeMap<Row, Vec<usize>> = BTreeMap::new();
        for (place, row) in self.lost.iter().enumerate().filter(|(_, row)| view.is_keyless(row)) {
            places.entry(unmasked(row)).or_default().push(place);
        }
        let mut lost = Vec::from_iter(self.lost.drain(..).map(Some));
        for observed in std::mem::take(&mut self.unexpected) {
            let key = unmasked(&observed);
            let Some(place) = places.get_mut(&key).and_then(Vec::pop) else {
                self.unexpected.push(observed);
                continue;
            };
            let expected = lost[place].take().expect("each place is taken once");
            let key = if key.is_empty() { expected.clone() } else { key };
            self.wrong.push(WrongRow { key, observed, expected });
        }
        self.lost.extend(lost.into_iter().flatten());
    }

    /// In a multiset, a row whose value depends on a doubtful input has another key in each right
    /// result, so none of those keys is owed. The output must still have one of them.
    fn add_rows_lost_in_every_version(&mut self, observed: &RowsByKey, right: &[&RowsByKey]) {
        let Some(smallest) = right.iter().min_by_key(|result| size(result)) else { return };
        let accounted =
            (self.delivered + self.lost.len() as u64).saturating_sub(self.duplicates.len() as u64);
        let deficit = size(smallest).saturating_sub(accounted) as usize;
        let absent = smallest.keys().filter(|key| !observed.contains_key(*key));
        let lost = BTreeSet::from_iter(&self.lost);
        let further =
            Vec::from_iter(absent.filter(|key| !lost.contains(key)).take(deficit).cloned());
        self.lost.extend(further);
    }

    /// The number of rows that differ.
    pub fn count(&self) -> usize {
        self.lost.len() + self.duplicates.len() + self.other_values()
    }

    /// The number of those that the guarantee of an output forbids.
    pub fn violations(&self, output: &Output) -> usize {
        let claim = output.claims.guarantee();
        let lost = if claim.gap { 0 } else { self.lost.len() };
        let duplicates = if claim.duplicates { 0 } else { self.duplicates.len() };
        lost + duplicates + self.other_values()
    }

    fn other_values(&self) -> usize {
        self.wrong_rows() + self.unexpected.len()
    }

    fn wrong_rows(&self) -> usize {
        self.wrong.len() + self.links.len() + usize::from(self.misplaced.is_some())
    }

    /// The part that stands if work is pending. A row that is missing or has another value may still
    /// become right.
    pub fn while_pending(&self) -> RowDifferences {
        let duplicates = self.duplicates.clone();
        RowDifferences { duplicates, delivered: self.delivered, ..RowDifferences::default() }
    }

    pub fn counts(&self) -> Counts {
        let lost = self.lost.len() as u64;
        let duplicates = self.duplicates.len() as u64;
        let unexpected = self.unexpected.len() as u64;
        let unique = self.delivered.saturating_sub(duplicates + unexpected);
        Counts {
            expected: unique + lost,
            delivered: self.delivered,
            unique,
            lost,
            duplicates,
            wrong: self.wrong_rows() as u64,
            unexpected,
            ..Counts::default()
        }
    }
}

/// The columns in which two rows differ.
pub fn differing_columns<'a>(one: &'a Row, other: &'a Row) -> BTreeSet<&'a String> {
    one.keys().chain(other.keys()).filter(|column| one.get(*column) != other.get(*column)).collect()
}

/// The number of rows, without the fields beside a list.
pub fn size(rows: &RowsByKey) -> u64 {
    rows.iter().filter(|(key, _)| !is_beside(key)).map(|(_, copies)| copies.len() as u64).sum()
}

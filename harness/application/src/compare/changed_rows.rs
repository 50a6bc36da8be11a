//! Without a key, a row with another value is one lost and one unexpected row. This makes each such pair
//! a wrong row, whose key is what the two have in common.

use crate::rows::differences::{RowDifferences, WrongRow, differing_columns};
use crate::rows::wording::NAMING_CELL_MAX;
use aftermath_core::application::Row;
use std::collections::{BTreeMap, BTreeSet};

/// Up to this number of lost rows, each unexpected row is compared with all of them. Above it, that
/// would take quadratic time, so it is compared with a few of those that have its rarest cell.
const ALL_COMPARED_MAX: usize = 200;
const FEW: usize = 8;

pub fn pair_changed_rows(found: &mut RowDifferences) {
    if found.unexpected.is_empty() {
        return;
    }
    let lost = std::mem::take(&mut found.lost);
    let mut unpaired = BTreeSet::from_iter(0..lost.len());
    let mut with_cell: BTreeMap<(&String, &String), BTreeSet<usize>> = BTreeMap::new();
    for (place, row) in lost.iter().enumerate() {
        row.iter().for_each(|cell| _ = with_cell.entry(cell).or_default().insert(place));
    }
    let unexpected = std::mem::take(&mut found.unexpected);
    for observed in &unexpected {
        let candidates = if lost.len() <= ALL_COMPARED_MAX {
            unpaired.iter().take(ALL_COMPARED_MAX)
        } else {
            let sharing = observed.iter().filter_map(|cell| with_cell.get(&cell));
            let rarest = sharing.filter(|rows| !rows.is_empty()).min_by_key(|rows| rows.len());
            rarest.unwrap_or(&unpaired).iter().take(FEW)
        };
        let distance = |place: &usize| differing_columns(observed, &lost[*place]).len();
        let Some(place) = candidates.copied().min_by_key(distance) else {
            found.unexpected.push(observed.clone());
            continue;
        };
        unpaired.remove(&place);
        for cell in &lost[place] {
            with_cell.entry(cell).or_default().remove(&place);
        }
        found.wrong.push(wrong_row(observed, &lost[place]));
    }
    found.lost = unpaired.into_iter().map(|place| lost[place].clone()).collect();
}

fn wrong_row(observed: &Row, expected: &Row) -> WrongRow {
    let mut key = expected.clone();
    key.retain(|column, text| observed.get(column) == Some(text) && text.len() <= NAMING_CELL_MAX);
    let key = if key.is_empty() { expected.clone() } else { key };
    WrongRow { key, observed: observed.clone(), expected: expected.clone() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn few_and_many_changed_rows_are_paired_with_their_own() {
        for count in [3, 2 * ALL_COMPARED_MAX] {
            let row = |id: usize, state: &str| {
                Row::from([("id".into(), id.to_string()), ("state".into(), state.into())])
            };
            let mut found = RowDifferences {
                lost: (0..=count).map(|id| row(id, "paid")).collect(),
                unexpected: (1..=count).rev().map(|id| row(id, "new")).collect(),
                ..RowDifferences::default()
            };
            pair_changed_rows(&mut found);
            assert_eq!((found.lost, found.wrong.len()), (vec![row(0, "paid")], count));
            assert!(found.wrong.iter().all(|it| it.observed["id"] == it.expected["id"]));
        }
    }
}

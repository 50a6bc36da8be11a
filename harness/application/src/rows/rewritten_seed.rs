//! Finds the generated values that a run has replaced in the hidden rows of a large table. Such a row
//! looks as before under its masks, so no comparison of rows sees it.

use aftermath_core::application::{Rewritten, Row, View};
use std::collections::BTreeMap;

/// A generated value that a hidden row had before the inputs, and no longer has.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Replacement {
    pub column: String,
    /// The row as it is compared.
    pub row: Row,
    /// If the value is a time, how far it has moved, s.
    pub moved_s: Option<u64>,
}

pub fn replacements(view: &View, rows: &[Row]) -> Vec<Replacement> {
    let mut found = Vec::new();
    for (shown, Rewritten { before, now }) in view.rewritten_seed(rows) {
        let mut add = |column: &String, moved_s| {
            found.push(Replacement { column: column.clone(), row: shown.clone(), moved_s });
        };
        // Rows that look the same are told apart by their ids, and else by their order.
        let mut unpaired: BTreeMap<_, Vec<&Row>> = BTreeMap::new();
        for row in sorted(&now).into_iter().rev() {
            unpaired.entry(ids_of(view, row)).or_default().push(row);
        }
        let mut gone = Vec::new();
        for old in sorted(&before) {
            let Some(new) = unpaired.get_mut(&ids_of(view, old)).and_then(Vec::pop) else {
                gone.push(old);
                continue;
            };
            for (column, mask) in &view.masks {
                let [old, new] =
                    [old, new].map(|row| row.get(column).map(|it| mask.apply(it).times));
                let times = old.into_iter().flatten().zip(new.into_iter().flatten());
                if let Some(moved_s @ 1..) = times.map(|(old, new)| old.abs_diff(new)).max() {
                    add(column, Some(moved_s));
                }
            }
        }
        let mut others = Vec::from_iter(unpaired.into_values().flatten());
        others.sort();
        for (old, new) in gone.into_iter().zip(others) {
            let new = ids_of(view, new);
            for (column, _) in ids_of(view, old).iter().filter(|id| !new.contains(id)) {
                add(column, None);
            }
        }
    }
    found
}

fn sorted(rows: &[Row]) -> Vec<&Row> {
    let mut rows = Vec::from_iter(rows);
    rows.sort();
    rows
}

/// The generated values of a row other than times, each with its column.
fn ids_of(view: &View, row: &Row) -> Vec<(String, String)> {
    view.generated(row).into_iter().map(|it| (it.column, it.value)).collect()
}

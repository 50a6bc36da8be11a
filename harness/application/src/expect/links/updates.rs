//! An input may replace one generated value by another, as when it renews a token. Both look the same
//! under their mask, so a lost update shows only in that the row still has its first value.
//! Likewise, a fault may replace a value that no input does.

use super::times::allowed_move_s;
use crate::rows::differences::BrokenLink;
use crate::rows::rewritten_seed::Replacement;
use crate::rows::state::{OutputState, RowSlot};
use crate::rows::wording;
use aftermath_core::application::{Row, counted};
use std::collections::BTreeSet;
use std::rc::Rc;

/// The rows that have kept their first value in a slot, although the state `right` replaces it.
pub fn lost_updates(
    slot: &RowSlot,
    observed: &OutputState,
    right: &OutputState,
) -> Vec<BrokenLink> {
    let rows = kept_only_in(slot, observed, right);
    rows.iter().map(|row| broken(slot, row, "was not updated")).collect()
}

/// The first row with a new id or token in a slot, although the state `right` keeps the first one. A time
/// does not count, because a recovery may touch any row.
pub fn replaced_value(
    slot: &RowSlot,
    observed: &OutputState,
    right: &OutputState,
) -> Option<BrokenLink> {
    let rows = kept_only_in(slot, right, observed);
    let with_value = BTreeSet::from_iter(observed.values_in(slot).iter().map(|(_, row)| row));
    let has_value = |row: &&Rc<Row>| with_value.contains(row);
    rows.iter().find(has_value).map(|row| broken(slot, row, "was replaced"))
}

/// The first hidden row of a seed in which a value was replaced or a time has moved far, although the state
/// `right` keeps it.
pub fn replaced_in_seed(
    output: usize,
    observed: &OutputState,
    right: &OutputState,
) -> Option<BrokenLink> {
    let usual =
        BTreeSet::from_iter(right.replaced_in_seed[output].iter().map(|it| (&it.column, &it.row)));
    let Replacement { column, row, .. } = observed.replaced_in_seed[output].iter().find(|it| {
        it.moved_s.is_none_or(|moved_s| moved_s > allowed_move_s(observed, right))
            && !usual.contains(&(&it.column, &it.row))
    })?;
    Some(broken(&RowSlot { output, column: column.clone(), nth: 0 }, row, "was replaced"))
}

/// The rows that still have their first value in one state, and not in the other.
fn kept_only_in(slot: &RowSlot, one: &OutputState, other: &OutputState) -> Vec<Rc<Row>> {
    let [mut kept, usual] =
        [one, other].map(|it| counted(it.initial_values.get(slot).cloned().unwrap_or_default()));
    kept.retain(|row, count| usual.get(row).copied().unwrap_or(0) < *count);
    kept.into_keys().collect()
}

fn broken(slot: &RowSlot, row: &Row, how: &str) -> BrokenLink {
    let text = format!("{} for {} {how}", wording::column(&slot.column), wording::row(row));
    BrokenLink { slot: slot.clone(), is_measure: true, text }
}

//! An input may replace one generated value by another, as when it renews a token. Both look the same
//! under their mask, so a lost update shows only in that the row still has its first value.

use crate::rows::differences::BrokenLink;
use crate::rows::state::{OutputState, RowSlot};
use crate::rows::wording;
use aftermath_core::application::counted;

/// The rows that have kept their first value in a slot, although the state `right` replaces it.
pub fn lost_updates(
    slot: &RowSlot,
    observed: &OutputState,
    right: &OutputState,
) -> Vec<BrokenLink> {
    let kept =
        |state: &OutputState| counted(state.initial_values.get(slot).cloned().unwrap_or_default());
    let usual = kept(right);
    let mut lost = Vec::new();
    for (row, count) in kept(observed) {
        if usual.get(&row).copied().unwrap_or(0) < count {
            let column = wording::column(&slot.column);
            let text = format!("{column} for {} was not updated", wording::row(&row));
            lost.push(BrokenLink { slot: slot.clone(), is_measure: true, text });
        }
    }
    lost
}

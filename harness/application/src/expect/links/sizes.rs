//! A generated number may be a duration in any unit, which a fault can stretch. It took at least a
//! microsecond without faults, and takes at most the whole run. A number that has grown by more is no
//! such duration: it may be the time since 1970, because its start was lost.

use crate::rows::differences::BrokenLink;
use crate::rows::state::{OutputState, RowSlot};
use crate::rows::wording;
use aftermath_core::application::masks::Mask;

/// A number that reads as a Unix time of today may be only so many times larger than the usual ones.
const UNIX_TIME_FACTOR: f64 = 100_000.0;

/// The shortest duration that a program is taken to measure, ns.
const DURATION_MIN_NS: f64 = 1_000.0;

/// The numbers in a slot that are far larger than any in the state `right`.
pub fn outgrown_numbers(
    slot: &RowSlot,
    observed: &OutputState,
    right: &OutputState,
) -> Vec<BrokenLink> {
    let expected = right.numbers.get(slot).into_iter().flatten();
    let largest = expected.map(|(number, _)| number.abs()).fold(0.0, f64::max);
    let allowed = largest * observed.length_ns as f64 / DURATION_MIN_NS;
    let mut outgrown = Vec::new();
    for (number, row) in observed.numbers.get(slot).into_iter().flatten() {
        let is_unix_time = !Mask::Ids.apply(&format!("{:.0}", number.abs())).times.is_empty();
        let is_too_large =
            number.abs() > allowed || (is_unix_time && number.abs() > UNIX_TIME_FACTOR * largest);
        if largest > 0.0 && is_too_large {
            let text = format!(
                "{} for {} is {number:.0}, and at most {largest} without faults",
                wording::column(&slot.column),
                wording::row(row)
            );
            outgrown.push(BrokenLink { slot: slot.clone(), is_measure: true, text });
        }
    }
    outgrown
}

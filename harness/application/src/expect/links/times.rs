//! A generated time is linked to the clock. A fault may delay it by as long as the run lasts, but it
//! cannot move it by days, as a renewal does that is applied twice.

use crate::rows::differences::BrokenLink;
use crate::rows::state::{OutputState, RowSlot};
use crate::rows::wording;
use aftermath_core::application::Row;
use aftermath_systems::protocol::SECOND;
use std::collections::{BTreeMap, BTreeSet};

/// A time may also differ by this much, as after the backoff of a retry, s.
const SLACK_S: u64 = 30 * MINUTE_S;

/// A time with a date is read without its seconds.
const MINUTE_S: u64 = 60;

/// The times in a slot that are far from each time of the same row in the state `right`.
pub fn moved_times(slot: &RowSlot, observed: &OutputState, right: &OutputState) -> Vec<BrokenLink> {
    moved_beyond(SLACK_S, slot, observed, right)
}

/// How far a fault may move a time, s.
pub fn allowed_move_s(observed: &OutputState, right: &OutputState) -> u64 {
    SLACK_S + longer_run_s(observed, right)
}

/// Whether the times of two runs without faults differ by no more than those runs last. Times with
/// a random part, such as the jitter of a schedule, are not steady.
pub fn is_steady(slot: &RowSlot, one: &OutputState, other: &OutputState) -> bool {
    moved_beyond(MINUTE_S, slot, one, other).is_empty()
}

fn moved_beyond(
    slack_s: u64,
    slot: &RowSlot,
    observed: &OutputState,
    right: &OutputState,
) -> Vec<BrokenLink> {
    let mut expected: BTreeMap<&Row, BTreeSet<i64>> = BTreeMap::new();
    for (seconds, row) in right.times.get(slot).into_iter().flatten() {
        expected.entry(row).or_default().insert(*seconds);
    }
    let allowed_s = slack_s + longer_run_s(observed, right);
    let mut moved = Vec::new();
    for (seconds, row) in observed.times.get(slot).into_iter().flatten() {
        let Some(times) = expected.get(&**row) else { continue };
        let nearest = [times.range(..seconds).next_back(), times.range(seconds..).next()];
        let distances = nearest.into_iter().flatten().map(|other| seconds - other);
        let Some(distance_s) = distances.min_by_key(|distance| distance.abs()) else { continue };
        if distance_s.unsigned_abs() > allowed_s {
            let text = format!(
                "{} for {} is {} too {}",
                wording::column(&slot.column),
                wording::row(row),
                wording::span(distance_s.unsigned_abs()),
                if distance_s > 0 { "late" } else { "early" }
            );
            moved.push(BrokenLink { slot: slot.clone(), is_measure: true, text });
        }
    }
    moved
}

/// The rows that share a time in a slot that is a schedule: one whose times in the state `right` lie
/// further apart than either run lasts, so that no delay brings two of them together.
pub fn colliding_times(
    slot: &RowSlot,
    observed: &OutputState,
    right: &OutputState,
) -> Vec<BrokenLink> {
    let expected = right.times.get(slot).into_iter().flatten();
    let mut expected: Vec<i64> = expected.map(|(seconds, _)| *seconds).collect();
    expected.sort_unstable();
    let length_s = MINUTE_S + longer_run_s(observed, right);
    if expected.len() < 2 || expected.windows(2).any(|pair| pair[0].abs_diff(pair[1]) <= length_s) {
        return Vec::new();
    }
    let mut first_rows: BTreeMap<i64, &Row> = BTreeMap::new();
    let mut colliding = Vec::new();
    for (seconds, row) in observed.times.get(slot).into_iter().flatten() {
        let first = *first_rows.entry(*seconds).or_insert(row);
        if first != &**row {
            let text = format!(
                "{} for {} is the same as for {}",
                wording::column(&slot.column),
                wording::row(row),
                wording::row(first)
            );
            colliding.push(BrokenLink { slot: slot.clone(), is_measure: true, text });
        }
    }
    colliding
}

fn longer_run_s(one: &OutputState, other: &OutputState) -> u64 {
    one.length_ns.max(other.length_ns).div_ceil(SECOND)
}

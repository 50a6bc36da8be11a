//! Keeps one of the faults that would leave the same state.
//!
//! - A crash after a sync leaves what one after the write before it leaves, because the operating
//!   system keeps running.
//! - A power loss after a write that is not synced yet leaves what one just before it leaves.
//!
//! The second holds only for a power loss that keeps nothing unsynced. A crash at
//! a request and one at its reply are no twins: a server may cancel a request whose client is gone.

use super::fault::{FaultForm, SweptFault, SweptFaultKind};
use aftermath_core::points::{Action, FileChange, Point};
use aftermath_judge::steps::WAIT_NS;
use std::collections::BTreeMap;

/// Leaves the first of each group of twins, which then stands for the others. `points` are those that
/// the trials were planned from.
pub fn merge(trials: Vec<SweptFault>, points: &[Point]) -> Vec<SweptFault> {
    let mut merged: Vec<SweptFault> = Vec::new();
    let mut places: BTreeMap<(SweptFaultKind, usize), usize> = BTreeMap::new();
    for trial in trials {
        let Some(origin) = origin(&trial, points) else {
            merged.push(trial);
            continue;
        };
        let place = *places.entry((trial.kind, origin)).or_insert(merged.len());
        match merged.get_mut(place) {
            Some(twin) => {
                twin.stands_for.push(trial.cell());
                twin.impact = twin.impact.min(trial.impact);
            }
            None => merged.push(trial),
        }
    }
    merged
}

/// The earliest point at which the fault of a trial leaves the same state; `None` for a kind of fault
/// that has no twins.
fn origin(trial: &SweptFault, points: &[Point]) -> Option<usize> {
    if !matches!(trial.kind, SweptFaultKind::Crash | SweptFaultKind::PowerLoss)
        || trial.form != FaultForm::Usual
    {
        return None;
    }
    let mut index = trial.index_in(points)?;
    while let Some(previous) = points[..index].iter().rposition(|it| it.node == trial.point.node)
        && points[index].at_ns - points[previous].at_ns < WAIT_NS
        && changes_nothing(trial.kind, &points[previous], &points[index..])
    {
        index = previous;
    }
    Some(index)
}

/// Whether the first of the `rest` of the points adds nothing to what a fault at `previous` leaves.
fn changes_nothing(kind: SweptFaultKind, previous: &Point, rest: &[Point]) -> bool {
    let Action::File(change, file) = &rest[0].action else { return false };
    let written = Action::File(FileChange::Write, file.clone());
    match (kind, change) {
        (SweptFaultKind::Crash, FileChange::Sync) => previous.action == written,
        // A write to the shared folder survives, and so does one with `O_SYNC`, which no sync follows.
        // A message that was sent just before may or may not have left the node.
        (SweptFaultKind::PowerLoss, FileChange::Write) => {
            let mut own = rest.iter().filter(|point| point.node == previous.node);
            let next = own.find(|point| point.action != written).map(|point| &point.action);
            !file.starts_with("$RUN/")
                && next == Some(&Action::File(FileChange::Sync, file.clone()))
                && (previous.action == written || !previous.action.has_effect())
        }
        _ => false,
    }
}

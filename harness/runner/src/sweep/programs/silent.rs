//! Merges the faults at [silent points](Points::silent), which are reads at a database.
//!
//! - All crashes in a stretch of such points leave the same state, if no time passes and no other
//!   program acts in between. The first and the last are tried.
//! - A lost request equals a lost reply there: the program gets a reset, and the server keeps nothing.
//!
//! An error and SIGTERM run the program's handlers, which may differ at every read. So each read keeps
//! its lost reply and its SIGTERM.

use super::fault::{SweptFault, SweptFaultKind};
use super::impact::host_of;
use super::order::is_in_first_pass;
use aftermath_core::points::{Action, Points};
use aftermath_judge::steps::WAIT_NS;
use std::collections::BTreeMap;

/// Removes each trial that equals another, which then stands for it.
pub fn merge(mut trials: Vec<SweptFault>, run: &Points) -> Vec<SweptFault> {
    let mut kept_for = equal_crashes(&trials, run);
    kept_for.append(&mut equal_losses(&trials, run));
    kept_for.retain(|removed, _| !is_in_first_pass(&trials[*removed]));
    for (removed, kept) in &kept_for {
        let mut cells = std::mem::take(&mut trials[*removed].stands_for);
        cells.push(trials[*removed].cell());
        trials[*kept].stands_for.append(&mut cells);
    }
    let left = trials.into_iter().enumerate().filter(|(trial, _)| !kept_for.contains_key(trial));
    left.map(|(_, trial)| trial).collect()
}

/// The indices of the trials of one kind, by those of their points.
fn by_point(trials: &[SweptFault], kind: SweptFaultKind, run: &Points) -> BTreeMap<usize, usize> {
    let own = trials.iter().enumerate().filter(|(_, trial)| trial.kind == kind);
    own.filter_map(|(index, trial)| Some((trial.index_in(&run.list)?, index))).collect()
}

/// For each crash in the middle of a stretch, the first one.
fn equal_crashes(trials: &[SweptFault], run: &Points) -> BTreeMap<usize, usize> {
    let mut stretches: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
    for (mut point, trial) in by_point(trials, SweptFaultKind::Crash, run) {
        while let Some(earlier) = equal_earlier_point(point, run) {
            point = earlier;
        }
        stretches.entry(point).or_default().push(trial);
    }
    let mut kept_for = BTreeMap::new();
    for stretch in stretches.values() {
        if let [first, middle @ .., _] = &stretch[..] {
            kept_for.extend(middle.iter().map(|trial| (*trial, *first)));
        }
    }
    kept_for
}

/// For each lost request of a read, the loss of its reply.
fn equal_losses(trials: &[SweptFault], run: &Points) -> BTreeMap<usize, usize> {
    let lost_requests = by_point(trials, SweptFaultKind::LostRequest, run);
    let pair = |(reply, trial): (usize, usize)| {
        let request = *run.silent.get(&equal_earlier_point(reply, run)?)?;
        let is_its_reply = matches!(
            (&run.list[request].action, &run.list[reply].action),
            (Action::Send(sent), Action::Reply(answered, _)) if sent == answered
        );
        is_its_reply.then_some((*lost_requests.get(&request)?, trial))
    };
    by_point(trials, SweptFaultKind::LostReply, run).into_iter().filter_map(pair).collect()
}

/// The point just before a silent one, if only its database has acted in between.
fn equal_earlier_point(index: usize, run: &Points) -> Option<usize> {
    let point = &run.list[*run.silent.get(&index)?];
    let earlier = run.list[..index].iter().rposition(|it| Some(&*it.node) != host_of(point))?;
    let previous = &run.list[earlier];
    (previous.node == point.node && point.at_ns - previous.at_ns < WAIT_NS).then_some(earlier)
}

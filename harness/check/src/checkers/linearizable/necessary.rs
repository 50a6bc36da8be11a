//! Conditions that every linearizable history meets, and that take no search.

use super::machine::{Action, Machine, State, Step, UNOBSERVED};
use crate::order::Moment;
use std::collections::{BTreeMap, BTreeSet};

/// The most bytes of appends that are tried on the strings that were read.
const BYTES_MAX: usize = 10_000_000;

/// The witness of an operation that cannot have seen its value: nobody had written that, or every
/// write of it had been overwritten before the operation began.
pub(super) fn refute(machine: &Machine) -> Option<Vec<usize>> {
    let steps = &machine.steps[..];
    let readers = steps.iter().filter(|step| step.is_required);
    let mut readers = readers.filter_map(|step| Some((step, step.action.needs()?)));
    if steps.iter().any(|step| matches!(step.action, Action::Append(_))) {
        let states = spelled(machine)?;
        return readers.find(|(_, state)| !states.contains(state)).map(|(it, _)| vec![it.index]);
    }
    // For the writes of each state: the invocation, and the last of them to complete so far.
    let mut writes: BTreeMap<State, Vec<(Moment, &Step)>> = BTreeMap::new();
    for (step, state) in steps.iter().filter_map(|step| Some((step, step.action.writes()?))) {
        let earlier = writes.entry(state).or_default();
        let last = earlier.last().map(|(_, last)| *last).filter(|it| it.completed > step.completed);
        earlier.push((step.invoked, last.unwrap_or(step)));
    }
    // For the certain writes: the completion, and the last of them to be invoked so far.
    let certain = steps.iter().filter(|step| step.is_required && step.action.writes().is_some());
    let mut certain = Vec::from_iter(certain.map(|step| (step.completed, step)));
    certain.sort_by_cached_key(|(completed, _)| *completed);
    for at in 1..certain.len() {
        if certain[at - 1].1.invoked > certain[at].1.invoked {
            certain[at].1 = certain[at - 1].1;
        }
    }
    readers.find_map(|(reader, state)| {
        let source = writes.get(&state).and_then(|writes| last_before(writes, reader.completed));
        let eraser = last_before(&certain, reader.invoked);
        match (source, eraser) {
            (None, _) if state != machine.initial => Some(vec![reader.index]),
            (None, Some(eraser)) => Some(vec![eraser.index, reader.index]),
            (Some(source), Some(eraser)) if source.completed < eraser.invoked => {
                Some(vec![source.index, eraser.index, reader.index])
            }
            _ => None,
        }
    })
}

fn last_before<'s, 'a>(steps: &[(Moment, &'s Step<'a>)], end: Moment) -> Option<&'s Step<'a>> {
    steps[..steps.partition_point(|(at, _)| *at < end)].last().map(|(_, step)| *step)
}

/// The strings that puts and any appends can give; `None` if there are too many to try.
fn spelled(machine: &Machine) -> Option<BTreeSet<State>> {
    let actions = || machine.steps.iter().map(|step| step.action);
    let appends =
        actions().filter_map(|it| if let Action::Append(text) = it { Some(text) } else { None });
    let appends = BTreeSet::from_iter(appends);
    let bytes: usize = appends.iter().map(|text| 1 + text.len()).sum();
    let mut states = BTreeSet::from_iter(actions().filter_map(Action::writes));
    states.extend([machine.initial, UNOBSERVED]);
    let mut open = Vec::from_iter(states.iter().copied());
    while let Some(state) = open.pop() {
        if states.len() * bytes > BYTES_MAX {
            return None;
        }
        let next = appends.iter().filter_map(|text| machine.apply(state, Action::Append(text)));
        open.extend(next.filter(|next| states.insert(*next)));
    }
    Some(states)
}

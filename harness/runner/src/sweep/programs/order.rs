//! Puts the runs that are most likely to find a bug first.
//!
//! Nine in ten calls of a large application are reads and settings, and most bugs lie between two
//! calls that change something. The *first pass* has only these runs:
//!
//! | fault | where |
//! |---|---|
//! | a crash | at every chosen commit and call to a third party |
//! | an overlap | at each step that changes something after a read, with a copy and with another input |
//! | an error reply | at each step that calls a third party, before and after its effect |
//! | SIGTERM | also in a wait that ends with a change |
//! | any other, and a crash | once at each step that commits, answers or changes something |
//! | a [long](super::long) one | once in all, after the others |

use super::fault::{FaultForm, SweptFault, SweptFaultKind};
use super::impact::CallImpact;
use std::collections::BTreeMap;

/// Crashes find the most, so this many come for each fault of another kind.
const CRASHES_PER_ROUND: usize = 6;

pub fn is_in_first_pass(fault: &SweptFault) -> bool {
    match (fault.kind, fault.impact) {
        (kind, _) if kind.is_long() => fault.rank == 0,
        (_, CallImpact::Uncommitted | CallImpact::None) => false,
        (SweptFaultKind::Crash, CallImpact::Commits) => fault.rank == 0 || !fault.is_at_reply,
        (SweptFaultKind::Overlap | SweptFaultKind::ErrorReply, _) => fault.rank < 2,
        _ => fault.rank == 0 || matches!(fault.form, FaultForm::InWait(_)),
    }
}

/// Sorts the indices of some `faults`. The kinds take turns, each with its likeliest fault, so that
/// a sweep which is cut short has tried all of them.
pub fn likeliest_first(mut indices: Vec<usize>, faults: &[SweptFault]) -> Vec<usize> {
    indices.sort_by_key(|index| (faults[*index].rank, faults[*index].impact, *index));
    let mut counts: BTreeMap<SweptFaultKind, usize> = BTreeMap::new();
    let mut with_rounds = Vec::new();
    for index in indices {
        let kind = faults[index].kind;
        let count = counts.entry(kind).or_default();
        let round = if kind == SweptFaultKind::Crash { *count / CRASHES_PER_ROUND } else { *count };
        *count += 1;
        with_rounds.push(((round, kind), index));
    }
    with_rounds.sort_by_key(|(turn, _)| *turn);
    with_rounds.into_iter().map(|(_, index)| index).collect()
}

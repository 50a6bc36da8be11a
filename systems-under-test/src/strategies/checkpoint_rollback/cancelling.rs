//! A restart cancels a restore that it makes useless.
//!
//! Tasks begin to restore as soon as a failure stops them. If a checkpoint becomes complete just
//! afterwards, the restart names that one, and the tasks do not finish reading the older one first.
//! A restore of the right checkpoint goes on, and only the term changes when it is done.

use super::messages::RegionMessage;
use super::region::own_rescale;
use crate::prelude::*;
use crate::rescale::RESCALED;

/// The restart with which a task obeys `command` instead of finishing `restore`, if any.
pub(super) fn restart_instead(
    cx: &Cx,
    restore: RestartFrom,
    command: &RegionMessage,
) -> Option<RestartFrom> {
    let (RestartFrom::Shared { number: Some(restored), attempt: own_term, .. }
    | RestartFrom::SharedSlots { number: restored, attempt: own_term, .. }) = restore
    else {
        return None;
    };
    let (RegionMessage::Restart { term, number } | RegionMessage::Rescale { term, number }) =
        *command
    else {
        return None;
    };
    if term <= own_term || is_same_state((own_term, restored), (term, number)) {
        return None;
    }
    if matches!(command, RegionMessage::Rescale { .. }) && own_rescale(cx).is_some() {
        Some(cx.saves_of_all_instances(number, term))
    } else {
        Some(cx.shared_save(Some(number), term))
    }
}

/// Whether two restarts, each given by its term and its checkpoint, restore the same state.
pub(super) fn is_same_state(one: (Term, u64), other: (Term, u64)) -> bool {
    let is_same_parallelism = (one.0 >= RESCALED) == (other.0 >= RESCALED);
    one.1 == other.1 && is_same_parallelism
}

//! Tells whether a node had no work in hand. A crash at such a time can lose or repeat nothing that
//! the node was in the middle of.
//!
//! Waiting alone does not show that: a worker also waits for the reply to its `INSERT`. So a node is
//! idle if its last poll found nothing, or if its last step is one after which it usually waits
//! until a client sends new work.

use super::WAIT_NS;
use aftermath_core::check::Operation;
use aftermath_core::points::{Action, Content, Message, Point};

/// Whether a node was idle after the last of its points. `history` is in the order of invocation.
pub fn is_idle(points: &[Point], history: &[Operation]) -> bool {
    let Some(last) = points.last() else { return true };
    if is_empty_reply(last) {
        return true;
    }
    let earlier = points.windows(2).filter(|pair| are_alike(&pair[0].action, &last.action));
    let waits: Vec<bool> =
        earlier.map(|pair| waits_for_work(&pair[0], &pair[1], history)).collect();
    2 * waits.iter().filter(|has_waited| **has_waited).count() > waits.len()
}

pub(super) fn is_empty_reply(point: &Point) -> bool {
    matches!(point.action, Action::Reply(_, Content::Empty))
}

fn are_alike(one: &Action, other: &Action) -> bool {
    match (one, other) {
        (Action::Send(Message::Sized(one)), Action::Send(Message::Sized(other))) => {
            one.abs_diff(*other) <= 2
        }
        _ => one == other,
    }
}

/// Whether a node waited between two of its points, and then got a client's work or nothing.
fn waits_for_work(point: &Point, next: &Point, history: &[Operation]) -> bool {
    let invoked = history.partition_point(|operation| operation.invoked_ns <= next.at_ns);
    let follows_operation = history[..invoked]
        .last()
        .is_some_and(|operation| next.at_ns <= operation.completed_ns + WAIT_NS);
    !next.action.has_effect()
        && next.at_ns - point.at_ns >= WAIT_NS
        && (follows_operation || is_empty_reply(next))
}

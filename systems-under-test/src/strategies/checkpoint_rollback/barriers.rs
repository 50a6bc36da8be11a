//! The ways in which a task with several inputs handles the barriers of a checkpoint.
//!
//! The barriers arrive at different times, and the modes differ in what happens in between. Here
//! `a1` and `b1` were sent before their barriers, and `a2` after:
//!
//! ```text
//! arrival order    a1   barrier A   a2   b1   barrier B
//!
//! aligned          snapshot at barrier B, with a1 and b1; a2 waits until then
//! at-least-once    snapshot at barrier B, with a1, a2 and b1; a rollback repeats a2
//! unaligned        snapshot at barrier A, with a1; b1 is saved beside it
//! ```
//!
//! Carbone et al. save in-flight inputs for cyclic dataflows, and Flink has had unaligned
//! checkpoints since 1.11.

use crate::blocks::{Alignment, Step};
use crate::context::Cx;
use crate::prelude::*;

/// What a task with several inputs does between the first barrier of a checkpoint and the last.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Barriers {
    /// The task holds back the inputs behind a barrier, and cuts at the last barrier.
    Aligned,
    /// The task processes all inputs, and cuts at the last barrier. After a rollback, the inputs
    /// behind the earlier barriers come again, although the state contains them.
    AtLeastOnce,
    /// The task cuts at the first barrier, and saves the inputs before the other barriers with its
    /// state. A barrier also overtakes the inputs that are queued for the processor.
    Unaligned,
}

impl Barriers {
    /// Decides how to handle an input. Only aligned barriers hold tuples back.
    pub(super) fn step(
        self,
        alignment: &mut Alignment<Received>,
        cx: &Cx,
        input: &Received,
    ) -> Step {
        if self != Barriers::Aligned && matches!(input.item, Item::Tuple(_)) {
            return Step::Take;
        }
        alignment.step_with(cx, input.channel, &input.item, || input.clone())
    }
}

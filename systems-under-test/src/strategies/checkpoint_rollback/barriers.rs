//! The ways in which a task with several inputs handles the barriers of a checkpoint.

use crate::blocks::{Alignment, Step};
use crate::context::Cx;
use crate::prelude::*;

/// What a task with several inputs does between the first barrier of a checkpoint and the last.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Barriers {
    /// It holds back the inputs behind a barrier, and cuts at the last one.
    Aligned,
    /// It processes all inputs, and cuts at the last barrier. After a roll-back, inputs that came
    /// behind the other barriers come again, although the state contains them.
    AtLeastOnce,
    /// It cuts at the first barrier. Inputs that were sent before the others are saved with the
    /// state. A barrier does not wait behind the inputs in the queue of the processor.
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

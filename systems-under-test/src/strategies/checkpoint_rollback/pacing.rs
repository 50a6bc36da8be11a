//! What becomes of a checkpoint that is due while the previous one is still in progress.
//!
//! Source: the `CheckpointRequestDecider` of Apache Flink. It queues such a checkpoint, and starts
//! it when the previous one has ended and `execution.checkpointing.min-pause` has passed. Here a
//! checkpoint takes 25 s, and one is due every 20 s:
//!
//! ```text
//! time, s     0         20        40        60        80
//! skip        |============|      |============|      |====
//! start       |============|===========|============|======
//! ```
//!
//! Unlike in Flink, at most one checkpoint is queued, and a pause does not shift the later ones.

use crate::prelude::*;

pub(super) const OPTIONS: [OptionDoc; 2] = [
    OptionDoc {
        name: "overdue_checkpoint",
        kind: OptionKind::Choice(&["skip", "start"]),
        default: "skip",
        doc: "whether a checkpoint that is due during the previous one is skipped, or starts when \
              that one ends, as in Flink",
    },
    OptionDoc {
        name: "min_pause",
        kind: OptionKind::Duration,
        default: "0s",
        doc: "with overdue_checkpoint = start: the least time from the completion of a checkpoint \
              to the start of the next",
    },
];

/// The options for overdue checkpoints, and the coordinator's queue of them.
#[derive(Clone, Copy)]
pub(super) struct Pacing {
    /// Whether an overdue checkpoint is queued, and not skipped.
    pub(super) starts_overdue: bool,
    min_pause: Nanos,
    /// Whether a checkpoint is due and has not started yet.
    pub(super) is_queued: bool,
    /// When the pause after the last complete checkpoint is over, ns.
    pub(super) pause_ends: Nanos,
}

impl Pacing {
    pub(super) fn new(options: &Options) -> Pacing {
        Pacing {
            starts_overdue: options.choice("overdue_checkpoint") == "start",
            min_pause: options.duration("min_pause").unwrap_or_default(),
            is_queued: false,
            pause_ends: 0,
        }
    }

    /// A checkpoint has become complete at `now`.
    pub(super) fn begin_pause(&mut self, now: Nanos) {
        self.pause_ends = now + self.min_pause;
    }
}

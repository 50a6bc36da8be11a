//! How long a coordinator waits for a checkpoint, and how many may fail before the region restarts.
//!
//! Source: `execution.checkpointing.timeout` and `tolerable-failed-checkpoints` of Apache Flink
//! 2.3. Only consecutive failures count. Unlike in Flink, a task finishes writing its part of an
//! aborted checkpoint.

use crate::prelude::*;

pub(super) const OPTIONS: [OptionDoc; 2] = [
    OptionDoc {
        name: "checkpoint_timeout",
        kind: OptionKind::Duration,
        default: "",
        doc: "time after its trigger at which an incomplete checkpoint fails; none if not set",
    },
    OptionDoc {
        name: "tolerated_failures",
        kind: OptionKind::Number(0, 1_000_000),
        default: "0",
        doc: "with checkpoint_timeout: consecutive checkpoints that may time out or be refused; \
              one more restarts the region",
    },
];

/// The limits on failed checkpoints, and the coordinator's count of them.
#[derive(Clone, Copy)]
pub(super) struct Tolerance {
    /// The timeout of a checkpoint, ns. Without one, any number of checkpoints may fail.
    pub(super) timeout: Option<Nanos>,
    /// How many checkpoints in a row may fail without a restart.
    tolerated: u64,
    /// Failures since the last complete checkpoint or restart.
    failed: u64,
}

impl Tolerance {
    pub(super) fn new(options: &Options) -> Tolerance {
        let timeout = options.duration("checkpoint_timeout").filter(|timeout| *timeout > 0);
        Tolerance { timeout, tolerated: options.number("tolerated_failures"), failed: 0 }
    }

    /// Counts a failed checkpoint. Returns whether it is one too many.
    #[must_use]
    pub(super) fn count_failure(&mut self) -> bool {
        self.failed += 1;
        self.timeout.is_some() && self.failed > self.tolerated
    }

    pub(super) fn reset(&mut self) {
        self.failed = 0;
    }
}

//! The wait for a new machine, if no idle one can take the place of a lost one.
//!
//! With `replacement`, the spare stands for a pod or container that has not started yet. It is
//! requested when the coordinator takes a task's machine for dead, and starts during the delay of
//! the restart policy. If the lost machine is back earlier, the task restarts there.
//!
//! Source: the scheduler of Apache Flink 2.3. A restart that waits for a slot uses up no further
//! attempt, until `slot.request.timeout` makes it fail.

use super::region::{REPLACED, Region};
use crate::prelude::*;
use std::collections::BTreeMap;

pub(super) const OPTIONS: [OptionDoc; 2] = [
    OptionDoc {
        name: "replacement",
        kind: OptionKind::Duration,
        default: "0s",
        doc: "time to start a machine in place of a lost one, such as a pod; with 0, an idle spare \
              is waiting",
    },
    OptionDoc {
        name: "slot_timeout",
        kind: OptionKind::Duration,
        default: "",
        doc: "time after which a restart that waits for a machine fails and counts as an attempt; \
              none if not set",
    },
];

/// The machines that a coordinator has requested.
#[derive(Clone)]
pub(super) struct Replacements {
    /// The time from a request until the machine can run a task, ns.
    pub(super) start_ns: Nanos,
    /// How long a restart may wait for a machine, ns.
    pub(super) slot_timeout: Option<Nanos>,
    /// For each lost machine, when its replacement is ready, ns.
    ready_at: BTreeMap<NodeId, Nanos>,
}

impl Replacements {
    pub(super) fn new(options: &Options) -> Replacements {
        Replacements {
            start_ns: options.duration("replacement").unwrap_or_default(),
            slot_timeout: options.duration("slot_timeout").filter(|timeout| *timeout > 0),
            ready_at: BTreeMap::new(),
        }
    }

    /// Requests a machine in place of `lost`, unless one is starting already. Returns when it is
    /// ready, ns.
    pub(super) fn request(&mut self, lost: NodeId, now: Nanos) -> Nanos {
        *self.ready_at.entry(lost).or_insert(now + self.start_ns)
    }

    /// Whether all `lost` machines have their replacements. If not, the timer [`REPLACED`] rings
    /// when they do.
    pub(super) fn are_ready(&mut self, region: &mut Region, lost: &[NodeId]) -> bool {
        let now = region.cx.now;
        let last = lost.iter().map(|node| self.request(*node, now)).max().unwrap_or(now);
        if last > now {
            region.fx.timer(REPLACED, last);
        }
        last <= now
    }

    /// All tasks have machines. One that was requested in vain is released, so that the next
    /// failure waits for a new one.
    pub(super) fn release(&mut self) {
        self.ready_at.clear();
    }
}

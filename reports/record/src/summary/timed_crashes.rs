//! Adds up where in their programs the crashes at planned times met the nodes of each role.
//!
//! In virtual time the gap between two calls lasts microseconds, so a crash at a drawn time nearly
//! always meets a node that waits for input. These sums let a report say so.

use crate::format::program_steps::TimedCrash;
use std::collections::BTreeSet;

/// The timed crashes of one role, over the runs of a case.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct RoleCrashes {
    pub crashes: u64,
    /// The number of crashes that met a node while it only waited for input.
    pub idle: u64,
    /// The most different steps that a node had made before its crash.
    pub steps: u64,
    /// The replay command of one of those runs, which names their scenario file.
    pub replay: String,
    /// The steps that came last before a crash.
    last_steps: BTreeSet<String>,
}

impl RoleCrashes {
    pub(crate) fn add(&mut self, crash: &TimedCrash, replay: &str) {
        // The least command is the same in any order of the records.
        if self.crashes == 0 || replay < self.replay.as_str() {
            replay.clone_into(&mut self.replay);
        }
        self.crashes += 1;
        self.idle += u64::from(crash.was_idle);
        self.steps = self.steps.max(crash.steps);
        self.last_steps.extend(crash.after.clone());
    }

    /// The number of different steps after which a crash came.
    pub fn tested_steps(&self) -> u64 {
        self.last_steps.len() as u64
    }

    pub fn were_all_idle(&self) -> bool {
        self.idle == self.crashes
    }

    pub(crate) fn were_most_idle(&self) -> bool {
        self.idle > self.crashes / 2
    }

    /// Whether the crashes say less about the role than their number suggests.
    pub fn tested_little(&self) -> bool {
        self.were_most_idle() || self.tested_steps() < self.steps
    }
}

//! What the failures of a case cost in a month, at the rates that its scenario gives them.

use crate::format::time::Time;
use serde::{Deserialize, Serialize};

/// A month has 30 days, ns.
pub const MONTH_NS: u64 = 30 * 24 * 3_600 * 1_000_000_000;

/// The sum over the failures of one seed, each with its mean cost times its rate. Every run of the
/// seed has the same sum. Counts are rounded up, and leave out what lasting nuisances cost.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Monthly {
    /// The time in which the output of some instance has stopped.
    pub downtime: Time,
    /// The time for which the job stands still to take its checkpoints.
    pub paused_ns: u64,
    /// Outputs that never arrive.
    pub lost: u64,
    /// Copies of outputs beyond the first.
    pub duplicates: u64,
    /// Inputs that a count, sum or window should contain and does not; `None` if not all are known.
    pub inputs_missing: Option<u64>,
    /// Inputs that a count, sum or window contains more than once; `None` if not all are known.
    pub inputs_repeated: Option<u64>,
}

impl Monthly {
    /// The share of the month without downtime, ppm, rounded down; `None` if that is unknown.
    pub fn availability_ppm(&self) -> Option<u64> {
        let up = MONTH_NS.saturating_sub(self.downtime.ns()?);
        Some(up / (MONTH_NS / 1_000_000))
    }

    /// The downtime and the pauses together.
    pub fn lost_time(&self) -> Time {
        match self.downtime {
            Time::Ns(ns) => Time::Ns(ns + self.paused_ns),
            Time::MoreThanNs(ns) => Time::MoreThanNs(ns + self.paused_ns),
            Time::None => Time::None,
        }
    }
}

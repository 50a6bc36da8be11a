//! The place of one run among the steps of a stepped fault, and its weight in means.
//!
//! The steps are not spread evenly: they crowd where a result jumps, such as around a commit. A
//! mean over runs is therefore weighted by the time for which each run stands. For example, if a
//! fault costs 300 s in the last 6 s of a cycle of 300 s and nothing otherwise, the mean is 6 s,
//! even if half of the runs lie in those 6 s.

use serde::{Deserialize, Serialize};

/// The weight of all steps of one seed together, and that of a run which is no step.
pub const WHOLE_WEIGHT: u32 = 1_000_000;

/// One step of a stepped fault.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Step {
    /// When the fault starts.
    pub at_ns: u64,
    /// The number that is added to the instance of each target, modulo its parallelism.
    pub instance_shift: u16,
    /// The offset of all heartbeats within their period.
    pub heartbeat_phase_ns: u64,
    /// The offset of checkpoints and acknowledgements within the interval, if the step moves them
    /// against the windows. Otherwise the scenario or the seed decides it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub checkpoint_phase_ns: Option<u64>,
    /// The share of the cycle for which the run stands in means. It is 0 for a run that only looks
    /// for the best or the worst case.
    pub weight_ppm: u32,
    /// Whether a worse case may lie beyond the steps, because the case has further faults, or the
    /// steps cover only a part of the job's cycle or of the stages of its checkpoints.
    pub is_partial: bool,
}

/// How far the worst run of a stepped case can be trusted to be its worst case.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Stepping {
    /// The only fault was stepped through a whole cycle, so reports say "worst".
    Whole,
    /// The steps are [partial](Step::is_partial), so reports say "worst found".
    Partial,
}

impl Step {
    pub fn stepping(self) -> Stepping {
        if self.is_partial { Stepping::Partial } else { Stepping::Whole }
    }
}

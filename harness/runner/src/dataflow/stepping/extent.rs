//! The instants through which a fault is stepped.
//!
//! The settings give the cycle, unless checkpoints take longer than their interval. They then repeat
//! less often, and only a run shows how often.

use aftermath_scenario::config::{FaultAt, FaultConfig, RunConfig};
use aftermath_streams::world::run::RunLog;
use aftermath_systems::protocol::Nanos;
use std::ops::Range;

/// A period this many times shorter than the cycle need not divide it: any alignment of the two
/// gives nearly the same results.
const NEGLIGIBLE_PERIODS: u64 = 20;

/// The instants of a stepped fault.
pub(super) struct SteppedInstants {
    pub range: Range<Nanos>,
    /// Whether the job does nothing that it does not also do within the range.
    pub is_whole_cycle: bool,
}

pub(super) fn stepped_instants(
    config: &RunConfig,
    fault: &FaultConfig,
    reference: &RunLog,
) -> SteppedInstants {
    let mut range = config.stepped_instants(fault).expect("the fault is stepped");
    let checkpoints_every = longest_checkpoint_gap(reference, &range);
    let interval = config.cluster.timing.interval.ns();
    let are_slow = checkpoints_every > interval + interval / NEGLIGIBLE_PERIODS;
    if are_slow && matches!(fault.at, FaultAt::Stepped { span: None, .. }) {
        let last_input = config.input.length_ns(config.pace).saturating_sub(1);
        range.end = range.end.max(last_input.min(range.start + checkpoints_every));
    }
    let span = range.end - range.start;
    let mut periods = config.periods();
    if are_slow {
        periods.remove(&interval);
        periods.insert(checkpoints_every);
    }
    let longest = periods.last().copied().unwrap_or(span);
    let repeats = |period: &Nanos| {
        config.cycle_ns().is_multiple_of(*period)
            || span.is_multiple_of(*period)
            || *period * NEGLIGIBLE_PERIODS <= span
    };
    let is_whole_cycle = span >= longest.max(config.cycle_ns()) && periods.iter().all(repeats);
    SteppedInstants { range, is_whole_cycle }
}

/// The longest time between two checkpoints of one machine, among those around these instants, ns.
fn longest_checkpoint_gap(reference: &RunLog, instants: &Range<Nanos>) -> Nanos {
    let mut longest = 0;
    for node in &reference.nodes {
        let cuts = node.log.marks.iter().filter(|mark| mark.name == "checkpoint-cut");
        let cuts: Vec<Nanos> = cuts.map(|mark| mark.at).collect();
        for pair in cuts.windows(2) {
            if pair[0] < instants.end && pair[1] > instants.start {
                longest = longest.max(pair[1] - pair[0]);
            }
        }
    }
    longest
}

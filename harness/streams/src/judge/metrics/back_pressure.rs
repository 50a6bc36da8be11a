//! The effects of bounded buffers: how far sources lag, how long machines wait for credits, and
//! what becomes of checkpoints.

use super::checkpoints;
use crate::world::run::RunLog;
use aftermath_record::record::BackPressure;
use aftermath_systems::protocol::Nanos;

/// Returns `None` if buffers are unbounded.
pub fn back_pressure(run: &RunLog) -> Option<BackPressure> {
    if run.plan.credits == 0 {
        return None;
    }
    let flows = || run.nodes.iter().map(|node| &node.log.flow);
    Some(BackPressure {
        source_lag_ns: source_lag(run),
        blocked_ns: flows().map(|flow| flow.waited_ns(run.length_ns)).max().unwrap_or(0),
        queue: flows().map(|flow| flow.queue).max().unwrap_or(0),
        checkpoint_ns: checkpoints::mean_duration(run),
        barrier_delay_ns: checkpoints::mean_barrier_delay(run),
        checkpoint_bytes: checkpoints::mean_bytes(run),
    })
}

/// The longest time by which a source emitted an input late, ns.
pub fn source_lag(run: &RunLog) -> Nanos {
    run.nodes.iter().map(|node| node.log.flow.source_lag_ns).max().unwrap_or(0)
}

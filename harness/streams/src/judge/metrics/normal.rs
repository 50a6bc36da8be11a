//! The normal lag of a dataflow, from its reference run.

use crate::world::run::RunLog;
use aftermath_judge::lag::NormalLag;
use aftermath_record::record::LAG_MARGIN;
use aftermath_systems::protocol::Nanos;

/// With uneven inputs or a rescaling, the lag varies even without faults, so each interval gets a
/// limit of its own. Otherwise one limit serves the whole run.
pub fn normal_lag(reference: &RunLog) -> NormalLag {
    let plan = &reference.plan;
    let (slice, margin) = if plan.is_uneven || plan.systems.rescale.is_some() {
        (plan.systems.settings.interval, LAG_MARGIN + plan.longest_jitter_ns())
    } else {
        (Nanos::MAX, LAG_MARGIN)
    };
    NormalLag::new(&reference.deliveries, slice, margin)
}

//! The normal lag of a dataflow, from its reference run.

use crate::dataflow::world::run::RunLog;
use crate::judge::lag::NormalLag;
use aftermath_record::record::LAG_MARGIN;
use aftermath_systems::protocol::Nanos;

pub fn normal_lag(twin: &RunLog) -> NormalLag {
    let plan = &twin.plan;
    let (every, margin) = match plan.is_uneven || plan.systems.rescale.is_some() {
        // Of few outputs the worst jitter is not seen.
        true => (plan.systems.settings.interval, LAG_MARGIN + plan.longest_jitter_ns()),
        false => (Nanos::MAX, LAG_MARGIN),
    };
    NormalLag::new(&twin.deliveries, every, margin)
}

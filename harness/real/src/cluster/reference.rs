//! Checks that the faults are to blame for an outage that never ended.
//!
//! A client that rejects the hundredth value, or that cannot start twice, looks exactly like a
//! cluster that never recovers. So the run is made again without its faults and with an equally long
//! load. The outage counts only if a new client is served at the end of that reference run.

use super::sandbox::{self, exchange::Purpose};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::computing::Charging;
use aftermath_core::workload::{LongOutage, Recorded, WorkloadPlan};

/// Excuses a permanent outage that also occurs without faults.
pub fn check_outage(spec: &ClusterSpec, plan: &WorkloadPlan, run: &mut Recorded) {
    if run.long_outage != Some(LongOutage::Permanent) || run.impossible.is_some() {
        return;
    }
    let mut plan = plan.clone();
    plan.faults.clear();
    plan.follows_steps = false;
    plan.observes_points = false;
    plan.charging = Charging::default();
    plan.workload.length_ns = run.load_end_ns;
    // An error here must not discard what the run itself has found.
    let reference = match sandbox::respond(spec, &plan, Purpose::Reference) {
        Ok(response) => response.recorded,
        Err(error) => Recorded { impossible: Some(error.to_string()), ..Recorded::default() },
    };
    if let Some(why) = reference.impossible {
        let why = format!("the same run without faults failed: {why}");
        run.long_outage = Some(LongOutage::Excused(why));
    } else if reference.long_outage.is_some() {
        let why = "without faults a new client is not served either, so check the client, and run \
                   the scenario without faults";
        run.long_outage = Some(LongOutage::Excused(why.to_string()));
    }
}

//! Tells the tracer whose CPU time to measure or to charge, and moves what it has measured to the
//! clock of the plan.

use aftermath_core::cluster::ClusterSpec;
use aftermath_core::computing::{Charging, Sample, Usage};
use aftermath_core::servers::Protocol;
use aftermath_core::workload::LoadPlan;
use aftermath_lockstep::Metering;

pub fn metering(spec: &ClusterSpec, plan: &LoadPlan) -> Metering {
    // A stand-in is aftermath's own.
    let is_tested = |node: &str| {
        !spec.server_at(node).and_then(|server| server.protocol).is_some_and(Protocol::is_stand_in)
    };
    let nodes = spec.nodes().enumerate().filter(|(_, (node, _))| is_tested(node));
    let (computing, earlier) = match &plan.charging {
        Charging::Like(charges) => (spec.computing, charges.clone()),
        Charging::Free => (None, Vec::new()),
    };
    let hosts = nodes.map(|(host, _)| host).collect();
    // A program may size its pools by this, so it is the same in runs that are not charged.
    let cores = spec.computing.map_or(1, |computing| computing.cores);
    Metering { hosts, measures_cpu: !plan.faults.is_empty(), cores, computing, earlier }
}

/// `origin_ns` is the time of the simulator at which the clock of the plan stood at 0, if the load has
/// started.
pub fn since_load(mut usage: Usage, origin_ns: Option<i64>) -> Usage {
    let origin_ns = origin_ns.map_or(u64::MAX, |ns| ns as u64);
    usage.samples.retain(|sample| sample.at_ns + Sample::PERIOD_NS > origin_ns);
    for sample in &mut usage.samples {
        sample.at_ns = sample.at_ns.saturating_sub(origin_ns);
    }
    usage
}

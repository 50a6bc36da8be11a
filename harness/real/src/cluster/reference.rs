//! Checks that the faults are to blame for an outage that never ended, or for a node that never
//! recovered.
//!
//! A client that rejects the hundredth value, or that cannot start twice, looks exactly like a
//! cluster that never recovers. A probe that fails after the hundredth write looks like a lost node.
//! So the run is made again without its faults and with an equally long load. The outage counts only
//! if a new client is served at the end of that reference run, and the node only if it is ready then
//! and has never exited.

use super::sandbox::{self, exchange::Purpose};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::computing::Charging;
use aftermath_core::workload::{Absence, LoadPlan, LongOutage, LostNode, Recorded};

/// Excuses a permanent outage, and lost nodes, that also occur without faults.
pub fn check_blame(spec: &ClusterSpec, plan: &LoadPlan, run: &mut Recorded) {
    let is_down = run.long_outage == Some(LongOutage::Permanent);
    let lost = match &run.absence {
        Some(Absence::Permanent(nodes)) => nodes.clone(),
        Some(Absence::Ended { .. } | Absence::Excused(_)) | None => Vec::new(),
    };
    if (!is_down && lost.is_empty()) || run.impossible.is_some() {
        return;
    }
    let mut plan = plan.clone();
    plan.faults.clear();
    plan.follows_steps = false;
    plan.observes_points = false;
    plan.charging = Charging::default();
    plan.set_length(run.load_end_ns);
    if lost.is_empty() {
        plan.drain_ns = 0;
    }
    // An error here must not discard what the run itself has found.
    let reference = match sandbox::respond(spec, &plan, Purpose::Reference) {
        Ok(response) => response.recorded,
        Err(error) => Recorded { impossible: Some(error.to_string()), ..Recorded::default() },
    };
    if is_down && let Some(why) = excuse_for_outage(&reference) {
        run.long_outage = Some(LongOutage::Excused(why));
    }
    if !lost.is_empty() {
        run.absence = Some(absence_beside(&reference, lost));
    }
}

fn failure(reference: &Recorded) -> Option<String> {
    let why = reference.impossible.as_ref()?;
    Some(format!("the same run without faults failed: {why}"))
}

fn excuse_for_outage(reference: &Recorded) -> Option<String> {
    let why = "without faults a new client is not served either, so check the client, and run \
               the scenario without faults";
    failure(reference).or_else(|| reference.long_outage.is_some().then(|| why.to_string()))
}

/// Keeps those of the lost nodes that are sound in the reference run.
fn absence_beside(reference: &Recorded, mut lost: Vec<LostNode>) -> Absence {
    if let Some(why) = failure(reference) {
        return Absence::Excused(why);
    }
    lost.retain(|node| {
        !reference.not_ready.contains(&node.name) && !reference.exits.contains(&node.name)
    });
    if lost.is_empty() {
        let why = "without faults the same node exits or is not ready either, so check `ready`, \
                   and run the scenario without faults";
        return Absence::Excused(why.to_string());
    }
    Absence::Permanent(lost)
}

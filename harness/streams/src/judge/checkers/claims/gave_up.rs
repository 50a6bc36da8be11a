//! A region that has used up its restarts. Nothing is promised from that outage on.

use super::bounds::Excuses;
use super::table::Excuse;
use crate::judge::checkers::Comparison;
use crate::judge::outages::gave_up;
use aftermath_record::words::plural;
use aftermath_systems::claim::Answer;
use aftermath_systems::protocol::NodeId;

pub fn add(case: &Comparison, excuses: &mut Excuses) {
    if let Some((at, _)) = gave_up(case.run, &case.outages) {
        excuses.add(Excuse::GaveUp, Answer::NotCovered("the job failed permanently"), at);
    }
}

/// Says that a region failed for good, and which spares it might have restarted on.
pub fn reason(case: &Comparison) -> Option<String> {
    let run = case.run;
    let systems = &case.run.plan.systems;
    let (at, coordinator) = gave_up(run, &case.outages)?;
    let marks = run.nodes[coordinator.index()].log.marks.iter();
    let restarts = marks.filter(|mark| mark.name == "restart" && mark.at <= at).count();
    let is_down = |node: &NodeId| {
        let mut kills = case.faults.iter().filter(|fault| fault.kind.kills());
        kills.any(|fault| {
            let lasts = fault.hit.healed.is_none_or(|healed| healed > at);
            fault.node == *node && fault.hit.at <= at && lasts
        })
    };
    let region = systems.region_of(coordinator);
    let instances = region.into_iter().flat_map(|region| &region.instances);
    let replicas = instances.map(|instance| &systems.instance(*instance).replicas);
    let spares = replicas.filter(|replicas| replicas.iter().any(is_down));
    let spares = spares.flatten().filter(|node| !is_down(node));
    let names: Vec<String> = spares.map(|node| format!("`{}`", systems.node(*node).name)).collect();
    let idle = if names.is_empty() {
        String::new()
    } else {
        format!(", with {} still on standby", names.join(" and "))
    };
    Some(format!("the job failed permanently after {}{idle}", plural(restarts as u64, "restart")))
}

//! What a reader needs beside the verdict: when the lost writes were acknowledged, how each client
//! and each node fared, and whether a failover happened at all.

use super::load::Load;
use aftermath_core::check::{Operation, Outcome};
use aftermath_core::faults::{Effect, LinkEffect};
use aftermath_core::hosts::InjectedFault;
use aftermath_record::history::{ClientTally, NodeExits};
use std::collections::BTreeMap;

/// Faults that start within this time leave no node to fail over to, if they hit all.
const AT_ONCE_NS: u64 = 100_000_000;

/// Whether no fault can have lost these writes: all were made after healing, and the last write of
/// the run is among them.
pub fn follow_healing(load: &Load, lost: &[&Operation]) -> bool {
    let healed = load.healed_ns.unwrap_or(0);
    let has_last = lost.last().is_some_and(|last| last.invoked_ns >= load.recorded.load_end_ns);
    has_last && lost.iter().all(|write| write.invoked_ns >= healed)
}

/// The operations of the load, for each client that belongs to a node.
pub fn clients(load: &Load) -> Vec<ClientTally> {
    let tally = |(client, number): (&aftermath_core::workload::Client, u64)| {
        let mut ok = 0;
        let mut errors = BTreeMap::<&str, u64>::new();
        for operation in load.operations().filter(|operation| operation.client == number) {
            match &operation.outcome {
                Outcome::Ok(_) => ok += 1,
                Outcome::Fail(error) | Outcome::Unknown(error) => {
                    *errors.entry(error).or_default() += 1
                }
            }
        }
        let commonest = errors.iter().max_by_key(|(_, count)| **count);
        Some(ClientTally {
            name: client.name.clone(),
            node: client.node.clone()?,
            ok,
            errors: errors.values().sum(),
            error: commonest.map(|(error, _)| super::shorten(error.to_string())),
        })
    };
    load.recorded.clients.iter().zip(0..).filter_map(tally).collect()
}

pub fn exits(load: &Load) -> Vec<NodeExits> {
    let count = |node| load.recorded.exits.iter().filter(|exited| *exited == node).count() as u64;
    let all =
        load.recorded.nodes.iter().map(|node| NodeExits { node: node.clone(), count: count(node) });
    all.filter(|exits| exits.count > 0).collect()
}

/// Whether another node began to lead during a fault that took the leader away; `None` if no fault
/// did, or no other node is there.
pub fn failover(load: &Load) -> Option<bool> {
    let recorded = load.recorded;
    if recorded.nodes.len() <= 1 {
        return None;
    }
    let tenures = recorded.leaders.as_ref()?;
    let takes_away = |effect| {
        matches!(
            effect,
            Effect::Crash { .. }
                | Effect::Terminate { .. }
                | Effect::Pause { .. }
                | Effect::Link(LinkEffect::Cut)
        )
    };
    let of_fault = |fault: &InjectedFault| {
        let at = fault.at?;
        let is_hit = |node: &String| {
            let mut faults = recorded.faults.iter().filter(|other| other.place == *node);
            faults.any(|other| other.at.is_some_and(|start| start.abs_diff(at) < AT_ONCE_NS))
        };
        recorded.nodes.iter().find(|node| !is_hit(node))?;
        let leader = &tenures.iter().rfind(|tenure| tenure.from_ns <= at)?.node;
        let sides = fault.place.split(['<', '>']).map(|side| side.trim_matches([' ', '-']));
        let sides: Vec<Vec<&str>> =
            sides.filter(|side| !side.is_empty()).map(|side| side.split(", ").collect()).collect();
        let smallest = sides.iter().map(Vec::len).min()?;
        sides.iter().find(|side| side.len() == smallest && side.contains(&&**leader))?;
        let is_during = |from_ns| (at..=fault.until).contains(&from_ns);
        Some(tenures.iter().any(|tenure| tenure.node != *leader && is_during(tenure.from_ns)))
    };
    let faults = load.plan.faults.iter().zip(&recorded.faults);
    let faults = faults.filter(|(planned, _)| takes_away(planned.settings.effect()));
    faults.filter_map(|(_, fault)| of_fault(fault)).max()
}

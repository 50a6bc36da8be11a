//! The excuse for a fault that, without a failover upstream, shifts the inputs of an operator that
//! depends on their arrival times.

use super::bounds::{Excuses, Scope, downstream};
use super::table::Excuse;
use crate::judge::checkers::Comparison;
use crate::judge::impact::FaultFacts;
use crate::plan::reach::{arbitrary, ends, operators_hit};
use aftermath_systems::claim::{Answer, FaultKind};
use aftermath_systems::operator::OperatorClass;
use aftermath_systems::plan::Plan;
use aftermath_systems::protocol::{NodeId, OperatorId};
use std::collections::BTreeSet;

const SHIFTED: Answer = Answer::NotCovered("an operator depends on input arrival times");

pub fn add(case: &Comparison, excuses: &mut Excuses) {
    let run = case.run;
    let systems = &case.run.plan.systems;
    for fault in case.faults.iter().filter(|fault| !fault.kind.kills()) {
        let failover = case.failovers.iter().any(|failover| failover.fault == fault.hit.fault);
        let place = &run.plan.faults[fault.hit.fault].place;
        let hit = Vec::from_iter(ends(systems, place, fault.node));
        if changes_arrival(fault, failover) && hit.iter().any(|end| arbitrary(systems, *end)) {
            let scope = Scope::Sinks(behind_arbitrary(systems, hit));
            excuses.add_scoped(Excuse::DelayedByFault, SHIFTED, fault.hit.at, scope);
        }
    }
}

/// A fault elsewhere changes which outputs a checkpoint must contain, and so how long its machine
/// stalls to serialize it. An instance whose leader was hit has the claims for that instead.
pub fn add_changed_stalls(case: &Comparison, excuses: &mut Excuses) {
    let systems = &case.run.plan.systems;
    let Some(last) = case.reference.deliveries.last() else { return };
    let machines = case.run.nodes.iter().zip(&case.reference.nodes);
    for (node, (machine, usual)) in (0..).map(NodeId).zip(machines) {
        let stalls = &machine.log.stalls;
        let usual = &usual.log.stalls;
        let same = stalls.iter().zip(usual).take_while(|(a, b)| a == b).count();
        let firsts = stalls.get(same).into_iter().chain(usual.get(same));
        let Some(at) = firsts.map(|(at, _)| *at).min().filter(|at| *at < last.at) else { continue };
        let instance = systems.node(node).instance;
        let lost_its_leader = case.failovers.iter().any(|failover| {
            let hit = operators_hit(systems, failover.node);
            hit.contains(&systems.instance(instance).operator)
                && case.fault(failover.fault).hit.was_primary
        });
        let is_after_a_fault = case.faults.iter().any(|fault| fault.counts() && fault.hit.at <= at);
        let changed = behind_arbitrary(systems, [systems.instance(instance).operator]);
        if is_after_a_fault && !lost_its_leader && !changed.is_empty() {
            excuses.add_scoped(Excuse::DelayedByFault, SHIFTED, at, Scope::Sinks(changed));
        }
    }
}

/// The operators whose outputs can change if the tuples of these operators come at other times.
pub fn behind_arbitrary(
    systems: &Plan,
    delayed: impl IntoIterator<Item = OperatorId>,
) -> BTreeSet<OperatorId> {
    let mut reached = downstream(systems, delayed.into_iter().collect());
    reached.retain(|id| {
        systems
            .operator(*id)
            .operator()
            .is_some_and(|task| task.class() == OperatorClass::Arbitrary)
    });
    downstream(systems, reached)
}

/// Whether a fault that does not kill makes tuples arrive at other times than without it.
pub fn changes_arrival(fault: &FaultFacts, failover: bool) -> bool {
    let hit = fault.hit;
    match fault.kind {
        FaultKind::HeartbeatLoss => failover,
        FaultKind::Pause => !hit.already_down,
        FaultKind::SlowNode => hit.stretched > 0,
        // Confirmations and trims are late or missing, and they share links with tuples.
        kind if kind.is_of_storage() => failover || hit.saves.delayed + hit.saves.refused > 0,
        _ => failover || hit.touched.items + hit.touched.messages > 0,
    }
}

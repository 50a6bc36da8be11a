//! The excuse for a fault that kills nothing and delays the inputs of an operator that depends on
//! their arrival times.

use super::bounds::{Excuses, Scope, downstream};
use super::table::Excuse;
use crate::dataflow::judge::checkers::Comparison;
use crate::dataflow::judge::impact::FaultFacts;
use crate::dataflow::plan::reach::{arbitrary, ends};
use aftermath_systems::claim::{Answer, FaultKind};
use aftermath_systems::operator::OperatorClass;
use aftermath_systems::plan::Plan;
use aftermath_systems::protocol::OperatorId;
use std::collections::BTreeSet;

pub fn add(case: &Comparison, excuses: &mut Excuses) {
    let (run, systems) = (case.run, &case.run.plan.systems);
    for fault in case.faults.iter().filter(|fault| !fault.kind.kills()) {
        let failover = case.failovers.iter().any(|failover| failover.fault == fault.hit.fault);
        let place = &run.plan.faults[fault.hit.fault].place;
        let hit = Vec::from_iter(ends(systems, place, fault.node));
        if changes_arrival(fault, failover) && hit.iter().any(|end| arbitrary(systems, *end)) {
            let why = "an operator depends on input arrival times";
            let scope = Scope::Sinks(behind_arbitrary(systems, hit));
            excuses.add_scoped(
                Excuse::DelayedByFault,
                Answer::NotCovered(why),
                fault.hit.at,
                scope,
            );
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

//! Back-pressure carries a fault against the stream, and from there into other branches. An
//! operator that depends on arrival times may then give other outputs, and so may the sinks behind
//! it. All other sinks keep their guarantee.
//!
//! An output buffer does the same. A task has one for all its receivers, and sends it with the next
//! message or when its oldest output is due. So an answer to one receiver changes when the others
//! get their tuples.

use super::arrival::{behind_arbitrary, changes_arrival};
use super::bounds::{Excuses, Scope, downstream};
use super::table::Excuse;
use crate::judge::checkers::Comparison;
use crate::judge::impact::FaultFacts;
use crate::plan::reach::ends;
use aftermath_systems::claim::Answer;
use aftermath_systems::operator::OperatorClass;
use aftermath_systems::protocol::{Nanos, OperatorId};
use std::collections::BTreeSet;

pub fn add(case: &Comparison, excuses: &mut Excuses) {
    let systems = &case.run.plan.systems;
    let is_arbitrary = |id: &OperatorId| {
        systems.operator(*id).operator().is_some_and(|it| it.class() == OperatorClass::Arbitrary)
    };
    // A buffer delays only what leaves an operator; credits also hold up the operator itself.
    let changed = |carriers: BTreeSet<OperatorId>, blocked: &dyn Fn(&OperatorId) -> bool| {
        let outputs = carriers.iter().flat_map(|id| &systems.operator(*id).outputs);
        let receivers = outputs.map(|edge| systems.edge(*edge).to);
        behind_arbitrary(systems, carriers.iter().copied().filter(blocked).chain(receivers))
    };
    if !(0..systems.operators.len()).any(|index| is_arbitrary(&OperatorId(index as u16))) {
        return;
    }
    for fault in case.faults.iter().filter(|fault| fault.counts()) {
        let blocked = |id: &OperatorId| case.run.plan.credits > 0 && was_blocked(case, fault, *id);
        let failover = case.failovers.iter().any(|failover| failover.fault == fault.hit.fault);
        let changes_messages = fault.kind.kills() || changes_arrival(fault, failover);
        let carries = |id: &OperatorId| blocked(id) || (changes_messages && buffers(case, *id));
        let by_credits = changed(held_up(case, fault, &blocked), &blocked);
        let by_both = changed(held_up(case, fault, &carries), &blocked);
        let (excuse, why) = if by_both == by_credits {
            let why = "back-pressure reached an operator that depends on input arrival times";
            (Excuse::BackPressure, why)
        } else {
            let why = "an output buffer carried the fault to an operator that depends on input \
                       arrival times";
            (Excuse::OutputBuffer, why)
        };
        if !by_both.is_empty() {
            excuses.add_scoped(
                excuse,
                Answer::NotCovered(why),
                fault.hit.at,
                Scope::Sinks(by_both),
            );
        }
    }
}

/// Whether an operator was blocked after a fault, in the run or in the reference run.
fn was_blocked(case: &Comparison, fault: &FaultFacts, id: OperatorId) -> bool {
    let systems = &case.run.plan.systems;
    let instances = systems.operator(id).instances.iter();
    let mut nodes = instances.flat_map(|instance| &systems.instance(*instance).replicas);
    nodes.any(|node| {
        let flows = [case.run, case.reference].map(|run| &run.nodes[node.index()].log.flow);
        flows.iter().any(|flow| flow.waited_within(fault.hit.at, Nanos::MAX))
    })
}

/// Whether an operator has an output buffer.
fn buffers(case: &Comparison, id: OperatorId) -> bool {
    let plan = &case.run.plan;
    let systems = &case.run.plan.systems;
    systems.operator(id).operator().is_some()
        && systems.channels.iter().any(|channel| {
            let from = systems.instance(channel.from);
            let to = systems.instance(channel.to);
            from.operator == id && plan.buffer_ns(from.replicas[0], to.replicas[0]) > 0
        })
}

/// The operators that a fault can have reached against the stream: `carries` holds for them, and
/// they send to an operator that it has reached.
fn held_up(
    case: &Comparison,
    fault: &FaultFacts,
    carries: &dyn Fn(&OperatorId) -> bool,
) -> BTreeSet<OperatorId> {
    let systems = &case.run.plan.systems;
    let hit = ends(systems, &case.run.plan.faults[fault.hit.fault].place, fault.node);
    let mut held_up = BTreeSet::new();
    loop {
        let reached = downstream(systems, hit.iter().chain(&held_up).copied().collect());
        let senders = systems.edges.iter().filter(|edge| reached.contains(&edge.to));
        let carriers: BTreeSet<_> = senders.map(|edge| edge.from).filter(carries).collect();
        if carriers == held_up {
            return held_up;
        }
        held_up = carriers;
    }
}

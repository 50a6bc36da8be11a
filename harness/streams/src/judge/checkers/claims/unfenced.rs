//! Excuses for receivers that accept the tuples of a replaced leader.

use super::bounds::{Excuses, OLD_ROWS, Scope};
use super::table::Excuse;
use crate::judge::checkers::Comparison;
use crate::judge::failovers::Failover;
use crate::plan::reach::{operators_hit, undisturbed};
use aftermath_scenario::sections::Reads;
use aftermath_systems::claim::{Answer, Downstream};
use aftermath_systems::plan::{Dedup, EdgePlan, OperatorRole};
use aftermath_systems::protocol::{Nanos, OperatorId};
use std::collections::BTreeSet;

pub fn add(case: &Comparison, excuses: &mut Excuses) {
    if let Some(at) = repeats_pass_a_resend(case) {
        let why = "fencing is off, and two adjacent operators lost their leaders";
        excuses.add(Excuse::UnfencedResend, Answer::NotCovered(why), at);
    }
    if let Some(at) = old_leader_is_heard(case) {
        let why = "fencing and deduplication are off, and a deposed leader kept running";
        excuses.add(Excuse::UnfencedLeader, Answer::NotCovered(why), at);
    }
    if old_rows_may_stay(case) {
        let writes_late = |failover: &&Failover| {
            !failover.killed || failover.is_overtaken(case.run, case.fault(failover.fault).hit)
        };
        for failover in case.failovers.iter().filter(writes_late) {
            excuses.add_scoped(Excuse::UnfencedRows, OLD_ROWS, failover.at, Scope::Overwritten);
        }
    }
}

/// Since when tuples of a replaced leader may arrive before older ones that its receiver requested
/// again. The receiver would drop the requested ones as duplicates. A receiver requests tuples only
/// after a failover of its own, and with fencing it refuses those of a replaced leader.
fn repeats_pass_a_resend(case: &Comparison) -> Option<Nanos> {
    let systems = &case.run.plan.systems;
    let hit = case.failovers.iter().flat_map(|failover| operators_hit(systems, failover.node));
    let hit: BTreeSet<OperatorId> = hit.collect();
    let instances = hit.iter().flat_map(|operator| &systems.operator(*operator).instances);
    let inputs = instances.flat_map(|instance| &systems.instance(*instance).inputs);
    // The operators of a region return to one checkpoint, and drop what was sent before.
    let pairs = inputs.filter_map(|channel| {
        let edge = systems.edge(systems.channel(*channel).edge);
        let is_heard = !edge.contract.fences && !systems.is_internal(*channel);
        (is_heard && hit.contains(&edge.from)).then_some([edge.from, edge.to])
    });
    let neighbours: BTreeSet<OperatorId> = pairs.flatten().collect();
    let causes = case.failovers.iter().filter(|failover| {
        operators_hit(systems, failover.node).iter().any(|operator| neighbours.contains(operator))
    });
    causes.map(|failover| failover.at).min()
}

/// Since when stateful operators take old tuples from a leader that was replaced and lived on. They
/// may answer to them at any time.
fn old_leader_is_heard(case: &Comparison) -> Option<Nanos> {
    let systems = &case.run.plan.systems;
    let is_heard = |edge: &EdgePlan| {
        let into_task = systems.operator(edge.to).operator().is_some();
        into_task && edge.contract.dedup == Dedup::Off && !edge.contract.fences
    };
    let has_state_behind = |failover: &Failover| {
        let mut hit = operators_hit(systems, failover.node).into_iter();
        hit.any(|operator| undisturbed(systems, operator).downstream != Downstream::Stateless)
    };
    let causes =
        case.failovers.iter().filter(|failover| !failover.killed && has_state_behind(failover));
    let first = causes.map(|failover| failover.at).min()?;
    if systems.edges.iter().any(is_heard) { Some(first) } else { None }
}

/// Whether a replaced leader may have written the last value of a row, which is an old one.
fn old_rows_may_stay(case: &Comparison) -> bool {
    let systems = &case.run.plan.systems;
    let is_heard = |edge: &EdgePlan| {
        matches!(systems.operator(edge.to).role, OperatorRole::Sink) && !edge.contract.fences
    };
    case.run.plan.has_reader(Reads::Upsert) && systems.edges.iter().any(is_heard)
}

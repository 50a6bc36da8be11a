//! Excuses for the loss of a leader: what the strategies claim for it, and what their inputs and
//! readers add to that.

use super::arrival::behind_arbitrary;
use super::bounds::{Excuses, OLD_ROWS, Scope, downstream};
use super::repairs::Repairs;
use super::sources::{keys_are_independent, resent_keys};
use super::table::Excuse;
use crate::judge::checkers::Comparison;
use crate::judge::checkers::leader::leader;
use crate::judge::failed_checkpoints;
use crate::judge::failovers::Failover;
use crate::judge::impact::FaultFacts;
use crate::plan::reach::{
    awaits_its_sinks, behind, depends_on_arrival, leads_to, operators_hit, undisturbed,
    undisturbed_towards,
};
use crate::world::run::RunLog;
use aftermath_core::faults::Effect;
use aftermath_scenario::sections::Reads;
use aftermath_systems::claim::{
    Answer, Claim, Delivery, Downstream, FaultKind, Situation, UnderRepair,
};
use aftermath_systems::operator::OperatorClass;
use aftermath_systems::plan::{Dedup, OperatorRole};
use aftermath_systems::protocol::{NodeId, OperatorId};

/// Any recovery delays tuples, and so changes the order in which they arrive.
const DELAYED: Answer = Answer::NotCovered("a downstream operator depends on input arrival times");
const UNFLUSHED: Answer = Answer::NotCovered(
    "the sink does not flush, and writes were waiting when their writer restarted",
);

pub fn add(case: &Comparison, excuses: &mut Excuses) {
    let systems = &case.run.plan.systems;
    let mut all = Repairs::default();
    case.failovers.iter().for_each(|failover| all.add(case, failover));
    let mut repairs = Repairs::default();
    for failover in &case.failovers {
        let at = failover.at;
        let resent = resent_keys(case, failover);
        let answers = answers(case, failover, &repairs, &all);
        if !answers.is_empty() && cuts_repeats(case, failover, &all) {
            excuses.add_scoped(Excuse::InterruptedReplay, OLD_ROWS, at, Scope::Overwritten);
        }
        for (excuse, answer, scope) in answers {
            match (answer, &resent) {
                (Answer::Claim(_), Some(keys)) if keys.is_empty() => {}
                (Answer::Claim(_), Some(keys)) if keys_are_independent(systems) => {
                    excuses.add_scoped(Excuse::ResentInputs, answer, at, Scope::Keys(keys.clone()));
                }
                _ => excuses.add_scoped(excuse, answer, at, scope),
            }
        }
        repairs.add(case, failover);
    }
    for at in case.run.nodes.iter().flat_map(|node| &node.log.unflushed) {
        excuses.add(Excuse::Failover, UNFLUSHED, *at);
    }
}

/// The sinks for which a claim is asked one by one. `None` stands for all, if they are alike.
fn viewpoints(case: &Comparison, operator: OperatorId) -> Vec<Option<OperatorId>> {
    let plan = &case.run.plan;
    if !plan.has_unlike_sinks() {
        return vec![None];
    }
    let sinks = plan.sinks.keys().copied();
    sinks.filter(|sink| leads_to(&plan.systems, operator, *sink)).map(Some).collect()
}

/// Narrows the scope of a claim to the operators on the way to one sink.
fn towards(case: &Comparison, mut scope: Scope, sink: Option<OperatorId>) -> Scope {
    if let (Scope::Sinks(operators), Some(sink)) = (&mut scope, sink) {
        operators.retain(|operator| leads_to(&case.run.plan.systems, *operator, sink));
    }
    scope
}

/// What an operator promises for a restart that no failure of a machine has caused, and where.
pub(super) fn of_restart(case: &Comparison, operator: OperatorId) -> Vec<(Answer, Scope)> {
    let systems = &case.run.plan.systems;
    let claim = |sink| (case.claim(operator, &undisturbed_towards(systems, operator, sink)), sink);
    let missed = misses_inputs(case.run, operator).then(|| (gap(case.run, operator), None));
    let scoped = |(answer, sink)| {
        (answer, towards(case, Scope::behind(systems, vec![operator], answer), sink))
    };
    viewpoints(case, operator).into_iter().map(claim).chain(missed).map(scoped).collect()
}

/// A region that restarts after failed checkpoints promises what it does for a lost machine.
pub fn add_failed_checkpoints(case: &Comparison, excuses: &mut Excuses) {
    let run = case.run;
    let systems = &case.run.plan.systems;
    for (at, coordinator) in failed_checkpoints::rollbacks(run) {
        for operator in operators_hit(systems, coordinator) {
            for (answer, scope) in of_restart(case, operator) {
                excuses.add_scoped(Excuse::FailedCheckpoints, answer, at, scope);
            }
            if depends_on_arrival(systems, operator) {
                let changed = Scope::Sinks(behind_arbitrary(systems, [operator]));
                excuses.add_scoped(Excuse::DelayedByFailover, DELAYED, at, changed);
            }
        }
    }
}

/// Applies the claims to take-overs during an outage that are no failovers: a failback, or the
/// rollback after a timeout or a refused savepoint.
pub fn allow_rollbacks(case: &Comparison, excuses: &mut Excuses) {
    let run = case.run;
    let systems = &case.run.plan.systems;
    for outage in &case.outages {
        for instance in systems.operators.iter().flat_map(|operator| &operator.instances) {
            let operator = systems.instance(*instance).operator;
            let took_over = run.first_mark(*instance, "took-over", outage.start);
            let is_task = systems.operator(operator).operator().is_some();
            if is_task && took_over.is_some_and(|at| outage.contains(at)) {
                for (answer, scope) in of_restart(case, operator) {
                    excuses.allow(Excuse::Rollback, answer, outage.start, scope);
                }
            }
        }
    }
}

/// What the strategies of all operators that a failover hits claim for it, each claim with its
/// scope. `repairs`: those of the failovers before it; `all`: those of the whole run.
fn answers(
    case: &Comparison,
    failover: &Failover,
    repairs: &Repairs,
    all: &Repairs,
) -> Vec<(Excuse, Answer, Scope)> {
    let run = case.run;
    let systems = &case.run.plan.systems;
    let fault = case.fault(failover.fault);
    let stopped = fault.hit.was_primary && !fault.effects.is_empty();
    // A member of a region does not lead while it restarts, but the region depends on it.
    let was_restarting = systems.region_of(failover.node).is_some()
        && !(failover.already_down || fault.hit.was_primary)
        && leader(run, failover.instance, fault.hit.at) == failover.node;
    if failover.killed && !stopped && !was_restarting && !headless(case, fault) {
        return Vec::new();
    }
    let hit = operators_hit(systems, failover.node);
    let answer = |operator, sink| {
        let upstream_repeats = all.upstream_repeats(case, failover, operator);
        let under_repair = UnderRepair { upstream_repeats, ..repairs.at(case, failover, operator) };
        let situation = situation(case, failover, fault, (operator, sink), under_repair);
        let answer = case.claim(operator, &situation);
        // What an operator that depends on time recomputes changes no other branch of its region.
        let origins =
            if situation.class == OperatorClass::Arbitrary { vec![operator] } else { hit.clone() };
        (Excuse::Failover, answer, towards(case, Scope::behind(systems, origins, answer), sink))
    };
    let missed = hit.iter().filter(|operator| misses_inputs(run, **operator));
    let missed = missed.map(|operator| {
        let answer = gap(run, *operator);
        (Excuse::MissedInputs, answer, Scope::behind(systems, hit.clone(), answer))
    });
    let changed = behind_arbitrary(systems, hit.iter().copied());
    let delayed = || (Excuse::DelayedByFailover, DELAYED, Scope::Sinks(changed.clone()));
    let feeds_other_sinks = |operator: OperatorId| {
        let mut behind = downstream(systems, [operator].into()).into_iter();
        behind.any(|id| systems.operator(id).outputs.is_empty() && !changed.contains(&id))
    };
    let of_operator = |operator| {
        let delays = !case.ignores_timed_outputs && depends_on_arrival(systems, operator);
        let is_claimed = !delays || feeds_other_sinks(operator);
        let sinks = if is_claimed { viewpoints(case, operator) } else { Vec::new() };
        let claimed: Vec<_> = sinks.into_iter().map(|sink| answer(operator, sink)).collect();
        delays.then(delayed).into_iter().chain(claimed)
    };
    hit.iter().copied().flat_map(of_operator).chain(missed).collect()
}

/// Repeated inputs put old rows back. If a failover cuts them short, the newest does not return.
fn cuts_repeats(case: &Comparison, failover: &Failover, all: &Repairs) -> bool {
    let systems = &case.run.plan.systems;
    let repeats = |operator: OperatorId| {
        let mut inputs = systems.operator(operator).inputs.iter();
        inputs.any(|edge| systems.edge(*edge).contract.dedup == Dedup::Off)
            && all.upstream_repeats(case, failover, operator)
    };
    case.run.plan.has_reader(Reads::Upsert)
        && operators_hit(systems, failover.node).into_iter().any(repeats)
}

/// Whether an operator asks a source for earlier inputs that the source cannot send again.
fn misses_inputs(run: &RunLog, operator: OperatorId) -> bool {
    let systems = &run.plan.systems;
    let mut senders = systems.operator(operator).inputs.iter().map(|edge| systems.edge(*edge).from);
    let reads = senders.any(|from| matches!(systems.operator(from).role, OperatorRole::Source));
    reads && !systems.workload.replayable && run.plan.strategy(operator).input_demand().retain
}

/// The promise behind an operator that has missed inputs.
fn gap(run: &RunLog, operator: OperatorId) -> Answer {
    let systems = &run.plan.systems;
    // A restored window or merge emits what it holds. If the input that released it before is
    // missing, the output has another position, and receivers take it for new.
    let holds_outputs = |id: OperatorId| {
        let spec = &systems.graph.operators[usize::from(id.0)];
        systems.operator(id).operator().is_some_and(|task| spec.holds_outputs(task))
    };
    let node = systems.instance(systems.operator(operator).instances[0]).replicas[0];
    let duplicates = run.plan.strategy(operator).trims_follow_saves()
        && !undisturbed(systems, operator).committed
        && operators_hit(systems, node).into_iter().any(holds_outputs);
    let own = systems.operator(operator).operator().map(|task| Downstream::of(task.span()));
    let memory = own.unwrap_or(Downstream::Stateless).max(behind(systems, operator, |_| true));
    Answer::Claim(Claim {
        delivery: Delivery { duplicates, ..Delivery::GAP },
        value: memory.value(),
        state_same: memory == Downstream::Stateless,
        ..Claim::PRECISE
    })
}

/// Whether the instance had no leader when a replica of it was hit: its leader had been killed
/// before, and no other replica had taken over yet.
fn headless(case: &Comparison, fault: &FaultFacts) -> bool {
    let run = case.run;
    let hit = fault.hit;
    let instance = run.plan.systems.node(fault.node).instance;
    case.faults.iter().any(|other| {
        let killed = other.kind.kills() && other.hit.was_primary;
        let before = (other.hit.at, other.hit.fault) < (hit.at, hit.fault) && killed;
        let same = run.plan.systems.node(other.node).instance == instance;
        let led_again = || run.mark_after(instance, "took-over", other.hit.at);
        before && same && led_again().is_none_or(|at| at > hit.at)
    })
}

/// The situation of an operator at a failover that `fault` caused.
fn situation(
    case: &Comparison,
    failover: &Failover,
    fault: &FaultFacts,
    (operator, sink): (OperatorId, Option<OperatorId>),
    under_repair: UnderRepair,
) -> Situation {
    let run = case.run;
    let hit = fault.hit;
    let systems = &run.plan.systems;
    let node = failover.node;
    let instance = failover.instance;
    let stands = |kind: FaultKind| kind.kills() || kind == FaultKind::Pause;
    let alive = |peer: &NodeId| {
        *peer != node
            && !case.faults.iter().any(|other| {
                other.node == *peer
                    && stands(other.kind)
                    && other.hit.at <= failover.at
                    && other.hit.healed.is_none_or(|healed| healed > failover.at)
            })
    };
    let replicas = &systems.instance(instance).replicas;
    let overtaken = if failover.killed {
        // Tuples that a fault or a queue held up are lost with the wire, or before they reach it.
        let effect = run.plan.faults[failover.fault].effect;
        let silent = matches!(effect, Effect::Crash { closes_connections: false, .. });
        let wire_dies = matches!(effect, Effect::Crash { wire_dies: true, .. });
        failover.is_overtaken(run, hit)
            || (silent && hit.unsent)
            || (wire_dies && hit.at < hit.items_leave_until)
            || (wire_dies && run.plan.talks_faster_than_it_sends(node))
    } else {
        replicas.iter().any(|peer| run.is_late(*peer, failover.at))
    };
    Situation {
        fault: run.kind(failover.fault),
        // A take-over without a kill proves that there was a spare.
        spare_left: !failover.killed || replicas.iter().any(alive),
        under_repair,
        overtaken: overtaken && !awaits_its_sinks(systems, operator),
        ..undisturbed_towards(systems, operator, sink)
    }
}

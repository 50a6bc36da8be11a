//! Compares the claims of the strategies with the observed outputs.
//!
//! A claim is a value that a strategy states for one situation, and a run may contain several: each
//! loss of a leader, and each read of a store that has lost a save. The claims join to the weakest,
//! and "not covered" is the weakest of all. Each claim excuses only the outputs that its cause can
//! explain: see `excuses`.
//!
//! A lost save breaks no promise until a process reads it. A replica that comes back and never
//! looks at its disk keeps its full claim.

mod back_pressure;
mod endpoints;
mod excuses;
mod gave_up;
mod redelivered;
mod repairs;

use super::Comparison;
use super::leader::leader;
use crate::dataflow::judge::failovers::Failover;
use crate::dataflow::judge::impact::FaultFacts;
use crate::dataflow::judge::outages::gave_up;
use crate::dataflow::plan::reach::{
    arbitrary, behind, depends_on_arrival, ends, operators_hit, undisturbed,
};
use crate::dataflow::world::machine::Misread;
use crate::dataflow::world::run::RunLog;
use aftermath_core::faults::Effect;
use aftermath_record::record::{Claimed, Guarantee, ValueClass};
use aftermath_scenario::sections::Reads;
use aftermath_systems::claim::{
    Answer, Claim, Delivery, Downstream, FaultKind, Situation, UnderRepair, Value,
};
use aftermath_systems::plan::{Dedup, EdgePlan, OperatorRole};
use aftermath_systems::protocol::{Nanos, NodeId, OperatorId};
pub use endpoints::late_timeout;
use excuses::{Excuses, Scope};
use repairs::Repairs;
use std::collections::BTreeSet;

/// What is left of a claim when old rows can replace newer ones in a table.
const OLD_ROWS: Answer = Answer::Claim(Claim { delivery: Delivery::GAP, ..Claim::PRECISE });

/// The claim of the whole run, as its record states it.
pub fn claimed(case: &Comparison, excuses: &Excuses) -> Claimed {
    match (gave_up::reason(case), excuses.joined) {
        (Some(why), _) => Claimed::NotCovered(why),
        (None, Answer::NotCovered(why)) => Claimed::NotCovered(why.to_string()),
        (None, Answer::Claim(claim)) => Claimed::Guarantee(guarantee(&claim)),
    }
}

/// Collects everything that lowers the claim of a run.
pub fn excuses<'a>(case: &'a Comparison<'a>) -> Excuses<'a> {
    let (run, systems) = (case.run, &case.run.plan.systems);
    let mut excuses = Excuses::new(case, standing(run));
    if let Some((at, _)) = gave_up(run, &case.outages) {
        excuses.add(Answer::NotCovered("the job failed permanently"), at);
    }
    for fault in case.faults.iter().filter(|fault| !fault.kind.kills()) {
        let failover = case.failovers.iter().any(|failover| failover.fault == fault.hit.fault);
        let place = &run.plan.faults[fault.hit.fault].place;
        if changes_arrival(fault, failover)
            && ends(systems, place, fault.node).into_iter().any(|end| arbitrary(systems, end))
        {
            let why = "an operator depends on input arrival times";
            excuses.add(Answer::NotCovered(why), fault.hit.at);
        }
    }
    redelivered::add(case, &mut excuses);
    let mut all = Repairs::default();
    case.failovers.iter().for_each(|failover| all.add(case, failover));
    let mut repairs = Repairs::default();
    for failover in &case.failovers {
        let resent = endpoints::resent_keys(case, failover);
        let answers = answers(case, failover, &repairs, &all);
        if !answers.is_empty() && cuts_repeats(case, failover, &all) {
            excuses.add_scoped(OLD_ROWS, failover.at, Scope::Overwritten);
        }
        for answer in answers {
            match (answer, &resent) {
                (Answer::Claim(_), Some(keys)) if keys.is_empty() => {}
                (Answer::Claim(_), Some(keys)) if endpoints::keys_are_independent(systems) => {
                    excuses.add_scoped(answer, failover.at, Scope::Keys(keys.clone()));
                }
                _ => excuses.add(answer, failover.at),
            }
        }
        repairs.add(case, failover);
    }
    if let Some(at) = repeats_pass_a_resend(case) {
        let why = "fencing is off, and two adjacent operators lost their leaders";
        excuses.add(Answer::NotCovered(why), at);
    }
    if let Some(at) = old_leader_is_heard(case) {
        let why = "fencing and deduplication are off, and a deposed leader kept running";
        excuses.add(Answer::NotCovered(why), at);
    }
    if let Some(rescale) = systems.rescale
        && let Some(failed) = moves_during_a_replay(case)
    {
        let situation = undisturbed(systems, rescale.operator);
        let spoilt = situation.downstream;
        let repeats = Claim {
            delivery: Delivery::DUPLICATES,
            value: spoilt.value(),
            state_same: spoilt == Downstream::Stateless,
            ..Claim::PRECISE
        };
        let claim = if situation.committed { Claim::PRECISE } else { repeats };
        excuses.add(Answer::Claim(claim), failed);
    }
    if old_rows_may_stay(case) {
        let writes_late = |failover: &&Failover| !failover.killed || is_overtaken(case, failover);
        for failover in case.failovers.iter().filter(writes_late) {
            excuses.add_scoped(OLD_ROWS, failover.at, Scope::Overwritten);
        }
    }
    for (node, misread) in misreads(run) {
        for operator in operators_hit(systems, node) {
            let fault = run.kind(misread.fault);
            let situation = Situation { fault, ..undisturbed(systems, operator) };
            excuses.add(run.plan.claim(operator, &situation), misread.at);
        }
    }
    endpoints::add_timeouts(case, &mut excuses);
    back_pressure::add(case, &mut excuses);
    allow_take_overs(case, &mut excuses);
    excuses
}

/// Applies the claims to take-overs during an outage that are no failovers: a failback, or the
/// rollback after a timeout or a refused savepoint.
fn allow_take_overs(case: &Comparison, excuses: &mut Excuses) {
    let (run, systems) = (case.run, &case.run.plan.systems);
    for outage in &case.outages {
        for instance in systems.operators.iter().flat_map(|operator| &operator.instances) {
            let operator = systems.instance(*instance).operator;
            let took_over = run.first_mark(*instance, "took-over", outage.start);
            let is_task = systems.operator(operator).operator().is_some();
            if is_task && took_over.is_some_and(|at| outage.contains(at)) {
                let answer = run.plan.claim(operator, &undisturbed(systems, operator));
                excuses.allow(answer, outage.start, Scope::Outage);
                if misses_inputs(run, operator) {
                    excuses.allow(gap(run, operator), outage.start, Scope::Outage);
                }
            }
        }
    }
}

/// What the strategies of all operators that a failover hits claim for it. `repairs`: those of the
/// failovers before it; `all`: those of the whole run.
fn answers(
    case: &Comparison,
    failover: &Failover,
    repairs: &Repairs,
    all: &Repairs,
) -> Vec<Answer> {
    let (run, systems) = (case.run, &case.run.plan.systems);
    let fault = case.fault(failover.fault);
    let stopped = fault.hit.was_primary && !fault.effects.is_empty();
    // A member of a region does not lead while it restarts, but the region depends on it.
    let was_restarting = systems.region_of(failover.node).is_some()
        && !(failover.already_down || fault.hit.was_primary)
        && leader(run, failover.instance, fault.hit.at) == failover.node;
    if failover.killed && !stopped && !was_restarting && !headless(case, fault) {
        return Vec::new();
    }
    let answer = |operator| {
        if depends_on_arrival(systems, operator) {
            // Any recovery delays tuples, and so changes the order in which they arrive.
            return Answer::NotCovered("a downstream operator depends on input arrival times");
        }
        let upstream_repeats = all.upstream_repeats(case, failover, operator);
        let under_repair = UnderRepair { upstream_repeats, ..repairs.at(case, failover, operator) };
        let situation = situation(case, failover, fault, operator, under_repair);
        run.plan.claim(operator, &situation)
    };
    let hit = operators_hit(systems, failover.node);
    let missed = hit.iter().filter(|operator| misses_inputs(run, **operator));
    let missed = missed.map(|operator| gap(run, *operator)).collect::<Vec<_>>();
    hit.into_iter().map(answer).chain(missed).collect()
}

/// Repeated inputs put old rows back. If a failover cuts them short, the newest does not return.
fn cuts_repeats(case: &Comparison, failover: &Failover, all: &Repairs) -> bool {
    let systems = &case.run.plan.systems;
    let repeats = |operator: OperatorId| {
        let mut inputs = systems.operator(operator).inputs.iter();
        inputs.any(|edge| systems.edge(*edge).contract.dedup == Dedup::Off)
            && all.upstream_repeats(case, failover, operator)
    };
    case.run.plan.reads == Reads::Upsert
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
        systems.operator(id).operator().is_some_and(|own| spec.holds_outputs(own))
    };
    let node = systems.instance(systems.operator(operator).instances[0]).replicas[0];
    let duplicates = run.plan.strategy(operator).trims_follow_saves()
        && !undisturbed(systems, operator).committed
        && operators_hit(systems, node).into_iter().any(holds_outputs);
    let own = systems.operator(operator).operator().map(|own| Downstream::of(own.span()));
    let memory = own.unwrap_or(Downstream::Stateless).max(behind(systems, operator, |_| true));
    Answer::Claim(Claim {
        delivery: Delivery { duplicates, ..Delivery::GAP },
        value: memory.value(),
        state_same: memory == Downstream::Stateless,
        ..Claim::PRECISE
    })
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
        operators_hit(systems, failover.node).iter().any(|own| neighbours.contains(own))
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
    let causes = case.failovers.iter().filter(|own| !own.killed && has_state_behind(own));
    causes.map(|failover| failover.at).min().filter(|_| systems.edges.iter().any(is_heard))
}

/// The take-over during whose replay keys moved to other instances, ns. Receivers know an
/// output by its place in the stream of one instance, and take it from another one for new.
fn moves_during_a_replay(case: &Comparison) -> Option<Nanos> {
    let run = case.run;
    let marks = |name| {
        let marks = run.nodes.iter().flat_map(|node| &node.log.marks);
        marks.filter(move |mark| mark.name == name).map(|mark| mark.at)
    };
    let moved = marks("rescaled").min()?;
    // The replay after a failure ends with the inputs that were due by then.
    let failed = marks("took-over").filter(|at| *at < moved).max();
    let later = &run.deliveries[run.deliveries.partition_point(|output| output.at < moved)..];
    failed.filter(|failed| later.iter().any(|output| output.scheduled < *failed))
}

/// Whether a replaced leader may have written the last value of a row, which is an old one.
fn old_rows_may_stay(case: &Comparison) -> bool {
    let systems = &case.run.plan.systems;
    let is_heard = |edge: &EdgePlan| {
        matches!(systems.operator(edge.to).role, OperatorRole::Sink) && !edge.contract.fences
    };
    case.run.plan.reads == Reads::Upsert && systems.edges.iter().any(is_heard)
}

/// Whether the successor of a killed leader took over while a fault or a queue held up tuples of
/// that leader.
fn is_overtaken(case: &Comparison, failover: &Failover) -> bool {
    let hit = case.fault(failover.fault).hit;
    let successor = case.run.mark_after(failover.instance, "took-over", hit.at);
    successor.is_some_and(|at| at < hit.items_leave_until)
}

/// Whether a fault that does not kill makes tuples arrive at other times than without it.
fn changes_arrival(fault: &FaultFacts, failover: bool) -> bool {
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

/// Whether the instance had no leader when a replica of it was hit: its leader had been killed
/// before, and no other replica had taken over yet.
fn headless(case: &Comparison, fault: &FaultFacts) -> bool {
    let (run, hit) = (case.run, fault.hit);
    let instance = run.plan.systems.node(fault.node).instance;
    case.faults.iter().any(|other| {
        let killed = other.kind.kills() && other.hit.was_primary;
        let before = (other.hit.at, other.hit.fault) < (hit.at, hit.fault) && killed;
        let same = run.plan.systems.node(other.node).instance == instance;
        let led_again = || run.mark_after(instance, "took-over", other.hit.at);
        before && same && led_again().is_none_or(|at| at > hit.at)
    })
}

/// The machines that read a store and did not find data that it had reported durable. Lost data
/// that is never read breaks no promise. A wrong read is a situation of its own, like a take-over,
/// and the strategy says what it promises then.
fn misreads(run: &RunLog) -> impl Iterator<Item = (NodeId, Misread)> + '_ {
    run.nodes.iter().enumerate().flat_map(|(index, node)| {
        node.log.misreads.iter().map(move |misread| (NodeId(index as u16), *misread))
    })
}

/// The promise while nothing fails: everything, except that memory may grow.
fn standing(run: &RunLog) -> Claim {
    let systems = &run.plan.systems;
    let mut claim = Claim::PRECISE;
    for (index, operator) in systems.operators.iter().enumerate() {
        if operator.operator().is_none() {
            continue;
        }
        let id = OperatorId(index as u16);
        let situation = undisturbed(systems, id);
        claim.memory_bounded &= match run.plan.claim(id, &situation) {
            Answer::Claim(promise) => promise.memory_bounded,
            Answer::NotCovered(_) => false,
        };
    }
    claim
}

/// The situation of an operator at a failover that `fault` caused.
fn situation(
    case: &Comparison,
    failover: &Failover,
    fault: &FaultFacts,
    operator: OperatorId,
    under_repair: UnderRepair,
) -> Situation {
    let (run, hit) = (case.run, fault.hit);
    let systems = &run.plan.systems;
    let (node, instance) = (failover.node, failover.instance);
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
        is_overtaken(case, failover)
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
        overtaken,
        ..undisturbed(systems, operator)
    }
}

fn guarantee(claim: &Claim) -> Guarantee {
    Guarantee {
        gap: claim.delivery.gap,
        duplicates: claim.delivery.duplicates,
        value: match claim.value {
            Value::Same => ValueClass::Same,
            Value::Converges => ValueClass::Converges,
            Value::Any => ValueClass::Diverges,
        },
        state_same: claim.state_same,
        memory_bounded: Some(claim.memory_bounded),
        settles: claim.settles,
    }
}

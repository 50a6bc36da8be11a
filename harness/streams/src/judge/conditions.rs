//! Finds the conditions under which the result of a run holds. They explain, and decide nothing.

use super::checkers::{self, Comparison};
use super::metrics::back_pressure::source_lag;
use super::metrics::load::busiest;
use super::{engines, failed_checkpoints};
use crate::plan::PlannedPlace;
use crate::plan::intake::Mishap;
use crate::plan::reach::{longest_buffer_ns, operators_hit, span_ns, undisturbed};
use crate::world::Ended;
use crate::world::run::RunLog;
use aftermath_judge::lag::{lag, worst_lag};
use aftermath_judge::outputs::Delivery;
use aftermath_record::conditions::{
    Checkpoints, Conditions, HeldBack, Overload, Reader, Restarts, SinkErrors,
};
use aftermath_record::record::Guarantee;
use aftermath_scenario::sections::Reads;
use aftermath_systems::claim::{Answer, FaultKind, Situation};
use aftermath_systems::operator::Span;
use aftermath_systems::plan::{Dedup, Feed, OperatorPlan, OperatorRole, Plan};
use aftermath_systems::protocol::{Cause, Nanos, NodeId, OperatorId};
use std::collections::{BTreeMap, BTreeSet};

/// A real store takes about a second to read this much.
const LARGE_STATE_BYTES: u64 = 100_000_000;

/// The conditions of a run that showed the guarantee `observed`.
pub fn conditions(case: &Comparison, observed: &Guarantee) -> Conditions {
    let reference = case.reference;
    let without_fault = restarts(reference);
    let timeouts = Some(failed_checkpoints::aborts(reference).count() as u64).filter(|n| *n > 0);
    // The replays of a restart loop look like an overload.
    let is_looping = without_fault.is_some() && timeouts.is_some();
    let overload = if is_looping { None } else { overload(case).or_else(|| stalled(reference)) };
    // A backlog and a rollback also leave outputs to the end.
    let is_steady = without_fault.is_none() && overload.is_none() && timeouts.is_none();
    let is_bounded = observed.memory_bounded.unwrap_or_else(|| !claims_unbounded(reference));
    Conditions {
        input_too_short: false,
        notes: Vec::new(),
        deduplicating_reader: if observed.duplicates { None } else { deduplicating_reader(case) },
        without_fault,
        checkpoint_timeouts: timeouts,
        overload,
        held_back: if is_steady { held_back(reference) } else { None },
        free_replay: free_replay(case),
        free_restore: free_restore(case.run),
        free_checkpoints: free_checkpoints(reference),
        unbounded_memory: !is_bounded,
        checkpoints: checkpoints(reference),
        losses: checkers::losses(case),
        scale: Some(reference.plan.systems.settings.scale).filter(|scale| *scale > 1),
        pipelined_regions: engines::restarted_pipelined_regions(case.run, &case.failovers),
        skipped_checkpoints: [reference, case.run].into_iter().any(engines::skipped_checkpoints),
        time_error_ppm: None,
        timeout_in_reach: None,
        latency_rise_ns: None,
        nuisances: None,
        sinks: by_sink(case),
    }
}

/// The errors at each sink whose outputs the reference run predicts, if the sinks differ.
fn by_sink(case: &Comparison) -> BTreeMap<String, SinkErrors> {
    let plan = &case.run.plan;
    if !plan.has_unlike_sinks() {
        return BTreeMap::new();
    }
    let ledger = &case.ledger;
    let errors = |sink: &OperatorId| {
        let operator = plan.systems.operator(*sink);
        let count = |outputs: &mut dyn Iterator<Item = &Delivery>| {
            let own = outputs.filter(|output| output.route.sink == operator.instances[0].0);
            own.count() as u64 * plan.systems.settings.scale
        };
        let errors = SinkErrors {
            lost: count(&mut ledger.lost()),
            duplicates: count(&mut ledger.duplicates().iter().copied()),
            wrong: count(&mut ledger.wrong().chain(ledger.unexpected().iter().copied())),
        };
        (operator.name.clone(), errors)
    };
    plan.sinks.keys().filter(|sink| !case.is_judged_by_inputs(**sink)).map(errors).collect()
}

fn ppm(part: u64, whole: u64) -> u64 {
    (u128::from(part) * 1_000_000).checked_div(u128::from(whole)).unwrap_or(0).min(u64::MAX.into())
        as u64
}

/// The operators that are no source, sink or coordinator.
fn tasks(systems: &Plan) -> impl Iterator<Item = OperatorId> + '_ {
    let operators = (0..).map(OperatorId).zip(&systems.operators);
    operators.filter(|(_, operator)| operator.operator().is_some()).map(|(id, _)| id)
}

fn is_sink(operator: &OperatorPlan) -> bool {
    matches!(operator.role, OperatorRole::Sink)
}

/// An idempotent sink leaves no trace of what it drops, so the claims of the strategies decide.
fn deduplicating_reader(case: &Comparison) -> Option<Reader> {
    let run = case.run;
    let plan = &case.run.plan;
    let systems = &case.run.plan.systems;
    let repeats_to_sink = |id: OperatorId| {
        let operator = systems.operator(id);
        let edges = operator.outputs.iter().map(|edge| systems.edge(*edge));
        let mut receivers = edges.filter(|it| !it.contract.commits_positions).map(|edge| edge.to);
        let situation = Situation { dedup: Dedup::Off, ..undisturbed(systems, id) };
        operator.operator().is_some()
            && receivers.any(|to| is_sink(systems.operator(to)))
            && matches!(plan.claim(id, &situation), Answer::Claim(claim) if claim.delivery.duplicates)
    };
    let is_redelivered_to_sink = case.faults.iter().any(|fault| {
        let PlannedPlace::Links { pairs, .. } = &plan.faults[fault.hit.fault].place else {
            return false;
        };
        fault.kind == FaultKind::Redelivery
            && fault.counts()
            && pairs
                .iter()
                .any(|(_, to)| is_sink(systems.operator_of(*to)) && !systems.commits(*to))
    });
    let failed = case.failovers.iter().map(|failover| failover.node);
    let mut recovered = failed.flat_map(|node| operators_hit(systems, node));
    let has_copies = plan.intake.with(Mishap::Repeated).next().is_some();
    if plan.has_reader(Reads::Idempotent)
        && (has_copies || is_redelivered_to_sink || recovered.any(repeats_to_sink))
    {
        return Some(Reader::Idempotent);
    }
    (!run.rewrites.is_empty()).then_some(Reader::Upsert)
}

fn restarts(reference: &RunLog) -> Option<Restarts> {
    let systems = &reference.plan.systems;
    let machines = (0..).map(NodeId).zip(&reference.nodes);
    let outside = machines.filter(|(node, _)| systems.region_of(*node).is_none());
    let marks = outside.flat_map(|(_, machine)| &machine.log.marks);
    let failovers = marks.filter(|mark| mark.name == "took-over").count() as u64;
    // A change of parallelism is one restart, and an intended one.
    let intended = u64::from(systems.rescale.is_some());
    let restarts = reference.restarts().unwrap_or(0).saturating_sub(intended) + failovers;
    let timeouts = reference.nodes.iter().map(|node| node.log.timeouts.len() as u64);
    (restarts > 0).then(|| Restarts { restarts, transaction_timeouts: timeouts.sum() })
}

/// A growing lag is not enough: windows and idle branches cause it too. Something must be full.
fn overload(case: &Comparison) -> Option<Overload> {
    let reference = case.reference;
    let systems = &case.reference.plan.systems;
    if !case.reference_facts.overloaded {
        return None;
    }
    let (node, cpu_ns) = busiest(reference)?;
    let is_too_busy = cpu_ns > systems.workload.end_at;
    let waited = longest_wait(reference).max(source_lag(reference));
    let lag_ns = worst_lag(&reference.deliveries);
    // The backlog of a burst is gone when the stream ends.
    let left = reference
        .deliveries
        .last()
        .map_or(0, |last| last.at.saturating_sub(systems.workload.end_at));
    (is_too_busy || waited.min(left) > systems.settings.interval).then(|| Overload {
        load_ppm: ppm(cpu_ns, systems.workload.end_at),
        operator: is_too_busy.then(|| systems.operator_of(node).name.clone()),
        lag_ns,
    })
}

/// The overload of a machine that takes longer than the interval to copy or serialize its state.
fn stalled(reference: &RunLog) -> Option<Overload> {
    let systems = &reference.plan.systems;
    let machines = (0..).map(NodeId).zip(&reference.nodes);
    let stalls = machines.flat_map(|(node, machine)| {
        machine.log.stalls.iter().map(move |(at, until)| (until - at, node))
    });
    let (length, node) = stalls.max().filter(|(length, _)| *length > systems.settings.interval)?;
    Some(Overload {
        load_ppm: ppm(length, systems.settings.interval),
        operator: Some(systems.operator_of(node).name.clone()),
        // The run may have ended before the outputs that waited for it.
        lag_ns: worst_lag(&reference.deliveries).max(length),
    })
}

/// The longest wait for a link or a storage device, ns.
fn longest_wait(run: &RunLog) -> Nanos {
    run.waiting.iter().copied().max().unwrap_or(0)
}

/// The outputs that arrive after the last input, and later than windows, commits and links explain,
/// by an eighth of the stream.
fn held_back(reference: &RunLog) -> Option<HeldBack> {
    let plan = &reference.plan;
    let systems = &reference.plan.systems;
    let merges = systems.instances.iter().any(|instance| {
        instance.inputs.len() > 1 && systems.operator(instance.operator).operator().is_some()
    });
    if !merges || reference.ended != Ended::Drained {
        return None;
    }
    let last_input = systems.workload.inputs.last()?.scheduled;
    let commit = systems.settings.interval + 2 * (plan.longest_save_ns() + longest_wait(reference));
    let commits = systems.edges.iter().any(|edge| edge.contract.commits);
    let hop = plan.longest_latency_ns() + longest_buffer_ns(plan);
    let explained = span_ns(systems)
        + if commits { commit } else { 0 }
        + hop * systems.operators.len() as Nanos
        + systems.workload.end_at / 8;
    let at_the_end = reference.deliveries.iter().filter(|output| output.at >= last_input);
    let lags = at_the_end.map(lag);
    let lag_ns = lags.clone().max().filter(|lag| *lag > explained)?;
    let share_ppm = ppm(lags.count() as u64, reference.deliveries.len() as u64);
    Some(HeldBack { share_ppm, lag_ns })
}

/// The operators of each failover in which inputs are sent again and no operator has a cost. An
/// active standby has processed them already.
fn free_replay(case: &Comparison) -> BTreeSet<String> {
    let systems = &case.run.plan.systems;
    let mut names = BTreeSet::new();
    for failover in &case.failovers {
        let hit = operators_hit(systems, failover.node).into_iter().map(|id| systems.operator(id));
        let hit: Vec<_> = hit.filter(|operator| operator.operator().is_some()).collect();
        let inputs = hit.iter().flat_map(|operator| &operator.inputs);
        let mut contracts = inputs.map(|edge| systems.edge(*edge).contract);
        let replays = contracts.any(|contract| contract.retain && contract.feed == Feed::Primary);
        if replays && hit.iter().all(|operator| operator.protected && operator.service_ns == 0) {
            names.extend(hit.iter().map(|operator| operator.name.clone()));
        }
    }
    names
}

/// The operators that read a large state at a restart, if that takes no time.
fn free_restore(run: &RunLog) -> BTreeSet<String> {
    let machines = (0..).map(NodeId).zip(&run.nodes);
    let restored = machines.filter(|(_, machine)| {
        run.plan.storage.restore_bytes_per_s == 0 && machine.log.restored_bytes >= LARGE_STATE_BYTES
    });
    restored.map(|(node, _)| run.plan.systems.operator_of(node).name.clone()).collect()
}

/// The operators whose incremental checkpoints leave out all of their `state_bytes`, unless the
/// scenario has chosen which states change.
fn free_checkpoints(reference: &RunLog) -> BTreeSet<String> {
    let plan = &reference.plan;
    let is_free = |id: &OperatorId| {
        let operator = plan.systems.operator(*id);
        !plan.has_state_changes
            && operator.protected
            && operator.state_bytes > 0
            && plan.strategy(*id).checkpoints_are_incremental() == Some(true)
    };
    let free = tasks(&plan.systems).filter(is_free);
    free.map(|id| plan.systems.operator(id).name.clone()).collect()
}

fn claims_unbounded(reference: &RunLog) -> bool {
    let plan = &reference.plan;
    let systems = &reference.plan.systems;
    tasks(systems).any(|id| {
        let inputs = &systems.operator(id).inputs;
        let answer = plan.claim(id, &undisturbed(systems, id));
        inputs.iter().any(|edge| systems.edge(*edge).contract.retain)
            && matches!(answer, Answer::Claim(claim) if !claim.memory_bounded)
    })
}

/// What the checkpoints of operators with state contain, if any were sent.
fn checkpoints(reference: &RunLog) -> BTreeSet<Checkpoints> {
    let plan = &reference.plan;
    let systems = &reference.plan.systems;
    let is_sent = reference.nodes.iter().any(|node| node.log.traffic.bytes(Cause::State) > 0);
    if !is_sent {
        return BTreeSet::new();
    }
    let has_state = |id: &OperatorId| {
        systems.operator(*id).state_bytes > 0 || undisturbed(systems, *id).span != Span::Stateless
    };
    let stateful = tasks(systems).filter(has_state);
    let kinds = stateful.filter_map(|id| plan.strategy(id).checkpoints_are_incremental());
    kinds
        .map(|incremental| if incremental { Checkpoints::Changes } else { Checkpoints::WholeState })
        .collect()
}

//! Measures how far a job fell behind its input, from the waits that its machines have logged.
//!
//! An instance that processes a tuple 60 s late has its share of those 60 s of input ahead of it.
//! With 1,000 inputs a second, that is a backlog of 15,000 if one instance of four is behind, and
//! of 60,000 if all have rolled back. An input that waits for two operators counts once.

use super::machines::has_active_standbys;
use crate::world::machine::{InputWait, Stint};
use crate::world::run::RunLog;
use aftermath_record::record::{SourceLag, Time};
use aftermath_systems::plan::{InstancePlan, OperatorRole, Plan};
use aftermath_systems::protocol::{InstanceId, Nanos, OperatorId};
use std::collections::{BTreeMap, BTreeSet};

/// A time in which an instance stood still because of a fault.
pub struct Standstill {
    pub instance: InstanceId,
    /// The start of the fault, ns.
    pub from: Nanos,
    /// The time until the job ran again.
    pub length: Time,
}

/// A time in which an instance was behind by all inputs since the start of that time.
struct Behind<'a> {
    instance: &'a InstancePlan,
    wait: InputWait,
}

/// The peak lag and backlog of a run. `is_overloaded`: the reference run does not keep up either.
pub fn source_lag(
    run: &RunLog,
    reference: &RunLog,
    standstills: &[Standstill],
    is_overloaded: bool,
) -> SourceLag {
    let systems = &run.plan.systems;
    let mut peak_ns = 0;
    let mut behind = Vec::new();
    for (number, (node, machine)) in systems.nodes.iter().zip(&run.nodes).enumerate() {
        let instance = systems.instance(node.instance);
        let mut fullest: Option<&Stint> = None;
        for stint in machine.log.input_waits.stints().filter(|stint| stint.longest_ns > 0) {
            match deposed_at(run, number, stint.began) {
                None => {
                    peak_ns = peak_ns.max(stint.longest_ns);
                    if fullest.is_none_or(|other| stint.inputs_in_fullest > other.inputs_in_fullest)
                    {
                        fullest = Some(stint);
                    }
                }
                // The job waited for these inputs only until the successor took over.
                Some(until)
                    if stint.first_waited_from < until
                        && !has_active_standbys(systems, instance) =>
                {
                    let from = stint.first_waited_from;
                    peak_ns = peak_ns.max(until - from);
                    behind.push(Behind { instance, wait: InputWait { from, until } });
                }
                Some(_) => {}
            }
        }
        if let Some(stint) = fullest {
            behind.push(Behind { instance, wait: stint.fullest });
        }
    }
    let mut is_lower_bound = is_overloaded || run.exceeded().is_some();
    for standstill in standstills {
        let length_ns = standstill.length.at_least_ns().unwrap_or(0);
        let wait = InputWait { from: standstill.from, until: standstill.from + length_ns };
        is_lower_bound |= standstill.length.ns().is_none()
            || (length_ns > 0 && wait.until > systems.workload.end_at);
        // Inputs that are skipped or never processed are in no machine's log, but they have waited.
        let instance = systems.instance(standstill.instance);
        let is_task = systems.operator(instance.operator).operator().is_some();
        if is_task && !has_active_standbys(systems, instance) {
            peak_ns = peak_ns.max(length_ns);
            behind.push(Behind { instance, wait });
        }
    }
    behind.retain(|behind| behind.wait.until > 0);
    SourceLag {
        peak: if is_lower_bound { Time::MoreThanNs(peak_ns) } else { Time::Ns(peak_ns) },
        peak_backlog: (peak_backlog(reference, &behind) * systems.settings.scale as f64).round()
            as u64,
    }
}

/// When another replica took over from the machine with this number, if the machine had not led
/// again by `now`, ns. A machine that wakes from a pause works on until it learns of that.
pub(super) fn deposed_at(run: &RunLog, machine: usize, now: Nanos) -> Option<Nanos> {
    let systems = &run.plan.systems;
    let take_overs = |machine: usize, from: Nanos| {
        let marks = run.nodes[machine].log.marks_within(from, now).iter();
        marks.filter(|mark| mark.name == "took-over").map(|mark| mark.at)
    };
    let activations = &run.nodes[machine].log.activations;
    let activated = activations.iter().copied().rfind(|at| *at <= now).unwrap_or(0);
    let leads_since = take_overs(machine, activated).next_back().unwrap_or(activated);
    let replicas = systems.instance(systems.nodes[machine].instance).replicas.iter();
    let others = replicas.map(|node| node.index()).filter(|other| *other != machine);
    others.filter_map(|other| take_overs(other, leads_since).next()).min()
}

/// The most simulated inputs that waited at once. A backlog is largest at the end of some wait.
fn peak_backlog(reference: &RunLog, behind: &[Behind]) -> f64 {
    let systems = &reference.plan.systems;
    let instants: BTreeSet<Nanos> = behind.iter().map(|behind| behind.wait.until).collect();
    let processed = processed_by_operator(reference);
    let mut backlogs = vec![0.0; instants.len()];
    for (number, operator) in (0..).map(OperatorId).zip(&systems.operators) {
        if !matches!(operator.role, OperatorRole::Source) {
            continue;
        }
        let readers = downstream_of(systems, number);
        let schedule = schedule_of(systems, number);
        let due_before = |at: Nanos| schedule.partition_point(|scheduled| *scheduled < at);
        let waits: Vec<(&Behind, usize)> = behind
            .iter()
            .filter(|behind| readers.contains(&behind.instance.operator))
            .map(|behind| (behind, due_before(behind.wait.from)))
            .collect();
        for (backlog, &now) in backlogs.iter_mut().zip(&instants) {
            let due = due_before(now + 1);
            // The replicas of an instance wait for the same inputs, so the worst one counts.
            let mut by_instance: BTreeMap<(OperatorId, u16), f64> = BTreeMap::new();
            for (Behind { instance, wait }, processed_inputs) in &waits {
                if (wait.from..=wait.until).contains(&now) {
                    let share = share_of(reference, instance, &processed, now);
                    let worst = by_instance.entry((instance.operator, instance.index)).or_default();
                    *worst = worst.max(share * (due - processed_inputs) as f64);
                }
            }
            let mut by_operator = vec![0.0; systems.operators.len()];
            for ((operator, _), inputs) in by_instance {
                by_operator[operator.index()] += inputs;
            }
            *backlog += by_operator.into_iter().fold(0.0, f64::max);
        }
    }
    backlogs.into_iter().fold(0.0, f64::max)
}

/// The tuples that the first replica of an instance has processed.
fn processed_by(reference: &RunLog, instance: &InstancePlan) -> u64 {
    reference.nodes[instance.replicas[0].index()].log.input_waits.tuples
}

fn processed_by_operator(reference: &RunLog) -> Vec<u64> {
    let systems = &reference.plan.systems;
    let mut processed = vec![0; systems.operators.len()];
    for instance in &systems.instances {
        processed[instance.operator.index()] += processed_by(reference, instance);
    }
    processed
}

/// The share of its operator's inputs that goes to an instance at `now`.
fn share_of(reference: &RunLog, instance: &InstancePlan, processed: &[u64], now: Nanos) -> f64 {
    match reference.plan.systems.rescale {
        // The totals of the whole run mix two numbers of instances.
        Some(rescale) if rescale.operator == instance.operator => {
            let instances = if now < rescale.at { rescale.from } else { rescale.to };
            1.0 / f64::from(instances)
        }
        _ => {
            let of_operator = processed[instance.operator.index()].max(1);
            processed_by(reference, instance) as f64 / of_operator as f64
        }
    }
}

/// The operators that the tuples of a source reach.
fn downstream_of(plan: &Plan, source: OperatorId) -> BTreeSet<OperatorId> {
    let mut reached = BTreeSet::new();
    let mut pending = vec![source];
    while let Some(operator) = pending.pop() {
        for edge in &plan.operator(operator).outputs {
            let receiver = plan.edge(*edge).to;
            if reached.insert(receiver) {
                pending.push(receiver);
            }
        }
    }
    reached
}

/// When the tuples of a source are due, ns, in ascending order.
fn schedule_of(plan: &Plan, source: OperatorId) -> Vec<Nanos> {
    let workload = &plan.workload;
    let inputs = workload.inputs.iter().enumerate();
    inputs
        .filter(|(number, input)| {
            workload.is_emitted_by(*number, source) && !input.payload.is_watermark()
        })
        .map(|(_, input)| input.scheduled)
        .collect()
}

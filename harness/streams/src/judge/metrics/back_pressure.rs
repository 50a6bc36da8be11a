//! The effects of bounded buffers: how far sources lag, how long machines wait for credits, and
//! what becomes of checkpoints.

use crate::world::machine::{MachineLog, SaveRequest};
use crate::world::run::RunLog;
use aftermath_record::record::BackPressure;
use aftermath_systems::plan::{InstancePlan, RegionPlan};
use aftermath_systems::protocol::Nanos;

/// Returns `None` if buffers are unbounded.
pub fn back_pressure(run: &RunLog) -> Option<BackPressure> {
    if run.plan.credits == 0 {
        return None;
    }
    let systems = &run.plan.systems;
    let flows = || run.nodes.iter().map(|node| &node.log.flow);
    let tasks = systems
        .instances
        .iter()
        .filter(|instance| systems.operator(instance.operator).operator().is_some());
    let rounds: Vec<_> = systems.regions.iter().flat_map(|region| rounds(run, region)).collect();
    let mut marks = run.nodes.iter().flat_map(|node| &node.log.marks);
    // Without a coordinator that triggers rounds, each save of a task is a checkpoint by itself.
    let checkpoint_ns = if marks.any(|mark| mark.name == TRIGGERED) {
        mean(rounds.iter().map(|round| round.duration_ns))
    } else {
        let all = tasks.clone().flat_map(|task| saves(run, task));
        mean(all.map(|save| save.done - save.at))
    };
    let sizes = tasks.filter_map(|task| mean(saves(run, task).map(|save| save.bytes)));
    Some(BackPressure {
        source_lag_ns: source_lag(run),
        blocked_ns: flows().map(|flow| flow.waited_ns(run.length_ns)).max().unwrap_or(0),
        queue: flows().map(|flow| flow.queue).max().unwrap_or(0),
        checkpoint_ns,
        barrier_delay_ns: mean(rounds.iter().map(|round| round.barrier_delay_ns)),
        checkpoint_bytes: sizes.reduce(|sum, size| sum + size),
    })
}

/// The longest time by which a source emitted an input late, ns.
pub fn source_lag(run: &RunLog) -> Nanos {
    run.nodes.iter().map(|node| node.log.flow.source_lag_ns).max().unwrap_or(0)
}

const TRIGGERED: &str = "checkpoint-triggered";
const COMPLETE: &str = "checkpoint-complete";

/// A complete checkpoint of a region. Both times start at its trigger.
struct Round {
    duration_ns: Nanos,
    /// The time until the last task had all its barriers and began to save.
    barrier_delay_ns: Nanos,
}

/// The checkpoints of a region that were completed.
fn rounds(run: &RunLog, region: &RegionPlan) -> Vec<Round> {
    let systems = &run.plan.systems;
    let tasks = region.instances.iter().map(|instance| systems.instance(*instance));
    let mut task_saves: Vec<_> =
        tasks.flat_map(|task| saves(run, task)).map(|save| save.at).collect();
    task_saves.sort_unstable();
    let mut rounds = Vec::new();
    for log in logs(run, systems.instance(region.coordinator)) {
        let triggers = times_of_mark(log, TRIGGERED);
        let completions = times_of_mark(log, COMPLETE);
        // A checkpoint is complete when the coordinator has saved a pointer to it.
        // The next one may be triggered during that save, so look for a trigger before its start.
        for pointer in &log.flow.saves {
            if completions.binary_search(&pointer.done).is_ok()
                && let Some(triggered) = last_before(&triggers, pointer.at)
            {
                let last_task_save = last_before(&task_saves, pointer.at).unwrap_or(triggered);
                rounds.push(Round {
                    duration_ns: pointer.done - triggered,
                    barrier_delay_ns: last_task_save.saturating_sub(triggered),
                });
            }
        }
    }
    rounds
}

fn times_of_mark(log: &MachineLog, name: &str) -> Vec<Nanos> {
    log.marks.iter().filter(|mark| mark.name == name).map(|mark| mark.at).collect()
}

fn last_before(sorted: &[Nanos], end: Nanos) -> Option<Nanos> {
    sorted[..sorted.partition_point(|at| *at < end)].last().copied()
}

fn logs<'a>(run: &'a RunLog, instance: &'a InstancePlan) -> impl Iterator<Item = &'a MachineLog> {
    instance.replicas.iter().map(|node| &run.nodes[node.index()].log)
}

fn saves<'a>(run: &'a RunLog, task: &'a InstancePlan) -> impl Iterator<Item = &'a SaveRequest> {
    logs(run, task).flat_map(|log| &log.flow.saves)
}

fn mean(values: impl Iterator<Item = u64>) -> Option<u64> {
    let (sum, count) = values.fold((0, 0), |(sum, n), value| (sum + u128::from(value), n + 1));
    sum.checked_div(count).map(|mean| mean as u64)
}

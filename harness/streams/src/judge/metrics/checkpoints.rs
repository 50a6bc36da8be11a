//! The duration and the size of a run's checkpoints. Each is `None` if there was no checkpoint.

use crate::world::machine::{MachineLog, SaveRequest};
use crate::world::run::RunLog;
use aftermath_systems::plan::{InstancePlan, RegionPlan};
use aftermath_systems::protocol::Nanos;

const TRIGGERED: &str = "checkpoint-triggered";
const COMPLETE: &str = "checkpoint-complete";

/// A complete checkpoint of a region. Both times start at its trigger.
struct Round {
    duration_ns: Nanos,
    /// The time until the last task had all its barriers and began to save.
    barrier_delay_ns: Nanos,
}

/// The mean time from the trigger of a checkpoint until it is complete. Without a coordinator that
/// triggers rounds, each save of a task is a checkpoint by itself.
pub fn mean_duration(run: &RunLog) -> Option<Nanos> {
    let mut marks = run.nodes.iter().flat_map(|node| &node.log.marks);
    if marks.any(|mark| mark.name == TRIGGERED) {
        mean(all_rounds(run).map(|round| round.duration_ns))
    } else {
        mean(tasks(run).flat_map(|task| saves(run, task)).map(|save| save.done - save.at))
    }
}

/// The mean time from the trigger of a checkpoint until the last task has all its barriers.
pub fn mean_barrier_delay(run: &RunLog) -> Option<Nanos> {
    mean(all_rounds(run).map(|round| round.barrier_delay_ns))
}

/// The mean size of a task's save, summed over all tasks.
pub fn mean_bytes(run: &RunLog) -> Option<u64> {
    let sizes = tasks(run).filter_map(|task| mean(saves(run, task).map(|save| save.bytes)));
    sizes.reduce(|sum, size| sum + size)
}

fn tasks(run: &RunLog) -> impl Iterator<Item = &InstancePlan> {
    let systems = &run.plan.systems;
    let instances = systems.instances.iter();
    instances.filter(|instance| systems.operator(instance.operator).operator().is_some())
}

fn all_rounds(run: &RunLog) -> impl Iterator<Item = Round> {
    run.plan.systems.regions.iter().flat_map(|region| rounds(run, region))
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

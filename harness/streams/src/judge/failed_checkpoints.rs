//! Checkpoints that a coordinator aborted, and the restarts that follow too many of them. These
//! need no fault: a large state or a backlog is enough to pass `checkpoint_timeout`.

use crate::world::Ended;
use crate::world::run::RunLog;
use aftermath_systems::protocol::{Nanos, NodeId};
use std::collections::BTreeSet;

const ABORTED: &str = "checkpoint-aborted";

/// What a user can do about checkpoints that time out even without a fault.
pub const ADVICE: &str = "raise `strategy.checkpoint_timeout`";

/// What a user can do about the checkpoints that keep failing in a run. If those of the reference
/// run succeed, the timeout suits the state, and it is the backlog that holds the barriers up.
pub fn advice(run: &RunLog, reference: &RunLog) -> &'static str {
    if aborts(reference).next().is_some() {
        ADVICE
    } else if run.plan.faults.iter().any(|fault| fault.kind.is_of_storage()) {
        "give the storage fault a shorter `for`, or raise `strategy.checkpoint_timeout` or \
         `strategy.tolerated_failures`"
    } else if run.plan.credits == 0 {
        "they succeed without a fault, so their barriers wait behind the backlog; bound the buffers \
         with `network.credits`, as an engine does, or set `strategy.barriers = \"unaligned\"`"
    } else {
        "they succeed without a fault, so their barriers wait behind the backlog; lower \
         `network.credits`, set `strategy.barriers = \"unaligned\"`, or raise \
         `strategy.checkpoint_timeout`"
    }
}

/// The machines of all coordinators.
fn coordinators(run: &RunLog) -> impl Iterator<Item = NodeId> {
    let systems = &run.plan.systems;
    systems
        .regions
        .iter()
        .flat_map(|region| &systems.instance(region.coordinator).replicas)
        .copied()
}

/// When checkpoints were aborted, ns.
pub fn aborts(run: &RunLog) -> impl Iterator<Item = Nanos> {
    let marks = coordinators(run).flat_map(|node| &run.nodes[node.index()].log.marks);
    marks.filter(|mark| mark.name == ABORTED).map(|mark| mark.at)
}

/// When an aborted checkpoint made a coordinator fail its region, and that coordinator.
pub fn rollbacks(run: &RunLog) -> impl Iterator<Item = (Nanos, NodeId)> {
    coordinators(run).flat_map(|node| {
        run.nodes[node.index()].log.marks.windows(2).filter_map(move |pair| match pair {
            [abort, next] if abort.name == ABORTED && next.name == "suspected" => {
                (abort.at == next.at).then_some((next.at, node))
            }
            _ => None,
        })
    })
}

/// Whether checkpoints still failed near the end of a run that never drained.
pub fn keep_failing(run: &RunLog) -> bool {
    let near_the_end = run.length_ns.saturating_sub(run.plan.drain_within_ns / 2);
    run.ended == Ended::Stuck && aborts(run).any(|at| at > near_the_end)
}

/// Whether such restarts, or those after a transaction timeout, have left a run without faults with
/// other outputs than it should have. `is_wrong`: whether it differs from the answer computed from
/// the input.
pub fn spoil(reference: &RunLog, is_wrong: bool) -> bool {
    if rollbacks(reference).next().is_some() {
        let mut seen = BTreeSet::new();
        return is_wrong || !reference.deliveries.iter().all(|output| seen.insert(output.semantic));
    }
    let timed_out = reference.nodes.iter().any(|node| !node.log.timeouts.is_empty());
    is_wrong && timed_out && reference.restarts().is_some_and(|restarts| restarts > 0)
}

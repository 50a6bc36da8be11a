//! Finds how the options with which `checkpoint-rollback` follows Apache Flink have shaped a run.
//! Where a default has made the run differ from Flink, a report names the option that changes it.

use crate::judge::failovers::Failover;
use crate::world::machine::{FaultHit, Mark};
use crate::world::run::RunLog;
use aftermath_systems::plan::RegionPlan;
use aftermath_systems::protocol::{InstanceId, Nanos, NodeId};
use aftermath_systems::strategy::Strategy;

/// The number of pipelined regions that the failure of one task has restarted, if it is more than
/// one.
pub fn restarted_pipelined_regions(run: &RunLog, failovers: &[Failover]) -> Option<u64> {
    let systems = &run.plan.systems;
    let restarted = systems.regions.iter().filter(|region| {
        strategy(run, region).built_in().restarts_pipelined_regions() == Some(false)
            && failovers.iter().any(|failover| region.instances.contains(&failover.instance))
            && coordinators(run, region).any(|node| has_restarted(run, node))
    });
    let counts = restarted.map(|region| systems.count_pipelined_regions(region));
    counts.max().filter(|count| *count > 1)
}

/// Whether a coordinator has skipped a checkpoint because the previous one was still in progress.
pub fn skipped_checkpoints(run: &RunLog) -> bool {
    let regions = run.plan.systems.regions.iter();
    let skipping =
        regions.filter(|region| strategy(run, region).built_in().skips_overdue_checkpoints());
    skipping.flat_map(|region| coordinators(run, region)).any(|node| has_skipped(run, node))
}

/// Whether a checkpoint has ended more than an interval after its trigger, with no other trigger in
/// between.
fn has_skipped(run: &RunLog, coordinator: NodeId) -> bool {
    let interval = run.plan.systems.settings.interval;
    marks(run, coordinator).windows(2).any(|pair| {
        pair[0].name == "checkpoint-triggered"
            && ["checkpoint-complete", "checkpoint-aborted"].contains(&pair[1].name)
            && pair[1].at > pair[0].at + interval
    })
}

/// How long `instance` has waited for a new machine after the fault `hit`, ns. It has not if the
/// process that started at `activation` is on the machine that was hit.
pub fn replacement_time(
    run: &RunLog,
    instance: InstanceId,
    hit: &FaultHit,
    activation: Nanos,
) -> Nanos {
    let planned = run.plan.systems.instance(instance);
    let mut logs = planned.replicas.iter().map(|node| &run.nodes[node.index()].log);
    let is_same_machine = logs.any(|log| {
        log.activations.contains(&activation) && log.hits.iter().any(|own| own.fault == hit.fault)
    });
    if planned.region.is_none() || is_same_machine {
        return 0;
    }
    run.plan.strategy(planned.operator).built_in().replacement_time()
}

fn has_restarted(run: &RunLog, coordinator: NodeId) -> bool {
    marks(run, coordinator).iter().any(|mark| mark.name == "restart")
}

fn marks(run: &RunLog, node: NodeId) -> &[Mark] {
    &run.nodes[node.index()].log.marks
}

fn strategy<'a>(run: &'a RunLog, region: &RegionPlan) -> &'a dyn Strategy {
    run.plan.strategy(run.plan.systems.instance(region.coordinator).operator)
}

fn coordinators<'a>(
    run: &'a RunLog,
    region: &RegionPlan,
) -> impl Iterator<Item = NodeId> + use<'a> {
    run.plan.systems.instance(region.coordinator).replicas.iter().copied()
}

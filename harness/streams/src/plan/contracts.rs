//! The contract of each edge: retention, acknowledgements, deduplication, and the replicas that are
//! fed.
//!
//! A contract joins the demands of the strategies at both ends. So one source and one sink serve
//! every strategy, strategies can be mixed within a dataflow, and an unprotected operator is just
//! `amnesia` without a spare. Within a region that is rolled back as a whole, nothing is retained.

use super::Assignment;
use aftermath_core::seed::Seed;
use aftermath_scenario::config::RunConfig;
use aftermath_scenario::sections::{Cluster, Reads, SinkKind};
use aftermath_scenario::values::Span;
use aftermath_systems::plan::{Dedup, EdgeContract, Feed, OperatorPlan, OperatorRole, Plan};
use aftermath_systems::protocol::{Nanos, OperatorId};
use aftermath_systems::strategies::{Demand, Strategy};

/// Retention implies acknowledgements, because the sender must learn when it may delete.
pub(super) fn agree(
    plan: &Plan,
    from: OperatorId,
    to: OperatorId,
    config: &RunConfig,
    assigned: &Assignment,
    seed: Seed,
) -> EdgeContract {
    let sender = plan.operator(from);
    let receiver = plan.operator(to);
    let region = |operator: &OperatorPlan| plan.instance(operator.instances[0]).region;
    let internal = region(sender).is_some() && region(sender) == region(receiver);
    let is_task = |operator: &OperatorPlan| matches!(operator.role, OperatorRole::Task(_));
    let demand = |operator: &OperatorPlan, of: fn(&dyn Strategy) -> Demand| match operator {
        operator if is_task(operator) && !internal => of(&*assigned.of(&operator.name)),
        _ => Demand::NONE,
    };
    let commits = commits(receiver, &config.cluster);
    let flushes = matches!(receiver.role, OperatorRole::Sink)
        && !commits
        && region(sender).is_some()
        && config.cluster.sink_named(&receiver.name).flush;
    let commits_positions = commits && assigned.of(&sender.name).commits_positions();
    // No checkpoint is ahead of such a sink, so a successor computes all that it lacks.
    let output = if commits_positions {
        Demand::NONE
    } else {
        demand(sender, |strategy| strategy.output_demand())
    };
    let input = demand(receiver, |strategy| strategy.input_demand());
    let all = [output.feed, input.feed].contains(&Feed::AllReplicas);
    let is_source = matches!(sender.role, OperatorRole::Source);
    let can_replay = !is_source || config.cluster.source.replayable;
    let ack = output.ack || input.ack || output.retain || input.retain;
    let every = config.cluster.timing.interval.ns();
    let piggyback = |operator: &OperatorPlan| {
        if is_task(operator) { assigned.of(&operator.name).built_in().piggyback_bytes() } else { 0 }
    };
    EdgeContract {
        feed: if all { Feed::AllReplicas } else { Feed::Primary },
        retain: (output.retain || input.retain) && can_replay,
        ack_every: ack.then_some(every),
        ack_phase: offset(plan, sender, output, every)
            .or(offset(plan, receiver, input, every))
            .unwrap_or_else(|| {
                let name = format!("ack/{}/{}", sender.name, receiver.name);
                seed.phase(&name, every, config.cluster.timing.phases.ack.map(Span::ns))
            }),
        dedup: dedup(receiver, &config.cluster),
        commits,
        commits_positions,
        flushes,
        source_barriers: false,
        fences: fences(receiver, &config.cluster),
        piggyback_bytes: piggyback(sender).min(piggyback(receiver)).saturating_mul(config.scale),
    }
}

/// Lets sources send barriers to the tasks that have several channels. With one channel there is
/// nothing to align, and the coordinator's trigger stands for the barrier.
pub(super) fn add_source_barriers(plan: &mut Plan, assigned: &Assignment) {
    for number in 0..plan.edges.len() {
        let edge = &plan.edges[number];
        let receiver = plan.operator(edge.to);
        plan.edges[number].contract.source_barriers =
            matches!(plan.operator(edge.from).role, OperatorRole::Source)
                && plan.instance(receiver.instances[0]).inputs.len() > 1
                && assigned.of(&receiver.name).built_in().awaits_source_barriers();
    }
}

/// Who drops the duplicates that this operator is sent.
fn dedup(receiver: &OperatorPlan, cluster: &Cluster) -> Dedup {
    let between_operators = cluster.protection.dedup;
    match (&receiver.role, cluster.sink_named(&receiver.name).reads) {
        // Its writers tell it where they continue, so they need not ask.
        (OperatorRole::Sink, Reads::Idempotent) if commits(receiver, cluster) => Dedup::Receiver,
        (OperatorRole::Sink, Reads::Idempotent) => between_operators.max(Dedup::Receiver),
        (OperatorRole::Sink, _) => Dedup::Off,
        _ => between_operators,
    }
}

fn commits(receiver: &OperatorPlan, cluster: &Cluster) -> bool {
    matches!(receiver.role, OperatorRole::Sink)
        && cluster.sink_named(&receiver.name).kind == SinkKind::Transactional
}

/// Whether an operator or sink refuses what a replaced leader still sends.
fn fences(receiver: &OperatorPlan, cluster: &Cluster) -> bool {
    match cluster.sink_named(&receiver.name).fencing {
        Some(of_sink) if matches!(receiver.role, OperatorRole::Sink) => of_sink,
        _ => cluster.protection.fencing,
    }
}

/// The phase of acknowledgements, if the strategy wants them a certain time after its checkpoints.
fn offset(plan: &Plan, operator: &OperatorPlan, demand: Demand, every: Nanos) -> Option<Nanos> {
    let checkpoint = plan.instance(operator.instances[0]).checkpoint_phase;
    demand.ack_phase.map(|later| (checkpoint + later) % every)
}

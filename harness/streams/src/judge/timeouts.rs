//! How long the judge waits for a recovery, and whether a run was given that time.

use super::failed_checkpoints;
use crate::plan::{still_bound, transfer};
use crate::world::Ended;
use crate::world::run::RunLog;
use aftermath_core::faults::Effect;
use aftermath_systems::protocol::{InstanceId, Nanos};
use std::collections::BTreeSet;

/// A generous time for a complete pair: to start, to ask other machines, to be suspected and to get
/// two checkpoints through. Where bandwidth is limited, also to move the largest state of the run
/// twice, behind everything that waited.
pub fn pair_timeout(run: &RunLog) -> Nanos {
    let plan = &run.plan;
    let settings = &run.plan.systems.settings;
    let cycle =
        settings.join_after() + settings.interval + plan.longest_save_ns() + plan.restart_delay_ns;
    let largest = run.nodes.iter().map(|node| node.log.largest_bytes).max().unwrap_or(0);
    let bandwidths = [
        plan.bandwidth_bytes_per_s,
        plan.storage.bandwidth_bytes_per_s,
        plan.storage.restore_bytes_per_s,
        plan.storage.serialize_bytes_per_s,
    ];
    let moving: Nanos = bandwidths.into_iter().map(|per_s| 2 * transfer(largest, per_s)).sum();
    let waiting = run.longest_wait_ns;
    2 * (settings.redirect + cycle) + 10 * plan.longest_latency_ns() + moving + waiting
}

/// The time for a complete pair, and one more wait of each replica: they take turns.
pub fn take_over_timeout(run: &RunLog, instance: InstanceId) -> Nanos {
    let systems = &run.plan.systems;
    let replicas = systems.instance(instance).replicas.len() as Nanos;
    pair_timeout(run) + replicas * systems.settings.join_after()
}

/// The time for two take-overs in sequence, ns: that of an operator may have to wait for that of
/// its coordinator or neighbour.
pub fn recovery_timeout(run: &RunLog) -> Nanos {
    let instances = (0..).map(InstanceId).zip(&run.plan.systems.instances);
    let largest = instances.max_by_key(|(_, instance)| instance.replicas.len());
    largest.map_or(0, |(id, _)| take_over_timeout(run, id).saturating_mul(2))
}

/// The longest time by which all faults together delay a frame beyond their end, ns.
pub fn injected_delay(run: &RunLog) -> Nanos {
    // The plan of a sweep has the faults of all its forks.
    let began = |number| run.hits().iter().any(|(_, hit)| hit.fault == number);
    let faults = run.plan.faults.iter().enumerate().filter(|(number, fault)| {
        let delays = fault.late_ns() > 0 || matches!(fault.effect, Effect::Link(_));
        delays && (!fault.is_armed_later() || began(*number))
    });
    let delays = faults.map(|(_, fault)| match fault.effect {
        Effect::Link(_) => fault.late_ns().saturating_add(run.plan.retransmit_ns),
        _ => fault.late_ns(),
    });
    delays.fold(0, Nanos::saturating_add)
}

/// Whether `drain_within` ended a run that may have drained later: new outputs still arrived or a
/// lagging source still emitted, or the setting is shorter than a recovery, or shorter than its
/// default while operators had a backlog. So is a run whose checkpoints leave no time for tuples, or
/// whose transactions or checkpoints keep timing out.
pub fn is_out_of_time(run: &RunLog) -> bool {
    if run.ended != Ended::Stuck {
        return false;
    }
    let plan = &run.plan;
    let limit = run.plan.drain_within_ns;
    let mut seen = BTreeSet::new();
    let new = run.deliveries.iter().filter(|output| seen.insert(output.semantic));
    let emitted = run.nodes.iter().map(|node| node.log.flow.emitted_at).filter(|at| *at > 0);
    let last_new = new.map(|output| output.at).chain(emitted).max();
    let is_shortened = limit < still_bound(&plan.systems, plan.longest_latency_ns());
    let needed = recovery_timeout(run).saturating_add(injected_delay(run));
    last_new.is_some_and(|at| at.saturating_add(limit) > run.length_ns)
        || starved(run).is_some()
        || keeps_timing_out(run)
        || failed_checkpoints::keep_failing(run)
        || (is_shortened && (limit < needed || run.nodes.iter().any(|node| node.queued > 0)))
}

/// The name of a machine that still had tuples queued at the end of the run because its processor
/// was stalled.
///
/// A single short stall does not count. The last stall must have begun before the previous one was
/// over, or have taken up most of the time that the run had to drain.
pub fn starved(run: &RunLog) -> Option<&str> {
    for (node, machine) in run.plan.systems.nodes.iter().zip(&run.nodes) {
        let Some((&(from, until), earlier)) = machine.log.stalls.split_last() else { continue };
        let follows_another = earlier.last().is_some_and(|(_, previous_end)| from <= *previous_end);
        let is_long = until - from > run.plan.drain_within_ns / 2;
        if machine.queued > 0 && until >= run.length_ns && (follows_another || is_long) {
            return Some(&node.name);
        }
    }
    None
}

/// Whether transactions still timed out near the end of a run that never drained. Each timeout rolls
/// the job back, so a backlog that takes longer than `sink.transaction_timeout` is never worked off.
pub fn keeps_timing_out(run: &RunLog) -> bool {
    let mut timeouts = run.nodes.iter().flat_map(|node| &node.log.timeouts);
    let near_the_end = run.length_ns.saturating_sub(run.plan.drain_within_ns / 2);
    run.ended == Ended::Stuck && timeouts.any(|timeout| timeout.at > near_the_end)
}

/// The number of outputs that were lost because their commit came after their timeout.
pub fn lost_to_timeouts(run: &RunLog) -> u64 {
    let timeouts = run.nodes.iter().flat_map(|node| &node.log.timeouts);
    timeouts.map(|timeout| timeout.lost.len() as u64).sum()
}

//! Pairs: after a machine has restarted, its instance must be protected again before the next
//! fault. Otherwise a strategy that never completes a pair could hide behind "not covered" for
//! ever.
//!
//! Reports a protected instance without the point `pair-complete` for longer than [`pair_timeout`],
//! after the killed machine is back, or the fault of a replaced leader is over, and the stream has
//! recovered. All machines that it talks with must live meanwhile. Overloaded runs are not judged.

use super::Comparison;
use crate::judge::failovers::Failover;
use crate::judge::timeouts::pair_timeout;
use crate::plan::PlannedPlace;
use crate::world::run::RunLog;
use aftermath_record::record::{Checker, Witness};
use aftermath_systems::options::format_duration;
use aftermath_systems::protocol::{Nanos, NodeId};

/// The pairs that were not completed again in time.
pub fn check(case: &Comparison) -> Vec<Witness> {
    let run = case.run;
    let systems = &run.plan.systems;
    let mut witnesses = Vec::new();
    if case.reference_facts.overloaded {
        return witnesses;
    }
    let bound = pair_timeout(run);
    for failover in &case.failovers {
        let node = failover.node;
        let replicas = &systems.instance(failover.instance).replicas;
        if replicas.len() <= 1 {
            continue;
        }
        let Some(back) = failover.back else { continue };
        // After the last input there is nothing to protect, and no message to join by.
        if back >= systems.workload.end_at {
            continue;
        }
        // Until then queues are longer than usual.
        let recovered = match case.recovery(failover.fault) {
            Some(recovery) => recovery.recovered_at,
            None => Some(back),
        };
        let Some(recovered) = recovered else { continue };
        let deadline =
            back.max(recovered).saturating_add(bound + old_commands_ns(run, failover, back));
        // The machine and all that it talks with must have been up all the while.
        let mut company = run.plan.contacts(node);
        company.push(node);
        // Back-pressure carries the faults of all other machines here.
        let mut flows = replicas.iter().map(|replica| &run.nodes[replica.index()].log.flow);
        let was_blocked = flows.any(|flow| flow.waited_within(failover.at, deadline));
        let disturbed = case.faults.iter().any(|other| {
            let concerns = match &run.plan.faults[other.hit.fault].place {
                PlannedPlace::Node { .. } => company.contains(&other.node),
                PlannedPlace::Links { pairs, .. } => {
                    pairs.iter().any(|(a, b)| company.contains(a) && company.contains(b))
                }
            };
            other.hit.fault != failover.fault
                && (concerns || was_blocked)
                && other.counts()
                && other.hit.at <= deadline
                && other.hit.healed.is_none_or(|healed| healed > failover.at)
        });
        let in_time = failover.repaired <= deadline;
        if in_time || disturbed || run.length_ns < deadline {
            continue;
        }
        witnesses.push(Witness {
            checker: Checker::Pair,
            subject: format!("{} is back, but there is no standby", systems.node(node).name),
            expected: format!("a complete pair by {}", format_duration(deadline)),
            observed: "none".into(),
            at_ns: Some(deadline),
        });
    }
    witnesses
}

/// The time in which a replaced member of a region obeys delayed commands to restart, ns. It starts
/// once for each, and reads the command to retire last. More starts than commands do not count.
fn old_commands_ns(run: &RunLog, failover: &Failover, back: Nanos) -> Nanos {
    let systems = &run.plan.systems;
    let log = |node: &NodeId| &run.nodes[node.index()].log;
    let coordinators = systems.coordinators(failover.instance).iter();
    let marks = coordinators.flat_map(|node| log(node).marks_within(0, failover.at));
    let commands = marks.filter(|mark| ["suspected", "restart"].contains(&mark.name));
    let replicas = systems.instance(failover.instance).replicas.iter();
    let replaced = replicas.filter(|node| !failover.killed && **node != failover.node);
    let starts: usize = replaced.map(|node| log(node).activations_after(back).len()).sum();
    commands.take(starts).count() as Nanos * systems.settings.redirect
}

//! Excuses for transactions that time out. They rest on the simulator's own log, and not on the
//! marks of a node.
//!
//! A sink that lets a transaction expire tells its writer, and the writer tells its coordinator,
//! which completes no further checkpoint and rolls the region back. So outputs are lost only if all
//! parts of a checkpoint with them were stored and reported before that news could arrive.
//!
//! The judge gives the news four link latencies, and more under faults or limited bandwidth. It
//! does not check that the sink sent it, or why the transaction timed out. A sink that stays silent
//! or delays its own commit during an outage is therefore excused too.

use super::bounds::{Excuses, Scope};
use super::failover::of_restart;
use super::table::Excuse;
use crate::judge::checkers::Comparison;
use crate::judge::timeouts::{injected_delay, recovery_timeout};
use crate::plan::PlannedPlace;
use crate::plan::reach::{leads_to, operators_hit, undisturbed_towards};
use crate::world::machine::Timeout;
use crate::world::run::RunLog;
use aftermath_systems::claim::Situation;
use aftermath_systems::protocol::{Nanos, NodeId, SaveKey};

/// A timeout rolls the writers back. It loses only the outputs with a commit after the timeout.
pub fn add(case: &Comparison, excuses: &mut Excuses) {
    let run = case.run;
    let systems = &case.run.plan.systems;
    for (sink, machine) in (0..).map(NodeId).zip(&run.nodes) {
        for timeout in &machine.log.timeouts {
            let reported = reported_at(run, sink, timeout);
            let expired = reported.is_some_and(|at| at <= known_by(case, sink, timeout));
            let lost = if expired { &timeout.lost[..] } else { &[] };
            let mut writers = operators_hit(systems, sink);
            let seen_at = systems.instance(systems.node(sink).instance).operator;
            if run.plan.has_unlike_sinks() {
                // The rollback repeats outputs at the other sinks.
                for (answer, scope) in writers.iter().flat_map(|it| of_restart(case, *it)) {
                    excuses.add_scoped(Excuse::TransactionTimeout, answer, timeout.at, scope);
                }
                writers.retain(|operator| leads_to(systems, *operator, seen_at));
            }
            for operator in writers {
                let viewpoint = run.plan.has_unlike_sinks().then_some(seen_at);
                let situation =
                    Situation { expired, ..undisturbed_towards(systems, operator, viewpoint) };
                let answer = case.claim(operator, &situation);
                let scope = Scope::Lost(lost.iter().copied().collect());
                excuses.add_scoped(Excuse::TransactionTimeout, answer, timeout.at, scope);
            }
        }
    }
}

/// When the coordinator had heard, at the earliest, that the tasks and the sink had stored their
/// parts of the checkpoint whose commit came too late, ns. `None`: no commit came, or nothing was
/// stored. The coordinator's own save does not count: once it has begun, no news can stop it.
fn reported_at(run: &RunLog, sink: NodeId, timeout: &Timeout) -> Option<Nanos> {
    let systems = &run.plan.systems;
    let number = timeout.checkpoint?;
    let saved = |node: &NodeId, is_part: &dyn Fn(SaveKey) -> bool| {
        let mut saves = run.nodes[node.index()].log.saved_keys.iter();
        saves.find(|(_, key)| is_part(*key)).map(|(at, _)| *at)
    };
    let writer = systems.instance(systems.channel(timeout.writer).from);
    let tasks = writer.region.iter().flat_map(|region| &systems.regions[*region].instances);
    let parts = tasks.filter_map(|task| {
        let replicas = systems.instance(*task).replicas.iter();
        replicas.filter_map(|node| saved(node, &|key| key.number == number)).min()
    });
    let prepared = SaveKey { slot: u32::from(timeout.writer.0), number };
    let stored = parts.chain(saved(&sink, &|key| key == prepared)).max()?;
    Some(stored + run.plan.shortest_latency_ns())
}

/// When the coordinator has heard of a timeout at the latest, ns: after two messages, which faults
/// of the sink, the writer, the coordinator or their links may hold up.
fn known_by(case: &Comparison, sink: NodeId, timeout: &Timeout) -> Nanos {
    let run = case.run;
    let plan = &case.run.plan;
    let systems = &case.run.plan.systems;
    let writer = systems.channel(timeout.writer).from;
    let is_on_the_way = |node: &NodeId| {
        *node == sink
            || systems.node(*node).instance == writer
            || systems.coordinators(writer).contains(node)
    };
    let mut way = 2 * plan.longest_latency_ns();
    if plan.bandwidth_bytes_per_s > 0 {
        // Queues at links are only sampled, so the margin includes the detection timeout.
        let queued = run.waiting.iter().copied().max().unwrap_or(0);
        way += 2 * queued + systems.settings.suspect_after();
    }
    let delaying = case.faults.iter().filter(|fault| {
        !fault.kind.is_of_storage()
            && match &plan.faults[fault.hit.fault].place {
                PlannedPlace::Node { .. } => is_on_the_way(&fault.node),
                PlannedPlace::Links { pairs, .. } => {
                    pairs.iter().any(|(from, to)| is_on_the_way(from) && is_on_the_way(to))
                }
            }
    });
    let delay = injected_delay(run);
    delaying.fold(timeout.at.saturating_add(way), |known, fault| {
        if fault.hit.at > known {
            return known;
        }
        let restart = if fault.kind.kills() { recovery_timeout(run) } else { 0 };
        let healed = fault.hit.healed.unwrap_or(Nanos::MAX);
        known.max([restart, delay, way].into_iter().fold(healed, Nanos::saturating_add))
    })
}

/// The first timeout of a transaction that came too long after a fault for its rollback to end
/// within the outage, ns. A backlog can cause it as well as a bug.
pub fn late_timeout(case: &Comparison, excuses: &Excuses) -> Option<Nanos> {
    let timeouts = case.run.nodes.iter().flat_map(|node| &node.log.timeouts);
    let late = timeouts.map(|timeout| timeout.at).filter(|at| {
        let before = case.outages.iter().rfind(|outage| outage.start <= *at);
        before.is_some_and(|outage| *at > outage.healed.midpoint(outage.deadline))
    });
    let first = late.min()?;
    if excuses.admits(Excuse::LateTimeout) { Some(first) } else { None }
}

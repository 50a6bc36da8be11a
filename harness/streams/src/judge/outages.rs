//! Outages: the time ranges in which injected faults can explain a lost or duplicated output.
//!
//! An outage lasts from a fault until [`recovery_timeout`] after its end. Faults whose outages
//! overlap share one. A quick recovery can shorten an outage, but repeated take-overs or
//! missing outputs never extend it. A restart after failed checkpoints is an outage too.
//!
//! A healthy spare need not wait for a killed machine to return, so in that case the timeout counts
//! from the kill. If a spare takes over from a paused machine, or during other faults that kill
//! nothing, it counts from the end of those other faults, and the return of the machine is a second
//! outage.

use crate::judge::failed_checkpoints;
use crate::judge::impact::FaultFacts;
use crate::judge::timeouts::{injected_delay, recovery_timeout};
use crate::world::run::RunLog;
use aftermath_core::sorting::sort;
use aftermath_systems::claim::FaultKind;
use aftermath_systems::operator::OperatorClass;
use aftermath_systems::plan::Plan;
use aftermath_systems::protocol::{Nanos, NodeId};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Outage {
    /// The start of the first fault, ns.
    pub start: Nanos,
    /// When the last fault is over and the frames that it delayed have arrived, ns.
    pub healed: Nanos,
    /// When recovery must be complete, ns.
    pub deadline: Nanos,
}

/// The outages of a run, by start. An overloaded system has no deadline for its recovery.
pub fn outages(run: &RunLog, faults: &[FaultFacts], overloaded: bool) -> Vec<Outage> {
    let systems = &run.plan.systems;
    let timeout = if overloaded { Nanos::MAX } else { recovery_timeout(run) };
    let delay = injected_delay(run);
    let outage = |start: Nanos, end: Nanos| {
        let healed = end.saturating_add(delay);
        Outage { start, healed, deadline: healed.saturating_add(timeout) }
    };
    let whole = |fault: &FaultFacts| outage(fault.hit.at, fault.hit.healed.unwrap_or(Nanos::MAX));
    let mut all: Vec<_> =
        failed_checkpoints::rollbacks(run).map(|(at, _)| outage(at, at)).collect();
    for fault in faults {
        let instance = systems.node(fault.node).instance;
        let stops = fault.kind.kills() || fault.kind == FaultKind::Pause;
        if !stops || systems.instance(instance).replicas.len() < 2 {
            all.push(whole(fault));
            continue;
        }
        let mut failover = outage(fault.hit.at, fault.hit.at);
        let others = || faults.iter().filter(|other| other.hit.fault != fault.hit.fault);
        if !fault.kind.kills() || others().any(|other| whole(other).overlaps(failover)) {
            // Other faults delay the failover, and a second kill may prevent it.
            let mut is_prevented = false;
            let mut others: Vec<_> =
                others().map(|other| (whole(other), other.kind.kills())).collect();
            sort(&mut others);
            for (other, kills) in others {
                if other.overlaps(failover) {
                    failover.extend(other);
                    is_prevented |= kills;
                }
            }
            let took_over = run.first_mark(instance, "took-over", failover.start);
            if is_prevented || !took_over.is_some_and(|at| failover.contains(at)) {
                all.push(whole(fault));
            } else {
                all.push(failover);
                all.extend(fault.hit.healed.map(|back| outage(back, back)));
            }
            continue;
        }
        // An undisturbed spare must take over however long the machine is down. A strategy may
        // fail back when the machine returns.
        all.push(failover);
        all.extend(fault.hit.healed.map(|back| outage(back, back)).filter(|failback| {
            let took_over = run.first_mark(instance, "took-over", failback.start);
            took_over.is_some_and(|at| failback.contains(at))
        }));
    }
    sort(&mut all);
    all.dedup_by(|later, earlier| {
        let overlaps = later.overlaps(*earlier);
        if overlaps {
            earlier.extend(*later);
        }
        overlaps
    });
    all
}

/// When a region failed for good, and its coordinator. Giving up counts only during an outage or
/// after a transaction timed out, and after as many failures as the restart policy allows.
pub fn gave_up(run: &RunLog, outages: &[Outage]) -> Option<(Nanos, NodeId)> {
    let systems = &run.plan.systems;
    let coordinators = systems.regions.iter().map(|region| systems.instance(region.coordinator));
    let coordinators = coordinators.flat_map(|instance| instance.replicas.iter().copied());
    let at = |node: NodeId| {
        let marks = &run.nodes[node.index()].log.marks;
        let at = marks.iter().find(|mark| mark.name == "gave-up")?.at;
        let failures = marks.iter().filter(|mark| mark.name == "suspected" && mark.at <= at);
        let strategy = run.plan.strategy(systems.instance(systems.node(node).instance).operator);
        let is_used_up =
            strategy.built_in().restart_limit().is_none_or(|limit| failures.count() as u64 > limit);
        let has_cause = outages.iter().any(|outage| outage.contains(at))
            || run.nodes.iter().any(|node| !node.log.timeouts.is_empty());
        (is_used_up && has_cause).then_some((at, node))
    };
    coordinators.filter_map(at).min()
}

/// Whether outputs arrive in the order of their schedules: all tuples take one FIFO path, and no
/// operator is arbitrary. An output of a timer carries the processing time as its schedule.
fn keeps_order(systems: &Plan) -> bool {
    let mut operators = systems.operators.iter().filter_map(|plan| plan.operator());
    let sources = systems.instances.iter().filter(|it| it.inputs.len() < it.outputs.len());
    operators.all(|operator| operator.class() != OperatorClass::Arbitrary)
        && sources.count() <= 1
        && systems.workload.originals.is_empty()
        && systems.instances.iter().all(|it| it.inputs.len().max(it.outputs.len()) <= 1)
}

/// Inputs due before the returned instant had left the dataflow by `at`, ns. With several paths a
/// newer output does not prove that, because one path may have a backlog.
pub fn passed_by(run: &RunLog, at: Nanos) -> Nanos {
    if !keeps_order(&run.plan.systems) {
        return 0;
    }
    let earlier = run.deliveries.iter().take_while(|output| output.at < at);
    earlier.map(|output| output.scheduled).max().unwrap_or(0)
}

impl Outage {
    pub fn contains(self, at: Nanos) -> bool {
        (self.start..=self.deadline).contains(&at)
    }

    fn extend(&mut self, other: Outage) {
        self.healed = self.healed.max(other.healed);
        self.deadline = self.deadline.max(other.deadline);
    }

    fn overlaps(self, other: Outage) -> bool {
        self.start <= other.deadline && other.start <= self.deadline
    }

    /// When the last input was due that the outage can affect, ns. That is the deadline, or the
    /// first input that got through after all nodes had heard of the last take-over.
    pub fn last_input(self, run: &RunLog) -> Nanos {
        let plan = &run.plan;
        if !keeps_order(&plan.systems) || plan.bandwidth_bytes_per_s > 0 {
            return self.deadline;
        }
        let changes = run.nodes.iter().flat_map(|node| {
            let take_overs = node.log.marks.iter().filter(|mark| mark.name == "took-over");
            take_overs.map(|mark| mark.at).chain(node.log.activations.iter().copied())
        });
        let last_change = changes.filter(|at| self.contains(*at)).fold(self.healed, Nanos::max);
        let announcement = plan.systems.settings.join_after() + 4 * plan.longest_latency_ns();
        let known = last_change.saturating_add(announcement);
        let through = run.deliveries.iter().map(|output| output.scheduled).find(|due| *due > known);
        through.map_or(self.deadline, |due| due.min(self.deadline))
    }
}

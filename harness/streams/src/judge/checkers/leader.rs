//! Leaders: if a living machine can lead an instance, one must, before everything heals. A strategy
//! that waits for a dead machine would deliver all outputs in the end and only look slow.
//!
//! Reports a killed leader without a successor (the point `took-over`) for longer than
//! [`take_over_timeout`], although another replica was well all that while, from the fault or from
//! its own return on. No claim excuses it: a strategy may forget, and must go on.
//!
//! A take-over may need the neighbours of the instance, and in a region all members, their
//! neighbours and the coordinator. It is excused while one of these machines dies, restarts, stands
//! still or is cut off, and while one of their instances has no living machine. A machine that died
//! long before is no excuse. Overloaded runs are not judged, nor is a region whose coordinator has
//! read a store that had lost its term: the members may ignore its commands, until one obeys.
//! A replica that dies as it takes over from a living leader needs no successor if that one goes on.

use super::Comparison;
use crate::judge::impact::FaultFacts;
use crate::judge::timeouts::take_over_timeout;
use crate::plan::PlannedPlace;
use crate::world::run::RunLog;
use aftermath_record::record::{Checker, Witness};
use aftermath_systems::options::format_duration;
use aftermath_systems::protocol::{InstanceId, Nanos, NodeId};
use std::collections::BTreeSet;

/// The instances without a leader although a replica could lead.
pub fn check(case: &Comparison) -> Vec<Witness> {
    let run = case.run;
    let faults = &case.faults[..];
    let systems = &run.plan.systems;
    if case.reference_facts.overloaded {
        return Vec::new();
    }
    let kills = || faults.iter().filter(|fault| fault.kind.kills() && !fault.hit.already_down);
    let mut witnesses = Vec::new();
    for fault in kills() {
        let instance = systems.node(fault.node).instance;
        let replicas = &systems.instance(instance).replicas;
        let leads = leader(run, instance, fault.hit.at) == fault.node;
        if replicas.len() == 1 || !leads || left_its_predecessor_leading(case, fault) {
            continue;
        }
        let point = point(run, instance);
        let taken_over = run.mark_after(instance, point, fault.hit.at).unwrap_or(Nanos::MAX);
        // A replica may be able to lead from the fault on, or from the return of one on.
        let returns = kills().filter(|other| replicas.contains(&other.node));
        let returns = returns.filter_map(|other| Some((other.hit.healed?, other)));
        let returns = returns.filter(|(back, _)| *back > fault.hit.at);
        let missed =
            std::iter::once((fault.hit.at, fault)).chain(returns).find_map(|(since, turn)| {
                let deadline = since.saturating_add(take_over_timeout(run, instance));
                let window = Window { run, faults, since, deadline, turn };
                let missed = taken_over > deadline && deadline <= run.length_ns;
                (missed && window.has_candidate(instance)).then_some(deadline)
            });
        witnesses.extend(missed.map(|deadline| Witness {
            checker: Checker::Leader,
            subject: format!("{} was killed and there is no leader", systems.node(fault.node).name),
            expected: format!("failover to a live machine by {}", format_duration(deadline)),
            observed: "no failover".into(),
            at_ns: Some(deadline),
        }));
    }
    witnesses
}

/// Whether a replica was killed as it took over from a living leader, which never heard of it.
fn left_its_predecessor_leading(case: &Comparison, fault: &FaultFacts) -> bool {
    let run = case.run;
    let at = fault.hit.at;
    let instance = run.plan.systems.node(fault.node).instance;
    let predecessor = leader(run, instance, at.saturating_sub(1));
    let marks = |node: NodeId| run.nodes[node.index()].log.marks.iter();
    let led_from = marks(predecessor).rfind(|mark| mark.name == "took-over" && mark.at < at);
    let led = led_from.map_or(0, |mark| mark.at)..=at + take_over_timeout(run, instance);
    let was_killed = case.faults.iter().any(|other| {
        other.kind.kills() && other.node == predecessor && led.contains(&other.hit.at)
    });
    predecessor != fault.node
        && run.plan.systems.region_of(fault.node).is_none()
        && point(run, instance) == "took-over"
        && !was_killed
        && !marks(predecessor).any(|mark| mark.name == "deposed" && led.contains(&mark.at))
}

/// The point at which a replica takes over. Coordinators have one of their own.
fn point(run: &RunLog, instance: InstanceId) -> &'static str {
    let systems = &run.plan.systems;
    let is_coordinator = systems.regions.iter().any(|region| region.coordinator == instance);
    if is_coordinator { "elected" } else { "took-over" }
}

/// The replica that took over last up to an instant; else the first one. A mark at the instant of a
/// fault came before the fault.
pub(super) fn leader(run: &RunLog, instance: InstanceId, at: Nanos) -> NodeId {
    let replicas = &run.plan.systems.instance(instance).replicas;
    let point = point(run, instance);
    let took_over = |node: &NodeId| {
        let mut marks = run.nodes[node.index()].log.marks_within(0, at).iter();
        let last = marks.rfind(|mark| mark.name == point)?;
        Some((last.at, *node))
    };
    replicas.iter().filter_map(took_over).max().map_or(replicas[0], |(_, node)| node)
}

/// A stretch of time in which only one machine may die or return, at its start.
struct Window<'a> {
    run: &'a RunLog,
    faults: &'a [FaultFacts<'a>],
    since: Nanos,
    deadline: Nanos,
    /// The fault that begins or ends at `since`.
    turn: &'a FaultFacts<'a>,
}

/// The state of a machine during the window.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Health {
    Well,
    /// Dead from before the window, or since its start.
    Dead,
    Changes,
}

impl Window<'_> {
    /// Whether all machines that a take-over needs are well.
    fn has_candidate(&self, instance: InstanceId) -> bool {
        let plan = &self.run.plan;
        let replicas = |instance: InstanceId| plan.systems.instance(instance).replicas.iter();
        let members = match plan.systems.region_of(plan.systems.instance(instance).replicas[0]) {
            Some(region) => [&region.instances[..], &[region.coordinator]].concat(),
            None => vec![instance],
        };
        let members: BTreeSet<NodeId> = members.into_iter().flat_map(replicas).copied().collect();
        let known = members.iter().flat_map(|node| plan.contacts(*node));
        let company: BTreeSet<NodeId> = members.iter().copied().chain(known).collect();
        let is_well = |instance: InstanceId| {
            replicas(instance).any(|node| self.health(*node) == Health::Well)
        };
        let instances = company.iter().map(|node| plan.systems.node(*node).instance);
        let has_lost_its_term = |node: &NodeId| {
            let misreads = &self.run.nodes[node.index()].log.misreads;
            let is_obeyed = |since: Nanos| {
                let took_over = self.run.mark_after(instance, "took-over", since);
                took_over.is_some_and(|at| at <= self.since)
            };
            misreads.iter().any(|misread| misread.at <= self.deadline && !is_obeyed(misread.at))
        };
        company.iter().all(|node| self.health(*node) != Health::Changes)
            && !plan.systems.coordinators(instance).iter().any(has_lost_its_term)
            && instances.collect::<BTreeSet<_>>().into_iter().all(is_well)
            && !self.faults.iter().any(|fault| self.parts(fault, &company))
    }

    fn health(&self, node: NodeId) -> Health {
        let own = || {
            let of_node = self.faults.iter().filter(|fault| fault.node == node);
            of_node.filter(|fault| !self.is_of_links(fault))
        };
        let goes = node == self.turn.node && self.since == self.turn.hit.at;
        let dead = |fault: &FaultFacts| {
            let lasts = fault.hit.healed.is_none_or(|back| back > self.deadline);
            fault.kind.kills() && lasts && fault.hit.at <= self.begin()
        };
        let is_turn =
            |fault: &FaultFacts| node == self.turn.node && fault.hit.fault == self.turn.hit.fault;
        if own().any(dead) {
            Health::Dead
        } else if own().any(|fault| !is_turn(fault) && self.overlaps(fault)) {
            Health::Changes
        } else if goes {
            Health::Dead
        } else {
            Health::Well
        }
    }

    /// Whether a fault cuts off some of these machines from each other.
    fn parts(&self, fault: &FaultFacts, company: &BTreeSet<NodeId>) -> bool {
        let PlannedPlace::Links { pairs, .. } = &self.run.plan.faults[fault.hit.fault].place else {
            return false;
        };
        let concerns = pairs.iter().any(|(a, b)| company.contains(a) && company.contains(b));
        concerns && self.overlaps(fault)
    }

    fn is_of_links(&self, fault: &FaultFacts) -> bool {
        matches!(self.run.plan.faults[fault.hit.fault].place, PlannedPlace::Links { .. })
    }

    /// Whether a fault, or its aftermath, lasts into the window.
    fn overlaps(&self, fault: &FaultFacts) -> bool {
        let lasts = fault.hit.healed.is_none_or(|back| back >= self.begin());
        lasts && fault.hit.at <= self.deadline
    }

    /// Changes before this instant have been dealt with.
    fn begin(&self) -> Nanos {
        self.since.saturating_sub(self.deadline - self.since)
    }
}

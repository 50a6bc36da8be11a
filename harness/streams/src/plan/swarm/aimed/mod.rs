//! Draws the next fault of an aimed schedule from a trial: a run with the faults so far.
//!
//! A trial shows which protocol points are reached, also those that exist only during a recovery.
//! A point is drawn by its name first, so one that is reached once is as likely as one that is
//! reached in every interval. Most faults follow an earlier one closely, in time and in place: the
//! states that are rarely tested are those in which the system is still dealing with something.

mod fixed;
mod openings;

use super::place::Places;
use super::points::{MachinePoints, Pair, Pairs};
use crate::plan::RunPlan;
use aftermath_core::faults::{Effect, FaultEntry, FaultSettings, LinkEffect, Place, StorageEffect};
use aftermath_core::seed::{Draw, Seed};
use aftermath_core::sorting::sort_by_key;
use aftermath_judge::plan::swarm::{GRAIN, length};
use aftermath_scenario::config::{
    FaultAt, FaultConfig, FaultPlace, PointNodes, RunConfig, Swarm, Target,
};
use aftermath_scenario::values::{PointName, Time};
use aftermath_systems::claim::FaultKind;
use aftermath_systems::protocol::{Nanos, NodeId};
use openings::Opening;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// A fault that finds no place or clashes with another is drawn so many times.
const TRIES: u32 = 20;
/// A fault of chance takes the highest of so many probabilities: a step of a protocol has few
/// messages.
const CHANCES: u32 = 4;

/// What a run with the faults so far has shown.
pub struct Trial {
    /// The marks of each machine, in order.
    pub marks: Vec<Vec<(Nanos, &'static str)>>,
    /// The faults as they were injected, in the order in which they were drawn.
    pub struck: Vec<AimedFault>,
}

/// A fault as it happened.
pub struct AimedFault {
    pub lasted: Range<Nanos>,
    /// The machine that it hit, or those at the ends of its links.
    pub nodes: Vec<NodeId>,
}

/// One time that a machine reached a point.
#[derive(Clone, Copy)]
struct Reached {
    point: &'static str,
    node: NodeId,
    nth: u64,
    at: Nanos,
}

/// The start of a fault, and the machine whose step it follows.
struct Start {
    at: FaultAt,
    instant: Nanos,
    by: Option<NodeId>,
}

pub struct Aim<'a> {
    swarm: &'a Swarm,
    plan: &'a RunPlan,
    places: Places<'a>,
    /// By machine.
    points: Vec<MachinePoints>,
    /// Each kind as often as its weight says.
    kinds: Vec<&'static FaultEntry>,
    /// The seed's pair.
    pair: Option<Pair>,
    /// About the time from a failure until the next checkpoint after its recovery, ns.
    recovery_ns: Nanos,
    /// What is left of the seed's opening.
    opening: Option<Opening>,
    draw: Draw,
}

impl<'a> Aim<'a> {
    /// `plan`: that of the reference run.
    pub fn new(config: &RunConfig, swarm: &'a Swarm, plan: &'a RunPlan, seed: Seed) -> Aim<'a> {
        let nodes = (0..plan.systems.nodes.len() as u16).map(NodeId);
        let settings = &plan.systems.settings;
        let weighted = |kind| std::iter::repeat_n(kind, weight(kind));
        Aim {
            swarm,
            plan,
            places: Places::new(plan, true),
            points: nodes.map(|node| MachinePoints::of(config, plan, node)).collect(),
            kinds: swarm.kinds().into_iter().flat_map(weighted).collect(),
            pair: Pairs::of(config, swarm).of_seed(seed),
            recovery_ns: settings.suspect_after()
                + settings.redirect
                + settings.interval
                + 2 * plan.storage.latency.ns()
                + 2 * plan.longest_latency_ns(),
            opening: Opening::of_seed(seed),
            draw: seed.stream("swarm/aimed"),
        }
    }

    /// Draws a fault to join `before`, which `trial` ran. `None`: no kind has a place.
    pub fn next(&mut self, before: &[FaultConfig], trial: &Trial) -> Option<FaultConfig> {
        let reached = self.reached(trial);
        let opening = self.open(trial.struck.last(), &reached);
        if let Some(fault) = opening.filter(|fault| self.fits(fault, before)) {
            return Some(fault);
        }
        let is_last = before.len() + 1 >= self.swarm.most as usize;
        (0..TRIES).find_map(|_| {
            // The latest fault is followed most often.
            let followed = if self.one_in(3) {
                self.pick(&Vec::from_iter(&trial.struck))
            } else {
                trial.struck.last()
            };
            let masked = followed.filter(|fault| self.is_masked(fault, &reached));
            let fault = match (self.at_pair(&reached, followed, is_last), masked) {
                (Some((kind, start)), _) => self.fault(kind, start, followed, &reached)?,
                (None, Some(masked)) if self.one_in(2) => self.exposing(&reached, masked)?,
                (None, _) => {
                    let kind = self.kind(before)?;
                    let start = self.start(&reached, followed);
                    self.fault(kind, start, followed, &reached)?
                }
            };
            self.fits(&fault, before).then_some(fault)
        })
    }

    fn fits(&self, fault: &FaultConfig, before: &[FaultConfig]) -> bool {
        let replicas = |name: &str| self.places.replicas(name);
        before.iter().all(|other| other.clash(fault, replicas).is_none())
    }

    fn one_in(&mut self, count: u64) -> bool {
        self.draw.below(count) == 0
    }

    fn pick<T: Copy>(&mut self, all: &[T]) -> Option<T> {
        all.get(self.draw.below(all.len() as u64) as usize).copied()
    }

    /// The points at which a fault may begin, by time.
    fn reached(&self, trial: &Trial) -> Vec<Reached> {
        let mut all = Vec::new();
        for ((node, marks), listed) in (0..).map(NodeId).zip(&trial.marks).zip(&self.points) {
            let mut counts: BTreeMap<&str, u64> = BTreeMap::new();
            for &(at, point) in marks.iter().filter(|(_, name)| listed.names.contains(name)) {
                let nth = counts.entry(point).or_default();
                *nth += 1;
                all.push(Reached { point, node, nth: *nth, at });
            }
        }
        all.retain(|reached| self.swarm.span().contains(&reached.at));
        sort_by_key(&mut all, |reached| reached.at);
        all
    }

    /// The seed's pair, once its point is reached. A point that is always reached may wait for a
    /// later fault, so that its pairs are also seen beside other faults.
    fn at_pair(
        &mut self,
        reached: &[Reached],
        followed: Option<&AimedFault>,
        is_last: bool,
    ) -> Option<(&'static FaultEntry, Start)> {
        let Pair { point, kind } = self.pair?;
        let is_aim = |it: &&Reached| it.point == point && self.points[it.node.index()].is_own;
        let times: Vec<Reached> = reached.iter().filter(is_aim).copied().collect();
        if times.is_empty() || (!is_last && self.one_in(2)) {
            return None;
        }
        self.pair = None;
        let close = followed.and_then(|fault| self.at_point(&times, self.aftermath(fault)));
        let start = close.or_else(|| self.at_point(&times, self.early()));
        Some((kind, start.or_else(|| self.at_point(&times, self.swarm.span()))?))
    }

    /// Some bugs need the same fault twice.
    fn kind(&mut self, before: &[FaultConfig]) -> Option<&'static FaultEntry> {
        match before.last() {
            Some(last) if self.one_in(4) => Some(last.settings.entry()),
            _ => self.pick(&self.kinds.clone()),
        }
    }

    /// Whether no leader was replaced because of a fault.
    fn is_masked(&self, fault: &AimedFault, reached: &[Reached]) -> bool {
        let systems = &self.plan.systems;
        let is_hit = |node: NodeId| {
            fault.nodes.iter().any(|hit| systems.node(*hit).instance == systems.node(node).instance)
        };
        let time = self.aftermath(fault);
        !reached.iter().any(|it| is_election(it.point) && is_hit(it.node) && time.contains(&it.at))
    }

    fn kill(&mut self) -> Option<&'static FaultEntry> {
        let kills = Vec::from_iter(self.kinds.iter().copied().filter(|entry| entry.kind.kills()));
        self.pick(&kills)
    }

    fn allowed(&self, kind: FaultKind) -> Option<&'static FaultEntry> {
        self.kinds.iter().copied().find(|entry| entry.kind == kind)
    }

    /// Kills a leader while a masked fault lasts there. A lost spare, a late message or a failed
    /// save shows its harm only in a recovery.
    fn exposing(&mut self, reached: &[Reached], masked: &AimedFault) -> Option<FaultConfig> {
        let kind = self.kill()?;
        let span = self.swarm.span();
        let during = masked.lasted.start.max(span.start)..masked.lasted.end.min(span.end);
        let point = if self.one_in(3) { None } else { self.at_point(reached, during.clone()) };
        let start = point.or_else(|| (!during.is_empty()).then(|| self.within(during)))?;
        let node = self.pick(&masked.nodes)?;
        let place = self.places.leader(node)?;
        Some(self.placed(kind, place, start, false))
    }

    /// The time in which a fault lasts, or the system recovers from it.
    fn aftermath(&self, fault: &AimedFault) -> Range<Nanos> {
        fault.lasted.start..fault.lasted.end.saturating_add(self.recovery_ns)
    }

    /// The time for a fault that follows no other. It leaves time for those that follow it.
    fn early(&self) -> Range<Nanos> {
        let Range { start, end } = self.swarm.span();
        start..end - (end - start) / 2
    }

    fn start(&mut self, reached: &[Reached], followed: Option<&AimedFault>) -> Start {
        let span = self.swarm.span();
        let Some(fault) = followed else {
            let point = if self.one_in(4) { None } else { self.at_point(reached, self.early()) };
            return point.unwrap_or_else(|| self.within(self.early()));
        };
        let Range { start, end } = fault.lasted;
        let distance = length(&mut self.draw, self.recovery_ns / 2);
        let close = match self.draw.below(12) {
            0..4 => self.at_point(reached, self.aftermath(fault)),
            4..6 => self.at_point(reached, start..end),
            6..8 => self.at_point(reached, end..end.saturating_add(2 * self.recovery_ns)),
            8 => self.at_instant(start + distance),
            9 => self.at_instant(end.saturating_sub(distance).max(start)),
            _ => None,
        };
        close.unwrap_or_else(|| {
            let during = start.max(span.start)..self.aftermath(fault).end.min(span.end);
            self.within(if during.is_empty() { span } else { during })
        })
    }

    /// At a point that is reached in this time.
    fn at_point(&mut self, reached: &[Reached], time: Range<Nanos>) -> Option<Start> {
        let inside = || reached.iter().filter(|reached| time.contains(&reached.at));
        let names: BTreeSet<&str> = inside().map(|reached| reached.point).collect();
        let name = self.pick(&Vec::from_iter(names))?;
        let times = Vec::from_iter(inside().filter(|reached| reached.point == name));
        let &Reached { point, node, nth, at } = self.pick(&times)?;
        let machine = PointNodes(vec![self.places.machine(node)]);
        let point =
            FaultAt::Point { point: PointName(point.into()), node: machine, nth: Some(nth) };
        Some(Start { at: point, instant: at, by: Some(node) })
    }

    fn at_instant(&self, instant: Nanos) -> Option<Start> {
        let instant = instant.next_multiple_of(GRAIN);
        let start = Start { at: FaultAt::Instant(Time(instant)), instant, by: None };
        self.swarm.span().contains(&instant).then_some(start)
    }

    fn within(&mut self, time: Range<Nanos>) -> Start {
        let steps = (time.end - time.start).div_ceil(GRAIN);
        let instant = time.start + GRAIN * self.draw.below(steps);
        Start { at: FaultAt::Instant(Time(instant)), instant, by: None }
    }

    fn fault(
        &mut self,
        kind: &FaultEntry,
        start: Start,
        followed: Option<&AimedFault>,
        reached: &[Reached],
    ) -> Option<FaultConfig> {
        let there = followed.and_then(|fault| self.pick(&fault.nodes));
        let near = if self.one_in(2) { start.by.or(there) } else { there.or(start.by) };
        let draw = &mut self.draw;
        let near = if near.is_some() && draw.below(8) > 0 { near } else { None };
        let place = match (kind.place, near) {
            (Place::Node, Some(near)) => self.places.machine_near(draw, kind.kind, near),
            (Place::Link, Some(near)) => self.places.links_near(draw, near),
            (_, None) => None,
        };
        let place = place.or_else(|| match kind.place {
            Place::Node => self.places.machines(draw, kind.kind, false),
            Place::Link => self.places.links(draw, &[]),
        })?;
        let is_spare = |target: &Target| {
            let named = |node: &NodeId| self.places.target(*node, true) == *target;
            let node = (0..self.points.len() as u16).map(NodeId).find(named);
            target.replica.is_some()
                && node.is_some_and(|node| self.leader(node, reached, start.instant) != node)
        };
        let of_spare = place.targets().iter().any(is_spare);
        Some(self.placed(kind, place, start, of_spare))
    }

    /// The replica that last took over the instance of `node` by an instant; else the first.
    fn leader(&self, node: NodeId, reached: &[Reached], instant: Nanos) -> NodeId {
        let systems = &self.plan.systems;
        let replicas = &systems.instance(systems.node(node).instance).replicas;
        let mut elections = reached.iter().filter(|it| is_election(it.point) && it.at <= instant);
        elections.rfind(|it| replicas.contains(&it.node)).map_or(replicas[0], |it| it.node)
    }

    /// Draws the settings and the length. A spare is missed only at the next failure, so half of
    /// its faults outlast the stream.
    fn placed(
        &mut self,
        kind: &FaultEntry,
        place: FaultPlace,
        start: Start,
        of_spare: bool,
    ) -> FaultConfig {
        let drawn = (0..CHANCES).map(|_| (kind.draw)(&mut self.draw));
        let settings = drawn.max_by_key(chance).expect("there are several");
        let for_ns = if self.one_in(if of_spare { 2 } else { 8 }) {
            self.outlasting(start.instant)
        } else {
            Some(self.lasts(settings.effect()))
        };
        let for_ns = for_ns.map(|ns| self.rounded(ns));
        FaultConfig {
            settings,
            place,
            at: start.at,
            for_ns,
            draws: None,
            is_optional: false,
            per_month: None,
        }
    }

    /// A length that the worlds can tell from none, and that is short to write.
    fn rounded(&self, ns: Nanos) -> Nanos {
        ns.max(self.plan.tick_ns).next_multiple_of(GRAIN)
    }

    fn detection_ns(&self) -> Nanos {
        self.plan.systems.settings.suspect_after()
    }

    /// A length that ends after the stream; `None`: when the run heals.
    fn outlasting(&mut self, start: Nanos) -> Option<Nanos> {
        let left = self.swarm.span().end.saturating_sub(start);
        (!self.one_in(4)).then(|| left + self.draw.below(16 * self.recovery_ns))
    }

    /// A length on the scale of the protocol: too short to be detected, or about as long as the
    /// detection or a recovery.
    fn lasts(&mut self, effect: Effect) -> Nanos {
        let detection = self.detection_ns();
        let stops = matches!(effect, Effect::Crash { .. } | Effect::Pause { .. });
        let range = match self.draw.below(8) {
            0 if stops => 0..detection,
            0..3 => detection..3 * detection,
            _ => detection..detection + 2 * self.recovery_ns,
        };
        range.start + self.draw.below(range.end - range.start)
    }
}

/// Whether a replica becomes the leader at this point.
fn is_election(point: &str) -> bool {
    ["took-over", "elected"].contains(&point)
}

/// How likely a kind is drawn. Sessions hide most faults of links from a strategy; the likely kinds
/// are those that it has to handle itself.
fn weight(kind: &FaultEntry) -> usize {
    match (kind.default)().effect() {
        Effect::Pause { .. } | Effect::Link(LinkEffect::Again { .. }) => 6,
        Effect::Link(LinkEffect::Cut | LinkEffect::Hold | LinkEffect::Slow { .. }) => 4,
        Effect::Crash { .. } | Effect::Storage(StorageEffect::Refuse { .. }) => 3,
        Effect::SlowServices { .. }
        | Effect::Link(_)
        | Effect::Storage(_)
        | Effect::Terminate { .. }
        | Effect::Command
        | Effect::Clock(_)
        | Effect::Cluster(_)
        | Effect::Preempt { .. } => 1,
    }
}

/// The probability of a fault of chance, ppm.
fn chance(settings: &FaultSettings) -> Option<u32> {
    match settings.effect() {
        Effect::Link(effect) => effect.millionths(),
        Effect::Storage(
            StorageEffect::Refuse { millionths } | StorageEffect::Lose { millionths },
        ) => Some(millionths),
        _ => None,
    }
}

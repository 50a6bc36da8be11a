//! Draws faults at random: whole episodes, further faults for an episode, the absence of a node, a
//! few long faults, and the lengths of aimed faults.
//!
//! The search does not know whether an election of the cluster takes 100 ms or 10 s. So each run
//! draws a tempo, and the episodes that were long enough to show something are the ones that go on.

use super::episode::{AT_ONCE, Episode};
use aftermath_core::cluster::{Action, ClusterSpec, RANDOM};
use aftermath_core::faults::{ClusterEffect, Effect, FaultEntry, FaultSettings, Keeps};
use aftermath_core::seed::{Draw, Seed};
use aftermath_core::workload::Burst;
use aftermath_judge::plan::swarm::cluster::{self, Cluster};
use aftermath_judge::plan::swarm::hosts::host;
use aftermath_judge::plan::swarm::{FaultSpace, instant, part};
use aftermath_scenario::config::{FaultAt, FaultConfig, FaultPlace, Swarm};
use aftermath_scenario::values::Time;
use aftermath_systems::protocol::{MILLISECOND, Nanos, SECOND};
use std::collections::BTreeSet;

/// The longest fault of a run lasts one of these parts of the time in which faults may start.
const TEMPOS: [u64; 3] = [4, 12, 32];
const LONGEST_MIN_NS: Nanos = 16 * MILLISECOND;
const LONGEST_MAX_NS: Nanos = 8 * SECOND;
/// Most faults last at least this part of the longest.
const USUAL_RANGE: u64 = 8;
/// One of so many faults is shorter than that.
const BRIEF: u64 = 8;
/// The most faults of a random episode.
const FAULTS_MAX: u64 = 4;
/// One of so many episodes has a burst of operations.
const WITH_BURST: u64 = 3;
const BURST_MAX_NS: Nanos = 200 * MILLISECOND;
/// The most operations of each client in a burst. Operations are much of the cost of a run.
const BURST_OPERATIONS: [u32; 3] = [10, 20, 60];
/// One of so many crashes at a random time hits all nodes, if the swarm allows that. Starting a
/// server is much of the cost of a run.
const ON_ALL_NODES: u64 = 4;
/// One of so many crashes of all nodes lets them return at different times.
const STAGGERED: u64 = 2;
/// One of so many random runs has an absence, which is a crash, a stop or a pause.
const WITH_ABSENCE: u64 = 2;
/// One of so many further faults hits the nodes of an earlier one.
const SAME_PLACE: u64 = 3;

/// The most faults of a run with long faults.
const LONG_FAULTS_MAX: u32 = 12;

/// The [tempo](super#words) of one run.
pub struct Tempo<'a> {
    pub swarm: &'a Swarm,
    pub spec: &'a ClusterSpec,
    pub cluster: Cluster<'a>,
    /// The kinds that have a target. The likelier ones are listed several times.
    kinds: Vec<&'static FaultEntry>,
    /// The names of the swarm's kinds that this run does without.
    left_out: BTreeSet<&'static str>,
    longest_ns: Nanos,
    /// The time after a fault by which the clients have most likely been served again.
    pub settle_ns: Nanos,
}

impl<'a> Tempo<'a> {
    /// # Errors
    /// If one of the swarm's `targets` matches nothing.
    pub fn draw(
        swarm: &'a Swarm,
        spec: &'a ClusterSpec,
        settle_ns: Nanos,
        draw: &mut Draw,
    ) -> Result<Self, String> {
        let mut cluster = Cluster::new(swarm, spec)?;
        cluster.on_all_nodes = ON_ALL_NODES;
        let mut kinds = Vec::new();
        for kind in swarm.kinds().into_iter().filter(|kind| cluster.has_target(kind)) {
            kinds.extend(vec![kind; weight(kind, spec)]);
        }
        let span = swarm.span();
        let share = pick(draw, &TEMPOS).copied().unwrap_or(1);
        let longest_ns = ((span.end - span.start) / share).clamp(LONGEST_MIN_NS, LONGEST_MAX_NS);
        Ok(Tempo { swarm, spec, cluster, kinds, left_out: BTreeSet::new(), longest_ns, settle_ns })
    }

    /// Leaves only some of the kinds, as a swarm does, so that these meet each other often.
    pub fn narrow(&mut self, draw: &mut Draw) {
        if !self.kinds.is_empty() {
            let kept = part(draw, &self.kinds);
            self.keep_only(|name| kept.iter().any(|kind| kind.name == name));
            self.kinds = kept;
        }
    }

    /// Leaves out the other kinds. If none would be left to draw, `is_kept` is asked again.
    pub fn keep_only(&mut self, mut is_kept: impl FnMut(&str) -> bool) {
        while !self.kinds.is_empty() {
            let names = self.swarm.kinds().into_iter().map(|kind| kind.name);
            let others: BTreeSet<&str> = names.filter(|name| !is_kept(name)).collect();
            if self.kinds.iter().any(|kind| !others.contains(kind.name)) {
                self.kinds.retain(|kind| !others.contains(kind.name));
                self.left_out.extend(others);
                return;
            }
        }
    }

    /// Those of this run's kinds that meet a condition. The likelier ones are listed several times.
    pub fn kinds_where(&self, condition: fn(&FaultEntry) -> bool) -> Vec<&'static FaultEntry> {
        self.kinds.iter().copied().filter(|kind| condition(kind)).collect()
    }

    /// Whether this run may have all of these faults.
    pub fn allows(&self, faults: &[FaultConfig]) -> bool {
        faults.iter().all(|fault| !self.left_out.contains(fault.settings.entry().name))
    }

    /// Draws an episode. It is empty if no kind has a target.
    pub fn episode(&self, draw: &mut Draw) -> Episode {
        let mut episode = Episode::default();
        let mut first_ns = 0;
        if let Some(burst) = self.burst(draw) {
            first_ns = draw.below(burst.for_ns / MILLISECOND) * MILLISECOND;
            episode.bursts.push(burst);
        }
        self.add_fault(&mut episode, first_ns, draw);
        for _ in 0..draw.below(FAULTS_MAX) {
            self.add_fault_nearby(&mut episode, draw);
        }
        episode
    }

    /// One episode for each action of the operator, if the swarm has them. Each has steps of its own,
    /// which the search should know early.
    pub fn each_action(&self, draw: &mut Draw) -> Vec<Episode> {
        let is_command = |kind: &&FaultEntry| (kind.default)().effect() == Effect::Command;
        if !self.kinds.iter().any(is_command) {
            return Vec::new();
        }
        let mut episodes = Vec::new();
        for action in &self.spec.actions {
            let faults = self.action(action, FaultAt::Instant(Time(0)), draw).into_iter().collect();
            episodes.push(Episode { faults, ..Episode::default() });
        }
        episodes
    }

    /// Sometimes draws a fault that keeps one node away for much of the run. The node then has to
    /// catch up with what several failovers have left, which no single episode leads to.
    pub fn absence(&self, draw: &mut Draw) -> Option<Episode> {
        if self.spec.nodes().count() < 3 || draw.below(WITH_ABSENCE) != 0 {
            return None;
        }
        let mut kinds = self.kinds.clone();
        kinds.retain(|kind| {
            matches!(
                (kind.default)(),
                FaultSettings::ProcessCrash(_)
                    | FaultSettings::ProcessStop(_)
                    | FaultSettings::Pause(_)
            )
        });
        let kind = pick(draw, &kinds)?;
        let nodes = self.cluster.all_nodes();
        let node = &pick(draw, nodes.targets())?.operator;
        let span = self.swarm.span();
        let half_ms = (span.end - span.start) / 2 / MILLISECOND;
        let at = FaultAt::Instant(Time(span.start + draw.below(half_ms) * MILLISECOND));
        let mut fault = self.fault(kind, host(node), at, draw)?;
        fault.for_ns = Some(between(half_ms / 4 * MILLISECOND, half_ms * MILLISECOND, draw));
        Some(Episode { faults: vec![fault], ..Episode::default() })
    }

    /// Draws what the blind swarm would: a few faults of 1 to 16 s, as one episode for the whole run.
    /// It is empty if the run has no kind of fault that such a swarm draws.
    pub fn long_faults(&self, draw: &mut Draw) -> Episode {
        let kinds = self.kinds_where(|kind| {
            let effect = (kind.default)().effect();
            !effect.needs_virtual_time() && effect != Effect::Command
        });
        let mut swarm = Swarm { most: self.swarm.most.min(LONG_FAULTS_MAX), ..self.swarm.clone() };
        if let Some(names) = &mut swarm.kinds {
            names.retain(|name| kinds.iter().any(|kind| kind.name == name.0));
        }
        let own_draw = Seed(draw.below(u64::MAX)).stream("swarm");
        let mut faults = cluster::draw(&swarm, self.spec, own_draw).unwrap_or_default();
        for fault in &mut faults {
            fault.at = FaultAt::Instant(Time(instant(fault) - swarm.span().start));
            fault.is_optional = true;
            fault.settings.set_keeps(any_outcome(draw));
        }
        Episode { faults, ..Episode::default() }
    }

    /// An episode with one or two further faults.
    pub fn variation(&self, base: &Episode, draw: &mut Draw) -> Episode {
        let mut episode = base.clone();
        for _ in 0..=draw.below(2) {
            self.add_fault_nearby(&mut episode, draw);
        }
        episode
    }

    /// Sometimes draws a burst, which starts at 0. An application has inputs and no clients.
    pub fn burst(&self, draw: &mut Draw) -> Option<Burst> {
        if self.spec.application.is_some() || draw.below(WITH_BURST) != 0 {
            return None;
        }
        let for_ns = self.length_ns(draw).min(BURST_MAX_NS);
        Some(Burst { at_ns: 0, for_ns, operations: *pick(draw, &BURST_OPERATIONS)? })
    }

    /// Sometimes gives each node of a crash of all nodes a length of its own. The nodes that return
    /// first form a majority without the others, and so decide whose data counts.
    pub fn stagger(&self, fault: FaultConfig, draw: &mut Draw) -> Vec<FaultConfig> {
        let nodes = fault.place.targets();
        let is_crash = matches!(fault.settings.effect(), Effect::Crash { .. });
        if !is_crash || nodes.len() < 2 || draw.below(STAGGERED) != 0 {
            return vec![fault];
        }
        let mut faults = Vec::new();
        for node in nodes {
            faults.push(FaultConfig {
                place: host(&node.operator),
                at: if faults.is_empty() { fault.at.clone() } else { AT_ONCE },
                for_ns: Some(self.length_ns(draw)),
                ..fault.clone()
            });
        }
        faults
    }

    /// Draws the length of a fault.
    pub fn length_ns(&self, draw: &mut Draw) -> Nanos {
        let usual_ns = self.longest_ns / USUAL_RANGE;
        if draw.below(BRIEF) == 0 {
            between(MILLISECOND, usual_ns, draw)
        } else {
            between(usual_ns, self.longest_ns, draw)
        }
    }

    /// Draws a time of which every order of magnitude is as likely as any other.
    fn any_length_ns(&self, draw: &mut Draw) -> Nanos {
        between(MILLISECOND, self.longest_ns, draw)
    }

    /// Draws an optional fault of a kind. One of the kind `command` is an action of the operator,
    /// which has a place of its own.
    pub fn fault(
        &self,
        kind: &FaultEntry,
        place: FaultPlace,
        at: FaultAt,
        draw: &mut Draw,
    ) -> Option<FaultConfig> {
        let mut settings = self.cluster.supported((kind.draw)(draw));
        settings.set_keeps(any_outcome(draw));
        let for_ns = match settings.effect() {
            Effect::Command => return self.action(pick(draw, &self.spec.actions)?, at, draw),
            Effect::Cluster(ClusterEffect::LoseReply) => None,
            _ => Some(self.length_ns(draw)),
        };
        Some(FaultConfig {
            settings,
            place,
            at,
            for_ns,
            draws: None,
            is_optional: true,
            per_month: None,
        })
    }

    fn action(&self, action: &Action, at: FaultAt, draw: &mut Draw) -> Option<FaultConfig> {
        let settings = FaultSettings::of_action(&action.name);
        let place = host(&self.node_of_action(&action.node, draw)?);
        Some(FaultConfig {
            settings,
            place,
            at,
            for_ns: None,
            draws: None,
            is_optional: true,
            per_month: None,
        })
    }

    /// One node for the `node` of an action; `None` if the swarm may hit none of them.
    fn node_of_action(&self, name: &str, draw: &mut Draw) -> Option<String> {
        let is_any = name == RANDOM && !self.spec.has_name(name);
        let mut nodes = if is_any { self.spec.members() } else { self.spec.expand(name) };
        if let Some(targets) = &self.swarm.targets {
            nodes.retain(|node| targets.contains(node));
        }
        pick(draw, &nodes).cloned()
    }

    /// Adds a fault that starts a little after the start or the end of another.
    fn add_fault_nearby(&self, episode: &mut Episode, draw: &mut Draw) {
        let mut edges = episode.edges();
        edges.push(episode.length_ns());
        let edge_ns = pick(draw, &edges).copied().unwrap_or(0);
        let delay_ns =
            if draw.below(2) == 0 { self.length_ns(draw) } else { self.any_length_ns(draw) };
        self.add_fault(episode, edge_ns + delay_ns, draw);
    }

    fn add_fault(&self, episode: &mut Episode, at_ns: Nanos, draw: &mut Draw) {
        let Some(kind) = pick(draw, &self.kinds) else { return };
        let there = match pick(draw, &episode.faults) {
            Some(earlier) if draw.below(SAME_PLACE) == 0 => earlier.place.targets(),
            _ => &[],
        };
        let Some(place) = self.cluster.place(draw, kind, there) else { return };
        if let Some(fault) = self.fault(kind, place, FaultAt::Instant(Time(at_ns)), draw) {
            episode.faults.extend(self.stagger(fault, draw));
        }
    }
}

/// How often a kind is drawn at a random time, compared with the others. Failovers and recoveries
/// lead to the rare steps, so the kinds that cause them come first.
fn weight(kind: &FaultEntry, spec: &ClusterSpec) -> usize {
    let fault = (kind.default)();
    match fault.effect() {
        effect if effect.starts_with_run() => 0,
        Effect::Cluster(ClusterEffect::LoseReply) => 0,
        Effect::Cluster(ClusterEffect::DelayMessage) => usize::from(spec.nodes().count() > 1),
        Effect::Command => (2 * spec.actions.len()).min(8),
        Effect::Crash { closes_connections: true, .. } => 6,
        Effect::Crash { .. } => 3,
        Effect::Pause { .. } | Effect::Preempt { .. } => 2,
        Effect::Link(_) if matches!(fault, FaultSettings::Partition(_)) => 3,
        Effect::SlowServices { .. }
        | Effect::Link(_)
        | Effect::Storage(_)
        | Effect::Terminate { .. }
        | Effect::Clock(_)
        | Effect::Cluster(_) => 1,
    }
}

/// Draws the outcome of a power loss. It is written out, so that it does not depend on the position of
/// the fault, which replays and shrinking change.
fn any_outcome(draw: &mut Draw) -> Keeps {
    Keeps::in_turn(draw.below(u64::MAX))
}

pub fn pick<'a, T>(draw: &mut Draw, all: &'a [T]) -> Option<&'a T> {
    all.get(draw.below(all.len() as u64) as usize)
}

/// Draws whole milliseconds: as likely between 1 and 2 ms as between 100 and 200 ms.
pub fn between(least_ns: Nanos, most_ns: Nanos, draw: &mut Draw) -> Nanos {
    let least = (least_ns / MILLISECOND).max(1);
    let most = (most_ns / MILLISECOND).max(least);
    let from = least << draw.below(u64::from((most / least).ilog2()));
    (from + draw.below(from + 1)).min(most) * MILLISECOND
}

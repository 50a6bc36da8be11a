//! Rates the kinds of fault for a step, and aims a fault at that step: after the episode that led to
//! it, in a replay of its run, or as a trap.

use super::episode::{Episode, Target};
use super::handover::Away;
use super::random::{Tempo, between, pick};
use super::sightings::{Sighting, StepKind};
use aftermath_core::cluster::{OTHERS, STEP_NODE, STEP_PEER};
use aftermath_core::faults::{ClusterEffect, Effect, FaultEntry, FaultSettings, Keeps};
use aftermath_core::seed::Draw;
use aftermath_core::workload::Burst;
use aftermath_judge::plan::swarm::hosts::{end, host};
use aftermath_scenario::config::{FaultAt, FaultConfig, FaultPlace, PointNodes, Swarm};
use aftermath_scenario::values::Time;
use aftermath_systems::protocol::{MILLISECOND, Nanos};
use std::sync::Arc;

/// A window stays open for this part of the swarm's time after its step is due, and at least for
/// `SLACK_MIN_NS`. The timers of a cluster have another phase in each episode.
const SLACK: u64 = 50;
const SLACK_MIN_NS: Nanos = 20 * MILLISECOND;
/// One of so many crashes at a step hits all nodes, if the swarm allows that.
const ON_ALL_NODES: u64 = 3;
/// One of so many crashes at a message between nodes hits the other end.
const ON_PEER: u64 = 4;
/// One of so many traps waits for one node. Any other hits the first node of a role that makes the
/// step, which for many steps is always the leader.
const ON_NAMED_NODE: u64 = 2;
/// One of so many stalls ends in a crash. Meanwhile the other threads have acted on work that the
/// stalled thread has not finished, and the crash keeps it from ever finishing.
const CRASH_IN_STALL: u64 = 2;
/// A rename says that a state is complete, so a recovery trusts it.
const RENAME_WEIGHT: u64 = 16;
/// An empty file is the state that a recovery expects least.
const EMPTY_FILE_WEIGHT: u64 = 16;
/// The change after a rename is often half of a change of several files. Only replays reach it.
const AFTER_RENAME_WEIGHT: u64 = 32;
/// A handover is so many times likelier if its node has been away, and so has had to catch up.
const CATCH_UP_FACTOR: u64 = 4;

/// A [shot](super#words).
#[derive(Clone)]
pub struct Shot {
    pub sighting: Arc<Sighting>,
    pub kind: &'static FaultEntry,
    /// Set if the fault is a handover to these nodes.
    pub away: Option<Away>,
}

impl Shot {
    /// What it tries.
    pub fn target(&self) -> Target {
        let Sighting { class, keeps, after_rename, .. } = &*self.sighting;
        let manner = match &self.away {
            Some(away) if away.node_has_returned => "as a handover after a return at",
            Some(_) => "as a handover at",
            None if after_rename.is_some() => "after",
            None => "at",
        };
        let group =
            format!("{} {keeps:?} {manner} {}", self.kind.name, self.sighting.aimed_class());
        Target { class: class.clone(), group }
    }
}

/// The shots that are worth trying at a step, with their weights. `away` are the nodes that were away
/// then.
pub fn rate(sighting: &Arc<Sighting>, away: Option<Away>, swarm: &Swarm) -> Vec<(Shot, u64)> {
    if swarm.targets.as_ref().is_some_and(|targets| !targets.contains(&sighting.node)) {
        return Vec::new();
    }
    let may_hand_over = swarm.all_at_once
        && swarm.targets.is_none()
        && sighting.kind == StepKind::File
        && sighting.keeps.is_none()
        && sighting.after_rename.is_none();
    let mut rated = Vec::new();
    for kind in swarm.kinds() {
        let shot = Shot { sighting: Arc::clone(sighting), kind, away: None };
        if may_hand_over
            && is_crash(kind)
            && let Some(away) = &away
        {
            let weight = if sighting.is_rename() { RENAME_WEIGHT } else { 1 };
            let factor = if away.node_has_returned { CATCH_UP_FACTOR } else { 1 };
            rated.push((Shot { away: Some(away.clone()), ..shot.clone() }, weight * factor));
        }
        rated.push((shot, weight(kind, sighting)));
    }
    rated.retain(|(_, weight)| *weight > 0);
    rated
}

/// Whether a kind leaves a node what it has synced.
fn is_crash(kind: &FaultEntry) -> bool {
    matches!((kind.default)(), FaultSettings::ProcessCrash(_) | FaultSettings::PowerLoss(_))
}

/// How likely a kind of fault is tried at a sighting; 0 means never. Every kind is listed, so that a
/// new one does not compile until it has a weight.
fn weight(kind: &FaultEntry, sighting: &Sighting) -> u64 {
    use StepKind::{Answer, File, LogLine, Receipt, Send};
    let fault = (kind.default)();
    // A sighting that stands for an outcome, or for the change after a rename, is for one kind only.
    if let Some(keeps) = sighting.keeps {
        let is_power_loss = matches!(fault, FaultSettings::PowerLoss(_));
        return if is_power_loss { weight_of_outcome(keeps, sighting) } else { 0 };
    }
    if sighting.after_rename.is_some() {
        let is_process_crash = matches!(fault, FaultSettings::ProcessCrash(_));
        return if is_process_crash { AFTER_RENAME_WEIGHT } else { 0 };
    }
    match fault {
        // A reply is a promise, and a change of a file may be half of one.
        FaultSettings::ProcessCrash(_) => match sighting.kind {
            File if sighting.leaves_empty_file() => EMPTY_FILE_WEIGHT,
            File => 4,
            Answer | LogLine => 3,
            Send => 2,
            Receipt => 0,
        },
        FaultSettings::PowerLoss(_) => match sighting.kind {
            Answer => 8,
            File => 4,
            Send => 3,
            LogLine => 1,
            Receipt => 0,
        },
        FaultSettings::ThreadStall(_) => match sighting.kind {
            LogLine | File => 3,
            Send | Answer | Receipt => 2,
        },
        FaultSettings::MessageDelay(_) => match sighting.kind {
            Send | Answer if sighting.peer_is_node => 2,
            Send | Answer | Receipt | File | LogLine => 0,
        },
        FaultSettings::Partition(_) => match sighting.kind {
            LogLine => 2,
            Send => 1,
            Answer | Receipt | File => 0,
        },
        // Between two nodes, a lost reply would excuse the next exit of each for the rest of the run.
        FaultSettings::LostReply(_) => match sighting.kind {
            Answer if !sighting.peer_is_node => 1,
            Send | Answer | Receipt | File | LogLine => 0,
        },
        FaultSettings::Pause(_) | FaultSettings::Command(_) => match sighting.kind {
            LogLine => 1,
            Send | Answer | Receipt | File => 0,
        },
        // These kinds are never aimed at a step.
        FaultSettings::MachineLoss(_)
        | FaultSettings::SlowNode(_)
        | FaultSettings::SlowLink(_)
        | FaultSettings::MessageLoss(_)
        | FaultSettings::HeartbeatLoss(_)
        | FaultSettings::ConnectionReset(_)
        | FaultSettings::Duplicate(_)
        | FaultSettings::Reorder(_)
        | FaultSettings::Redelivery(_)
        | FaultSettings::StorageSlow(_)
        | FaultSettings::StorageRefuse(_)
        | FaultSettings::StorageLose(_)
        | FaultSettings::StorageTear(_)
        | FaultSettings::ProcessStop(_)
        | FaultSettings::ClockOffset(_)
        | FaultSettings::ClockJump(_)
        | FaultSettings::ClockDrift(_)
        | FaultSettings::StorageFull(_)
        | FaultSettings::FileCorrupt(_)
        | FaultSettings::FileTruncate(_)
        | FaultSettings::PartitionBridge(_)
        | FaultSettings::PartitionRing(_)
        | FaultSettings::LateStart(_)
        | FaultSettings::Preemption(_)
        | FaultSettings::LostRequest(_)
        | FaultSettings::ErrorReply(_)
        | FaultSettings::Overlap(_)
        | FaultSettings::ClientVanish(_) => 0,
    }
}

fn weight_of_outcome(keeps: Keeps, sighting: &Sighting) -> u64 {
    match keeps {
        Keeps::Names if sighting.is_rename() => RENAME_WEIGHT,
        Keeps::Torn => 8,
        Keeps::Names | Keeps::Pages | Keeps::Synced | Keeps::Everything => 1,
    }
}

/// The part of an episode that led to a step, with a fault at that step. It is `None` if the kind has
/// no target there.
pub fn add(base: &Episode, shot: &Shot, tempo: &Tempo, draw: &mut Draw) -> Option<Episode> {
    let sighting = &*shot.sighting;
    let faults = faults_at(trigger(shot, tempo.swarm), shot, tempo, draw)?;
    let mut episode = base.until(sighting.at_ns);
    if episode.bursts.is_empty() {
        episode.bursts.extend(burst_around(sighting, tempo, draw));
    }
    episode.faults.extend(faults);
    episode.aim = Some(shot.target());
    Some(episode)
}

/// The faults of a trap with this window. It is `None` if the kind has no target there.
pub fn trap(
    [from_ns, until_ns]: [Nanos; 2],
    shot: &Shot,
    follows_restart: bool,
    tempo: &Tempo,
    draw: &mut Draw,
) -> Option<Episode> {
    let sighting = &*shot.sighting;
    // Another node may restart in this run.
    let is_named =
        tempo.swarm.targets.is_some() || (!follows_restart && draw.below(ON_NAMED_NODE) == 0);
    let nodes = if is_named { &sighting.node } else { &sighting.role };
    // A rare step may come only once.
    let nth = if draw.below(2) == 0 { 1 } else { sighting.nth };
    let at = FaultAt::Step {
        step: sighting.step.clone(),
        node: PointNodes(vec![end(nodes)]),
        nth: Some(nth),
        during: Some([Time(from_ns), Time(until_ns)]),
    };
    let faults = faults_at(at, shot, tempo, draw)?;
    Some(Episode { faults, bursts: Vec::new(), aim: Some(shot.target()) })
}

/// A fault at the very point of a sighting, for a replay of the run in which its episode started at
/// `episode_start_ns`. It is `None` if the kind has no target there.
pub fn at_same_point(
    episode_start_ns: Nanos,
    shot: &Shot,
    tempo: &Tempo,
    draw: &mut Draw,
) -> Option<Episode> {
    let sighting = &*shot.sighting;
    let window = window_of_replay(episode_start_ns, sighting, tempo.swarm)?;
    let at = FaultAt::Step {
        step: sighting.step.clone(),
        node: PointNodes(vec![end(&sighting.node)]),
        nth: Some(sighting.nth),
        during: Some(window.map(Time)),
    };
    let faults = faults_at(at, shot, tempo, draw)?;
    Some(Episode { faults, bursts: Vec::new(), aim: Some(shot.target()) })
}

/// When a replay waits for the point of a sighting. It is `None` outside the time for faults.
pub fn window_of_replay(
    episode_start_ns: Nanos,
    sighting: &Sighting,
    swarm: &Swarm,
) -> Option<[Nanos; 2]> {
    let span = swarm.span();
    let from_ns = episode_start_ns + sighting.from_ns;
    let at_ns = episode_start_ns + sighting.at_ns;
    // A run that charges CPU time does not repeat exactly.
    let until_ns = (at_ns + slack_ns(swarm)).min(span.end - 1) / MILLISECOND * MILLISECOND;
    (from_ns >= span.start && until_ns > at_ns).then_some([from_ns, until_ns])
}

/// A fault at a step, and the faults that follow it at once.
fn faults_at(at: FaultAt, shot: &Shot, tempo: &Tempo, draw: &mut Draw) -> Option<Vec<FaultConfig>> {
    let Shot { sighting, kind, away } = shot;
    let place = place(sighting, kind, tempo, draw)?;
    let mut fault = tempo.fault(kind, place, at, draw)?;
    if fault.settings.effect() == Effect::Command && !is_on_named_node(&fault, tempo) {
        // No fault at a step can wait for the leader probes.
        return None;
    }
    match sighting.keeps {
        Some(keeps) => fault.settings.set_keeps(keeps),
        // A promise is broken most surely if nothing unsynced survives.
        None if sighting.kind != StepKind::File => fault.settings.set_keeps(Keeps::Synced),
        None => {}
    }
    // The step makes the fault dangerous, not its length, so the shorter of two lengths will do.
    fault.for_ns = fault.for_ns.map(|for_ns| for_ns.min(tempo.length_ns(draw)));
    if let Some(away) = away {
        return Some(away.hand_over(fault, &sighting.node, tempo));
    }
    let mut crash = None;
    if fault.settings.effect() == Effect::Cluster(ClusterEffect::StallThread) {
        let stall_ns = fault.for_ns.unwrap_or(0).max(2 * MILLISECOND);
        fault.for_ns = Some(stall_ns);
        if draw.below(CRASH_IN_STALL) == 0 {
            crash = crash_during(stall_ns, tempo, draw);
        }
    }
    let mut faults = tempo.stagger(fault, draw);
    faults.extend(crash);
    let has_room = faults.len() < tempo.swarm.most as usize;
    if has_room && matches!(sighting.keeps, Some(Keeps::Torn | Keeps::Pages)) {
        faults.extend(crash_after_recovery(&faults, tempo, draw));
    }
    Some(faults)
}

/// Sometimes draws a burst that is under way at the step, so that the fault meets work in flight.
fn burst_around(sighting: &Sighting, tempo: &Tempo, draw: &mut Draw) -> Option<Burst> {
    let burst = tempo.burst(draw)?;
    let lead_ns = between(MILLISECOND, burst.for_ns, draw);
    let at_ns = sighting.at_ns.saturating_sub(lead_ns) / MILLISECOND * MILLISECOND;
    Some(Burst { at_ns, ..burst })
}

/// Waits for the step from the same edge of the episode, and half as long again as it took.
fn trigger(shot: &Shot, swarm: &Swarm) -> FaultAt {
    let sighting = &*shot.sighting;
    let Sighting { from_ns, at_ns, .. } = *sighting;
    let span = swarm.span();
    let until_ns = (at_ns + (at_ns - from_ns) / 2 + slack_ns(swarm)).next_multiple_of(MILLISECOND);
    let latest_ns = (span.end - span.start).saturating_sub(MILLISECOND);
    // Other nodes of the role may be none of the swarm's targets, and a handover names its nodes.
    let is_named = swarm.targets.is_some() || shot.away.is_some();
    let nodes = if is_named { &sighting.node } else { &sighting.role };
    FaultAt::Step {
        step: sighting.step.clone(),
        node: PointNodes(vec![end(nodes)]),
        nth: Some(sighting.nth),
        during: Some([Time(from_ns), Time(until_ns.min(latest_ns).max(from_ns + MILLISECOND))]),
    }
}

fn slack_ns(swarm: &Swarm) -> Nanos {
    let span = swarm.span();
    SLACK_MIN_NS.max((span.end - span.start) / SLACK)
}

fn place(
    sighting: &Sighting,
    kind: &FaultEntry,
    tempo: &Tempo,
    draw: &mut Draw,
) -> Option<FaultPlace> {
    let may_hit_others = tempo.swarm.targets.is_none();
    match (kind.default)().effect() {
        Effect::Link(_) => {
            let has_others = may_hit_others && tempo.spec.nodes().count() > 1;
            has_others.then(|| FaultPlace::BothWays { between: [end(STEP_NODE), end(OTHERS)] })
        }
        Effect::Crash { .. } if tempo.swarm.all_at_once && draw.below(ON_ALL_NODES) == 0 => {
            Some(tempo.cluster.all_nodes())
        }
        Effect::Crash { .. }
            if may_hit_others && sighting.peer_is_node && draw.below(ON_PEER) == 0 =>
        {
            Some(host(STEP_PEER))
        }
        Effect::Crash { .. }
        | Effect::Pause { .. }
        | Effect::SlowServices { .. }
        | Effect::Storage(_)
        | Effect::Terminate { .. }
        | Effect::Command
        | Effect::Clock(_)
        | Effect::Cluster(_)
        | Effect::Preempt { .. } => Some(host(STEP_NODE)),
    }
}

fn is_on_named_node(fault: &FaultConfig, tempo: &Tempo) -> bool {
    fault.place.targets().iter().all(|target| tempo.spec.has_name(&target.operator))
}

/// A crash of the node whose thread is stalled.
fn crash_during(stall_ns: Nanos, tempo: &Tempo, draw: &mut Draw) -> Option<FaultConfig> {
    crash_after(between(stall_ns / 2, stall_ns - MILLISECOND, draw), tempo, draw)
}

/// A second crash once a node has recovered from these faults and has served again. A recovery that
/// mends a torn file badly does harm only to later writes, and only the next recovery shows that.
fn crash_after_recovery(
    faults: &[FaultConfig],
    tempo: &Tempo,
    draw: &mut Draw,
) -> Option<FaultConfig> {
    let down_ns = faults.iter().filter_map(|fault| fault.for_ns).max()?;
    crash_after((down_ns + tempo.settle_ns).next_multiple_of(MILLISECOND), tempo, draw)
}

/// A crash or a power loss of the step's node, if this run has such a kind.
fn crash_after(after_ns: Nanos, tempo: &Tempo, draw: &mut Draw) -> Option<FaultConfig> {
    let kind = *pick(draw, &tempo.kinds_where(is_crash))?;
    tempo.fault(kind, host(STEP_NODE), FaultAt::After { after: Time(after_ns) }, draw)
}

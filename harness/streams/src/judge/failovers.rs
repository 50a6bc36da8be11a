//! Lists each loss of a leader. For each one the judge asks the strategy for its claim.
//!
//! A fault that kills a leader always counts. A pause, a partition or lost heartbeats count only if
//! a standby takes over while the old leader is still alive, once for each such take-over. A mere
//! suspicion does not count.

use crate::judge::impact::FaultFacts;
use crate::plan::reach;
use crate::world::machine::{FaultHit, Mark};
use crate::world::run::RunLog;
use aftermath_core::sorting::sort_by_key;
use aftermath_systems::plan::RegionPlan;
use aftermath_systems::protocol::{InstanceId, Nanos, NodeId};
use std::collections::BTreeMap;

#[derive(Clone, Copy, Debug)]
pub struct Failover {
    /// Number of the fault that caused it.
    pub fault: usize,
    /// The machine that was killed, or that took over.
    pub node: NodeId,
    pub instance: InstanceId,
    /// When, ns: the fault, or the take-over.
    pub at: Nanos,
    /// Until when the pair of the instance was incomplete, ns.
    pub repaired: Nanos,
    /// When the machine was up again and the fault over, if ever, ns.
    pub back: Option<Nanos>,
    /// Whether a process was killed.
    pub killed: bool,
    /// Whether a killed process had been dead already.
    pub already_down: bool,
}

impl Failover {
    /// Whether the successor of a killed leader took over while a fault or a queue held up tuples
    /// of that leader. `hit`: the kill.
    pub fn is_overtaken(&self, run: &RunLog, hit: &FaultHit) -> bool {
        let successor = run.mark_after(self.instance, "took-over", hit.at);
        successor.is_some_and(|at| at < hit.items_leave_until)
    }
}

/// When the replicas of each instance reached a point, by time.
struct Reached(BTreeMap<InstanceId, Vec<(Nanos, NodeId)>>);

impl Reached {
    /// A coordinator's own marks are about the coordinator, so they do not count for its region.
    fn of(run: &RunLog, point: &str) -> Reached {
        let mut reached: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (index, node) in run.nodes.iter().enumerate() {
            let id = NodeId(index as u16);
            let marks = node.log.marks.iter().filter(|mark| mark.name == point);
            let times = marks.map(|mark| (mark.at, id));
            reached.entry(run.plan.systems.node(id).instance).or_default().extend(times);
        }
        reached.values_mut().for_each(|times| times.sort_unstable());
        Reached(reached)
    }

    /// The last time before `by`.
    fn last_before(&self, instance: InstanceId, by: (Nanos, NodeId)) -> Option<(Nanos, NodeId)> {
        let times = self.0.get(&instance)?;
        times[..times.partition_point(|time| *time < by)].last().copied()
    }

    /// The first time after `from`, ns; the largest number if there is none.
    fn first_after(&self, instance: InstanceId, from: Nanos) -> Nanos {
        let times = self.0.get(&instance).map_or(&[][..], |times| &times[..]);
        let next = times.get(times.partition_point(|(at, _)| *at <= from));
        next.map_or(Nanos::MAX, |(at, _)| *at)
    }
}

/// All failovers of a run, by time.
pub fn failovers(run: &RunLog, faults: &[FaultFacts]) -> Vec<Failover> {
    let complete = Reached::of(run, "pair-complete");
    let kills = faults.iter().filter(|fault| fault.kind.kills()).map(|fault| {
        let node = fault.node;
        let hit = fault.hit;
        let instance = run.plan.systems.node(node).instance;
        Failover {
            fault: hit.fault,
            node,
            instance,
            at: hit.at,
            repaired: hit.healed.map_or(Nanos::MAX, |back| {
                let heard = complete.first_after(instance, before_first_message(run, node, back));
                heard.min(stands_by(run, node, back))
            }),
            back: hit.healed,
            killed: true,
            already_down: hit.already_down,
        }
    });
    let mut failovers: Vec<Failover> = kills.collect();
    failovers.extend(of_living_leaders(run, faults, &complete));
    sort_by_key(&mut failovers, |failover| (failover.at, failover.fault, failover.node));
    failovers
}

/// The take-overs from leaders that were still alive.
fn of_living_leaders(run: &RunLog, faults: &[FaultFacts], complete: &Reached) -> Vec<Failover> {
    let harmless: Vec<_> = faults.iter().filter(|fault| !fault.kind.kills()).collect();
    if harmless.is_empty() {
        return Vec::new();
    }
    let take_overs = Reached::of(run, "took-over");
    let mut found = Vec::new();
    for (at, node) in take_overs.0.values().flatten().copied() {
        let instance = run.plan.systems.node(node).instance;
        let before = take_overs.last_before(instance, (at, node));
        // The latest fault that had begun is the cause. A storage fault silences no machine, so it
        // is the cause only if there was no other fault, or if a savepoint has failed.
        let begun = || harmless.iter().rev().filter(|fault| fault.hit.at < at);
        let killed = || faults.iter().any(|fault| fault.hit.at <= at && fault.kind.kills());
        let has = |name| region_has_marked(run, (at, node), before, &[name]);
        let is_of_storage = || !killed() || (has("savepoint") && has("checkpoint-aborted"));
        let fault = if let Some(fault) = begun().find(|fault| !fault.kind.is_of_storage()) {
            fault
        } else if let Some(fault) = begun().next()
            && is_of_storage()
        {
            fault
        } else {
            continue;
        };
        if answers_a_kill(run, faults, (at, node), before) || is_planned(run, (at, node), before) {
            continue;
        }
        found.push(Failover {
            fault: fault.hit.fault,
            node,
            instance,
            at,
            repaired: repaired(run, (at, node), before, complete),
            back: fault.hit.healed.map(|healed| healed.max(at)),
            killed: false,
            already_down: false,
        });
    }
    found
}

/// When a restarted coordinator's machine completed its pair, ns. It learns that from the lease,
/// which may answer sooner than any message.
fn stands_by(run: &RunLog, node: NodeId, back: Nanos) -> Nanos {
    let systems = &run.plan.systems;
    let instance = systems.node(node).instance;
    let coordinates = systems.region_of(node).is_some_and(|region| region.coordinator == instance);
    if !coordinates {
        return Nanos::MAX;
    }
    let mut marks = run.nodes[node.index()].log.marks.iter();
    let own = marks.find(|mark| mark.at > back && mark.name == "pair-complete");
    own.map_or(Nanos::MAX, |mark| mark.at)
}

/// Just before the first message of a restarted machine can arrive, ns: its process has started and
/// the fastest link is crossed. Messages that arrive earlier are from before the crash.
fn before_first_message(run: &RunLog, node: NodeId, back: Nanos) -> Nanos {
    let mut started = run.nodes[node.index()].log.activations.iter();
    let Some(started) = started.find(|at| **at >= back) else { return Nanos::MAX };
    started.saturating_add(run.plan.shortest_latency_ns()).saturating_sub(1)
}

/// The end of the time without a complete pair after a take-over by `node` at `at`, ns. A region
/// takes over together when all members have restored: the replaced machine may have joined by
/// then, and a member that led before still has its spare.
fn repaired(
    run: &RunLog,
    (at, node): (Nanos, NodeId),
    before: Option<(Nanos, NodeId)>,
    complete: &Reached,
) -> Nanos {
    let systems = &run.plan.systems;
    let instance = systems.node(node).instance;
    let Some(region) = systems.region_of(node) else {
        // A hello that has waited for the new leader is answered in the instant of its take-over.
        let marks = run.nodes[node.index()].log.marks_within(at, at).iter();
        let mut since = marks.map(|mark| mark.name).skip_while(|name| *name != "took-over");
        let at_once = since.any(|name| name == "pair-complete");
        return if at_once { at } else { complete.first_after(instance, at) };
    };
    let led = before.map_or(systems.instance(instance).replicas[0], |(_, node)| node);
    if led == node {
        return at;
    }
    // A coordinator that is new or back sets its region back without a suspicion. Another failure
    // may have come before the members took over; the replaced machine may have joined before that.
    let begins = |since| {
        let marks = coordinated(run, region, since, at);
        let begins = marks.filter(|mark| ["suspected", "elected", "restart"].contains(&mark.name));
        begins.map(|mark| mark.at)
    };
    // A leader that stood still may have obeyed an old command to take over since then.
    let begun = begins(before).min().or_else(|| begins(None).max());
    complete.first_after(instance, begun.unwrap_or(at)).max(at)
}

/// What the coordinators of a region have marked between two take-overs.
fn coordinated<'a>(
    run: &'a RunLog,
    region: &RegionPlan,
    before: Option<(Nanos, NodeId)>,
    at: Nanos,
) -> impl Iterator<Item = &'a Mark> {
    let coordinators = &run.plan.systems.instance(region.coordinator).replicas;
    let since = before.map_or(0, |(at, _)| at);
    coordinators.iter().flat_map(move |node| run.nodes[node.index()].log.marks_within(since, at))
}

/// Whether a coordinator of the node's region marked one of these points between two take-overs.
fn region_has_marked(
    run: &RunLog,
    (at, node): (Nanos, NodeId),
    before: Option<(Nanos, NodeId)>,
    names: &[&str],
) -> bool {
    let Some(region) = run.plan.systems.region_of(node) else { return false };
    coordinated(run, region, before, at).any(|mark| names.contains(&mark.name))
}

/// Whether a region restarted after a savepoint, and for no other reason.
fn is_planned(run: &RunLog, take_over: (Nanos, NodeId), before: Option<(Nanos, NodeId)>) -> bool {
    let has = |names: &[&str]| region_has_marked(run, take_over, before, names);
    has(&["savepoint"]) && !has(&["suspected", "elected", "checkpoint-aborted"])
}

/// Whether the failure of `failed` rolls back `node` as well.
fn rolls_back(run: &RunLog, failed: NodeId, node: NodeId) -> bool {
    let systems = &run.plan.systems;
    let region = reach::region(systems, node).map(|region| region.coordinator);
    let theirs = reach::region(systems, failed).map(|region| region.coordinator);
    if region.is_none() || region != theirs {
        return false;
    }
    // The failure of a coordinator or of a sink concerns all tasks.
    let failed = systems.node(failed).instance;
    let is_task = systems.instance(failed).region.is_some();
    let is_partial = is_task
        && run
            .plan
            .strategy(systems.instance(failed).operator)
            .built_in()
            .restarts_pipelined_regions()
            == Some(true);
    !is_partial || systems.pipelined_region(failed).contains(&systems.node(node).instance)
}

/// Whether a take-over is the first of its instance after the leader, or a machine with which it is
/// rolled back, was killed. A take-over at the instant of a fault came before it, see
/// [`RunLog::mark_after`].
fn answers_a_kill(
    run: &RunLog,
    faults: &[FaultFacts],
    (at, node): (Nanos, NodeId),
    before: Option<(Nanos, NodeId)>,
) -> bool {
    let systems = &run.plan.systems;
    let instance = systems.node(node).instance;
    let concerns =
        |other: NodeId| systems.node(other).instance == instance || rolls_back(run, other, node);
    faults.iter().any(|fault| {
        let kills = fault.kind.kills() && fault.hit.was_primary && fault.hit.at < at;
        kills && concerns(fault.node) && before.is_none_or(|(last, _)| last <= fault.hit.at)
    })
}

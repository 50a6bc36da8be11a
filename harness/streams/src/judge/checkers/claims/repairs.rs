//! What earlier failovers mean for a later one: a strategy promises less while its own pair, or a
//! neighbour, is under repair.
//!
//! Of all earlier failovers of an instance only the latest end of a repair matters, so the time of
//! the judge grows with their number and not with its square.

use super::Comparison;
use crate::judge::failovers::Failover;
use crate::judge::impact::FaultFacts;
use crate::plan::PlannedPlace;
use crate::plan::reach::{self, span_ns, undisturbed};
use aftermath_core::faults::{Effect, LinkEffect};
use aftermath_systems::claim::{Answer, FaultKind, UnderRepair};
use aftermath_systems::plan::{ChannelPlan, Plan, RegionPlan};
use aftermath_systems::protocol::{InstanceId, Nanos, NodeId, OperatorId};
use std::collections::BTreeMap;

/// The repairs of each instance so far, apart for killed leaders and for living ones.
#[derive(Default)]
pub(super) struct Repairs(BTreeMap<(InstanceId, bool), Repair>);

#[derive(Default)]
struct Repair {
    /// The first failover, ns.
    since: Nanos,
    /// When the pair was complete again, ns.
    complete: Nanos,
    /// When the neighbours will no longer ask for tuples from before the failover, ns.
    over: Nanos,
}

impl Repairs {
    pub(super) fn add(&mut self, case: &Comparison, failover: &Failover) {
        if failover.already_down {
            return;
        }
        // A neighbour's repair is over for an instance when it asks only for tuples from after the
        // neighbour's failure: both have recovered, and saved or acknowledged anew.
        let recovered = match case.recovery(failover.fault) {
            Some(recovery) => recovery.recovered_at.unwrap_or(Nanos::MAX),
            None => failover.at,
        };
        let over = saved_anew(case, failover, failover.repaired.max(recovered));
        let over = heard_by(case, failover, over);
        let fresh = Repair { since: failover.at, ..Repair::default() };
        let repair = self.0.entry((failover.instance, failover.killed)).or_insert(fresh);
        repair.complete = repair.complete.max(failover.repaired);
        repair.over = repair.over.max(over);
    }

    /// Whether an operator upstream recovered at about the same time and may have sent outputs
    /// again. A strategy does that if it replays inputs or leaves no gap. All failovers of the run
    /// must have been added.
    pub(super) fn upstream_repeats(
        &self,
        case: &Comparison,
        failover: &Failover,
        operator: OperatorId,
    ) -> bool {
        let plan = &case.run.plan;
        let systems = &case.run.plan.systems;
        let Some(own) = self.0.get(&(failover.instance, failover.killed)) else { return false };
        let feeds = |instance: InstanceId| {
            let theirs = region_of(systems, instance)
                .map_or(std::slice::from_ref(&instance), |region| &region.instances);
            let mine = &systems.operator(operator).instances;
            systems.channels.iter().any(|c| theirs.contains(&c.from) && mine.contains(&c.to))
        };
        let repeats = |instance: InstanceId| {
            // A coordinator stands for the operators of its region.
            let instance = region_of(systems, instance).map_or(instance, |r| r.instances[0]);
            let upstream = systems.instance(instance).operator;
            let claim = plan.claim(upstream, &undisturbed(systems, upstream));
            let is_task = systems.operator(upstream).operator().is_some();
            (is_task && plan.strategy(upstream).input_demand().retain)
                || matches!(claim, Answer::Claim(claim) if !claim.delivery.gap)
        };
        self.0.iter().any(|((instance, _), other)| {
            let together = own.since <= other.over && other.since <= own.over;
            together && feeds(*instance) && repeats(*instance)
        })
    }

    /// What is under repair around an operator at a failover that follows all that were added.
    pub(super) fn at(
        &self,
        case: &Comparison,
        failover: &Failover,
        operator: OperatorId,
    ) -> UnderRepair {
        let plan = &case.run.plan;
        let systems = &case.run.plan.systems;
        let region = region_of(systems, failover.instance);
        // A region is set back as a whole, and so all instances of its operators.
        let mine = match region {
            Some(_) => &systems.operator(operator).instances[..],
            None => &[failover.instance][..],
        };
        let connected = |from: &[InstanceId], to: &[InstanceId]| {
            let joins = |c: &ChannelPlan| from.contains(&c.from) && to.contains(&c.to);
            systems.channels.iter().any(joins)
        };
        let mut found = UnderRepair::default();
        for ((instance, killed), repair) in &self.0 {
            let theirs = region_of(systems, *instance);
            // All of a region take over together: one is no repair of another.
            let same = theirs.map(|it| it.coordinator) == region.map(|it| it.coordinator);
            if !failover.killed && !killed && region.is_some() && same {
                continue;
            }
            // After a failure of one member, the whole region asks its neighbours again.
            let members = match theirs {
                Some(theirs) if !same => &theirs.instances[..],
                _ => std::slice::from_ref(instance),
            };
            let forgets = !plan.strategy(systems.instance(*instance).operator).log_survives();
            found.own_pair |= *instance == failover.instance && repair.complete > failover.at;
            found.upstream_forgot |= forgets && connected(members, mine);
            if repair.over > failover.at {
                found.upstream |= forgets && connected(members, mine);
                found.downstream |= connected(mine, members);
            }
        }
        found
    }
}

/// The region that is rolled back when an instance fails: also that of a coordinator, or of the
/// writers of a sink that commits.
fn region_of(systems: &Plan, instance: InstanceId) -> Option<&RegionPlan> {
    reach::region(systems, systems.instance(instance).replicas[0])
}

/// When the messages have arrived that the receivers of a failed instance sent until `sent`, ns.
/// Only their trims tell a successor without the log which of its outputs are obsolete.
fn heard_by(case: &Comparison, failover: &Failover, sent: Nanos) -> Nanos {
    let plan = &case.run.plan;
    let systems = &case.run.plan.systems;
    let instance = systems.instance(failover.instance);
    if plan.strategy(instance.operator).log_survives() {
        return sent;
    }
    let is_from_receiver = |(from, to): &(NodeId, NodeId)| {
        let mut receivers = instance.outputs.iter().map(|channel| systems.channel(*channel).to);
        instance.replicas.contains(to) && receivers.any(|it| it == systems.node(*from).instance)
    };
    case.faults.iter().fold(sent, |heard, fault| {
        let planned = &plan.faults[fault.hit.fault];
        let hit = fault.hit;
        let (PlannedPlace::Links { pairs, .. }, Effect::Link(effect)) =
            (&planned.place, planned.effect)
        else {
            return heard;
        };
        let healed = hit.healed.unwrap_or(Nanos::MAX);
        let overlaps = hit.at <= heard && healed >= failover.at;
        if !overlaps || hit.touched.messages == 0 || !pairs.iter().any(is_from_receiver) {
            return heard;
        }
        heard.max(match effect {
            LinkEffect::Slow { .. } | LinkEffect::Delay { .. } => {
                heard.min(healed).saturating_add(planned.late_ns())
            }
            LinkEffect::Cut | LinkEffect::Hold | LinkEffect::Lose { .. } => {
                healed.saturating_add(plan.retransmit_ns + plan.longest_latency_ns())
            }
            LinkEffect::LoseHeartbeats { .. }
            | LinkEffect::Copy { .. }
            | LinkEffect::Again { .. }
            | LinkEffect::Reset { .. }
            | LinkEffect::Vanish => heard,
        })
    })
}

/// When all machines have saved or acknowledged anew the tuples that came until `from`, ns: two
/// intervals and saves later, counted from the end of every fault that made saves fail meanwhile,
/// or kept the checkpoints of a receiver from its standby.
fn saved_anew(case: &Comparison, failover: &Failover, from: Nanos) -> Nanos {
    let plan = &case.run.plan;
    let systems = &case.run.plan.systems;
    let cycles = systems.settings.interval.saturating_add(plan.longest_save_ns());
    let cycles = cycles.saturating_mul(2).saturating_add(span_ns(systems));
    let outputs = &systems.instance(failover.instance).outputs;
    let is_saving_receiver = |node: &NodeId| {
        let instance = systems.node(*node).instance;
        systems.instance(instance).replicas.len() > 1
            && plan.strategy(systems.instance(instance).operator).trims_follow_saves()
            && systems.region_of(*node).is_none()
            && outputs.iter().any(|channel| systems.channel(*channel).to == instance)
    };
    let are_a_pair = |(one, other): &(NodeId, NodeId)| {
        systems.node(*one).instance == systems.node(*other).instance && is_saving_receiver(one)
    };
    let stops_saves = |fault: &&FaultFacts| match &plan.faults[fault.hit.fault].place {
        PlannedPlace::Links { pairs, .. } => {
            fault.hit.touched.messages > 0 && pairs.iter().any(are_a_pair)
        }
        PlannedPlace::Node { .. } => {
            fault.hit.saves.refused > 0
                || (fault.kind == FaultKind::Pause && is_saving_receiver(&fault.node))
        }
    };
    let stopping = case.faults.iter().filter(stops_saves).map(|fault| fault.hit);
    stopping.fold(from.saturating_add(cycles), |over, hit| match hit.healed {
        _ if hit.at > over => over,
        Some(healed) => over.max(healed.saturating_add(cycles)),
        None => Nanos::MAX,
    })
}

//! Predicts whether a strategy claims anything for a schedule.
//!
//! A fault causes a *failover* if it kills, or if it suppresses heartbeats or stops a machine for
//! longer than detection takes. For each failover the strategy itself is asked for its claim, in
//! the situation in which the failover would happen.
//!
//! Unless failures may overlap, a failover begins only after recovery from the previous one:
//! detection, redirect, restore, two intervals and slack. In the same instance or region it also
//! waits until the pair is complete again. Other faults may overlap anything, as far as the claim
//! allows.
//!
//! The prediction is generous and not exact: a queue may turn out longer than expected, and the run
//! may not be covered after all. The judge looks at the faults as they really happened.

use crate::plan::reach::{
    self, arbitrary, depends_on_arrival, ends, operators_hit, region, span_ns, undisturbed,
};
use crate::plan::{PlannedFault, PlannedPlace, RunPlan, at_instant, transfer};
use aftermath_core::faults::{Effect, LinkEffect};
use aftermath_core::sorting::sort;
use aftermath_scenario::config::{FaultAt, FaultConfig};
use aftermath_systems::claim::{Answer, FaultKind, Situation, UnderRepair};
use aftermath_systems::protocol::{InstanceId, Nanos, NodeId, OperatorId};

/// The schedule so far.
pub struct Promised<'p> {
    plan: &'p RunPlan,
    /// Whether failovers may overlap where the strategies claim something for it.
    overlap: bool,
    faults: Vec<PlannedFault>,
    failovers: Vec<Failover>,
    /// A generous bound on the time of one recovery, ns.
    pub settle_ns: Nanos,
}

#[derive(Clone, PartialEq, Eq)]
struct Failover {
    kind: FaultKind,
    kills: bool,
    instance: InstanceId,
    /// The first and the last instant at which the failover may happen, ns.
    at: Nanos,
    over: Nanos,
    /// When the pair is complete again, ns.
    repaired: Nanos,
    trouble: Trouble,
}

/// Other failures at the time of a failover, as claims distinguish them.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct Trouble {
    under_repair: UnderRepair,
    overtaken: bool,
    spare_lost: bool,
}

impl Trouble {
    fn join(self, other: Trouble) -> Trouble {
        let a = self.under_repair;
        let b = other.under_repair;
        Trouble {
            under_repair: UnderRepair {
                own_pair: a.own_pair || b.own_pair,
                upstream: a.upstream || b.upstream,
                upstream_forgot: a.upstream_forgot || b.upstream_forgot,
                upstream_repeats: a.upstream_repeats || b.upstream_repeats,
                downstream: a.downstream || b.downstream,
            },
            overtaken: self.overtaken || other.overtaken,
            spare_lost: self.spare_lost || other.spare_lost,
        }
    }
}

impl<'p> Promised<'p> {
    pub fn new(plan: &'p RunPlan, overlap: bool) -> Promised<'p> {
        let settings = &plan.systems.settings;
        // The largest state has an entry for each input.
        let entries = plan.systems.workload.inputs.len() as u64;
        let fixed = plan.systems.operators.iter().map(|it| it.state_bytes).max().unwrap_or(0);
        let state = entries.saturating_mul(settings.entry_bytes).saturating_add(fixed);
        let restore = plan.storage.latency.ns() + transfer(state, plan.storage.restore_bytes_per_s);
        let slack = 10 * plan.longest_latency_ns() + plan.retransmit_ns + span_ns(&plan.systems);
        let settle_ns = settings.first_suspect_after()
            + settings.redirect
            + restore
            + 2 * (settings.interval + plan.storage.latency.ns())
            + slack;
        Promised { plan, overlap, faults: Vec::new(), failovers: Vec::new(), settle_ns }
    }

    /// Adds a fault if the strategies claim something for the schedule with it. Returns whether it
    /// did.
    pub fn admits(&mut self, fault: &FaultConfig) -> bool {
        let FaultAt::Instant(at) = fault.at else { return false };
        let planned = at_instant(&self.plan.systems, fault, at.ns());
        let failover = |fault: &PlannedFault| {
            let mut failovers = self.failovers(fault);
            // A fault on links may also delay messages of the leader that is replaced.
            if let PlannedPlace::Links { .. } = fault.place {
                let touch =
                    |failover: &mut Failover| failover.trouble = self.touch(fault, failover);
                failovers.iter_mut().for_each(touch);
            }
            failovers
        };
        let mut fresh: Vec<Failover> = planned.iter().flat_map(failover).collect();
        let spoils = |fault: &PlannedFault| {
            !fault.kind.kills()
                && self.ends(fault).into_iter().any(|end| arbitrary(&self.plan.systems, end))
        };
        let apart = |(number, a): (usize, &Failover)| {
            let others = fresh[..number].iter().chain(&self.failovers);
            others.into_iter().all(|b| self.apart(a, b))
        };
        if planned.iter().any(spoils)
            || planned.iter().any(|fault| self.spoils_storage(fault))
            || !(self.overlap || fresh.iter().enumerate().all(apart))
        {
            return false;
        }
        let mut known = self.failovers.clone();
        for failover in &mut fresh {
            let touched = self.faults.iter().map(|fault| self.touch(fault, failover));
            failover.trouble = touched.fold(failover.trouble, Trouble::join);
            for other in &mut known {
                if other.at < failover.at {
                    failover.trouble = failover.trouble.join(self.repair(other, failover));
                } else {
                    other.trouble = other.trouble.join(self.repair(failover, other));
                }
            }
        }
        for other in &mut known {
            let touched = planned.iter().map(|fault| self.touch(fault, other));
            other.trouble = touched.fold(other.trouble, Trouble::join);
        }
        known.extend(fresh);
        let asked = |failover: &Failover| {
            let same = |old: &Failover| old == failover;
            self.failovers.iter().any(same) || self.is_covered(failover)
        };
        if !known.iter().all(asked) {
            return false;
        }
        self.failovers = known;
        self.faults.extend(planned);
        true
    }

    /// The failovers that a fault may cause.
    fn failovers(&self, fault: &PlannedFault) -> Vec<Failover> {
        let settings = &self.plan.systems.settings;
        let end = fault.for_ns.map_or(Nanos::MAX, |length| fault.at.saturating_add(length));
        // The last heartbeat may be one period old when the fault begins.
        let least = settings.suspect_after().saturating_sub(settings.heartbeat_every);
        let long = end.saturating_sub(fault.at) >= least;
        let waits = end.saturating_add(settings.first_suspect_after());
        let over = match fault.effect {
            Effect::Crash { .. } => fault.at,
            Effect::Pause { .. } if long => waits,
            // A reset connection looks like a crash at once.
            Effect::Link(LinkEffect::Reset { told: true, .. }) => waits,
            Effect::Link(effect) if late(effect).is_some_and(|late| late >= least) => {
                waits.saturating_add(late(effect).unwrap_or(0))
            }
            Effect::Link(effect) if long && suppresses_heartbeats(effect) => waits,
            Effect::Pause { .. }
            | Effect::Link(_)
            | Effect::SlowServices { .. }
            | Effect::Storage(_)
            | Effect::Terminate { .. }
            | Effect::Command
            | Effect::Preempt { .. }
            | Effect::Clock(_)
            | Effect::Cluster(_) => return Vec::new(),
        };
        let wire_dies = matches!(fault.effect, Effect::Crash { wire_dies: true, .. });
        let overtakes = |instance: InstanceId| {
            let mut replicas = self.plan.systems.instance(instance).replicas.iter();
            wire_dies && replicas.any(|node| self.plan.talks_faster_than_it_sends(*node))
        };
        let failover = |instance: InstanceId| Failover {
            kind: fault.kind,
            kills: fault.kind.kills(),
            instance,
            at: fault.at,
            over,
            repaired: end.max(over).saturating_add(self.settle_ns + settings.join_after()),
            trouble: Trouble { overtaken: overtakes(instance), ..Trouble::default() },
        };
        self.watched(&fault.place).into_iter().map(failover).collect()
    }

    /// The instances whose heartbeats pass a machine or link.
    fn watched(&self, place: &PlannedPlace) -> Vec<InstanceId> {
        let systems = &self.plan.systems;
        let instance = |node: NodeId| systems.node(node).instance;
        let coordinates = |a: NodeId, b: NodeId| {
            let region = systems.region_of(b).map(|region| region.coordinator);
            instance(a) != instance(b) && region == Some(instance(a))
        };
        match place {
            PlannedPlace::Node { instance, .. } => vec![*instance],
            PlannedPlace::Links { pairs, .. } => {
                let watched = |(a, b): &(NodeId, NodeId)| {
                    let pair = (instance(*a) == instance(*b)).then(|| instance(*a));
                    let follows = coordinates(*a, *b).then(|| instance(*b));
                    pair.or(follows).or(coordinates(*b, *a).then(|| instance(*a)))
                };
                let mut all: Vec<_> = pairs.iter().filter_map(watched).collect();
                sort(&mut all);
                all.dedup();
                all
            }
        }
    }

    /// The coordinator of an instance's region.
    fn region(&self, instance: InstanceId) -> Option<InstanceId> {
        let node = self.plan.systems.instance(instance).replicas[0];
        region(&self.plan.systems, node).map(|region| region.coordinator)
    }

    /// Whether the system has recovered from one failover before the other begins.
    fn apart(&self, a: &Failover, b: &Failover) -> bool {
        let (earlier, later) = if a.at <= b.at { (a, b) } else { (b, a) };
        let region = self.region(a.instance);
        let together =
            a.instance == b.instance || (region.is_some() && region == self.region(b.instance));
        let ready = if together { earlier.repaired } else { earlier.over };
        later.at >= ready.saturating_add(self.settle_ns)
    }

    /// The repairs after an earlier failover that are unfinished at a later one.
    fn repair<'u>(&self, earlier: &'u Failover, later: &'u Failover) -> Trouble {
        let systems = &self.plan.systems;
        let region = |failover: &Failover| {
            reach::region(systems, systems.instance(failover.instance).replicas[0])
        };
        let alone = |failover: &'u Failover| std::slice::from_ref(&failover.instance);
        let mine = region(later).map_or(alone(later), |region| &region.instances);
        // After a failure, all instances of a region ask their neighbours to send again.
        let theirs = match region(earlier) {
            Some(theirs) if self.region(later.instance) != Some(theirs.coordinator) => {
                &theirs.instances[..]
            }
            _ => alone(earlier),
        };
        let leads = |from: &[InstanceId], to: &[InstanceId]| {
            systems.channels.iter().any(|c| from.contains(&c.from) && to.contains(&c.to))
        };
        let operator = systems.instance(earlier.instance).operator;
        let forgets = !self.plan.strategy(operator).log_survives() && leads(theirs, mine);
        let open = earlier.repaired.saturating_add(self.settle_ns) > later.at;
        let own_pair = open && earlier.instance == later.instance;
        Trouble {
            under_repair: UnderRepair {
                own_pair,
                upstream: forgets && open,
                upstream_forgot: forgets,
                upstream_repeats: open && leads(theirs, mine),
                downstream: open && leads(mine, theirs),
            },
            spare_lost: own_pair,
            ..Trouble::default()
        }
    }

    /// The trouble that a fault adds to a failover.
    fn touch(&self, fault: &PlannedFault, failover: &Failover) -> Trouble {
        let systems = &self.plan.systems;
        let tail = match fault.effect {
            Effect::Link(effect) => late(effect).unwrap_or(self.plan.retransmit_ns),
            _ => 0,
        };
        let end = fault.for_ns.map_or(Nanos::MAX, |length| fault.at.saturating_add(length));
        let end = end.saturating_add(tail + self.plan.longest_latency_ns());
        let overlap = fault.at <= failover.over && failover.at <= end;
        let of = |node: &NodeId| systems.node(*node).instance == failover.instance;
        match &fault.place {
            PlannedPlace::Node { instance, .. } => Trouble {
                spare_lost: overlap
                    && *instance == failover.instance
                    && (fault.kind.kills() || fault.kind == FaultKind::Pause),
                ..Trouble::default()
            },
            PlannedPlace::Links { pairs, .. } => Trouble {
                overtaken: overlap
                    && delays(fault.effect)
                    && pairs.iter().any(|(from, to)| of(from) && !of(to)),
                ..Trouble::default()
            },
        }
    }

    /// The operators of the machine that a fault hits, or at the ends of the links.
    fn ends(&self, fault: &PlannedFault) -> Vec<OperatorId> {
        let systems = &self.plan.systems;
        let node = match &fault.place {
            PlannedPlace::Node { instance, .. } => systems.instance(*instance).replicas[0],
            // Unused: links name their own ends.
            PlannedPlace::Links { .. } => NodeId(0),
        };
        ends(systems, &fault.place, node)
    }

    /// Whether a fault loses saves that were reported durable, under a strategy that claims nothing
    /// then.
    fn spoils_storage(&self, fault: &PlannedFault) -> bool {
        fault.kind.loses_saves()
            && self.ends(fault).into_iter().any(|operator| {
                let undisturbed = undisturbed(&self.plan.systems, operator);
                let situation = Situation { fault: fault.kind, ..undisturbed };
                let answer = self.plan.claim(operator, &situation);
                matches!(answer, Answer::NotCovered(_))
            })
    }

    /// Whether the strategies of all operators that recover claim something for a failover.
    fn is_covered(&self, failover: &Failover) -> bool {
        let systems = &self.plan.systems;
        let operators = operators_hit(systems, systems.instance(failover.instance).replicas[0]);
        let alone = systems.instance(failover.instance).replicas.len() == 1;
        operators.into_iter().all(|operator| {
            let lost = alone || (failover.kills && failover.trouble.spare_lost);
            let situation = Situation {
                fault: failover.kind,
                spare_left: !lost,
                under_repair: failover.trouble.under_repair,
                overtaken: failover.trouble.overtaken,
                ..undisturbed(systems, operator)
            };
            let answer = self.plan.claim(operator, &situation);
            !depends_on_arrival(systems, operator) && matches!(answer, Answer::Claim(_))
        })
    }
}

/// The longest delay of a transmission, ns, if the fault delays transmissions.
fn late(effect: LinkEffect) -> Option<Nanos> {
    match effect {
        LinkEffect::Slow { by_ns, jitter_ns } => Some(by_ns + jitter_ns),
        LinkEffect::Delay { by_ns, .. } => Some(by_ns),
        LinkEffect::Cut
        | LinkEffect::Hold
        | LinkEffect::Lose { .. }
        | LinkEffect::LoseHeartbeats { .. }
        | LinkEffect::Copy { .. }
        | LinkEffect::Again { .. }
        | LinkEffect::Reset { .. }
        | LinkEffect::Vanish => None,
    }
}

/// Whether a fault may suppress all heartbeats while it lasts.
fn suppresses_heartbeats(effect: LinkEffect) -> bool {
    match effect {
        LinkEffect::Cut
        | LinkEffect::Hold
        | LinkEffect::Lose { .. }
        | LinkEffect::LoseHeartbeats { .. }
        | LinkEffect::Reset { .. } => true,
        LinkEffect::Slow { .. }
        | LinkEffect::Copy { .. }
        | LinkEffect::Delay { .. }
        | LinkEffect::Again { .. }
        | LinkEffect::Vanish => false,
    }
}

/// Whether a fault may delay messages.
fn delays(effect: Effect) -> bool {
    let harmless = |effect| matches!(effect, LinkEffect::Copy { .. } | LinkEffect::Again { .. });
    matches!(effect, Effect::Link(effect) if !harmless(effect))
}

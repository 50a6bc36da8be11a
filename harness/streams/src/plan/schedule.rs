//! The faults of a run, with their instants and machines.
//!
//! Here the names of a scenario become the ids of a plan, once. A fault either has an instant,
//! drawn from the seed if the scenario leaves it open, or waits for a [`Trigger`].

use aftermath_core::faults::{Effect, LinkEffect};
use aftermath_core::seed::Seed;
use aftermath_core::sorting::{sort, sort_by_key};
use aftermath_judge::plan::instants::{Instants, Ordinal};
use aftermath_scenario::config::{
    FaultAt, FaultConfig, FaultPlace, LinkEnd, PointNodes, RunConfig, Target,
};
use aftermath_scenario::values::PointName;
use aftermath_systems::claim::FaultKind;
use aftermath_systems::plan::{OperatorRole, Plan};
use aftermath_systems::protocol::{InstanceId, Nanos, NodeId, SECOND};
use std::collections::BTreeSet;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlannedFault {
    pub kind: FaultKind,
    pub effect: Effect,
    pub place: PlannedPlace,
    /// Start, ns; [`Nanos::MAX`] if the fault waits for a trigger.
    pub at: Nanos,
    /// Length, ns; `None`: until the run heals all faults.
    pub for_ns: Option<Nanos>,
    pub trigger: Option<Trigger>,
    /// The number from which its chances are drawn; `None`: its place in the schedule.
    pub draws: Option<u64>,
    /// Whether it is the one of several [failures](RunConfig::failures) that the run tries.
    pub is_tried: bool,
    /// The kind that the scenario names, if the fault is the crash of a sink that loses nothing by it.
    /// The writers of such a sink keep their writes until it is back, as they do in a partition.
    pub outage_of_sink: Option<FaultKind>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PlannedPlace {
    Node {
        instance: InstanceId,
        /// `None`: the replica that leads when the fault begins.
        replica: Option<u16>,
    },
    Links {
        /// For people: `source -> count`, or `count/0/0 <-> count/0/1`.
        name: String,
        /// Senders and receivers, sorted.
        pairs: Vec<(NodeId, NodeId)>,
    },
}

impl PlannedPlace {
    /// The instances of sources that are this place, or send their inputs over it.
    pub(crate) fn sources(&self, systems: &Plan) -> BTreeSet<InstanceId> {
        let mut instances = match self {
            PlannedPlace::Node { instance, .. } => BTreeSet::from([*instance]),
            PlannedPlace::Links { pairs, .. } => {
                let channels = pairs.iter().filter(|(from, to)| systems.sends_items(*from, *to));
                channels.map(|(from, _)| systems.node(*from).instance).collect()
            }
        };
        instances.retain(|instance| systems.is_source(*instance));
        instances
    }
}

/// The event for which a fault waits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Trigger {
    /// The machines that may reach it, sorted; the first one counts.
    pub nodes: Vec<NodeId>,
    pub awaited: Awaited,
    /// For people: `3rd checkpoint-cut of count`.
    pub text: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Awaited {
    /// One machine reaches a protocol point for the nth time, from 1.
    Point { name: String, nth: u64 },
    /// One machine is about to carry out an effect of a handler. Handlers count from 1 over all
    /// incarnations, effects from 0.
    Address { incarnation: u32, handler: u64, effect: u64 },
}

impl PlannedFault {
    /// The end, ns, unless the fault waits for a trigger. A fault without a length lasts until the
    /// run heals, and counts as over here.
    pub fn over_at(&self) -> Nanos {
        self.at.saturating_add(self.for_ns.unwrap_or(0))
    }

    /// Whether it waits at no machine until a sweep arms it in a fork.
    pub fn is_armed_later(&self) -> bool {
        self.trigger.as_ref().is_some_and(|trigger| trigger.nodes.is_empty())
    }

    /// Whether it is part of the [background](crate::judge::background) of the other faults.
    pub(crate) fn is_lasting_nuisance(&self) -> bool {
        self.trigger.is_none() && !self.is_tried && self.effect.is_lasting_nuisance(self.for_ns)
    }

    /// Whether it is such a nuisance, and has no end of its own. The plan ends a fault on links with
    /// the stream, at `end`.
    pub(crate) fn is_endless_nuisance(&self, end: Nanos) -> bool {
        self.is_lasting_nuisance() && (self.for_ns.is_none() || self.over_at() == end)
    }

    /// The longest time by which the fault delays a message, ns.
    pub fn late_ns(&self) -> Nanos {
        self.effect.late_ns()
    }
}

/// Plans the faults of one run, sorted by start. Faults with a trigger come last.
pub fn faults(
    written: &[FaultConfig],
    config: &RunConfig,
    plan: &Plan,
    seed: Seed,
    stratum: u32,
) -> Vec<PlannedFault> {
    let mut instants = Instants::new(config.pace, config.cluster.network.tick.ns(), seed, stratum);
    let planned = written.iter().flat_map(|fault| at_instant(plan, fault, instants.next(fault)));
    let mut planned: Vec<_> = planned.collect();
    // The sort is stable: faults of one instant keep the order of the file.
    sort_by_key(&mut planned, |fault| fault.at);
    planned
}

/// Plans one written fault. It becomes one planned fault for each machine that it names.
pub fn at_instant(plan: &Plan, fault: &FaultConfig, at: Nanos) -> Vec<PlannedFault> {
    let effect = fault.settings.effect();
    let trigger = trigger(plan, &fault.at);
    let planned = |(number, place): (u64, PlannedPlace)| {
        let links = if fault.kind().kills() { links_of_durable_sink(plan, &place) } else { None };
        let outage_of_sink = links.is_some().then(|| fault.kind());
        let (kind, effect, place) = match links {
            Some(links) => (FaultKind::Partition, Effect::Link(LinkEffect::Cut), links),
            None => (fault.kind(), effect, place),
        };
        let for_ns = match (&place, effect) {
            (PlannedPlace::Node { .. }, _) => fault.for_ns,
            // A reset is over at once: the session connects again.
            (_, Effect::Link(LinkEffect::Reset { .. })) => Some(fault.for_ns.unwrap_or(1)),
            _ if trigger.is_some() => fault.for_ns,
            // The end of a fault on links must be known in advance, so it cannot wait until the run
            // heals.
            _ => Some(fault.for_ns.unwrap_or(plan.workload.end_at.saturating_sub(at))),
        };
        let draws = fault.draws.map(|first| first.saturating_add(number));
        let trigger = trigger.clone();
        PlannedFault {
            kind,
            effect,
            place,
            at,
            for_ns,
            trigger,
            draws,
            is_tried: fault.per_month.is_some(),
            outage_of_sink,
        }
    };
    (0..).zip(places(plan, &fault.place)).map(planned).collect()
}

/// All links of a place, if it is a sink that has no open transactions to lose.
fn links_of_durable_sink(plan: &Plan, place: &PlannedPlace) -> Option<PlannedPlace> {
    let PlannedPlace::Node { instance, .. } = *place else { return None };
    let sink = plan.instance(instance).replicas[0];
    if !matches!(plan.operator_of(sink).role, OperatorRole::Sink) || plan.is_fallible_sink(sink) {
        return None;
    }
    let writers = plan.neighbours(instance).into_iter().flat_map(|it| &plan.instance(it).replicas);
    let mut pairs: Vec<_> = writers.flat_map(|writer| [(*writer, sink), (sink, *writer)]).collect();
    sort(&mut pairs);
    Some(PlannedPlace::Links { name: plan.node(sink).name.clone(), pairs })
}

fn trigger(plan: &Plan, at: &FaultAt) -> Option<Trigger> {
    let (mut nodes, awaited, text) = match at {
        FaultAt::Point { point: PointName(name), node: PointNodes(ends), nth } => {
            let nth = nth.unwrap_or(1);
            let names: Vec<String> = ends.iter().map(ToString::to_string).collect();
            let text = format!("{} {name} of {}", Ordinal(nth), names.join(" or "));
            let nodes = ends.iter().flat_map(|end| nodes(plan, end)).collect();
            (nodes, Awaited::Point { name: name.clone(), nth }, text)
        }
        FaultAt::Address { node, incarnation, handler, effect } => {
            let incarnation = *incarnation;
            let handler = *handler;
            let effect = *effect;
            // The address as traces write it.
            let text = format!("{node} #{incarnation}.{handler}, before effect {effect}");
            (nodes(plan, node), Awaited::Address { incarnation, handler, effect }, text)
        }
        _ => return None,
    };
    sort(&mut nodes);
    nodes.dedup();
    Some(Trigger { nodes, awaited, text })
}

fn instances<'a>(plan: &'a Plan, operator: &str) -> &'a [InstanceId] {
    let found = plan.operators.iter().find(|plan| plan.name == operator);
    &found.expect("the scenario reader checked the name").instances
}

/// The machines that one end of a link names.
fn nodes(plan: &Plan, end: &LinkEnd) -> Vec<NodeId> {
    let all = instances(plan, &end.operator).iter().enumerate();
    let chosen = all.filter(|(index, _)| end.instance.is_none_or(|i| usize::from(i) == *index));
    let replicas = chosen.flat_map(|(_, instance)| &plan.instance(*instance).replicas);
    let wanted = |node: &&NodeId| end.replica.is_none_or(|r| plan.node(**node).replica == r);
    replicas.filter(wanted).copied().collect()
}

fn places(plan: &Plan, place: &FaultPlace) -> Vec<PlannedPlace> {
    let (from, to, both) = match place {
        FaultPlace::BothWays { between: [from, to] } => (from, to, true),
        FaultPlace::OneWay { from, to } => (from, to, false),
        FaultPlace::GroupsBothWays { .. } | FaultPlace::GroupsOneWay { .. } => {
            unreachable!("the reader rejects lists at the ends of links for strategies")
        }
        FaultPlace::Nodes { node } => {
            let planned = |Target { operator, instance, replica }: &Target| PlannedPlace::Node {
                instance: instances(plan, operator)[usize::from(*instance)],
                replica: *replica,
            };
            return node.as_slice().iter().map(planned).collect();
        }
    };
    let name = format!("{from} {} {to}", if both { "<->" } else { "->" });
    let from = nodes(plan, from);
    let to = nodes(plan, to);
    let pairs = from.iter().flat_map(|from| to.iter().map(|to| (*from, *to)));
    let mut pairs: Vec<_> = pairs.filter(|(from, to)| from != to).collect();
    if both {
        pairs.extend(pairs.clone().into_iter().map(|(from, to)| (to, from)));
    }
    sort(&mut pairs);
    pairs.dedup();
    vec![PlannedPlace::Links { name, pairs }]
}

/// The default of `drain_within`: 10 s, and ten times the time to suspect a machine, to ask the
/// peers for their roles and to trim. Generous, because it bounds only the time in which nothing is
/// served, transmitted, saved or loaded.
pub fn still_bound(plan: &Plan, longest_latency_ns: Nanos) -> Nanos {
    let settings = &plan.settings;
    let waits = settings.join_after() + settings.interval + 4 * longest_latency_ns;
    10 * SECOND + 10 * waits
}

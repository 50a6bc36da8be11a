//! Draws the places of a swarm's faults: machines of protected operators, coordinators, sinks that
//! commit and sources, and links between machines that exchange messages.

use crate::plan::RunPlan;
use aftermath_core::seed::Draw;
use aftermath_core::sorting::sort;
use aftermath_scenario::config::{FaultPlace, LinkEnd, Target};
use aftermath_systems::claim::FaultKind;
use aftermath_systems::plan::{OperatorPlan, OperatorRole};
use aftermath_systems::protocol::{InstanceId, NodeId};
use aftermath_systems::strategies::Strategy;

/// One of so many faults of machines hits several machines.
const SEVERAL: u64 = 4;
/// One of so many faults of links hits a link between replicas or to a coordinator. These links are
/// few, and many failures begin there.
const INNER: u64 = 3;
/// One of so many ends of links is a whole operator.
const WHOLE: u64 = 4;

pub struct Places<'p> {
    plan: &'p RunPlan,
    machines: Vec<NodeId>,
    links: Vec<(NodeId, NodeId)>,
    /// The links between replicas and to coordinators.
    inner: Vec<(NodeId, NodeId)>,
}

impl<'p> Places<'p> {
    /// `sources`: whether their machines may fail.
    pub fn new(plan: &'p RunPlan, sources: bool) -> Places<'p> {
        let systems = &plan.systems;
        let nodes = || (0..systems.nodes.len() as u16).map(NodeId);
        let fails = |node: &NodeId| {
            let operator = systems.operator_of(*node);
            operator.protected
                || matches!(operator.role, OperatorRole::Coordinator)
                || systems.is_fallible_sink(*node)
                || (sources && matches!(operator.role, OperatorRole::Source))
        };
        let links = |a: NodeId| plan.contacts(a).into_iter().map(move |b| (a, b));
        let links: Vec<_> = nodes().flat_map(links).collect();
        let is_inner = |(a, b): &(NodeId, NodeId)| {
            let coordinates = |a, b| {
                systems.region_of(b).is_some_and(|r| r.coordinator == systems.node(a).instance)
            };
            let one = systems.node(*a).instance == systems.node(*b).instance;
            one || coordinates(*a, *b) || coordinates(*b, *a)
        };
        let inner = links.iter().copied().filter(is_inner).collect();
        Places { plan, machines: nodes().filter(fails).collect(), links, inner }
    }

    /// Draws one or several machines; `any`: also several replicas of one instance. A fault of
    /// storage hits only machines that save, because it has no effect elsewhere.
    pub fn machines(&self, draw: &mut Draw, kind: FaultKind, any: bool) -> Option<FaultPlace> {
        let several = draw.below(SEVERAL) == 0;
        let count = if several { 2 + draw.below(2) } else { 1 };
        let by_name = draw.below(2) == 0;
        let mut left = self.machines.clone();
        left.retain(|node| !kind.is_of_storage() || self.saves(*node));
        let mut targets = Vec::new();
        for _ in 0..count {
            if left.is_empty() {
                break;
            }
            let node = left.remove(draw.below(left.len() as u64) as usize);
            // A fault of the leader may hit any replica of the instance.
            if !(any && by_name) {
                let instance = self.plan.systems.node(node).instance;
                left.retain(|other| self.plan.systems.node(*other).instance != instance);
            }
            targets.push(self.target(node, by_name));
        }
        (!targets.is_empty()).then(|| FaultPlace::nodes(targets))
    }

    /// Draws `near` itself, another replica of it, or the leader of its coordinator or of another
    /// instance that it talks with.
    pub fn machine_near(
        &self,
        draw: &mut Draw,
        kind: FaultKind,
        near: NodeId,
    ) -> Option<FaultPlace> {
        let instance = |node: NodeId| self.plan.systems.node(node).instance;
        let (peers, others): (Vec<_>, Vec<_>) =
            self.plan.contacts(near).into_iter().partition(|it| instance(*it) == instance(near));
        let coordinators = self.plan.systems.coordinators(instance(near)).to_vec();
        let mut groups = vec![vec![near], vec![near], peers, coordinators, others.clone(), others];
        let fails = |node: &NodeId| {
            self.machines.contains(node) && (!kind.is_of_storage() || self.saves(*node))
        };
        groups.iter_mut().for_each(|group| group.retain(fails));
        groups.retain(|group| !group.is_empty());
        let group = groups.get(draw.below(groups.len() as u64) as usize)?;
        let node = group[draw.below(group.len() as u64) as usize];
        Some(FaultPlace::nodes(vec![self.target(node, instance(node) == instance(near))]))
    }

    /// Draws the links between the instance of `near` and one that it talks with, or those within
    /// it. Half of the ends are all machines of their instance, so that the links of a successor
    /// are among them.
    pub fn links_near(&self, draw: &mut Draw, near: NodeId) -> Option<FaultPlace> {
        let instance = |node: NodeId| self.plan.systems.node(node).instance;
        let mut contacts = self.plan.contacts(near);
        let is_inner = |far: &NodeId| self.inner.contains(&(near, *far));
        if draw.below(INNER) == 0 && contacts.iter().any(is_inner) {
            contacts.retain(is_inner);
        }
        let mut instances: Vec<InstanceId> = contacts.iter().map(|node| instance(*node)).collect();
        sort(&mut instances);
        instances.dedup();
        let other = *instances.get(draw.below(instances.len() as u64) as usize)?;
        contacts.retain(|node| instance(*node) == other);
        let far = contacts[draw.below(contacts.len() as u64) as usize];
        let [from, to] = [near, far].map(|node| match draw.below(2) {
            0 => self.machine(node),
            _ => LinkEnd { replica: None, ..self.machine(node) },
        });
        Some(match draw.below(4) {
            0 => FaultPlace::OneWay { from, to },
            1 => FaultPlace::OneWay { from: to, to: from },
            _ => FaultPlace::BothWays { between: [from, to] },
        })
    }

    /// The leader of the instance of a machine, if it can fail.
    pub fn leader(&self, node: NodeId) -> Option<FaultPlace> {
        self.machines.contains(&node).then(|| FaultPlace::nodes(vec![self.target(node, false)]))
    }

    /// The name of exactly one machine.
    pub fn machine(&self, node: NodeId) -> LinkEnd {
        let Target { operator, instance, replica } = self.target(node, true);
        LinkEnd { operator, instance: replica.map(|_| instance), replica }
    }

    /// Whether any machine of a strategy saves.
    pub fn has_storage(strategy: &dyn Strategy) -> bool {
        strategy.trims_follow_saves() || strategy.built_in().is_coordinated()
    }

    /// Whether a machine saves anything.
    pub fn saves(&self, node: NodeId) -> bool {
        let systems = &self.plan.systems;
        let operator = systems.instance(systems.node(node).instance).operator;
        match systems.operator(operator).role {
            OperatorRole::Coordinator => true,
            _ => self.plan.strategy(operator).trims_follow_saves(),
        }
    }

    /// Draws the links between two machines, or between all machines of their operators. `there`:
    /// operators of which a machine must be one end; any if there are none.
    pub fn links(&self, draw: &mut Draw, there: &[Target]) -> Option<FaultPlace> {
        let inner = draw.below(INNER) == 0 && !self.inner.is_empty();
        let operator = |node: &NodeId| &self.plan.systems.operator_of(*node).name;
        let is_there = |(a, b): &(NodeId, NodeId)| {
            let touches = |target: &Target| [operator(a), operator(b)].contains(&&target.operator);
            there.is_empty() || there.iter().any(touches)
        };
        let links = if inner { &self.inner } else { &self.links };
        let links: Vec<_> = links.iter().copied().filter(is_there).collect();
        let (from, to) = *links.get(draw.below(links.len() as u64) as usize)?;
        let both = draw.below(2) == 0;
        let mut end = |node: NodeId| {
            let whole = draw.below(WHOLE) == 0;
            let Target { operator, instance, replica } = self.target(node, !whole);
            let instance = (!whole && self.machines_of(&operator) > 1).then_some(instance);
            let replica = if instance.is_some() { replica } else { None };
            LinkEnd { operator, instance, replica }
        };
        let from = end(from);
        let to = end(to);
        Some(if both {
            FaultPlace::BothWays { between: [from, to] }
        } else {
            FaultPlace::OneWay { from, to }
        })
    }

    /// A machine as a scenario writes it: by name, or as the leader of its instance.
    pub fn target(&self, node: NodeId, by_name: bool) -> Target {
        let systems = &self.plan.systems;
        let operator = systems.operator_of(node).name.clone();
        let planned = systems.node(node);
        let by_name = by_name && self.machines_of(&operator) > 1;
        Target {
            operator,
            instance: systems.instance(planned.instance).index,
            replica: by_name.then_some(planned.replica),
        }
    }

    fn operator(&self, name: &str) -> &OperatorPlan {
        let found = self.plan.systems.operators.iter().find(|known| known.name == name);
        found.expect("names are taken from the plan")
    }

    fn machines_of(&self, operator: &str) -> usize {
        let instances = &self.operator(operator).instances;
        instances.iter().map(|i| self.plan.systems.instance(*i).replicas.len()).sum()
    }

    /// The replicas of each instance of an operator.
    pub fn replicas(&self, operator: &str) -> u16 {
        let first = self.operator(operator).instances[0];
        self.plan.systems.instance(first).replicas.len() as u16
    }
}

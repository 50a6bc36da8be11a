//! The machines of a diagram: the target of the fault, its replicas and neighbours, and the sink.

use super::Scene;
use crate::plan::reach;
use crate::world::machine::{Content, Passage};
use aftermath_core::sorting::sort_by_key;
use aftermath_record::timeline::{Lane, Micros};
use aftermath_systems::plan::OperatorRole;
use aftermath_systems::protocol::{Nanos, NodeId};
use std::collections::BTreeMap;

/// The machines, from the source to the sink.
pub fn choose(scene: &Scene) -> Vec<NodeId> {
    let systems = &scene.run().plan.systems;
    let own = &systems.instance(systems.node(scene.fault.node).instance).replicas;
    let mut replicas = own.clone();
    // The machine that led comes first.
    sort_by_key(&mut replicas, |node| (!led_before(scene, *node), *node));
    let senders = items_to(scene, own).map(|(_, passage)| passage.from);
    let upstream = most_often(senders);
    let nodes = (0..systems.nodes.len()).map(|index| NodeId(index as u16));
    let others: Vec<NodeId> = nodes.clone().filter(|node| !own.contains(node)).collect();
    let receivers = items_to(scene, &others).filter(|(_, passage)| own.contains(&passage.from));
    let downstream = most_often(receivers.map(|(node, _)| node));
    let is_sink = |node: &NodeId| matches!(systems.operator_of(*node).role, OperatorRole::Sink);
    let operator = |node: NodeId| systems.instance(systems.node(node).instance).operator;
    let is_behind = |sink: &NodeId| reach::leads_to(systems, operator(own[0]), operator(*sink));
    let mut sinks = nodes.filter(is_sink);
    let sink = sinks.clone().find(is_behind).or_else(|| sinks.next());
    let region = reach::region(systems, scene.fault.node);
    let coordinator = region.map(|region| {
        let coordinators = &systems.instance(region.coordinator).replicas;
        *coordinators.iter().find(|node| led_before(scene, **node)).unwrap_or(&coordinators[0])
    });
    let mut lanes: Vec<NodeId> = upstream.into_iter().chain(coordinator).chain(replicas).collect();
    lanes.extend(downstream.into_iter().chain(sink));
    let mut seen = Vec::new();
    lanes.retain(|node| {
        !seen.contains(node) && {
            seen.push(*node);
            true
        }
    });
    lanes
}

fn items_to<'a>(
    scene: &'a Scene,
    nodes: &'a [NodeId],
) -> impl Iterator<Item = (NodeId, &'a Passage)> {
    let is_item = |passage: &&Passage| matches!(passage.content, Content::Item { .. });
    let of = move |node: &'a NodeId| {
        let items = scene.arrived(*node).iter().filter(is_item);
        items.filter(|passage| scene.has(passage.at)).map(|passage| (*node, passage))
    };
    nodes.iter().flat_map(of)
}

fn most_often(nodes: impl Iterator<Item = NodeId>) -> Option<NodeId> {
    let mut counts: BTreeMap<NodeId, u64> = BTreeMap::new();
    nodes.for_each(|node| *counts.entry(node).or_default() += 1);
    counts.into_iter().rev().max_by_key(|(_, count)| *count).map(|(node, _)| node)
}

/// Whether a machine led when it last received something before the fault.
fn led_before(scene: &Scene, node: NodeId) -> bool {
    let before = scene.arrived(node).iter().take_while(|p| p.at < scene.fault.hit.at);
    before.last().is_some_and(|passage| passage.led)
}

/// A machine with the times in which it led and in which it was dead.
pub fn lane(scene: &Scene, lanes: &[NodeId], node: NodeId) -> Lane {
    let systems = &scene.run().plan.systems;
    let operator = systems.operator_of(node);
    let instance = systems.node(node).instance;
    let target = systems.node(scene.fault.node).instance;
    let own = lanes.iter().filter(|other| systems.node(**other).instance == target);
    let part = match &operator.role {
        OperatorRole::Source | OperatorRole::Sink => "",
        OperatorRole::Coordinator => "coordinator",
        OperatorRole::Task(_) if instance == target => {
            if own.clone().next() == Some(&node) {
                "first machine"
            } else if systems.region_of(node).is_some() {
                // It is empty until the coordinator deploys the task on it.
                "spare"
            } else {
                "standby"
            }
        }
        OperatorRole::Task(_) => {
            let first = lanes.iter().position(|other| systems.node(*other).instance == target);
            let place = lanes.iter().position(|other| *other == node);
            if place < first { "upstream" } else { "downstream" }
        }
    };
    let several = operator.instances.len() > 1;
    let number =
        if several { format!("/{}", systems.instance(instance).index) } else { String::new() };
    let down = down(scene, node);
    let leads = match operator.role {
        OperatorRole::Task(_) if instance == target => leads(scene, node, &down),
        _ => Vec::new(),
    };
    let spans = |list: Vec<(Nanos, Nanos)>| -> Vec<(Micros, Micros)> {
        list.into_iter().map(|(from, to)| (scene.micros(from), scene.micros(to))).collect()
    };
    let name = format!("{}{number}", operator.name);
    Lane { name, part: part.into(), leads: spans(leads), down: spans(down) }
}

/// The instants from which on a replica led.
pub fn led_from(scene: &Scene, node: NodeId) -> Vec<Nanos> {
    leads(scene, node, &[]).into_iter().map(|(from, _)| from).collect()
}

fn down(scene: &Scene, node: NodeId) -> Vec<(Nanos, Nanos)> {
    let kills = scene.case.faults.iter().filter(|fault| fault.node == node && fault.kind.kills());
    let end = |healed: Option<Nanos>| healed.unwrap_or(scene.to).min(scene.to);
    kills
        .filter(|fault| fault.hit.at < scene.to && end(fault.hit.healed) > scene.from)
        .map(|fault| (fault.hit.at.max(scene.from), end(fault.hit.healed)))
        .collect()
}

/// When a replica led: between two messages that it handled as leader, and from its activation on.
fn leads(scene: &Scene, node: NodeId, down: &[(Nanos, Nanos)]) -> Vec<(Nanos, Nanos)> {
    let mut list: Vec<(Nanos, Nanos)> = Vec::new();
    let mut open: Option<Nanos> = None;
    let activations = &scene.run().nodes[node.index()].log.activations;
    let mut last = scene.from;
    for passage in scene.arrived(node).iter().filter(|passage| scene.has(passage.at)) {
        if passage.led && open.is_none() {
            let active = activations.iter().copied().filter(|at| *at <= passage.at).max();
            // A machine that led from the beginning has no activation in the stretch.
            open = Some(active.unwrap_or(0).max(last));
        } else if !passage.led
            && let Some(from) = open.take()
        {
            list.push((from, last));
        }
        last = passage.at;
    }
    list.extend(open.map(|from| (from, scene.to)));
    for (from, to) in &mut list {
        if let Some((dead, _)) = down.iter().find(|(dead, _)| *dead >= *from && *dead < *to) {
            *to = *dead;
        }
    }
    list
}

//! One output on its way through the machines: one that came twice, or one that was lost.

use super::Scene;
use crate::world::machine::{Content, Passage};
use aftermath_record::timeline::{Followed, Leg};
use aftermath_systems::protocol::{NodeId, SemanticId};
use std::collections::BTreeMap;

pub fn follow(scene: &Scene, lanes: &[NodeId]) -> Option<Followed> {
    let systems = &scene.run().plan.systems;
    let sink = *lanes.last()?;
    let name = |semantic: &SemanticId| systems.output_name(semantic);
    if let Some((first, again)) = repeated(scene, sink) {
        let semantic = scene.output(sink, first)?;
        let ways = [first, again].map(|end| way(scene, lanes, sink, end)).to_vec();
        return Some(Followed { name: name(&semantic), ways });
    }
    // An output that never came: the input that would have caused it found a dead machine.
    let arrived: std::collections::BTreeSet<_> =
        scene.run().deliveries.iter().map(|output| output.semantic).collect();
    let never =
        scene.case.reference.deliveries.iter().filter(|out| !arrived.contains(&out.semantic));
    let never: BTreeMap<_, _> = never.map(|output| (output.scheduled, output.semantic)).collect();
    let lost = lanes.iter().flat_map(|node| scene.arrived(*node).iter().map(move |p| (*node, p)));
    let mut lost = lost.filter(|(_, passage)| passage.lost && scene.has(passage.at));
    lost.find_map(|(node, passage)| {
        let (_, scheduled) = item(passage)?;
        let semantic = never.get(&scheduled)?;
        let ways = vec![way(scene, lanes, node, passage)];
        Some(Followed { name: name(semantic), ways })
    })
}

/// The sequence number and the schedule of an item.
fn item(passage: &Passage) -> Option<(u64, u64)> {
    let Content::Item { id, scheduled, .. } = passage.content else { return None };
    Some((id.position.sequence, scheduled))
}

/// The first and the second arrival of an output that came some time before the fault, and again.
fn repeated<'a>(scene: &'a Scene, sink: NodeId) -> Option<(&'a Passage, &'a Passage)> {
    let hit = scene.fault.hit.at;
    let mut first: BTreeMap<SemanticId, &Passage> = BTreeMap::new();
    let mut best: Option<(u64, (&Passage, &Passage))> = None;
    let committed = scene.committed(sink);
    let may_repeat = |output: &SemanticId| {
        committed.as_ref().is_none_or(|all| all.get(output).is_some_and(|copies| copies.len() > 1))
    };
    // Not so close to the fault that the two could not be told apart.
    let wanted = hit.saturating_sub(scene.to.saturating_sub(hit) / 9);
    for passage in scene.arrived(sink).iter().filter(|passage| scene.has(passage.at)) {
        let Some(semantic) = scene.output(sink, passage).filter(may_repeat) else { continue };
        match first.get(&semantic) {
            None => drop(first.insert(semantic, passage)),
            Some(earlier) if earlier.at < hit && passage.at > hit => {
                let distance = earlier.at.abs_diff(wanted);
                if best.is_none_or(|(least, _)| distance < least) {
                    best = Some((distance, (earlier, passage)));
                }
            }
            Some(_) => {}
        }
    }
    best.map(|(_, pair)| pair)
}

/// The way of an item to `node`, from the first lane that it passed.
fn way(scene: &Scene, lanes: &[NodeId], node: NodeId, end: &Passage) -> Vec<Leg> {
    let place = |node: NodeId| lanes.iter().position(|lane| *lane == node);
    let mut legs = Vec::new();
    let mut next = Some((node, end));
    while let Some((to, passage)) = next.take() {
        let (Some(from), Some(to)) = (place(passage.from), place(to)) else { break };
        legs.push(Leg {
            from,
            sent: scene.micros(passage.sent),
            to,
            arrived: scene.micros(passage.at),
            lost: passage.lost,
        });
        let caused = |before: &&Passage| {
            before.at <= passage.sent && item(before).map(|i| i.0) == item(passage).map(|i| i.0)
        };
        let mut inputs = scene.arrived(passage.from).iter().filter(caused);
        next = inputs.next_back().map(|before| (passage.from, before));
    }
    legs.reverse();
    legs
}

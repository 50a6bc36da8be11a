//! The items between the machines of a diagram, by their fate.

use super::Scene;
use crate::dataflow::world::machine::{Content, Passage};
use aftermath_core::units::round_up;
use aftermath_record::timeline::{Fate, Messages};
use aftermath_systems::protocol::{NodeId, SemanticId};
use std::collections::{BTreeMap, BTreeSet};

/// About so many lines show the messages of one pair of machines.
const LINES: u64 = 70;
/// Wrong values are drawn one by one, up to so many.
const WRONG_MAX: u64 = 80;

pub fn messages(scene: &Scene, lanes: &[NodeId]) -> Vec<Messages> {
    let mut groups: BTreeMap<(usize, usize, Fate), Vec<&Passage>> = BTreeMap::new();
    for (fate, to, passage) in fates(scene, lanes) {
        if let Some(from) = lanes.iter().position(|node| *node == passage.from) {
            groups.entry((from, to, fate)).or_default().push(passage);
        }
    }
    let inside = |passages: &[&Passage]| passages.iter().filter(|p| scene.has(p.at)).count() as u64;
    let mut pairs: BTreeMap<(usize, usize), u64> = BTreeMap::new();
    for ((from, to, _), passages) in &groups {
        *pairs.entry((*from, *to)).or_default() += inside(passages);
    }
    let usual = round_up(pairs.values().max().copied().unwrap_or(0) / LINES);
    let group = |((from, to, fate), passages): (_, Vec<&Passage>)| {
        let each = if fate == Fate::Wrong && inside(&passages) <= WRONG_MAX { 1 } else { usual };
        let shown = passages.iter().filter(|passage| scene.has(passage.at));
        let times = |passage: &&Passage| (scene.micros(passage.sent), scene.micros(passage.at));
        let drawn: Vec<_> = shown.step_by(each as usize).map(times).collect();
        let count = passages.len() as u64;
        (!drawn.is_empty()).then_some(Messages { from, to, fate, count, each, drawn })
    };
    groups.into_iter().filter_map(group).collect()
}

/// The fate of each item that was sent to a machine of the diagram, with the receiver's lane.
fn fates<'a>(scene: &'a Scene, lanes: &[NodeId]) -> Vec<(Fate, usize, &'a Passage)> {
    let systems = &scene.run().plan.systems;
    let wrong = scene.case.ledger.wrong().map(|output| (output.semantic, output.at));
    let wrong: BTreeSet<(SemanticId, u64)> = wrong.collect();
    let mut passages: Vec<(usize, &Passage)> = Vec::new();
    for (lane, node) in lanes.iter().enumerate() {
        passages.extend(scene.arrived(*node).iter().map(|passage| (lane, passage)));
    }
    passages.sort_by_key(|(lane, passage)| (passage.at, *lane));
    let mut seen = BTreeSet::new();
    let mut fates = Vec::new();
    for (lane, passage) in passages {
        let Content::Item { id, semantic, scheduled } = passage.content else { continue };
        let normal = scene.case.reference_facts.normal_lag.at(scheduled);
        let is_late = passage.at.saturating_sub(scheduled) > normal;
        let fate = if passage.lost {
            Fate::Lost
        } else if wrong.contains(&(semantic, passage.at)) {
            Fate::Wrong
        } else if !passage.led {
            Fate::Normal
        } else if !seen.insert((systems.node(lanes[lane]).instance, id)) {
            Fate::Again
        } else if is_late {
            Fate::Late
        } else {
            Fate::Normal
        };
        fates.push((fate, lane, passage));
    }
    fates
}

//! The items between the machines of a diagram, by their fate.

use super::Scene;
use crate::world::machine::{Content, Passage};
use aftermath_core::sorting::sort_by_key;
use aftermath_core::units::round_up;
use aftermath_record::timeline::{Fate, Messages};
use aftermath_systems::protocol::{Nanos, NodeId, SemanticId};
use std::collections::{BTreeMap, BTreeSet};

/// About so many lines show the messages of one pair of machines.
const LINES: u64 = 70;
/// Wrong values are drawn one by one, up to so many.
const WRONG_MAX: u64 = 80;

/// An item that was sent to a machine.
struct SentItem<'a> {
    fate: Fate,
    passage: &'a Passage,
    /// When a transactional sink committed it, ns.
    committed: Option<Nanos>,
}

pub fn messages(scene: &Scene, lanes: &[NodeId]) -> Vec<Messages> {
    let mut groups: BTreeMap<(usize, usize, Fate), Vec<&Passage>> = BTreeMap::new();
    let mut commits: BTreeMap<(usize, usize, Fate), Nanos> = BTreeMap::new();
    for (to, SentItem { fate, passage, committed }) in fates(scene, lanes) {
        if let Some(from) = lanes.iter().position(|node| *node == passage.from) {
            if let Some(at) = committed {
                commits.entry((from, to, fate)).or_insert(at);
            }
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
        let committed = commits.get(&(from, to, fate)).map(|at| scene.micros(*at));
        (!drawn.is_empty()).then_some(Messages { from, to, fate, count, each, drawn, committed })
    };
    groups.into_iter().filter_map(group).collect()
}

/// The fate of each item that was sent to a machine of the diagram, with the receiver's lane.
fn fates<'a>(scene: &'a Scene, lanes: &[NodeId]) -> Vec<(usize, SentItem<'a>)> {
    let systems = &scene.run().plan.systems;
    let wrong = scene.case.ledger.wrong().map(|output| (output.semantic, output.at));
    let wrong: BTreeSet<(SemanticId, u64)> = wrong.collect();
    let mut passages: Vec<(usize, &Passage)> = Vec::new();
    let mut fates = Vec::new();
    for (lane, node) in lanes.iter().enumerate() {
        match committed_fates(scene, *node, &wrong) {
            Some(all) => fates.extend(all.into_iter().map(|item| (lane, item))),
            None => passages.extend(scene.arrived(*node).iter().map(|passage| (lane, passage))),
        }
    }
    sort_by_key(&mut passages, |(lane, passage)| (passage.at, *lane));
    let receivers = Receivers::of(scene, lanes, &passages);
    passages.retain(|(lane, passage)| !receivers.is_spare_copy(lanes[*lane], passage));
    let mut seen = BTreeSet::new();
    for (lane, passage) in passages {
        let Content::Item { id, semantic, scheduled } = passage.content else { continue };
        let fate = if passage.lost {
            Fate::Lost
        } else if wrong.contains(&(semantic, passage.at)) {
            Fate::Wrong
        } else if !passage.led {
            Fate::Normal
        } else if !seen.insert((systems.node(lanes[lane]).instance, id)) {
            Fate::Again
        } else if scene.is_late(scheduled, passage.at) {
            Fate::Late
        } else {
            Fate::Normal
        };
        fates.push((lane, SentItem { fate, passage, committed: None }));
    }
    fates
}

/// For each sender and replica, the items that it sent to another replica of the same instance or to
/// this one while the receiver led: when each was handled, and whether by this one, in order.
struct Receivers(BTreeMap<(NodeId, NodeId), Vec<(Nanos, bool)>>);

impl Receivers {
    fn of(scene: &Scene, lanes: &[NodeId], passages: &[(usize, &Passage)]) -> Receivers {
        let systems = &scene.run().plan.systems;
        let mut all: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (lane, passage) in passages {
            if passage.led && !passage.lost && matches!(passage.content, Content::Item { .. }) {
                let leader = lanes[*lane];
                for replica in &systems.instance(systems.node(leader).instance).replicas {
                    let handled = (passage.at, *replica == leader);
                    all.entry((passage.from, *replica)).or_default().push(handled);
                }
            }
        }
        all.values_mut().for_each(|handled| handled.sort_unstable());
        Receivers(all)
    }

    /// Whether an item was dropped while its sender already fed another replica that led. Active
    /// standby sends such copies to a dead replica until the run ends, and nobody misses them.
    fn is_spare_copy(&self, to: NodeId, passage: &Passage) -> bool {
        if !passage.lost {
            return false;
        }
        let Some(handled) = self.0.get(&(passage.from, to)) else {
            return false;
        };
        let before = &handled[..handled.partition_point(|(at, _)| *at < passage.at)];
        before.last().is_some_and(|(_, is_own)| !is_own)
    }
}

/// The fates of the items that reach a transactional sink, by what its readers see. If an output
/// arrived more often than it was committed, its first copies were aborted and harmed nobody.
fn committed_fates<'a>(
    scene: &'a Scene,
    sink: NodeId,
    wrong: &BTreeSet<(SemanticId, u64)>,
) -> Option<Vec<SentItem<'a>>> {
    let mut committed = scene.committed(sink)?;
    let mut fates = Vec::new();
    for passage in scene.arrived(sink).iter().rev() {
        let Some(output) = scene.output(sink, passage) else { continue };
        let copies = committed.entry(output).or_default();
        let copy = copies.pop_if(|copy| !passage.lost && copy.at >= passage.at);
        let fate = match copy {
            None if passage.lost => Fate::Lost,
            Some(copy) if wrong.contains(&(output, copy.at)) => Fate::Wrong,
            Some(_) if !copies.is_empty() => Fate::Again,
            Some(copy) if scene.is_late(copy.scheduled, copy.at) => Fate::Late,
            _ => Fate::Normal,
        };
        fates.push(SentItem { fate, passage, committed: copy.map(|copy| copy.at) });
    }
    fates.reverse();
    Some(fates)
}

//! Orders in which the transactions could have run. They keep all edges of a graph and the
//! [locks](super::locks), and otherwise follow the times of completion.

use super::graph::{Graph, View};
use super::locks::{Entry, Locks};
use super::versions::{NONE, Versions};
use crate::hash::mix;
use std::collections::BTreeSet;
use std::ops::Bound::{Excluded, Unbounded};

/// What it costs to remember a dead end, in steps. It bounds their memory too.
const DEAD_END_STEPS: u64 = 30;

/// Whether it finds such an order; `None` if the steps are spent. This is the search of Biswas and
/// Enea (OOPSLA 2019), without the choices that [can wait](Locks::can_wait). It is quick if the graph
/// lets few transactions be next, as real time does.
pub fn finds_order(
    versions: &Versions,
    graph: &Graph,
    view: View,
    steps: &mut u64,
) -> Option<bool> {
    let mut locks = Locks::new(versions, graph, view);
    let mut ready = BTreeSet::from_iter(locks.sources());
    let count = graph.all(view).count();
    // The vertices that have run, each with whether it was a choice.
    let mut path: Vec<(u32, bool)> = Vec::new();
    // What can follow depends only on the set of those. A wrong match could only hide an order.
    let mut dead_ends = BTreeSet::new();
    let mut hash = 0;
    let mut tried = None;
    while path.len() < count {
        let mut safe = None;
        let mut choice = None;
        for entry in ready.range((tried.map_or(Unbounded, Excluded), Unbounded)) {
            *steps = steps.checked_sub(1)?;
            if locks.obstacle(entry.1).is_some() {
                continue;
            }
            if locks.is_safe(entry.1) {
                safe = Some(*entry);
                break;
            }
            let is_new = || !dead_ends.contains(&(hash ^ mix(u64::from(entry.1) + 1)));
            choice =
                choice.or_else(|| (is_new() && !locks.can_wait(*entry, &ready)).then_some(*entry));
        }
        if let Some(entry) = safe.or(choice) {
            ready.remove(&entry);
            locks.run(entry.1, |enabled| _ = ready.insert(enabled));
            path.push((entry.1, safe.is_none()));
            hash ^= mix(u64::from(entry.1) + 1);
            tried = None;
            if !dead_ends.contains(&hash) {
                continue;
            }
        }
        tried = loop {
            let Some((vertex, is_choice)) = path.pop() else { return Some(false) };
            *steps = steps.checked_sub(DEAD_END_STEPS)?;
            dead_ends.insert(hash);
            hash ^= mix(u64::from(vertex) + 1);
            locks.undo(vertex, |disabled| _ = ready.remove(&disabled));
            ready.insert(locks.entry(vertex));
            if is_choice {
                break Some(locks.entry(vertex));
            }
        };
    }
    Some(true)
}

/// The position of each vertex in a likely order. If all wait, the earliest goes ahead, and breaks
/// the locks. `None` if the graph has a cycle, or the steps are spent.
pub fn ranks(versions: &Versions, graph: &Graph, view: View, steps: &mut u64) -> Option<Vec<u32>> {
    let mut locks = Locks::new(versions, graph, view);
    let mut ready = BTreeSet::from_iter(locks.sources());
    let mut blocked = BTreeSet::<Entry>::new();
    // For each key, the vertices that wait for it to change.
    let mut waiting = vec![Vec::new(); versions.keys.len()];
    let mut ranks = vec![NONE; graph.vertices() as usize];
    for rank in 0..graph.all(view).count() as u32 {
        let vertex = loop {
            let Some(next) = ready.pop_first() else { break blocked.pop_first()?.1 };
            let Some(key) = locks.obstacle(next.1) else { break next.1 };
            *steps = steps.checked_sub(1)?;
            waiting[key].push(next);
            blocked.insert(next);
        };
        ranks[vertex as usize] = rank;
        locks.run(vertex, |enabled| _ = ready.insert(enabled));
        for key in locks.released(vertex) {
            ready.extend(waiting[key].drain(..).filter(|entry| blocked.remove(entry)));
        }
    }
    Some(ranks)
}

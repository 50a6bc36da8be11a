//! Puts steps into the order of their program.
//!
//! A program is a loop with branches, and may have several threads. Its points show only one way
//! through it, which begins anywhere. So this is the order in which a reader would list the calls,
//! and no verdict depends on it.

use super::key::Key;
use aftermath_core::sorting::sort_by_key;
use std::collections::{BTreeMap, BTreeSet};

/// A step that is made fewer times than this belongs to no loop.
const LOOP_MIN: usize = 3;

/// The step before another in its loop is looked for among so many points.
const LOOK_BACK: usize = 1_000;

/// The steps of all roles, role by role. `points` has the node and the step of each point, and
/// `count` says how many points a step has.
pub fn program_order<'r, 'k>(
    points: impl Iterator<Item = (&'r str, &'r Key<'k>)>,
    count: impl Fn(&Key) -> usize,
) -> Vec<&'r Key<'k>> {
    let mut order: Vec<&Key> = Vec::new();
    let mut known = BTreeSet::new();
    let mut passed: BTreeMap<&str, Vec<&Key>> = BTreeMap::new();
    for (node, key) in points {
        let earlier = passed.entry(node).or_default();
        if known.insert(key) {
            let previous = predecessor(key, earlier, &count);
            let place = order.iter().position(|other| Some(*other) == previous);
            order.insert(place.map_or(order.len(), |place| place + 1), key);
        }
        earlier.push(key);
    }
    let mut order = with_replies_after_requests(&order);
    sort_by_key(&mut order, |key| key.role);
    for of_role in order.chunk_by_mut(|one, next| one.role == next.role) {
        start_at_input(of_role, &count);
    }
    order
}

/// The step after which a new one stands. Steps of one loop are about equally frequent, and those of
/// other threads lie between them. A step of a rare path has no such neighbour, and stands where
/// that path branches off.
fn predecessor<'r, 'k>(
    key: &Key,
    earlier: &[&'r Key<'k>],
    count: impl Fn(&Key) -> usize,
) -> Option<&'r Key<'k>> {
    let own = count(key);
    let is_of_loop = |other: &&Key| own >= LOOP_MIN && count(other).abs_diff(own) <= 1 + own / 4;
    earlier.iter().rev().take(LOOK_BACK).copied().find(is_of_loop).or(earlier.last().copied())
}

fn with_replies_after_requests<'r, 'k>(order: &[&'r Key<'k>]) -> Vec<&'r Key<'k>> {
    let all: BTreeSet<&Key> = order.iter().copied().collect();
    let mut replies: BTreeMap<Key, Vec<&Key>> = BTreeMap::new();
    let mut others = Vec::new();
    for key in order.iter().copied() {
        match key.request().filter(|request| all.contains(request)) {
            Some(request) => replies.entry(request).or_default().push(key),
            None => others.push(key),
        }
    }
    let mut joined = Vec::new();
    for key in others {
        joined.push(key);
        joined.extend(replies.remove(key).unwrap_or_default());
    }
    joined
}

/// Turns the loop of a role so that it starts with its most frequent input, or with the request for
/// that input.
fn start_at_input(order: &mut [&Key], count: impl Fn(&Key) -> usize) {
    // Counts that differ by one come from the ends of the load, so the earlier input wins then.
    let inputs = || order.iter().copied().filter(|key| key.is_input());
    let most = inputs().map(&count).max().unwrap_or(0);
    let Some(input) = inputs().find(|key| count(key) + 1 >= most) else { return };
    let request = input.request();
    let start = order.iter().position(|key| *key == input || Some(*key) == request.as_ref());
    order.rotate_left(start.unwrap_or(0));
}

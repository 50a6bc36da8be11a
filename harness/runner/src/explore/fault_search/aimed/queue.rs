//! Candidates in groups, which get turns in proportion to their weights. A search has one queue of
//! such groups for each of its aims.

use aftermath_core::seed::Draw;
use std::collections::BTreeMap;

/// The most candidates that a group keeps. Beyond it, a new one replaces a random old one.
const KEPT_MAX: usize = 256;

/// The queues of a search, which take turns in a fixed order.
pub struct Queues<Aim: 'static, T> {
    by_aim: BTreeMap<Aim, Queue<T>>,
    /// The aims of the first turns.
    opening: &'static [Aim],
    /// The aims of later turns, again and again.
    cycle: &'static [Aim],
    turn: usize,
}

impl<Aim: Copy + Ord, T> Queues<Aim, T> {
    pub fn new(opening: &'static [Aim], cycle: &'static [Aim]) -> Queues<Aim, T> {
        Queues { by_aim: BTreeMap::new(), opening, cycle, turn: 0 }
    }

    /// Adds a candidate to a group of an aim.
    pub fn offer(&mut self, aim: Aim, group: String, weight: u64, candidate: T, draw: &mut Draw) {
        self.by_aim.entry(aim).or_default().offer(group, weight, candidate, draw);
    }

    /// Takes the candidate of the aim whose turn it is, and builds a result from it. An aim is
    /// skipped if it has no candidate, or if nothing can be built from that.
    pub fn next<Built>(
        &mut self,
        draw: &mut Draw,
        mut build: impl FnMut(Aim, T, &mut Draw) -> Option<Built>,
    ) -> Option<Built> {
        (0..self.opening.len() + self.cycle.len()).find_map(|_| {
            let in_cycle = self.turn.saturating_sub(self.opening.len()) % self.cycle.len();
            let aim = *self.opening.get(self.turn).unwrap_or(&self.cycle[in_cycle]);
            self.turn += 1;
            let candidate = self.by_aim.get_mut(&aim)?.take(draw)?;
            build(aim, candidate, draw)
        })
    }

    /// Counts a turn for a group of an aim, which something else has done the work of.
    pub fn count_turn(&mut self, aim: Aim, group: &str) {
        if let Some(group) = self.by_aim.get_mut(&aim).and_then(|queue| queue.0.get_mut(group)) {
            group.turns += 1;
        }
    }

    /// Notes that a turn of a group has come to nothing. It then counts as a third of a turn.
    pub fn count_miss(&mut self, group: &str) {
        for group in self.by_aim.values_mut().filter_map(|queue| queue.0.get_mut(group)) {
            group.misses = group.turns.min(group.misses + 1);
        }
    }

    /// The aims that have had a candidate.
    pub fn aims(&self) -> impl Iterator<Item = &Aim> {
        self.by_aim.keys()
    }

    /// The number of groups that have had a turn, and of all groups.
    pub fn tried(&self) -> (usize, usize) {
        let counts = self.by_aim.values().map(Queue::tried);
        counts.fold((0, 0), |sum, part| (sum.0 + part.0, sum.1 + part.1))
    }
}

struct Queue<T>(BTreeMap<String, Group<T>>);

struct Group<T> {
    weight: u64,
    /// Decides between groups that are due at once.
    lot: u64,
    turns: u64,
    /// Those of the turns that have come to nothing.
    misses: u64,
    offered: u64,
    candidates: Vec<T>,
}

impl<T> Default for Queue<T> {
    fn default() -> Queue<T> {
        Queue(BTreeMap::new())
    }
}

impl<T> Queue<T> {
    /// Adds a candidate. A group has the largest weight of its candidates, at least 1.
    pub fn offer(&mut self, group: String, weight: u64, candidate: T, draw: &mut Draw) {
        let group = self.0.entry(group).or_insert_with(|| {
            let lot = draw.below(u64::MAX);
            Group { weight: 1, lot, turns: 0, misses: 0, offered: 0, candidates: Vec::new() }
        });
        group.weight = group.weight.max(weight);
        group.offered += 1;
        if group.candidates.len() < KEPT_MAX {
            group.candidates.push(candidate);
        } else if let Some(old) = group.candidates.get_mut(draw.below(group.offered) as usize) {
            *old = candidate;
        }
    }

    /// Removes a random candidate of the group that has had the fewest turns for its weight.
    pub fn take(&mut self, draw: &mut Draw) -> Option<T> {
        let open = self.0.values_mut().filter(|group| !group.candidates.is_empty());
        let due =
            |group: &Group<T>| ((3 * group.turns - 2 * group.misses + 1) << 16) / group.weight;
        let group = open.min_by_key(|group| (due(group), group.lot))?;
        group.turns += 1;
        Some(group.candidates.swap_remove(draw.below(group.candidates.len() as u64) as usize))
    }

    /// The number of groups that have had a turn, and of all groups.
    pub fn tried(&self) -> (usize, usize) {
        (self.0.values().filter(|group| group.turns > 0).count(), self.0.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use aftermath_core::seed::Seed;

    #[test]
    fn a_group_whose_turns_come_to_nothing_gets_three_times_as_many() {
        let mut queues = Queues::new(&[], &[()]);
        let draw = &mut Seed(0).stream("test");
        for group in ["hit", "missed"].repeat(50) {
            queues.offer((), group.into(), 1, group, draw);
        }
        let mut misses = 0;
        for _ in 0..40 {
            if queues.next(draw, |_, group, _| Some(group)) == Some("missed") {
                queues.count_miss("missed");
                misses += 1;
            }
        }
        assert_eq!(misses, 30);
    }

    #[test]
    fn turns_follow_the_weights_and_each_candidate_comes_once() {
        let mut queue = Queue::default();
        let draw = &mut Seed(0).stream("test");
        for number in 0..100 {
            let (group, weight) = if number < 40 { ("heavy", 3) } else { ("light", 1) };
            queue.offer(group.into(), weight, number, draw);
        }
        let mut taken = Vec::from_iter(std::iter::from_fn(|| queue.take(draw)));
        assert!(taken[0] < 40);
        assert_eq!(taken[..40].iter().filter(|number| **number < 40).count(), 30);
        taken.sort_unstable();
        assert_eq!((taken, queue.tried()), (Vec::from_iter(0..100), (2, 2)));
    }
}

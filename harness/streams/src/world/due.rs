//! Finds the machines that have work in a tick. A tournament tree: the cost of a tick depends on
//! the machines with work in it, not on all machines. Each leaf stands for a small group of
//! machines, because a look at all of them is faster than a walk through three more levels.

use aftermath_systems::protocol::Nanos;

/// The machines of one leaf.
const GROUP: usize = 8;

/// The instants of each machine's next work, below the earliest of each group, of each pair of
/// groups, and so on.
#[derive(Clone, Debug)]
pub struct Due {
    /// The instant of each machine's next work, ns. The number of groups is a power of two.
    groups: Vec<[Nanos; GROUP]>,
    /// Instants, ns. The root is at 1, the children of `n` at `2n` and `2n + 1`, and the leaves are
    /// in the second half.
    least: Vec<Nanos>,
}

impl Due {
    pub fn new(machines: usize) -> Due {
        let leaves = machines.div_ceil(GROUP).next_power_of_two();
        Due { groups: vec![[Nanos::MAX; GROUP]; leaves], least: vec![Nanos::MAX; 2 * leaves] }
    }

    /// The earliest work of all machines, ns.
    #[inline]
    pub fn first(&self) -> Option<Nanos> {
        Some(self.least[1]).filter(|due| *due < Nanos::MAX)
    }

    /// The next work of a machine is at `due`.
    #[inline(always)]
    pub fn set(&mut self, machine: usize, due: Option<Nanos>) {
        let group = &mut self.groups[machine / GROUP];
        group[machine % GROUP] = due.unwrap_or(Nanos::MAX);
        let mut least = group.iter().copied().fold(Nanos::MAX, Nanos::min);
        let mut place = self.groups.len() + machine / GROUP;
        self.least[place] = least;
        while place > 1 {
            least = least.min(self.least[place ^ 1]);
            place /= 2;
            if self.least[place] == least {
                break;
            }
            self.least[place] = least;
        }
    }

    /// A machine has more work, at `due`.
    #[inline]
    pub fn add(&mut self, machine: usize, due: Nanos) {
        let own = &mut self.groups[machine / GROUP][machine % GROUP];
        *own = due.min(*own);
        let mut place = self.groups.len() + machine / GROUP;
        while place > 0 && due < self.least[place] {
            self.least[place] = due;
            place /= 2;
        }
    }

    /// The first machine from `from` on with work at `until` or before.
    #[inline(always)]
    pub fn next(&self, from: usize, until: Nanos) -> Option<usize> {
        if self.least[1] > until {
            return None;
        }
        self.next_in_group(from, until).or_else(|| {
            let group = self.next_group(from / GROUP + 1, until)?;
            self.next_in_group(group * GROUP, until)
        })
    }

    /// The same among the machines from `from` to the end of its group.
    #[inline]
    fn next_in_group(&self, from: usize, until: Nanos) -> Option<usize> {
        let rest = &self.groups.get(from / GROUP)?[from % GROUP..];
        Some(from + rest.iter().position(|due| *due <= until)?)
    }

    /// The first group from `from` on with work at `until` or before.
    #[inline]
    fn next_group(&self, from: usize, until: Nanos) -> Option<usize> {
        let leaves = self.groups.len();
        if from >= leaves {
            return None;
        }
        let mut place = leaves + from;
        while self.least[place] > until {
            // Go to the next subtree on the right.
            while place % 2 == 1 {
                place /= 2;
            }
            if place == 0 {
                return None;
            }
            place += 1;
        }
        while place < leaves {
            place *= 2;
            place += usize::from(self.least[place] > until);
        }
        Some(place - leaves)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use aftermath_systems::operator::mix;

    /// The same as `Due::next`, by a search through all machines.
    fn search(at: &[Option<Nanos>], from: usize, until: Nanos) -> Option<usize> {
        (from..at.len()).find(|machine| at[*machine].is_some_and(|due| due <= until))
    }

    #[test]
    fn it_finds_the_same_machine_as_a_search_through_all() {
        for machines in [1, 2, 5, 6, 8, 13, 16, 41] {
            let mut due = Due::new(machines);
            let mut at = vec![None; machines];
            for step in 0..2_000 {
                let word = mix(machines as u64, step);
                let machine = word as usize % machines;
                let instant = (word >> 32) % 50;
                if word >> 60 < 4 {
                    due.add(machine, instant);
                    at[machine] = Some(at[machine].map_or(instant, |old: Nanos| old.min(instant)));
                } else {
                    at[machine] = (instant < 40).then_some(instant);
                    due.set(machine, at[machine]);
                }
                assert_eq!(due.first(), at.iter().flatten().min().copied());
                for from in 0..=machines {
                    assert_eq!(due.next(from, 10), search(&at, from, 10), "{at:?} from {from}");
                }
            }
        }
    }
}

//! Finds the machines that have work in a tick. A tournament tree: the cost of a tick depends on
//! the machines with work in it, not on all machines.

use aftermath_systems::protocol::Nanos;

/// The instants of each machine's next work, below the earliest of each pair, of each two pairs,
/// and so on.
#[derive(Clone, Debug)]
pub struct Due {
    /// Leaves of the tree: a power of two.
    width: usize,
    /// Instants, ns. The root is at 1, the children of `n` at `2n` and `2n + 1`, machines from
    /// `width` on.
    least: Vec<Nanos>,
}

impl Due {
    pub fn new(machines: usize) -> Due {
        let width = machines.next_power_of_two();
        Due { width, least: vec![Nanos::MAX; 2 * width] }
    }

    /// The earliest work of all machines, ns.
    #[inline]
    pub fn first(&self) -> Option<Nanos> {
        Some(self.least[1]).filter(|due| *due < Nanos::MAX)
    }

    /// The next work of a machine is at `due`.
    #[inline]
    pub fn set(&mut self, machine: usize, due: Option<Nanos>) {
        let mut place = self.width + machine;
        let mut least = due.unwrap_or(Nanos::MAX);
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
        let mut place = self.width + machine;
        while place > 0 && due < self.least[place] {
            self.least[place] = due;
            place /= 2;
        }
    }

    /// The first machine from `from` on with work at `until` or before.
    #[inline]
    pub fn next(&self, from: usize, until: Nanos) -> Option<usize> {
        if from >= self.width {
            return None;
        }
        let mut place = self.width + from;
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
        while place < self.width {
            place *= 2;
            place += usize::from(self.least[place] > until);
        }
        Some(place - self.width)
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
        for machines in [1, 2, 5, 6, 8, 13] {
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

//! Another parallelism for one operator during a run. Keys are kept in groups, and each instance
//! has a range of groups. All instances that the operator will ever have are there from the start;
//! those without a group are idle.

use crate::operator::mix;
use crate::protocol::{Nanos, OperatorId, Term};

/// A region whose term is at least this runs with the new parallelism. So everybody who knows the
/// term of an instance knows which keys it has.
pub const RESCALED: Term = 1 << 30;

/// The operator, and its instances before and after.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Rescale {
    /// Which operator.
    pub operator: OperatorId,
    /// How many instances have keys at the start.
    pub from: u16,
    /// How many have keys afterwards.
    pub to: u16,
    /// How many groups of keys there are.
    pub groups: u16,
    /// The first checkpoint after this instant is the savepoint, ns.
    pub at: Nanos,
}

impl Rescale {
    /// The instance that has a key, before or after.
    pub fn owner(&self, key: u32, rescaled: bool) -> usize {
        let instances = if rescaled { self.to } else { self.from };
        owner_of_group(partition(key, self.groups.into()), self.groups, instances)
    }

    /// Whether an instance has keys afterwards that this one had before.
    pub fn moves(&self, before: usize, after: usize) -> bool {
        (0..self.groups.into()).any(|group| {
            let owner = |instances| owner_of_group(group, self.groups, instances);
            owner(self.from) == before && owner(self.to) == after
        })
    }

    /// The state of the instance `index` in a term, as a fraction of the state that an instance
    /// with keys has at the start. The state of all instances together stays the same.
    pub(crate) fn share_of_state(&self, index: u16, term: Term) -> (u64, u64) {
        let instances = if term >= RESCALED { self.to } else { self.from };
        let numerator = if index < instances { self.from } else { 0 };
        (numerator.into(), instances.into())
    }
}

/// The one of `instances` that has `group`, which is one of `groups`.
pub fn owner_of_group(group: usize, groups: u16, instances: u16) -> usize {
    group * usize::from(instances) / usize::from(groups)
}

/// Which of `count` instances or groups a key belongs to.
pub fn partition(key: u32, count: usize) -> usize {
    (mix(0, u64::from(key)) >> 32) as usize % count
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_instances_have_keys_and_no_others() {
        for (from, to, groups) in [(1, 4, 128), (4, 3, 128), (3, 5, 5)] {
            let rescale = Rescale { operator: OperatorId(0), from, to, groups, at: 0 };
            for (rescaled, instances) in [(false, from), (true, to)] {
                let mut has_keys = vec![false; usize::from(from.max(to))];
                (0..10_000).for_each(|key| has_keys[rescale.owner(key, rescaled)] = true);
                assert_eq!(has_keys.iter().filter(|has| **has).count(), usize::from(instances));
                assert!(has_keys[..usize::from(instances)].iter().all(|has| *has));
            }
        }
    }
}

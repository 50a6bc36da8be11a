//! Chooses keys so that every bin of several splits stays close to its share.
//!
//! One key lies in a bin of each split, such as partition 3 of the source and instance 7 of a
//! count. The choice looks at a few candidates, and takes the first one none of whose bins is ahead
//! of its share. It sees only the bins, so it favours no key over another one in the same bins.

use super::splits::Split;
use aftermath_systems::operator::mix;

/// The most candidates for one choice. If each of them is in a bin that is ahead, the one whose
/// bins are furthest behind in sum is taken.
const CANDIDATES_MAX: usize = 32;
/// One key or tuple, in the fixed-point unit of shares and leads.
const ONE: i64 = 1 << 32;

/// The keys that were chosen so far, counted by bin.
pub(super) struct Balance {
    tallies: Vec<Tally>,
    chosen: i64,
}

struct Tally {
    split: Split,
    shares: Vec<i64>,
    counts: Vec<i64>,
}

impl Tally {
    fn new(split: Split) -> Tally {
        let total = split.weights.iter().sum::<u64>() as i64;
        let shares = split.weights.iter().map(|weight| *weight as i64 * ONE / total).collect();
        Tally { counts: vec![0; split.weights.len()], shares, split }
    }

    /// How far the bin of `key` is ahead of its share of `total` choices; negative if it is behind.
    fn lead(&self, key: u32, total: i64) -> i64 {
        let bin = self.split.bin_of(key);
        self.counts[bin] * ONE - self.shares[bin] * total
    }
}

impl Balance {
    pub(super) fn new(splits: Vec<Split>) -> Balance {
        Balance { tallies: splits.into_iter().map(Tally::new).collect(), chosen: 0 }
    }

    /// Chooses one of the next few of an endless sequence of candidates, and counts it.
    pub(super) fn choose(&mut self, candidates: impl Iterator<Item = u32>) -> u32 {
        self.chosen += 1;
        let key = self.best_of(candidates.take(CANDIDATES_MAX));
        for tally in &mut self.tallies {
            tally.counts[tally.split.bin_of(key)] += 1;
        }
        key
    }

    fn best_of(&self, candidates: impl Iterator<Item = u32>) -> u32 {
        let mut best = 0;
        let mut least_lead = i64::MAX;
        for key in candidates {
            let mut total_lead = 0;
            let mut is_ahead = false;
            for tally in &self.tallies {
                let lead = tally.lead(key, self.chosen);
                total_lead += lead;
                is_ahead |= lead >= 0;
            }
            if !is_ahead {
                return key;
            }
            if total_lead < least_lead {
                best = key;
                least_lead = total_lead;
            }
        }
        best
    }

    /// A number that is equal for keys that lie in the same bins.
    pub(super) fn route(&self, key: u32) -> u64 {
        self.tallies.iter().map(|tally| tally.split.bin_of(key) as u64).fold(u64::MAX, mix)
    }
}

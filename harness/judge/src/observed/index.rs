//! Finds the first row with a text. The table has a fixed seed and is never iterated, so its order
//! affects nothing.
//!
//! A slot holds the number of a row, and a part of its hash in the spare bits. A lookup then misses
//! the processor's cache once, where one in hashbrown misses it twice, and a batch of lookups can be
//! prefetched. With ten million rows, those misses are the largest cost of a comparison.

use foldhash::quality::FixedState;
use std::hash::{BuildHasher, Hasher};

/// So many rows are inserted with one prefetch.
const BATCH: usize = 256;

pub struct Index {
    /// Open addressing with linear probing; at least half of the slots stay 0.
    slots: Vec<u32>,
    /// The bits of a slot that hold the number of a row plus one.
    row_bits: u32,
}

#[inline]
pub fn hash(text: &[u8]) -> u64 {
    let mut hasher = FixedState::default().build_hasher();
    hasher.write(text);
    hasher.finish()
}

impl Index {
    /// For rows with numbers below `rows`.
    fn new(rows: usize) -> Index {
        Index {
            slots: vec![0; 2 * rows + 1],
            row_bits: ((rows + 1).next_power_of_two() - 1) as u32,
        }
    }

    #[inline]
    fn home(&self, hash: u64) -> usize {
        ((u128::from(hash) * self.slots.len() as u128) >> 64) as usize
    }

    /// The first row with this hash that fits, or else the free slot for it.
    #[inline]
    fn probe(&self, hash: u64, fits: impl Fn(u32) -> bool) -> Result<u32, usize> {
        let mut at = self.home(hash);
        loop {
            let slot = self.slots[at];
            if slot == 0 {
                return Err(at);
            }
            let row = (slot & self.row_bits) - 1;
            if (slot ^ hash as u32) & !self.row_bits == 0 && fits(row) {
                return Ok(row);
            }
            at = if at + 1 == self.slots.len() { 0 } else { at + 1 };
        }
    }

    /// Adds the rows below `rows`, except those with the key of an earlier one. `repeat` gets each of
    /// these, and the first row with its key.
    pub fn of<K: AsRef<[u8]>>(
        rows: usize,
        key: impl Fn(u32) -> K,
        mut repeat: impl FnMut(u32, u32),
    ) -> Index {
        let mut index = Index::new(rows);
        let mut hashes = Vec::new();
        for start in (0..rows as u32).step_by(BATCH) {
            hashes.clear();
            hashes.extend((start..rows as u32).take(BATCH).map(|row| hash(key(row).as_ref())));
            index.prefetch(&hashes);
            for (row, hash) in (start..).zip(&hashes) {
                match index.probe(*hash, |other| key(other).as_ref() == key(row).as_ref()) {
                    Ok(first) => repeat(row, first),
                    Err(free) => index.slots[free] = *hash as u32 & !index.row_bits | (row + 1),
                }
            }
        }
        index
    }

    #[inline]
    pub fn find<K: AsRef<[u8]>>(&self, text: &[u8], key: impl Fn(u32) -> K) -> Option<u32> {
        self.probe(hash(text), |row| key(row).as_ref() == text).ok()
    }

    fn prefetch(&self, hashes: &[u64]) {
        std::hint::black_box(hashes.iter().fold(0, |all, hash| all ^ self.slots[self.home(*hash)]));
    }

    /// The rows that lookups of these texts will compare first, to prefetch them.
    pub fn candidates<'t>(&self, texts: impl Iterator<Item = &'t [u8]>) -> Vec<u32> {
        let hashes: Vec<u64> = texts.map(hash).collect();
        self.prefetch(&hashes);
        hashes.into_iter().filter_map(|hash| self.probe(hash, |_| true).ok()).collect()
    }
}

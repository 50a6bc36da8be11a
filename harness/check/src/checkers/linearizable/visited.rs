//! The configurations that a search has visited. They are compared in full, never by hash alone.

use crate::hash::mix;

const NONE: usize = usize::MAX;
/// The factor by which the number of buckets grows.
const GROWTH: usize = 4;

/// A set of small numbers.
pub(super) struct Bits {
    words: Vec<u64>,
    /// The words before this one are full.
    full: usize,
    /// The words from this one on are empty.
    end: usize,
}

impl Bits {
    pub fn new(capacity: usize) -> Bits {
        Bits { words: vec![0; capacity / 64 + 1], full: 0, end: 0 }
    }

    pub fn contains(&self, bit: usize) -> bool {
        self.words[bit / 64] >> (bit % 64) & 1 == 1
    }

    pub fn flip(&mut self, bit: usize) {
        self.words[bit / 64] ^= 1 << (bit % 64);
        self.full = self.full.min(bit / 64);
        while self.words[self.full] == u64::MAX {
            self.full += 1;
        }
        self.end = self.end.max(bit / 64 + 1);
        while self.end > 0 && self.words[self.end - 1] == 0 {
            self.end -= 1;
        }
    }

    /// The words that are neither in the full start nor in the empty end.
    fn window(&self) -> &[u64] {
        &self.words[self.full..self.end]
    }

    /// Whether this set includes the one that has `full` full words and then `window`.
    fn includes(&self, full: usize, window: &[u64]) -> bool {
        full <= self.full
            && window.iter().zip(&self.words[full..]).all(|(other, word)| other & !word == 0)
    }
}

struct Entry {
    hash: u64,
    next: usize,
    /// Where its words start: the state, the two values of `full`, and the two windows.
    start: usize,
    required_words: u32,
    optional_words: u32,
}

/// A hash table with chaining.
pub(super) struct Visited {
    heads: Vec<usize>,
    entries: Vec<Entry>,
    words: Vec<u64>,
    limit_bytes: u64,
    is_full: bool,
}

impl Visited {
    pub fn new(limit_bytes: u64) -> Visited {
        let entries = Vec::with_capacity(24);
        let words = Vec::with_capacity(120);
        let heads = vec![NONE; 32];
        let mut visited = Visited { heads, entries, words, limit_bytes, is_full: false };
        visited.is_full = visited.bytes_with(0, 0) > limit_bytes;
        visited
    }

    /// Whether a configuration was left out, because the table would have outgrown its limit.
    pub fn is_full(&self) -> bool {
        self.is_full
    }

    /// The size of the table after it has grown for more entries and words.
    fn bytes_with(&self, entries: usize, words: usize) -> u64 {
        fn capacity<T>(vector: &Vec<T>, more: usize) -> usize {
            let needed = vector.len() + more;
            let capacity = vector.capacity();
            if needed > capacity { needed.max(2 * capacity) } else { capacity }
        }
        let is_crowded = self.entries.len() + entries > self.heads.len();
        let heads = self.heads.len() * if is_crowded { GROWTH } else { 1 };
        let entries = capacity(&self.entries, entries) * size_of::<Entry>();
        (entries + 8 * (heads + capacity(&self.words, words))) as u64
    }

    /// Adds a configuration and returns true, unless one was visited that is at least as promising:
    /// it has the same state and required operations, and has used up no other optional ones.
    /// Adds the work to `steps`.
    pub fn insert(
        &mut self,
        state: u64,
        required: &Bits,
        optional: &Bits,
        steps: &mut u64,
    ) -> bool {
        let head = [state, required.full as u64];
        let window = required.window();
        let hash = head.iter().chain(window).fold(1, |hash, word| mix(hash ^ word));
        let bucket = hash as usize & (self.heads.len() - 1);
        let cost = 1 + (window.len() + optional.window().len()) as u64 / 8;
        *steps += cost;
        let mut at = self.heads[bucket];
        while let Some(entry) = self.entries.get(at) {
            if entry.hash == hash {
                *steps += cost;
                let (old_head, rest) = self.words[entry.start..].split_at(3);
                let (old_window, rest) = rest.split_at(entry.required_words as usize);
                let used = &rest[..entry.optional_words as usize];
                if old_head[..2] == head
                    && old_window == window
                    && optional.includes(old_head[2] as usize, used)
                {
                    return false;
                }
            }
            at = entry.next;
        }
        if self.bytes_with(1, 3 + window.len() + optional.window().len()) > self.limit_bytes {
            self.is_full = true;
            return true;
        }
        self.entries.push(Entry {
            hash,
            next: self.heads[bucket],
            start: self.words.len(),
            required_words: window.len() as u32,
            optional_words: optional.window().len() as u32,
        });
        self.heads[bucket] = self.entries.len() - 1;
        for words in [&head, &[optional.full as u64][..], window, optional.window()] {
            self.words.extend_from_slice(words);
        }
        if self.entries.len() > self.heads.len() {
            self.grow();
        }
        true
    }

    fn grow(&mut self) {
        self.heads = vec![NONE; self.heads.len() * GROWTH];
        for (at, entry) in self.entries.iter_mut().enumerate() {
            let bucket = entry.hash as usize & (self.heads.len() - 1);
            entry.next = std::mem::replace(&mut self.heads[bucket], at);
        }
    }
}

//! The random numbers, the fresh values and the keys that workloads build their calls from.

use crate::hash::mix;
use crate::history::Call;
use std::collections::BTreeMap;

/// The calls on one key before a fresh key replaces it. Short histories are cheap to search.
const CALLS_PER_KEY: u32 = 200;
/// The most replaced keys that the final calls read again.
const RETIRED_KEYS_READ: usize = 16;

/// The state that every workload has.
#[derive(Clone, Debug)]
pub(crate) struct Draws {
    seed: u64,
    /// The state of each client's random numbers.
    streams: BTreeMap<u64, u64>,
    last_value: i64,
    keys: Vec<Key>,
    /// The keys that were replaced, oldest first.
    retired: Vec<i64>,
}

/// A key in use.
#[derive(Clone, Debug)]
struct Key {
    name: i64,
    uses: u32,
}

impl Draws {
    /// A key that the load never uses.
    pub const RECOVERY_KEY: i64 = i32::MAX as i64;

    /// `keys` keys are in use at a time. The first are 0, 1 and so on.
    pub fn new(seed: u64, keys: u32) -> Draws {
        Draws {
            seed,
            streams: BTreeMap::new(),
            last_value: 0,
            keys: (0..keys.into()).map(|name| Key { name, uses: 0 }).collect(),
            retired: Vec::new(),
        }
    }

    /// A number below `bound` from the client's SplitMix64 stream.
    pub fn below(&mut self, client: u64, bound: usize) -> usize {
        let state = self.streams.entry(client).or_insert_with(|| mix(mix(self.seed) ^ client));
        *state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        (mix(*state) % bound as u64) as usize
    }

    /// A value that was never written: 1, then 2, and so on.
    pub fn fresh(&mut self) -> i64 {
        self.last_value += 1;
        self.last_value
    }

    /// The number of keys in use at a time.
    pub fn key_count(&self) -> usize {
        self.keys.len()
    }

    pub fn is_in_use(&self, name: i64) -> bool {
        self.keys.iter().any(|key| key.name == name)
    }

    /// Picks a key, and does not count that as a use of it.
    pub fn any_key(&mut self, client: u64) -> i64 {
        let slot = self.below(client, self.keys.len());
        self.keys[slot].name
    }

    /// Picks a key for one call.
    pub fn use_key(&mut self, client: u64) -> i64 {
        self.use_key_up_to(client, CALLS_PER_KEY)
    }

    /// Picks a key. A fresh key replaces one that has been used `most_uses` times.
    pub fn use_key_up_to(&mut self, client: u64, most_uses: u32) -> i64 {
        let slot = self.below(client, self.keys.len());
        if self.keys[slot].uses == most_uses {
            let name = (self.keys.len() + self.retired.len()) as i64;
            self.retired.push(self.keys[slot].name);
            self.keys[slot] = Key { name, uses: 0 };
        }
        self.keys[slot].uses += 1;
        self.keys[slot].name
    }

    /// Every key that has been used, the replaced ones first.
    pub fn used_keys(&self) -> impl Iterator<Item = i64> {
        self.retired.iter().copied().chain(self.current_keys())
    }

    /// One call of the read `f` for each key in use, and for the keys that were replaced last.
    pub fn read_recent_keys(&self, f: &str) -> Vec<Call> {
        let retired = self.retired.iter().rev().take(RETIRED_KEYS_READ).copied();
        self.current_keys().chain(retired).map(|name| Call::keyed(f, name, ())).collect()
    }

    fn current_keys(&self) -> impl Iterator<Item = i64> {
        self.keys.iter().filter(|key| key.uses > 0).map(|key| key.name)
    }
}

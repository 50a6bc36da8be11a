//! A table of values by key. It tracks its changes since the last cut, and its digest.

use crate::operator::{Extent, StatePart, StateReader, StateWriter, mix};
use crate::protocol::{Field, Payload};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry as Slot;
use std::ops::RangeInclusive;

/// Neither a key nor 0, so that no entry hashes to 0.
const SEED: u64 = u64::MAX;

/// A key of a table.
pub(super) trait Key: Copy + Ord + Serialize + DeserializeOwned {
    /// Mixes the key into a digest.
    fn mix_into(self, hash: u64) -> u64;

    /// The key by which tuples are distributed.
    fn distributed_by(self) -> u32;
}

impl Key for u32 {
    fn distributed_by(self) -> u32 {
        self
    }

    fn mix_into(self, hash: u64) -> u64 {
        mix(hash, u64::from(self))
    }
}

impl Key for (u32, u32) {
    fn distributed_by(self) -> u32 {
        self.0
    }

    fn mix_into(self, hash: u64) -> u64 {
        self.1.mix_into(self.0.mix_into(hash))
    }
}

/// A value of a table.
pub(super) trait Value: Copy + Serialize + DeserializeOwned {
    /// Mixes the value into a digest.
    fn mix_into(self, hash: u64) -> u64;
}

/// The value of a set.
impl Value for () {
    fn mix_into(self, hash: u64) -> u64 {
        hash
    }
}

impl Value for i64 {
    fn mix_into(self, hash: u64) -> u64 {
        mix(hash, self as u64)
    }
}

/// The content of a window for one key. A mean is stored as sum and count, without floats.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct CountAndSum {
    count: i64,
    sum: i64,
}

impl CountAndSum {
    /// One value more.
    pub(super) fn with(old: Option<CountAndSum>, value: i64) -> CountAndSum {
        let CountAndSum { count, sum } = old.unwrap_or_default();
        CountAndSum { count: count + 1, sum: sum.wrapping_add(value) }
    }

    /// As an output.
    pub(super) fn record(self) -> Payload {
        Payload::Record([Field::Integer(self.count), Field::Integer(self.sum)].into())
    }
}

impl Value for CountAndSum {
    fn mix_into(self, hash: u64) -> u64 {
        mix(mix(hash, self.count as u64), self.sum as u64)
    }
}

/// A value, and whether it is new or another since the last cut. It is encoded as the value alone.
#[derive(Clone, Copy, Debug, Serialize)]
#[serde(transparent)]
pub(super) struct KeyedEntry<V> {
    value: V,
    #[serde(skip)]
    dirty: bool,
}

/// A table of keyed values.
#[derive(Clone, Debug)]
pub(super) struct Keyed<V, K = u32> {
    entries: BTreeMap<K, KeyedEntry<V>>,
    /// The keys of the entries that are dirty, in any order: a flag beside the value costs an
    /// update less than a search in a set of keys.
    dirty: Vec<K>,
    emptied: bool,
    /// The sum of the entries' hashes: an update costs one subtraction and one addition, and the
    /// order of updates leaves no trace.
    digest: u64,
}

// By hand: a derived one would ask for a default value.
impl<V, K> Default for Keyed<V, K> {
    fn default() -> Self {
        Keyed { entries: BTreeMap::new(), dirty: Vec::new(), emptied: false, digest: 0 }
    }
}

impl<V: Value, K: Key> Keyed<V, K> {
    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    /// Replaces the value of `key`, computed from the old one if there is one; returns the new one.
    pub(super) fn update(&mut self, key: K, change: impl FnOnce(Option<V>) -> V) -> V {
        let Some(entry) = self.entries.get_mut(&key) else {
            let value = change(None);
            self.dirty.push(key);
            self.digest = self.digest.wrapping_add(hash(key, value));
            self.entries.insert(key, KeyedEntry { value, dirty: true });
            return value;
        };
        if !std::mem::replace(&mut entry.dirty, true) {
            self.dirty.push(key);
        }
        let value = change(Some(entry.value));
        let old = std::mem::replace(&mut entry.value, value);
        self.digest = self.digest.wrapping_sub(hash(key, old)).wrapping_add(hash(key, value));
        value
    }

    /// The value of `key`.
    pub(super) fn get(&self, key: K) -> Option<V> {
        self.entries.get(&key).map(|entry| entry.value)
    }

    /// The keys in `range` that have a value, ascending.
    pub(super) fn keys_in(&self, range: RangeInclusive<K>) -> impl Iterator<Item = K> {
        self.entries.range(range).map(|(key, _)| *key)
    }

    /// Takes everything out, in the order of keys.
    pub(super) fn drain(&mut self) -> impl Iterator<Item = (K, V)> + use<V, K> {
        self.dirty.clear();
        self.emptied = true;
        self.digest = 0;
        std::mem::take(&mut self.entries).into_iter().map(|(key, entry)| (key, entry.value))
    }

    /// Equal for equal entries, independent of the order of updates.
    pub(super) fn digest(&self) -> u64 {
        self.digest
    }

    fn put(&mut self, key: K, value: V) {
        match self.entries.entry(key) {
            Slot::Vacant(slot) => {
                slot.insert(KeyedEntry { value, dirty: false });
            }
            Slot::Occupied(mut slot) => {
                let old = std::mem::replace(&mut slot.get_mut().value, value);
                self.digest = self.digest.wrapping_sub(hash(key, old));
            }
        }
        self.digest = self.digest.wrapping_add(hash(key, value));
    }
}

impl<V: Value, K: Key> StatePart for Keyed<V, K> {
    fn write(&mut self, extent: Extent, to: &mut StateWriter) {
        self.dirty.sort_unstable();
        let clean = |key| {
            let entry = self.entries.get_mut(&key).expect("a dirty key has an entry");
            entry.dirty = false;
            (key, entry.value)
        };
        let updated: Vec<(K, V)> = self.dirty.drain(..).map(clean).collect();
        let emptied = std::mem::take(&mut self.emptied);
        match extent {
            Extent::Whole => to.write(&self.entries, self.entries.len()),
            Extent::Changes => to.write(&(emptied, &updated), updated.len()),
        }
    }

    fn read(&mut self, extent: Extent, from: &mut StateReader) {
        let (emptied, updated): (bool, Vec<(K, V)>) = match extent {
            // A map is encoded as the list of its entries.
            Extent::Whole => (true, from.read()),
            Extent::Changes => from.read(),
        };
        if emptied {
            *self = Keyed::default();
        }
        for (key, value) in updated {
            self.put(key, value);
        }
    }

    fn read_keys(&mut self, keep: &dyn Fn(u32) -> bool, from: &mut StateReader) {
        let all: Vec<(K, V)> = from.read();
        for (key, value) in all.into_iter().filter(|(key, _)| keep(key.distributed_by())) {
            self.put(key, value);
        }
    }
}

/// The part of one entry in the digest.
fn hash(key: impl Key, value: impl Value) -> u64 {
    value.mix_into(key.mix_into(SEED))
}

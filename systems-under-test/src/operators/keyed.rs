//! A table of values by key. It tracks its changes since the last cut, and its digest.

use crate::operator::{Extent, StatePart, StateReader, StateWriter, mix};
use crate::protocol::{Field, Payload};
use serde::{Deserialize, Serialize, Serializer, de::DeserializeOwned};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

/// Neither a key nor 0, so that no entry hashes to 0.
const SEED: u64 = u64::MAX;

/// A table remembers at most so many places.
const RECENT_MAX: usize = 1 << 16;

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
    pub(super) count: i64,
    pub(super) sum: i64,
}

impl CountAndSum {
    /// One value more.
    pub(super) fn with(old: Option<CountAndSum>, value: i64) -> CountAndSum {
        let CountAndSum { count, sum } = old.unwrap_or_default();
        CountAndSum { count: count + 1, sum: sum.wrapping_add(value) }
    }

    /// The output of a window that has one value more than the one with this output.
    pub(super) fn record_with(old: Option<&Payload>, value: i64) -> Payload {
        let read =
            |old: &Payload| Some(CountAndSum { count: old.integer(0)?, sum: old.integer(1)? });
        CountAndSum::with(old.and_then(read), value).record()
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

/// A value, and whether it is new or another since the last cut.
#[derive(Clone, Copy, Debug)]
struct Entry<K, V> {
    key: K,
    value: V,
    dirty: bool,
}

/// A table of keyed values.
#[derive(Clone, Debug)]
pub(super) struct Keyed<V, K = u32> {
    /// In the order of insertion. None is removed alone, so each keeps its place.
    entries: Vec<Entry<K, V>>,
    places: BTreeMap<K, u32>,
    /// By the low bits of a key, the place that was last found for them. Most updates need no
    /// search in `places`. The length is 0 or a power of two.
    recent: Vec<u32>,
    /// The places of the entries that are dirty, in any order.
    dirty: Vec<u32>,
    emptied: bool,
    /// The sum of the entries' hashes: an update costs one subtraction and one addition, and the
    /// order of updates leaves no trace.
    digest: u64,
}

// By hand: a derived one would ask for a default value.
impl<V, K> Default for Keyed<V, K> {
    fn default() -> Self {
        let entries = Vec::new();
        let places = BTreeMap::new();
        Keyed { entries, places, recent: Vec::new(), dirty: Vec::new(), emptied: false, digest: 0 }
    }
}

impl<V: Value, K: Key> Keyed<V, K> {
    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    /// Replaces the value of `key`, computed from the old one if there is one; returns the new one.
    pub(super) fn update(&mut self, key: K, change: impl FnOnce(Option<V>) -> V) -> V {
        let (place, value) = self.set(key, change);
        if !std::mem::replace(&mut self.entries[place as usize].dirty, true) {
            self.dirty.push(place);
        }
        value
    }

    /// The value of `key`.
    pub(super) fn get(&self, key: K) -> Option<V> {
        self.places.get(&key).map(|place| self.entries[*place as usize].value)
    }

    /// The keys in `range` that have a value, ascending.
    pub(super) fn keys_in(&self, range: RangeInclusive<K>) -> impl Iterator<Item = K> {
        self.places.range(range).map(|(key, _)| *key)
    }

    /// Takes everything out, in the order of keys.
    pub(super) fn drain(&mut self) -> impl Iterator<Item = (K, V)> + use<V, K> {
        let Keyed { entries, places, .. } = std::mem::take(self);
        self.emptied = true;
        places.into_iter().map(move |(key, place)| (key, entries[place as usize].value))
    }

    /// Equal for equal entries, independent of the order of updates.
    pub(super) fn digest(&self) -> u64 {
        self.digest
    }

    /// As [`Keyed::update`], but the entry does not become dirty. Also returns its place.
    fn set(&mut self, key: K, change: impl FnOnce(Option<V>) -> V) -> (u32, V) {
        let Some(place) = self.find(key) else {
            let value = change(None);
            return (self.insert(key, value), value);
        };
        let entry = &mut self.entries[place as usize];
        let value = change(Some(entry.value));
        let old = std::mem::replace(&mut entry.value, value);
        self.digest = self.digest.wrapping_sub(hash(key, old)).wrapping_add(hash(key, value));
        (place, value)
    }

    fn find(&mut self, key: K) -> Option<u32> {
        let low_bits = key.distributed_by() as usize & self.recent.len().checked_sub(1)?;
        let recent = &mut self.recent[low_bits];
        if self.entries[*recent as usize].key != key {
            *recent = *self.places.get(&key)?;
        }
        Some(*recent)
    }

    fn insert(&mut self, key: K, value: V) -> u32 {
        let place = u32::try_from(self.entries.len()).expect("the limits of a run allow fewer");
        self.entries.push(Entry { key, value, dirty: false });
        self.places.insert(key, place);
        self.recent.resize(self.entries.len().next_power_of_two().min(RECENT_MAX), place);
        self.digest = self.digest.wrapping_add(hash(key, value));
        place
    }
}

/// A table is encoded as the list of its keys and values, in the order of keys.
impl<V: Value, K: Key> Serialize for Keyed<V, K> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let places = self.places.iter();
        serializer
            .collect_seq(places.map(|(key, place)| (key, self.entries[*place as usize].value)))
    }
}

impl<V: Value, K: Key> StatePart for Keyed<V, K> {
    fn write(&mut self, extent: Extent, to: &mut StateWriter) {
        let clean = |place: u32| {
            let entry = &mut self.entries[place as usize];
            entry.dirty = false;
            (entry.key, entry.value)
        };
        let mut updated: Vec<(K, V)> = self.dirty.drain(..).map(clean).collect();
        let emptied = std::mem::take(&mut self.emptied);
        match extent {
            Extent::Whole => to.write(self, self.len()),
            Extent::Changes => {
                updated.sort_unstable_by_key(|(key, _)| *key);
                to.write(&(emptied, &updated), updated.len());
            }
        }
    }

    fn read(&mut self, extent: Extent, from: &mut StateReader) {
        let (emptied, updated): (bool, Vec<(K, V)>) = match extent {
            Extent::Whole => (true, from.read()),
            Extent::Changes => from.read(),
        };
        if emptied {
            *self = Keyed::default();
        }
        for (key, value) in updated {
            self.set(key, |_| value);
        }
    }

    fn read_keys(&mut self, keep: &dyn Fn(u32) -> bool, from: &mut StateReader) {
        let all: Vec<(K, V)> = from.read();
        for (key, value) in all.into_iter().filter(|(key, _)| keep(key.distributed_by())) {
            self.set(key, |_| value);
        }
    }
}

/// The part of one entry in the digest.
fn hash(key: impl Key, value: impl Value) -> u64 {
    value.mix_into(key.mix_into(SEED))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_holds_what_a_map_holds_whichever_keys_share_their_low_bits() {
        for stride in [1, 7, 1 << 16] {
            let mut table = Keyed::<i64>::default();
            let mut map = BTreeMap::new();
            for step in 0..3_000 {
                let key = (mix(3, step) >> 32) as u32 % 100 * stride;
                let count = map.entry(key).or_insert(0);
                *count += 1;
                assert_eq!(table.update(key, |old| old.unwrap_or(0) + 1), *count);
                assert_eq!((table.get(key), table.len()), (map.get(&key).copied(), map.len()));
                if step % 700 == 0 {
                    assert_eq!(postcard::to_vec(&table), postcard::to_vec(&map));
                    assert!(table.drain().eq(std::mem::take(&mut map)));
                }
            }
        }
    }
}

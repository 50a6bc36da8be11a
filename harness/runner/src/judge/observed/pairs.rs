//! Finds the expected output that each observed one is a copy of. An id may be expected several
//! times.

use super::file::Output;
use crate::hash::TraceHash;
use std::collections::BTreeMap;
use std::hash::Hasher;

/// The hash stands first because a map finds a number sooner than a text.
type Key<'a> = (u64, &'a str, &'a str);

fn key<'a>(id: &'a str, value: &'a str) -> Key<'a> {
    let mut hash = TraceHash::default();
    hash.write(id.as_bytes());
    (hash.finish(), id, value)
}

/// For each observed output the place of the expected one; `None`: its id is not expected.
pub fn pairs(expected: &[Output], observed: &[Output]) -> Vec<Option<u32>> {
    let places = || (0..expected.len() as u32).zip(expected).rev();
    let mut same: BTreeMap<Key, Vec<u32>> = BTreeMap::new();
    for (place, output) in places() {
        same.entry(key(&output.id, &output.value)).or_default().push(place);
    }
    let mut came = vec![false; expected.len()];
    let of_value = observed.iter().map(|output| {
        let places = same.get_mut(&key(&output.id, &output.value))?;
        // The last one stays, for duplicates.
        let place = if places.len() > 1 { places.pop()? } else { places[0] };
        came[place as usize] = true;
        Some(place)
    });
    let mut pairs: Vec<_> = of_value.collect();
    // Another value stands for an output that is still missing, or else for a duplicate.
    let mut missing: BTreeMap<Key, Vec<u32>> = BTreeMap::new();
    for (place, output) in places().filter(|(place, _)| !came[*place as usize]) {
        missing.entry(key(&output.id, "")).or_default().push(place);
    }
    for (pair, output) in pairs.iter_mut().zip(observed).filter(|(pair, _)| pair.is_none()) {
        let id = key(&output.id, "");
        let any = || same.range(id..).next().filter(|(other, _)| other.1 == id.1);
        let next = missing.get_mut(&id).and_then(Vec::pop);
        *pair = next.or_else(|| any().map(|(_, places)| places[0]));
    }
    pairs
}

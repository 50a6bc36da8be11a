//! A stable sort for code that is not hot.
//!
//! The standard library compiles its whole sort again for each closure, about 6 kB of machine code.
//! Here all callers share one copy, which sorts positions.

use std::cmp::Ordering;

/// As `slice::sort`.
pub fn sort<T: Ord>(items: &mut [T]) {
    sort_by(items, T::cmp);
}

/// As `slice::sort_by`.
pub fn sort_by<T>(items: &mut [T], compare: impl Fn(&T, &T) -> Ordering) {
    for (a, b) in swaps(items.len(), &|a, b| compare(&items[a], &items[b])) {
        items.swap(a, b);
    }
}

/// As `slice::sort_by_key`, with one call of `key` for each item.
pub fn sort_by_key<T, K: Ord>(items: &mut [T], key: impl FnMut(&T) -> K) {
    let keys: Vec<K> = items.iter().map(key).collect();
    for (a, b) in swaps(keys.len(), &|a, b| keys[a].cmp(&keys[b])) {
        items.swap(a, b);
    }
}

/// The swaps that sort so many items, which `compare` knows by their first positions.
fn swaps(count: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<(usize, usize)> {
    let mut sources: Vec<usize> = (0..count).collect();
    sources.sort_by(|a, b| compare(*a, *b));
    let mut swaps = Vec::new();
    for start in 0..count {
        // The item from `start` travels along the cycle until it reaches its place.
        let mut place = start;
        while sources[place] != start {
            let source = std::mem::replace(&mut sources[place], place);
            swaps.push((place, source));
            place = source;
        }
        sources[place] = place;
    }
    swaps
}

#[cfg(test)]
mod tests {
    #[test]
    fn every_short_list_is_sorted_as_by_the_standard_library() {
        for length in 0..=6 {
            for code in 0..4_u32.pow(length) {
                let item = |place| (code / 4_u32.pow(place) % 4, place);
                let mut ours: Vec<_> = (0..length).map(item).collect();
                let mut expected = ours.clone();
                super::sort_by_key(&mut ours, |(key, _)| *key);
                let mut compared = expected.clone();
                super::sort_by(&mut compared, |(a, _), (b, _)| a.cmp(b));
                let mut whole = expected.clone();
                super::sort(&mut whole);
                expected.sort_by_key(|(key, _)| *key);
                assert_eq!([&ours, &compared, &whole], [&expected; 3]);
            }
        }
    }
}

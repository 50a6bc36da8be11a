//! A queue of tuples in which the pairs with one key are found without a scan.

use super::queue::Queue;
use crate::operator::{Extent, StatePart, StateReader, StateWriter};
use crate::protocol::{Payload, Tuple};
use std::collections::BTreeSet;

/// It is saved as its queue alone.
#[derive(Clone, Debug, Default)]
pub(super) struct KeyedQueue {
    queue: Queue<Tuple>,
    /// The number of the tuple at the front. Tuples are numbered in order.
    first: usize,
    /// The key and number of each pair. It is built when it is first needed, so that a standby
    /// does not pay for it.
    index: Option<BTreeSet<(u32, usize)>>,
}

fn entry(tuple: &Tuple, number: usize) -> Option<(u32, usize)> {
    let Payload::Pair { key, .. } = tuple.payload else { return None };
    Some((key, number))
}

impl KeyedQueue {
    pub(super) fn queue(&self) -> &Queue<Tuple> {
        &self.queue
    }

    pub(super) fn push(&mut self, tuple: Tuple) {
        if let Some(index) = &mut self.index {
            index.extend(entry(&tuple, self.first + self.queue.len()));
        }
        self.queue.push(tuple);
    }

    /// Removes tuples at the front as long as they are old.
    pub(super) fn expire(&mut self, is_old: impl Fn(&Tuple) -> bool) {
        while let Some(oldest) = self.queue.front().filter(|tuple| is_old(tuple)) {
            if let (Some(index), Some(entry)) = (&mut self.index, entry(oldest, self.first)) {
                index.remove(&entry);
            }
            self.queue.pop();
            self.first += 1;
        }
    }

    /// The pairs with this key, from front to back.
    pub(super) fn with_key(&mut self, key: u32) -> impl Iterator<Item = &Tuple> {
        let queue = &self.queue;
        let first = self.first;
        let index = self.index.get_or_insert_with(|| {
            queue.iter().zip(first..).filter_map(|(tuple, number)| entry(tuple, number)).collect()
        });
        let entries = index.range((key, 0)..=(key, usize::MAX));
        entries.filter_map(move |(_, number)| queue.get(number - first))
    }
}

impl StatePart for KeyedQueue {
    fn write(&mut self, extent: Extent, to: &mut StateWriter) {
        self.queue.write(extent, to);
    }

    fn read(&mut self, extent: Extent, from: &mut StateReader) {
        self.queue.read(extent, from);
        self.index = None;
    }
}

//! A local copy of one partition, which knows what a `read_committed` consumer sees.
//!
//! The copy is fetched with `read_uncommitted` and follows the transaction markers itself. So the same
//! records also tell how many wait behind an open transaction.

use super::batch::{Batch, Content, Record};
use std::collections::BTreeMap;

#[derive(Default)]
pub struct PartitionLog {
    /// The offset from which the next fetch reads.
    pub next_offset: i64,
    /// The records in the order of their offsets, without markers and aborted records.
    entries: Vec<Entry>,
    /// The first offset of each open transaction, by its producer.
    open_transactions: BTreeMap<i64, i64>,
}

struct Entry {
    record: Record,
    transaction: Option<i64>,
}

impl PartitionLog {
    pub fn starting_at(offset: i64) -> Self {
        PartitionLog { next_offset: offset, ..PartitionLog::default() }
    }

    pub fn append(&mut self, batch: Batch) {
        match batch.content {
            Content::Records(records) => {
                for record in records {
                    if let Some(producer) = batch.transaction {
                        self.open_transactions.entry(producer).or_insert(record.offset);
                    }
                    self.entries.push(Entry { record, transaction: batch.transaction });
                }
            }
            Content::Commit => {
                self.end_transaction(batch.transaction);
            }
            Content::Abort => {
                if let Some(first_offset) = self.end_transaction(batch.transaction) {
                    let mut since = self.entries.split_off(self.count_before(first_offset));
                    since.retain(|entry| entry.transaction != batch.transaction);
                    self.entries.append(&mut since);
                }
            }
        }
        self.next_offset = batch.next_offset;
    }

    /// Returns the first offset of the transaction, unless it wrote nothing to this partition.
    fn end_transaction(&mut self, producer: Option<i64>) -> Option<i64> {
        self.open_transactions.remove(&producer?)
    }

    /// Forgets the records that the broker has deleted.
    pub fn delete_before(&mut self, start_offset: i64) {
        self.entries.drain(..self.count_before(start_offset));
    }

    fn count_before(&self, offset: i64) -> usize {
        self.entries.partition_point(|entry| entry.record.offset < offset)
    }

    /// The first offset of the oldest open transaction, at which a `read_committed` consumer stops.
    fn last_stable_offset(&self) -> i64 {
        self.open_transactions.values().copied().min().unwrap_or(self.next_offset)
    }

    /// The records that a `read_committed` consumer sees.
    pub fn stable_records(&self) -> impl Iterator<Item = &Record> {
        let stable = &self.entries[..self.count_before(self.last_stable_offset())];
        stable.iter().map(|entry| &entry.record)
    }

    /// The number of records that are inside an open transaction, or wait behind one.
    pub fn count_unstable(&self) -> u64 {
        self.count_from(self.last_stable_offset())
    }

    /// The number of records that a consumer at an offset has yet to read.
    pub fn count_from(&self, offset: i64) -> u64 {
        (self.entries.len() - self.count_before(offset)) as u64
    }
}

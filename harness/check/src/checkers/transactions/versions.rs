//! The versions of all keys: who wrote each, who read it, and what is known of their order.
//! Transactions are numbered as in the history, and keys and versions as they appear.

use super::Objects;
use crate::checkers::findings::Findings;
use crate::history::Operation;
use crate::isolation::{Cycles, Isolation};
use crate::options::CheckOptions;
use crate::order::Order;
use crate::transaction::accesses;
use crate::value::Value;
use std::collections::BTreeMap;
use std::mem::{Discriminant, discriminant};
use std::ops::Range;

/// No transaction, or no version.
pub const NONE: u32 = u32::MAX;

/// The state of a key after one write, or at the start.
pub struct Version<'a> {
    pub key: u32,
    /// What was written or appended.
    pub value: &'a Value,
    /// [`NONE`] at the start, and for a value that nobody wrote.
    pub writer: u32,
    /// The writer's previous write to this key.
    pub previous: u32,
    /// Whether it is the writer's last write to this key.
    pub is_last: bool,
}

pub struct Key<'a> {
    pub name: &'a Value,
    pub initial: u32,
    pub versions: BTreeMap<&'a Value, u32>,
    /// Whether its values name no single writer, so that nothing follows from it.
    pub is_ambiguous: bool,
}

/// A read of a version of another transaction, before any own write to the key.
#[derive(Clone, Copy)]
pub struct Read {
    pub reader: u32,
    pub version: u32,
    /// Whether the reader then writes the key.
    pub is_update: bool,
}

/// One version comes before another, though not always directly.
#[derive(Clone, Copy)]
pub struct Succession {
    pub before: u32,
    pub after: u32,
    /// Whether the search has chosen this order. Otherwise the reads prove it.
    pub is_chosen: bool,
}

pub struct Versions<'a> {
    pub history: &'a [Operation],
    pub order: &'a Order,
    pub level: Isolation,
    pub are_lists: bool,
    pub keys: Vec<Key<'a>>,
    pub all: Vec<Version<'a>>,
    /// The versions of the transactions that did not fail, in the order of their writes.
    pub written: Vec<u32>,
    /// For each transaction, whether it succeeded or one of its writes was read.
    pub is_committed: Vec<bool>,
    /// In the order of their readers.
    pub reads: Vec<Read>,
    /// The same in the order of their versions, and where those of each version start.
    readers: (Vec<Read>, Vec<u32>),
    pub successions: Vec<Succession>,
    /// In lists, so many of those were read. The rest lead to appends that no read has.
    pub listed: usize,
    /// The types of the values that were written.
    pub types: Vec<Discriminant<Value>>,
    /// For a version whose value a transaction that failed has written too, that transaction.
    failed_attempts: BTreeMap<u32, u32>,
    numbers: BTreeMap<&'a Value, u32>,
    initial: &'a Value,
}

impl<'a> Versions<'a> {
    /// Numbers the writes.
    pub fn new(
        objects: Objects,
        options: &'a CheckOptions,
        history: &'a [Operation],
        order: &'a Order,
        findings: &mut Findings,
    ) -> Versions<'a> {
        let mut versions = Versions {
            history,
            order,
            level: options.isolation,
            are_lists: objects == Objects::Lists,
            keys: Vec::new(),
            all: Vec::new(),
            written: Vec::new(),
            is_committed: history.iter().map(Operation::is_ok).collect(),
            reads: Vec::new(),
            readers: Default::default(),
            successions: Vec::new(),
            listed: 0,
            types: Vec::new(),
            failed_attempts: BTreeMap::new(),
            numbers: BTreeMap::new(),
            initial: &options.initial,
        };
        // A client may repeat a transaction that has failed, so those come last.
        for is_fail in [false, true] {
            for (writer, _) in (0..).zip(history).filter(|(_, it)| it.is_fail() == is_fail) {
                versions.add_writes(writer, findings);
            }
        }
        versions
    }

    fn add_writes(&mut self, writer: u32, findings: &mut Findings) {
        let operation = &self.history[writer as usize];
        let mut latest = BTreeMap::new();
        for write in accesses(operation.body()).filter(|access| !access.is_read()) {
            let key = self.key(write.key);
            let is_initial = !self.are_lists && write.value == self.initial;
            let known = self.keys[key as usize].versions.get(write.value).copied();
            if is_initial || known.is_some() {
                if !operation.is_fail() {
                    self.keys[key as usize].is_ambiguous = true;
                    findings.doubt(format!(
                        "key {} gets the value {} twice, so a read cannot tell who wrote it; write \
                         each value once",
                        write.key, write.value
                    ));
                } else if let Some(version) = known {
                    self.failed_attempts.entry(version).or_insert(writer);
                }
                continue;
            }
            let version = self.add(key, write.value, writer);
            if let Some(previous) = latest.insert(key, version) {
                self.all[previous as usize].is_last = false;
                self.all[version as usize].previous = previous;
            }
            self.written.extend((!operation.is_fail()).then_some(version));
            if !self.types.contains(&discriminant(write.value)) {
                self.types.push(discriminant(write.value));
            }
        }
    }

    /// The number of a key, which may be new.
    pub fn key(&mut self, name: &'a Value) -> u32 {
        let new = self.keys.len() as u32;
        let key = *self.numbers.entry(name).or_insert(new);
        if key == new {
            let initial = self.all.len() as u32;
            let value = self.initial;
            self.all.push(Version { key, value, writer: NONE, previous: NONE, is_last: true });
            self.keys.push(Key { name, initial, versions: BTreeMap::new(), is_ambiguous: false });
        }
        key
    }

    pub fn add(&mut self, key: u32, value: &'a Value, writer: u32) -> u32 {
        let version = self.all.len() as u32;
        self.all.push(Version { key, value, writer, previous: NONE, is_last: true });
        self.keys[key as usize].versions.insert(value, version);
        version
    }

    pub fn get(&self, version: u32) -> &Version<'a> {
        &self.all[version as usize]
    }

    pub fn key_of(&self, version: u32) -> &Key<'a> {
        &self.keys[self.get(version).key as usize]
    }

    /// Whether others may build on it: it is the last write of a committed transaction to its key.
    pub fn is_installed(&self, version: u32) -> bool {
        let Version { writer, is_last, .. } = *self.get(version);
        is_last && self.is_committed[writer as usize] && !self.key_of(version).is_ambiguous
    }

    /// The transaction that failed and whose write a read of `version` has certainly seen. A client
    /// may have repeated that transaction, but a read cannot see a repetition that comes after it.
    /// `own` is the reader's latest write to the key.
    pub fn failed_source(&self, version: u32, reader: u32, own: Option<u32>) -> Option<u32> {
        let writer = self.get(version).writer;
        if self.history.get(writer as usize)?.is_fail() {
            return Some(writer);
        }
        let attempt = *self.failed_attempts.get(&version)?;
        let is_written_later = if writer == reader {
            own.is_none_or(|own| own < version)
        } else {
            self.order.precedes(reader as usize, writer as usize)
        };
        is_written_later.then_some(attempt)
    }

    /// Whether the level allows a read of this value to be a dirty read of an attempt that failed.
    /// Such a read says nothing about the place of the write that was committed.
    pub fn may_be_rolled_back(&self, version: u32) -> bool {
        self.level.forbids() == Cycles::OfWrites && self.failed_attempts.contains_key(&version)
    }

    /// Makes [`Versions::readers`] work, once all reads are known.
    pub fn index_readers(&mut self) {
        let mut reads = self.reads.clone();
        reads.sort_by_key(|read| read.version);
        let starts = starts(self.all.len(), reads.iter().map(|read| read.version));
        self.readers = (reads, starts);
    }

    pub fn readers(&self, version: u32) -> &[Read] {
        &self.readers.0[part(&self.readers.1, version)]
    }
}

/// Where the items of each of so many groups start, if they are sorted by group; and their end.
pub fn starts(groups: usize, of_items: impl Iterator<Item = u32>) -> Vec<u32> {
    let mut starts = vec![0; groups + 1];
    of_items.for_each(|group| starts[group as usize + 1] += 1);
    (1..=groups).for_each(|group| starts[group] += starts[group - 1]);
    starts
}

pub fn part(starts: &[u32], group: u32) -> Range<usize> {
    starts[group as usize] as usize..starts[group as usize + 1] as usize
}

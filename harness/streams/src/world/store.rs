//! The shared store: remote, slow, and never lost. It also keeps leases.

use super::machine::{LeaseRequest, SharedRead, StoreAnswer};
use aftermath_systems::protocol::{Blob, Event, Nanos, NodeId, RestartFrom, SaveKey, Stored, Term};
use std::collections::BTreeMap;

/// The memory of a version without its content.
const VERSION_BYTES: usize = 150;

#[derive(Clone)]
struct Version {
    durable_since: Nanos,
    key: SaveKey,
    blob: Blob,
    /// The fault that lost this version although it was reported durable.
    lost_by: Option<usize>,
}

#[derive(Clone, Default)]
struct Lease {
    /// The process that has it, or had it last.
    holder: Option<(NodeId, u32)>,
    until: Nanos,
    term: Term,
}

/// A read is answered when its tick is over, because only then are all saves of the tick known. The
/// answer holds the saves that were durable at the instant of the read.
#[derive(Clone, Default)]
pub struct SharedStore {
    /// By slot.
    versions: BTreeMap<u32, Vec<Version>>,
    reads: Vec<SharedRead>,
    /// By slot.
    leases: BTreeMap<u32, Lease>,
}

impl SharedStore {
    pub fn save(&mut self, at: Nanos, key: SaveKey, blob: Blob, lost_by: Option<usize>) {
        let version = Version { durable_since: at, key, blob, lost_by };
        self.versions.entry(key.slot).or_default().push(version);
    }

    /// The memory of all versions.
    pub fn bytes(&self) -> usize {
        self.versions
            .values()
            .flatten()
            .map(|version| VERSION_BYTES + version.blob.bytes.len())
            .sum()
    }

    pub fn read(&mut self, read: SharedRead) {
        self.reads.push(read);
    }

    /// Deletes the versions of `slot` before `number`.
    pub fn delete(&mut self, slot: u32, number: u64) {
        if let Some(versions) = self.versions.get_mut(&slot) {
            versions.retain(|version| version.key.number >= number);
        }
    }

    /// Grants a lease to the machine that has it, or to any if it has run out.
    pub fn lease(&mut self, request: &LeaseRequest) -> Event {
        let LeaseRequest { at, node, incarnation, slot, for_ns } = *request;
        let lease = self.leases.entry(slot).or_default();
        let is_other = lease.holder.is_some_and(|(holder, _)| holder != node);
        if is_other && lease.until > at {
            return Event::LeaseRefused;
        }
        if lease.holder != Some((node, incarnation)) {
            lease.holder = Some((node, incarnation));
            lease.term += 1;
        }
        lease.until = at + for_ns;
        Event::Leased { term: lease.term, until: lease.until }
    }

    /// Answers all reads of the tick.
    pub fn answer(&mut self) -> Vec<StoreAnswer> {
        let reads = std::mem::take(&mut self.reads);
        reads.into_iter().map(|read| self.answer_one(read)).collect()
    }

    fn answer_one(&self, read: SharedRead) -> StoreAnswer {
        let (slots, number) = match read.from {
            RestartFrom::Shared { slot, number, .. } => (slot..slot + 1, number),
            RestartFrom::SharedSlots { slot, slots, number, .. } => {
                (slot..slot + slots, Some(number))
            }
            RestartFrom::Nothing | RestartFrom::Local => (0..0, None),
        };
        let mut stored = Vec::new();
        let mut lost_by = None;
        for slot in slots {
            let newest = |lost: bool| {
                let versions = self.versions.get(&slot).into_iter().flatten();
                let wanted = versions.filter(|version| {
                    version.durable_since <= read.at
                        && number.is_none_or(|number| number == version.key.number)
                        && version.lost_by.is_some() == lost
                });
                wanted.max_by_key(|version| version.key.number)
            };
            let found = newest(false);
            let known = found.map(|version| version.key.number);
            let missed = newest(true).filter(|version| Some(version.key.number) > known);
            lost_by = lost_by.or(missed.and_then(|version| version.lost_by));
            stored.extend(found.map(|version| (version.key, version.blob.clone())));
        }
        StoreAnswer { read, stored: Stored(stored), lost_by }
    }
}

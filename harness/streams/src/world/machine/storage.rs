//! Saves: the machine's storage device, its own disk, and faults of both.
//!
//! Saves to the machine's own disk and to the shared store both pass the device. The device is a
//! queue with a latency and a bandwidth, and no save overtakes another: a durable save implies all
//! earlier ones. A fault of storage takes effect on the saves that are asked for while it lasts.

use super::agenda::{PendingSave, SaveFate, Work, WorkClass};
use super::{Machine, Misread, Origin, SaveRequest, WorldRequest};
use crate::plan::{FOREVER, transfer};
use aftermath_core::faults::{Effect, StorageEffect};
use aftermath_systems::protocol::{
    Blob, Cause, Event, Nanos, Positions, RestartFrom, SaveKey, Scope, Stored,
};
use std::collections::BTreeMap;

/// The memory of a save under way, without its content.
const PENDING_BYTES: usize = 250;

#[derive(Clone, Debug, Default)]
pub(super) struct Storage {
    /// When the device has written the bytes of all saves, ns.
    free_at: Nanos,
    /// When the last save is durable, ns: a latency later.
    last_done: Nanos,
    /// The newest durable save of each slot on the machine's own disk.
    disk: BTreeMap<u32, (SaveKey, Blob)>,
    /// The last save to the shared store, if the strategy keeps the same state on the disk.
    mirrored: Option<SaveKey>,
    /// Slots of the disk that lack a save which was reported durable, and the fault that lost it.
    missing: BTreeMap<u32, usize>,
    /// Saves to the disk that are under way: when they are done, and their slots.
    writing: Vec<(Nanos, u32)>,
    /// The memory of all saves that are under way, bytes.
    pending_bytes: usize,
    /// The faults of storage that last, by their numbers in the schedule.
    pub faults: Vec<usize>,
}

impl Storage {
    /// The copy on the machine's own disk of the version of the shared store that a restart names.
    pub fn local_copy(&self, from: RestartFrom) -> Option<Stored> {
        let RestartFrom::Shared { slot, number: Some(number), .. } = from else { return None };
        let copy = self.disk.get(&slot).filter(|(key, _)| key.number == number)?;
        Some(Stored(vec![copy.clone()]))
    }

    /// The bytes that a process has to read from the shared store or the disk to load these saves.
    pub fn bytes_to_restore(&self, stored: &Stored) -> u64 {
        let remote = stored.0.iter().filter(|(key, _)| self.mirrored != Some(*key));
        remote.map(|(_, blob)| blob.restored_bytes).sum()
    }

    /// Queues a save of `bytes` and returns when it is durable, ns.
    fn queue(&mut self, now: Nanos, bytes: u64, latency_ns: Nanos, bytes_per_s: u64) -> Nanos {
        self.free_at = self.free_at.max(now).min(FOREVER) + transfer(bytes, bytes_per_s);
        self.last_done = self.last_done.max(self.free_at.saturating_add(latency_ns));
        self.last_done
    }

    /// The memory of the saves on the disk and under way.
    pub fn bytes(&self) -> usize {
        self.pending_bytes + self.disk.values().map(|(_, blob)| blob.bytes.len()).sum::<usize>()
    }

    pub fn free_at(&self) -> Nanos {
        self.free_at
    }

    pub fn is_saving(&self, now: Nanos) -> bool {
        self.last_done > now
    }

    /// The process has ended, and its unfinished saves with it.
    pub fn abort(&mut self, now: Nanos) {
        self.free_at = now;
        self.last_done = now;
        self.writing.clear();
        self.pending_bytes = 0;
    }

    /// The machine is lost, and its disk with it.
    pub fn wipe(&mut self) {
        self.disk.clear();
        self.mirrored = None;
        self.missing.clear();
    }
}

impl Machine {
    pub(super) fn save(
        &mut self,
        now: Nanos,
        key: SaveKey,
        blob: Blob,
        scope: Scope,
        covers: Positions,
    ) {
        self.log.saves += 1;
        let bytes = blob.modelled_bytes;
        self.log.saved_bytes = self.log.saved_bytes.saturating_add(bytes);
        self.log.largest_bytes = self.log.largest_bytes.max(bytes).max(blob.restored_bytes);
        if scope == Scope::Shared {
            // The shared store is remote, so the save counts as traffic.
            let region = self.plan.systems.region_of(self.id);
            let by_coordinator = region.is_some_and(|region| {
                region.coordinator == self.plan.systems.node(self.id).instance
            });
            self.count_traffic(Cause::State, 1, bytes, !by_coordinator);
        }
        self.note_state(now, None, bytes);
        self.meter_save(now, scope, bytes);
        let serialized = now + self.serialize(now, bytes);
        let done = self.durable_at(serialized, bytes);
        self.log.flow.saves.push(SaveRequest { at: now, done, bytes });
        if scope == Scope::Local {
            self.storage.writing.retain(|(done, _)| *done > now);
            self.storage.writing.push((done, key.slot));
        }
        self.storage.pending_bytes += PENDING_BYTES + blob.bytes.len();
        self.gauge.note_bytes(blob.bytes.len());
        let fate = self.fate_of_save();
        let save = Box::new(PendingSave { key, blob, scope, covers, fate });
        self.schedule(done, WorkClass::FinishSave, Work::FinishSave(save));
    }

    /// Queues a save of `bytes`, and notes it at every fault that makes it later.
    fn durable_at(&mut self, now: Nanos, bytes: u64) -> Nanos {
        let storage = &self.plan.storage;
        let slowed_by = |fault: usize| match self.plan.faults[fault].effect {
            Effect::Storage(StorageEffect::Slow { by_ns }) => by_ns,
            _ => 0,
        };
        let latency =
            self.storage.faults.iter().fold(storage.latency.ns(), |sum: Nanos, fault| {
                sum.saturating_add(slowed_by(*fault))
            });
        let earlier = self.storage.last_done;
        let done = self.storage.queue(now, bytes, latency, storage.bandwidth_bytes_per_s);
        for fault in self.storage.faults.iter().copied() {
            // Without this fault the save would still wait for the earlier ones.
            if done.saturating_sub(slowed_by(fault)).max(earlier) < done {
                self.log.hit(fault).saves.delayed += 1;
            }
        }
        done
    }

    /// Draws the outcome of the latest save. A refused save cannot get lost as well.
    fn fate_of_save(&self) -> SaveFate {
        let mut fate = SaveFate::Kept;
        for fault in self.storage.faults.iter().copied() {
            let drawn =
                |millionths| self.plan.draws_save(self.id, self.log.saves, fault, millionths);
            let Effect::Storage(effect) = self.plan.faults[fault].effect else { continue };
            match effect {
                StorageEffect::Refuse { millionths } if drawn(millionths) => {
                    return SaveFate::Refused(fault);
                }
                StorageEffect::Lose { millionths }
                    if fate == SaveFate::Kept && drawn(millionths) =>
                {
                    fate = SaveFate::Lost(fault);
                }
                StorageEffect::Refuse { .. } | StorageEffect::Lose { .. } => {}
                // `durable_at` and `tear_saves` apply these.
                StorageEffect::Slow { .. } | StorageEffect::Tear => {}
                // The reader rejects this one for strategies.
                StorageEffect::FailMidway { .. } => {}
            }
        }
        fate
    }

    /// The device is done with a save, and the process learns the result.
    pub(super) fn finish_save(&mut self, now: Nanos, save: PendingSave) {
        let PendingSave { key, blob, scope, covers, fate } = save;
        self.storage.pending_bytes -= PENDING_BYTES + blob.bytes.len();
        let lost_by = match fate {
            SaveFate::Refused(fault) => {
                self.log.hit(fault).saves.refused += 1;
                return self.handle(now, Event::SaveRefused(key), Origin::default());
            }
            SaveFate::Lost(fault) => {
                self.log.hit(fault).saves.lost += 1;
                Some(fault)
            }
            SaveFate::Kept => None,
        };
        match (scope, lost_by) {
            (Scope::Local, None) => {
                self.storage.missing.remove(&key.slot);
                self.storage.disk.insert(key.slot, (key, blob));
            }
            (Scope::Local, Some(fault)) => {
                self.storage.missing.insert(key.slot, fault);
            }
            (Scope::Shared, _) => {
                let systems = &self.plan.systems;
                let operator = systems.instance(systems.node(self.id).instance).operator;
                if systems.operator(operator).protected
                    && self.plan.strategy(operator).built_in().keeps_state_on_disk()
                {
                    self.storage.mirrored = Some(key);
                }
                self.requests.push(WorldRequest::StoreSave { at: now, key, blob, lost_by });
            }
        }
        // A lost save counts as durable here: the strategy may rely on the device's report.
        self.log.durable.push((now, covers));
        if self.plan.transaction_timeout().is_some() {
            self.log.saved_keys.push((now, key));
        }
        self.handle(now, Event::Saved(key), Origin::default());
    }

    /// The process is killed. A `storage-tear` fault then destroys the versions on the own disk
    /// that unfinished saves were overwriting.
    pub(super) fn tear_saves(&mut self, now: Nanos) {
        let tears = |fault: &&usize| {
            self.plan.faults[**fault].effect == Effect::Storage(StorageEffect::Tear)
        };
        let Some(fault) = self.storage.faults.iter().find(tears).copied() else { return };
        let Storage { disk, missing, writing, .. } = &mut self.storage;
        for (_, slot) in writing.iter().filter(|(done, _)| *done > now) {
            if disk.remove(slot).is_some() {
                missing.insert(*slot, fault);
                self.log.hit(fault).saves.torn += 1;
            }
        }
    }

    /// Reads all saves on the own disk. Notes each one that was reported durable and is missing.
    pub(super) fn read_disk(&mut self, now: Nanos) -> Stored {
        let misreads =
            self.storage.missing.values().map(|fault| Misread { at: now, fault: *fault });
        self.log.misreads.extend(misreads);
        Stored(self.storage.disk.values().cloned().collect())
    }
}

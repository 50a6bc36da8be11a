//! Local recovery: a task keeps a second copy of the last complete checkpoint on its own disk.
//!
//! The copy has the slot and the number of the part in the shared store, so a restart that names
//! this checkpoint finds it. It is written only when the checkpoint is complete, because the disk
//! keeps one version of a slot and an incomplete checkpoint must not replace a complete one. A
//! missing or older copy is ignored, and the task reads the shared store.

use crate::prelude::*;
use crate::protocol::SaveKey;
use std::collections::BTreeMap;

/// The points that a task marks with local recovery.
pub(super) const POINTS: &[Point] = &[Point::of_replicas(
    "local-copy-stored",
    "a task's copy of a complete checkpoint is on its own disk",
)];

/// A task's copies of its parts, for its own disk.
#[derive(Clone, Default)]
pub(super) struct LocalCopies {
    /// The parts of checkpoints that are not complete yet, by number.
    pub(super) parts: BTreeMap<u64, Blob>,
    /// The last checkpoint that was copied, or 0 if there is none.
    copied: u64,
}

impl LocalCopies {
    /// Keeps a part until its checkpoint is complete.
    pub(super) fn keep(&mut self, number: u64, part: &Blob) {
        // `storage.restore_bytes_per_s` models the download, which a local copy does not need.
        self.parts.insert(number, Blob { restored_bytes: 0, ..part.clone() });
    }

    /// Writes the part of a complete checkpoint to the disk.
    pub(super) fn complete(&mut self, replica: &mut Replica, number: u64) {
        let part = self.parts.remove(&number);
        // Older checkpoints will never be complete.
        self.parts.retain(|checkpoint, _| *checkpoint > number);
        let Some(part) = part else { return };
        self.copied = number;
        let key = SaveKey { slot: replica.cx.instance().slot(), number };
        replica.fx.save(key, part, Scope::Local, Positions::default());
    }

    /// Whether a save that has just finished is a local copy. It cannot be the part with the same
    /// number, because that was durable before the checkpoint became complete.
    pub(super) fn is_copy(&self, number: u64) -> bool {
        number <= self.copied
    }
}

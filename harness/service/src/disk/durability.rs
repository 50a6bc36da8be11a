//! fsync, and what is left after a crash.

use super::survival::Survival;
use super::tree::{Body, Ino, Tree};
use super::types::Handle;
use super::{Disk, State};
use std::collections::BTreeSet;
use std::io::Result;
use std::time::Duration;

/// The duration of an fsync on a healthy device.
const FSYNC: Duration = Duration::from_millis(1);

/// An fsync in flight. It covers the changes before its start, once it is finished.
#[must_use]
pub(crate) struct Fsync {
    /// How long the caller must wait before [`Disk::finish_sync`].
    pub takes: Duration,
    /// `None` stands for the whole file system.
    inode: Option<Ino>,
    /// The sequence number of the last change that it covers. 0 if the device skips it.
    through: u64,
}

impl State {
    fn begin_sync(&mut self, inode: Option<Ino>) -> Result<Fsync> {
        let (delay, is_skipped) = self.device.sync()?;
        let through = if is_skipped { 0 } else { self.tree.sequence };
        Ok(Fsync { takes: if self.is_ideal { delay } else { FSYNC + delay }, inode, through })
    }
}

impl Disk {
    /// Starts an fsync of a file's content or a directory's entries.
    pub fn begin_sync(&self, handle: Handle) -> Result<Fsync> {
        let mut state = self.state();
        let inode = state.opened(handle)?;
        state.begin_sync(Some(inode))
    }

    /// Starts a `syncfs`. If a fault rejects it, it makes nothing durable, like a failed `sync`.
    pub fn begin_sync_all(&self) -> Fsync {
        self.state().begin_sync(None).unwrap_or(Fsync { takes: FSYNC, inode: None, through: 0 })
    }

    pub fn finish_sync(&self, fsync: Fsync) {
        let (tree, Fsync { inode, through, .. }) = (&mut self.state().tree, fsync);
        let mut has_entries = false;
        for (_, inode) in tree.inodes.range_mut(inode.map_or(0..=Ino::MAX, |one| one..=one)) {
            match &mut inode.body {
                Body::File(cache) => cache.sync(through),
                _ => has_entries = true,
            }
        }
        if has_entries {
            let edits = tree.journal.sync(inode, through);
            tree.persist(&edits);
        }
    }

    /// The process is killed. That is a power loss if the device tears or has skipped an fsync.
    pub fn kill(&self) {
        self.close_all();
        let state = self.state();
        let (tear, has_skipped) = (state.device.tear(), state.device.has_skipped);
        drop(state);
        if tear.is_some() || has_skipped {
            self.lose_power();
        }
    }

    /// Keeps what was fsynced and a seeded part of the rest; after a skipped fsync, none of the
    /// rest. Returns the number of files and directories that had unsynced changes.
    pub fn lose_power(&self) -> u64 {
        self.close_all();
        let State { tree, device, crashes, is_ideal, .. } = &mut *self.state();
        let (names, data) = if std::mem::take(&mut device.has_skipped) || *is_ideal {
            (Survival::Nothing, Survival::Nothing)
        } else {
            (Survival::of_names(crashes), Survival::of_data(crashes, device.tear().is_some()))
        };
        let mut dirty: BTreeSet<Ino> = tree.journal.edits().map(|edit| edit.dir).collect();
        for (number, inode) in &mut tree.inodes {
            if let Body::File(cache) = &mut inode.body
                && cache.is_dirty()
            {
                dirty.insert(*number);
                cache.lose_power(data, crashes);
            }
        }
        let edits = tree.journal.lose_power(names, crashes);
        tree.persist(&edits);
        tree.remount();
        if let Some(fault) = device.tear() {
            device.count(fault, "files and folders torn", dirty.len() as u64);
        }
        dirty.len() as u64
    }

    /// The machine is lost, and comes back with an empty disk.
    pub fn replace(&self) {
        let mut state = self.state();
        state.open.clear();
        state.tree = Tree::new();
        state.device.has_skipped = false;
    }
}

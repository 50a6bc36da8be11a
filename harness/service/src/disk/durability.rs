//! fsync, and what is left after a crash.

use super::content::WHOLE;
use super::tree::{Body, Ino, Tree};
use super::types::{Handle, fail};
use super::{Disk, State, reseed};
use aftermath_core::survival::Survival;
use std::collections::BTreeSet;
use std::io::Result;
use std::ops::Range;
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
    /// The bytes of a file that it covers.
    range: Range<u64>,
}

impl State {
    fn begin_sync(&mut self, inode: Option<Ino>, range: Range<u64>) -> Fsync {
        let (delay, is_skipped) = self.device.sync();
        let sequence = self.tree.sequence;
        match inode.map(|inode| self.tree.cache_mut(inode)) {
            Some(Ok(cache)) => cache.submitted = sequence,
            Some(Err(_)) => {}
            None => self.tree.submitted = sequence,
        }
        let through = if is_skipped { 0 } else { sequence };
        Fsync { takes: if self.is_ideal { delay } else { FSYNC + delay }, inode, through, range }
    }

    /// Drops the pages that an fsync through `handle` has failed to write. As since Linux 4.13,
    /// every other open handle of the file gets the error once too.
    fn drop_pages(&mut self, handle: Handle, inode: Ino, fault: usize) {
        let submitted = self.tree.submitted;
        self.collect_stores(inode, WHOLE);
        if let Ok(cache) = self.tree.cache_mut(inode)
            && cache.drop_writes(submitted)
        {
            if let Some(mirror) = self.mirrors.get(&inode) {
                mirror.show(cache.content());
            }
            self.device.count(fault, "failed fsyncs that dropped pages", 1);
            for (other, file) in &mut self.open {
                file.has_error |= file.inode == inode && *other != handle;
            }
        }
    }
}

impl Disk {
    /// Starts an fsync of a file's content or a directory's entries.
    pub fn begin_sync(&self, handle: Handle) -> Result<Fsync> {
        self.begin_sync_range(handle, WHOLE)
    }

    /// Starts an fsync of some pages of a file, as `msync` does.
    pub fn begin_sync_range(&self, handle: Handle, range: Range<u64>) -> Result<Fsync> {
        let mut state = self.state();
        let inode = state.opened(handle)?;
        if std::mem::take(&mut state.file_mut(handle)?.has_error) {
            return fail(libc::ENOSPC);
        }
        if let Some(refusal) = state.device.refusal() {
            if refusal.drops_pages {
                state.drop_pages(handle, inode, refusal.fault);
            }
            return state.device.reject(refusal.fault);
        }
        state.collect_stores(inode, range.clone());
        Ok(state.begin_sync(Some(inode), range))
    }

    /// How long an fsync takes that has just failed. With `drops_pages` it has reached the device,
    /// so a loop that retries it outlasts the fault.
    pub fn failed_sync_takes(&self) -> Option<Duration> {
        self.state().device.drops_pages().then_some(FSYNC)
    }

    /// Starts a `syncfs`. If a fault rejects it, it makes nothing durable, like a failed `sync`.
    pub fn begin_sync_all(&self) -> Fsync {
        let mut state = self.state();
        state.collect_all_stores();
        match state.device.admit() {
            Ok(()) => state.begin_sync(None, WHOLE),
            Err(_) => Fsync { takes: FSYNC, inode: None, through: 0, range: WHOLE },
        }
    }

    pub fn finish_sync(&self, fsync: Fsync) {
        let tree = &mut self.state().tree;
        let Fsync { inode, through, range, .. } = fsync;
        let mut has_entries = false;
        for (_, inode) in tree.inodes.range_mut(inode.map_or(0..=Ino::MAX, |one| one..=one)) {
            match &mut inode.body {
                Body::File(cache) => cache.sync(through, &range),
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
        let tear = state.device.tear();
        let has_skipped = state.device.has_skipped;
        drop(state);
        if tear.is_some() || has_skipped {
            self.lose_power();
        }
    }

    /// Keeps what was fsynced and a seeded part of the rest; after a skipped fsync, none of the
    /// rest. Returns the number of files and directories that had unsynced changes.
    pub fn lose_power(&self) -> u64 {
        self.lose_power_with(false)
    }

    /// As [`Disk::lose_power`]. With `independent_size`, half of the resized files keep either their
    /// new size or their new data.
    pub fn lose_power_with(&self, independent_size: bool) -> u64 {
        self.close_all();
        let State { tree, device, crashes, is_ideal, .. } = &mut *self.state();
        if independent_size {
            reseed(crashes, tree);
        }
        let loses_all = std::mem::take(&mut device.has_skipped) || *is_ideal;
        let (names, data) = if loses_all {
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
                let may_split = independent_size && !loses_all && cache.is_resized();
                if may_split && crashes.below(2) == 0 {
                    let (size, data) = Survival::of_size_and_data(crashes);
                    cache.lose_power(Some(size), data, crashes);
                } else {
                    cache.lose_power(None, data, crashes);
                }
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
        state.mirrors.clear();
        state.tree = Tree::new();
        state.device.has_skipped = false;
    }
}

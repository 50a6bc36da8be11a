//! The disk of a simulated machine: a Linux file system, its page cache, and the device below.
//!
//! Calls are synchronous, return Linux's errors, and take no time: the caller spends [`OPERATION`],
//! or what an [`Fsync`] takes. A process crash loses nothing, because the page cache survives it.
//! A power loss keeps what was fsynced and a seeded part of the rest.

mod attributes;
mod cache;
mod content;
mod device;
mod durability;
mod files;
mod imports;
mod journal;
mod locks;
mod lookup;
mod mappings;
mod mirror;
mod names;
#[cfg(test)]
mod tests;
mod tree;
mod types;

pub(crate) use device::Condition;
pub(crate) use durability::Fsync;
pub(crate) use types::{At, Entry, Handle, Kind, Lock, Open, Stat, Target};

use aftermath_core::faults::StorageEffect;
use aftermath_core::seed::{Draw, Seed};
use device::Device;
use mirror::Mirror;
use std::collections::{BTreeMap, btree_map};
use std::io::Result;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tree::{Ino, Tree};
use types::fail;

/// The duration of any call but an fsync.
pub(crate) const OPERATION: Duration = Duration::from_micros(100);

#[derive(Clone)]
pub(crate) struct Disk(Arc<Mutex<State>>);

struct State {
    tree: Tree,
    open: BTreeMap<Handle, OpenFile>,
    /// The number of handles so far. None is used twice.
    handles: u64,
    /// The files that the current process has mapped.
    mirrors: BTreeMap<Ino, Mirror>,
    /// How many of them still had a mapping at the last look.
    mirrors_in_use: usize,
    device: Device,
    /// Decides what survives a power loss.
    crashes: Draw,
    /// Whether calls take no time, and a power loss discards all that was not fsynced.
    is_ideal: bool,
}

/// An open file description.
#[derive(Clone)]
struct OpenFile {
    inode: Ino,
    options: Open,
    position: u64,
    /// The lock of `flock`.
    lock: Option<Lock>,
    /// The locks of `F_OFD_SETLK`, in the order of their ranges, which do not overlap.
    ranges: Vec<(Range<u64>, Lock)>,
    /// The absolute path at the time of opening.
    path: PathBuf,
    /// Whether its next fsync must report that the fsync of another handle has dropped pages.
    has_error: bool,
}

impl Disk {
    /// An empty disk.
    pub fn new(seed: u64, host: &str) -> Disk {
        Disk(Arc::new(Mutex::new(State {
            tree: Tree::new(),
            open: BTreeMap::new(),
            handles: 0,
            mirrors: BTreeMap::new(),
            mirrors_in_use: 0,
            device: Device::new(Seed(seed).stream(&format!("storage-faults/{host}"))),
            crashes: Seed(seed).stream(&format!("power-loss/{host}")),
            is_ideal: false,
        })))
    }

    /// An independent copy with the same handles and without faults. It shares the file contents
    /// until either side changes them.
    pub fn fork(&self) -> Disk {
        let state = self.state();
        let fork = Disk::new(0, "fork");
        let mut copy = fork.state();
        copy.tree = state.tree.clone();
        copy.open = state.open.clone();
        copy.handles = state.handles;
        drop(copy);
        fork
    }

    /// Sets the time since 1970 that changed files get.
    pub fn set_now(&self, now: Duration) {
        self.state().tree.now = now;
    }

    /// From now on calls take no time, and a power loss discards all that was not fsynced.
    pub fn make_ideal(&self) {
        self.state().is_ideal = true;
    }

    pub fn is_ideal(&self) -> bool {
        self.state().is_ideal
    }

    /// Turns on the fault with this number.
    pub fn begin(&self, fault: usize, effect: StorageEffect) {
        self.state().device.begin(fault, effect);
    }

    /// Turns on a `storage-refuse` for the calls that meet a condition, unless it is on already.
    pub fn begin_if(&self, fault: usize, effect: StorageEffect, condition: Condition) {
        let State { device, tree, .. } = &mut *self.state();
        if let btree_map::Entry::Vacant(entry) = device.conditions.entry(fault) {
            entry.insert(condition);
            device.begin(fault, effect);
            reseed(&mut device.draw, tree);
        }
    }

    /// Turns off the fault with this number.
    pub fn end(&self, fault: usize) {
        self.state().device.end(fault);
    }

    /// The effects that this fault had since the last call, and how often.
    pub fn take_effects(&self, fault: usize) -> Vec<(&'static str, u64)> {
        self.state().device.take_effects(fault)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Lets the next draws depend on the moment, so that the schedules of one seed differ in them.
fn reseed(draw: &mut Draw, tree: &Tree) {
    *draw = Seed(draw.below(u64::MAX) ^ tree.sequence).stream("moment");
}

impl State {
    fn file(&self, handle: Handle) -> Result<&OpenFile> {
        self.open.get(&handle).map_or_else(|| fail(libc::EBADF), Ok)
    }

    fn file_mut(&mut self, handle: Handle) -> Result<&mut OpenFile> {
        self.open.get_mut(&handle).map_or_else(|| fail(libc::EBADF), Ok)
    }

    /// The inode of a handle that was opened for reading or writing.
    fn opened(&self, handle: Handle) -> Result<Ino> {
        let file = self.file(handle)?;
        if file.options.read || file.options.write { Ok(file.inode) } else { fail(libc::EBADF) }
    }

    /// The directory in which the lookup of a path starts.
    fn start(&self, at: At) -> Result<Ino> {
        match at.dir {
            Some(dir) if !at.path.has_root() => Ok(self.file(dir)?.inode),
            _ => Ok(tree::ROOT),
        }
    }

    fn find(&self, target: Target) -> Result<Ino> {
        match target {
            Target::Handle(handle) => Ok(self.file(handle)?.inode),
            Target::Path(at) => lookup::find(&self.tree, self.start(at)?, at.path, true),
            Target::Link(at) => lookup::find(&self.tree, self.start(at)?, at.path, false),
        }
    }

    /// Creates an inode without a name.
    fn add(&mut self, body: tree::Body, mode: u32) -> Ino {
        self.tree.collect_garbage(self.open.values().map(|file| file.inode));
        self.tree.add(body, mode)
    }

    fn add_handle(&mut self, inode: Ino, options: Open, path: PathBuf) -> Handle {
        self.handles += 1;
        let handle = Handle(self.handles);
        let ranges = Vec::new();
        let file =
            OpenFile { inode, options, position: 0, lock: None, ranges, path, has_error: false };
        self.open.insert(handle, file);
        handle
    }

    fn close(&mut self, handle: Handle) {
        if let Some(file) = self.open.remove(&handle) {
            self.evict(file.inode);
        }
    }

    /// Drops the cached writes of a file that has neither a name nor a handle, as Linux does.
    fn evict(&mut self, inode: Ino) {
        if self.tree[inode].links == 0
            && self.open.values().all(|file| file.inode != inode)
            && let Ok(cache) = self.tree.cache_mut(inode)
        {
            cache.discard();
        }
    }
}

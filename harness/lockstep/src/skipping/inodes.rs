//! Lets `stat` go on showing the numbers of devices and inodes that the recorded run has seen.
//!
//! The files of each run have other numbers, and programs remember them. SQLite refuses to write to a
//! database whose inode has changed, and Python's `WatchedFileHandler` opens its log again. So a
//! replay repeats each `stat` of such a file, and learns which number stands for which.

use super::format::Event;
use super::state_in;
use crate::call::{Call, Result};
use crate::file::Inode;
use crate::world::World;
use aftermath_interpose::trace::arch::layouts;
use aftermath_interpose::trace::step::Tracee;
use libc::{S_IFDIR, S_IFLNK, S_IFMT, S_IFREG, major, makedev, minor, mode_t};
use std::collections::{BTreeMap, BTreeSet};

/// A file whose own number is shown for another file gets this bit.
const SPARE_INODE: u64 = 1 << 48;

/// The same for the minor number of a device.
const SPARE_DEVICE: u32 = 1 << 19;

/// The address of the result of a call, by its layout.
#[derive(Clone, Copy)]
enum StatBuffer {
    Stat(u64),
    Statx(u64),
}

pub struct ShownInodes {
    /// A real date before which no file of this run existed, ns.
    files_since_ns: i64,
    /// The devices that the recorded run has seen so far.
    known_devices: BTreeSet<u64>,
    devices: Renaming<u64>,
    /// From a real file to what is shown for it.
    files: Renaming<Inode>,
}

/// What is shown in place of what. No two values are shown alike.
#[derive(Default)]
struct Renaming<T> {
    shown: BTreeMap<T, T>,
    real: BTreeMap<T, T>,
}

impl<T: Copy + Ord> Renaming<T> {
    /// An earlier pair with either value belongs to a file that has been removed.
    fn learn(&mut self, real: T, shown: T) {
        if let Some(earlier) = self.shown.remove(&real) {
            self.real.remove(&earlier);
        }
        if let Some(earlier) = self.real.insert(shown, real) {
            self.shown.remove(&earlier);
        }
        self.shown.insert(real, shown);
    }
}

impl ShownInodes {
    pub fn new(files_since_ns: i64) -> ShownInodes {
        ShownInodes {
            files_since_ns,
            known_devices: BTreeSet::new(),
            devices: Renaming::default(),
            files: Renaming::default(),
        }
    }

    /// Whether another run may have other numbers for a file than a replay can derive.
    fn may_differ(&mut self, (device, _): Inode, mode: mode_t, changed_ns: i64) -> bool {
        let has_dates = matches!(mode & S_IFMT, S_IFREG | S_IFDIR | S_IFLNK);
        self.known_devices.insert(device) || !has_dates || changed_ns >= self.files_since_ns
    }

    fn learn(&mut self, real: Inode, shown: Inode) {
        self.devices.learn(real.0, shown.0);
        self.files.learn(real, shown);
    }

    fn shown(&self, real: Inode) -> Inode {
        if let Some(shown) = self.files.shown.get(&real) {
            return *shown;
        }
        let (device, number) = real;
        let device = match self.devices.shown.get(&device) {
            Some(shown) => *shown,
            None if self.devices.real.contains_key(&device) => {
                makedev(major(device), minor(device) | SPARE_DEVICE)
            }
            None => device,
        };
        let is_taken = self.files.real.contains_key(&(device, number));
        (device, if is_taken { number | SPARE_INODE } else { number })
    }
}

impl StatBuffer {
    /// The addresses of the device and of the inode.
    fn fields(self) -> [u64; 2] {
        const STATX_DEVICE: u64 = 136;
        const STATX_INODE: u64 = 32;
        match self {
            StatBuffer::Stat(at) => {
                [layouts::stat::DEVICE, layouts::stat::INODE].map(|it| at + it as u64)
            }
            StatBuffer::Statx(at) => [at + STATX_DEVICE, at + STATX_INODE],
        }
    }

    fn read(self, thread: Tracee) -> Result<Inode> {
        let mut words = [[0; 8]; 2];
        for (address, word) in self.fields().into_iter().zip(&mut words) {
            thread.read_directly(address, word)?;
        }
        let [device, number] = words.map(u64::from_ne_bytes);
        Ok(match self {
            StatBuffer::Stat(_) => (device, number),
            StatBuffer::Statx(_) => (makedev(device as u32, (device >> 32) as u32), number),
        })
    }

    fn write(self, thread: Tracee, (device, number): Inode) -> Result<()> {
        let device = match self {
            StatBuffer::Stat(_) => device,
            StatBuffer::Statx(_) => u64::from(major(device)) | u64::from(minor(device)) << 32,
        };
        for (address, word) in self.fields().into_iter().zip([device, number]) {
            thread.write_directly(address, &word.to_ne_bytes())?;
        }
        Ok(())
    }
}

impl World {
    /// Takes a `stat` that has described a file at an address, with this mode and real date of change.
    pub fn show_inode(
        &mut self,
        call: &Call,
        address: u64,
        (inode, mode, changed_ns): (Inode, mode_t, i64),
    ) -> Result<()> {
        let Some(skipping) = state_in(&mut self.skipping) else { return Ok(()) };
        let buffer = match call.number {
            libc::SYS_statx => StatBuffer::Statx(address),
            _ => StatBuffer::Stat(address),
        };
        let (tape, inodes) = (&skipping.tape, &mut skipping.inodes);
        if !tape.has(call.thread) {
            let shown = inodes.shown(inode);
            // Any other host has seen the real numbers from the beginning.
            let is_replayed = call.host.is_some_and(|host| skipping.hosts.contains(&host));
            if shown != inode && is_replayed && !tape.is_running() {
                buffer.write(call.thread, shown)?;
            }
        } else if !tape.is_replay {
            if inodes.may_differ(inode, mode, changed_ns) {
                tape.push(Event::Shown(inode));
            }
        } else if let Some(Event::Shown(shown)) = tape.take_if(|it| matches!(it, Event::Shown(_))) {
            inodes.learn(buffer.read(call.thread)?, shown);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_two_files_are_shown_alike() {
        let mut inodes = ShownInodes::new(0);
        inodes.learn((1, 10), (2, 11));
        assert_eq!(inodes.shown((1, 10)), (2, 11));
        assert_eq!(inodes.shown((1, 12)), (2, 12));
        assert_eq!(inodes.shown((1, 11)), (2, 11 | SPARE_INODE));
        assert_eq!(inodes.shown((2, 11)), (makedev(0, 2 | SPARE_DEVICE), 11));
    }

    #[test]
    fn a_number_that_the_recorded_run_has_used_again_leaves_its_first_file() {
        let mut inodes = ShownInodes::new(0);
        inodes.learn((1, 10), (1, 20));
        inodes.learn((1, 11), (1, 20));
        assert_eq!([inodes.shown((1, 10)), inodes.shown((1, 11))], [(1, 10), (1, 20)]);
    }
}

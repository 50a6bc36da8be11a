//! Saves what a program has written to a mapped file, before the mapping goes away.
//!
//! Those writes make no system call, so a replay would lack them. A mapping that still exists at the
//! end of the start is saved then.

use super::format::{Pages, RecordingFile};
use super::pages;
use crate::call::{Call, Result};
use crate::calls::copy_fd;
use crate::file::Inode;
use aftermath_interpose::trace::arch::calls::*;
use aftermath_interpose::trace::step::Tracee;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

const EVERYWHERE: Range<u64> = 0..u64::MAX;

#[derive(Default)]
pub struct SharedMappings {
    /// For each process, the addresses at which it may have mapped a file for writing. Reading its
    /// mappings is slow, so that is done only for a call that touches these.
    ranges: BTreeMap<Tracee, Vec<Range<u64>>>,
    /// All files that have been mapped so.
    files: BTreeSet<Inode>,
}

impl SharedMappings {
    pub fn inherit(&mut self, parent: Tracee, child: Tracee) {
        if let Some(ranges) = self.ranges.get(&parent) {
            self.ranges.insert(child, ranges.clone());
        }
    }

    /// The processes whose writes have not all been saved.
    pub fn unsaved(&self) -> impl Iterator<Item = Tracee> {
        self.ranges.iter().filter(|(_, ranges)| !ranges.is_empty()).map(|(process, _)| *process)
    }

    /// Whether some process has mapped the file of this descriptor for writing.
    pub fn has_mapped(&self, call: &Call, fd: i32) -> bool {
        inode_of(call, fd).is_some_and(|inode| self.files.contains(&inode))
    }

    /// Takes a call that has succeeded. `result` is `None` if it has not returned.
    pub fn note_call(&mut self, call: &Call, result: Option<i64>) {
        let address = result.unwrap_or(0) as u64;
        let new = match call.number {
            SYS_execve | SYS_execveat => {
                self.ranges.remove(&call.process);
                return;
            }
            SYS_munmap => {
                let gone = span(call.pointer(0), call.args[1]);
                let ranges = self.ranges.entry(call.process).or_default();
                return ranges.retain(|it| it.start < gone.start || it.end > gone.end);
            }
            SYS_mmap if maps_writable_file(call) => {
                self.files.extend(inode_of(call, call.int(4)));
                span(address, call.args[1])
            }
            SYS_mremap if self.touches(call.process, &span(call.pointer(0), 1)) => {
                span(address, call.args[2])
            }
            SYS_shmat => span(address, 1),
            _ => return,
        };
        self.ranges.entry(call.process).or_default().push(new);
    }

    /// Saves the mappings that a call may remove or make read-only.
    pub fn save_before(
        &mut self,
        call: &Call,
        exits: bool,
        file: &mut RecordingFile,
    ) -> Result<Vec<Pages>> {
        let affected = match call.number {
            _ if exits => EVERYWHERE,
            SYS_execve | SYS_execveat => EVERYWHERE,
            SYS_munmap | SYS_mprotect | SYS_pkey_mprotect | SYS_mremap => {
                span(call.pointer(0), call.args[1])
            }
            SYS_mmap if call.int(3) & MAP_FIXED != 0 => span(call.pointer(0), call.args[1]),
            SYS_shmdt => span(call.pointer(0), 1),
            _ => return Ok(Vec::new()),
        };
        if !self.touches(call.process, &affected) {
            return Ok(Vec::new());
        }
        let all = pages::mappings(call.thread);
        let saved = all.iter().filter(|it| {
            it.is_shared && overlap(&it.range, &affected) && self.touches(call.process, &it.range)
        });
        let saved = pages::save_shared(call.thread, saved, file);
        if exits {
            self.ranges.remove(&call.process);
        }
        saved
    }

    fn touches(&self, process: Tracee, range: &Range<u64>) -> bool {
        self.ranges.get(&process).is_some_and(|ranges| ranges.iter().any(|it| overlap(it, range)))
    }
}

fn maps_writable_file(call: &Call) -> bool {
    let flags = call.int(3);
    if flags & MAP_SHARED == 0 || flags & MAP_ANONYMOUS != 0 {
        return false;
    }
    let mode = copy_fd(call, call.int(4)).ok().map(rustix::fs::fcntl_getfl);
    !matches!(mode, Some(Ok(mode)) if mode.bits() as c_int & O_ACCMODE == O_RDONLY)
}

fn inode_of(call: &Call, fd: i32) -> Option<Inode> {
    let about = rustix::fs::fstat(copy_fd(call, fd).ok()?).ok()?;
    Some((about.st_dev, about.st_ino))
}

fn span(address: u64, length: u64) -> Range<u64> {
    address..address.saturating_add(length)
}

fn overlap(one: &Range<u64>, other: &Range<u64>) -> bool {
    one.start < other.end && other.start < one.end
}

//! Advisory locks: `flock` on a whole file, and open file description locks on byte ranges. Both
//! belong to a handle, and neither kind conflicts with the other.

use super::Disk;
use super::types::{Handle, Lock, fail};
use aftermath_core::sorting::sort_by_key;
use std::io::Result;
use std::ops::Range;

fn are_in_conflict(held: Lock, wanted: Lock) -> bool {
    held == Lock::Exclusive || wanted == Lock::Exclusive
}

impl Disk {
    /// Takes, converts or releases a lock, as `flock` with `LOCK_NB`. A conversion that fails has
    /// released the old lock.
    pub fn lock(&self, handle: Handle, lock: Option<Lock>) -> Result<()> {
        let mut state = self.state();
        let inode = state.opened(handle)?;
        state.file_mut(handle)?.lock = None;
        let mut held = state.open.values().filter(|file| file.inode == inode).flat_map(|f| f.lock);
        if lock.is_some_and(|lock| held.any(|held| are_in_conflict(held, lock))) {
            return fail(libc::EWOULDBLOCK);
        }
        state.file_mut(handle)?.lock = lock;
        Ok(())
    }

    /// Takes, converts or releases a lock on a range, as `F_OFD_SETLK`. A call that fails changes
    /// nothing.
    pub fn lock_range(&self, handle: Handle, range: Range<u64>, lock: Option<Lock>) -> Result<()> {
        let options = self.options(handle)?;
        let is_allowed = match lock {
            Some(Lock::Shared) => options.read,
            Some(Lock::Exclusive) => options.write,
            None => options.read || options.write,
        };
        if !is_allowed {
            return fail(libc::EBADF);
        }
        if let Some(lock) = lock
            && self.conflicting_lock(handle, range.clone(), lock)?.is_some()
        {
            return fail(libc::EWOULDBLOCK);
        }
        let mut state = self.state();
        let ranges = &mut state.file_mut(handle)?.ranges;
        let remains = ranges.drain(..).flat_map(|(held, kind)| {
            let before = held.end.min(range.start);
            let after = held.start.max(range.end);
            [(held.start..before, kind), (after..held.end, kind)]
        });
        *ranges = remains.filter(|(held, _)| !held.is_empty()).collect();
        ranges.extend(lock.map(|lock| (range, lock)));
        sort_by_key(ranges, |(held, _)| held.start);
        ranges.dedup_by(|(next, next_kind), (held, kind)| {
            let merges = held.end == next.start && kind == next_kind;
            if merges {
                held.end = next.end;
            }
            merges
        });
        Ok(())
    }

    /// A lock of another handle that prevents this one, as `F_OFD_GETLK`.
    pub fn conflicting_lock(
        &self,
        handle: Handle,
        range: Range<u64>,
        lock: Lock,
    ) -> Result<Option<(Range<u64>, Lock)>> {
        let state = self.state();
        let inode = state.opened(handle)?;
        let others =
            state.open.iter().filter(|(other, file)| **other != handle && file.inode == inode);
        let conflict = others.flat_map(|(_, file)| &file.ranges).find(|(held, kind)| {
            held.start < range.end && range.start < held.end && are_in_conflict(*kind, lock)
        });
        Ok(conflict.cloned())
    }
}

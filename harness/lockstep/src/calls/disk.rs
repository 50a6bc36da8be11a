//! Real files: their syncs, which take virtual time and never reach the disk, and their dates.

use super::descriptors::{copy_fd, proc_path};
use crate::call::{
    Call, Failure, MICROSECOND, MILLISECOND, OnSignal, Outcome, Result, SECOND, fail, time_words,
};
use crate::file::{Inode, Kind};
use crate::time::{START_NS, real_date};
use crate::world::World;
use aftermath_interpose::trace::SyncCall;
use aftermath_interpose::trace::step::EPOCH_NS;
use libc::*;
use rustix::fs::{Timespec, Timestamps};

/// A sync takes between this and three times as long.
const SYNC_NS: i64 = MILLISECOND / 2;

/// The kernel's stamps lag behind the clock by less than this.
const STAMP_LAG_NS: i64 = 20 * MILLISECOND;

impl World {
    pub(super) fn sync(&mut self, call: &Call) -> Result {
        let has_file = !matches!(call.number, SYS_sync | SYS_msync);
        let is_disk = !has_file || matches!(self.held_file(call, call.int(0))?.kind, Kind::Disk(_));
        let Some(host) = call.host.filter(|_| is_disk) else { return Ok(Outcome::Pass) };
        if !self.wait_state(call).has_synced {
            let syncs = call.thread.syncs(call.number, call.args).map_err(Failure::untraceable)?;
            let new = syncs.iter().filter(|_| !self.threads[&call.thread].is_blocked);
            let delay = new.map(|sync| self.supervisor.delay(host, sync)).max().unwrap_or(0);
            if !self.has_timed_out(call, Some(delay as i64)) {
                return Ok(Outcome::Blocked(OnSignal::KeepsWaiting));
            }
            // What other threads write from now on is not covered.
            syncs.iter().try_for_each(|sync| self.make_durable(call, sync))?;
            let wait = self.wait_state(call);
            wait.has_synced = true;
            wait.deadline = None;
        }
        let ns = SYNC_NS + self.schedule.below(2 * SYNC_NS as u64) as i64;
        let is_over = self.has_timed_out(call, Some(ns));
        Ok(if is_over { Outcome::Done(0) } else { Outcome::Blocked(OnSignal::KeepsWaiting) })
    }

    /// A call that changes the names in a folder, or a file by its name.
    pub(super) fn change_path(&mut self, call: &Call) -> Result {
        match call.host {
            None => Ok(Outcome::Pass),
            Some(_) if self.yields_first(call) => Ok(Outcome::Blocked(OnSignal::KeepsWaiting)),
            Some(_) => self.run_in_kernel(call).map(Outcome::Done),
        }
    }

    fn make_durable(&mut self, call: &Call, sync: &SyncCall) -> Result<()> {
        let Some(host) = call.host else { return Ok(()) };
        let made = self.supervisor.sync(host, call.thread.file("root").as_ref(), sync);
        if made.map_err(Failure::untraceable)? { Ok(()) } else { fail(EIO) }
    }

    /// An `open` that may create a file, empty it, or make its writes synchronous.
    pub(super) fn create(&mut self, call: &Call, flags: c_int) -> Result {
        if call.host.is_some() && self.yields_first(call) {
            return Ok(Outcome::Blocked(OnSignal::KeepsWaiting));
        }
        let lookup = match call.args {
            [folder, path, ..] if call.number == SYS_openat => [folder, path, 0],
            [path, ..] => [AT_FDCWD as u64, path, 0],
        };
        let is_changed = flags & (O_TRUNC | O_EXCL) != 0
            || self.run_in_kernel(&call.replaced_by(SYS_faccessat, &lookup))? < 0;
        let result = self.run_in_kernel(call)?;
        let fd = result as c_int;
        if fd >= 0
            && let Kind::Disk(inode) = self.file(call, fd)?.kind
        {
            if is_changed {
                self.stamp(call, fd, inode)?;
            }
            if flags & O_DSYNC != 0 {
                self.make_durable(call, &SyncCall::Writes(proc_path(call, fd).into()))?;
            }
        }
        Ok(if call.host.is_some() { Outcome::Done(result) } else { Outcome::Unscheduled(result) })
    }

    /// A call that changes the contents of a file. Other threads can see that, so it is scheduled.
    pub(super) fn modify(&mut self, call: &Call, fd: c_int) -> Result {
        let (Kind::Disk(inode), Some(_)) = (&self.file(call, fd)?.kind, call.host) else {
            return Ok(Outcome::Pass);
        };
        if self.yields_first(call) {
            return Ok(Outcome::Blocked(OnSignal::KeepsWaiting));
        }
        if call.number == SYS_pwritev2 && call.int(5) & (RWF_SYNC | RWF_DSYNC) != 0 {
            self.make_durable(call, &SyncCall::Writes(proc_path(call, fd).into()))?;
        }
        let result = self.run_in_kernel(call)?;
        if result >= 0 {
            self.stamp(call, fd, *inode)?;
            self.thread(call.thread).idle_calls = 0;
        }
        Ok(Outcome::Done(result))
    }

    /// Notes the virtual date of a change. The real one is made exact, because a loss of power goes
    /// by whether a change came before a sync, and one tick of the kernel can hold many of both.
    fn stamp(&mut self, call: &Call, fd: c_int, inode: Inode) -> Result<()> {
        self.modified.insert(inode, self.time.shown(call.host, true));
        let [tv_sec, tv_nsec] = time_words(real_date(), 1);
        let now = Timespec { tv_sec, tv_nsec };
        // This fails for a file of another user, which is on no disk of a node.
        let _ = rustix::fs::futimens(
            copy_fd(call, fd)?,
            &Timestamps { last_access: now, last_modification: now },
        );
        Ok(())
    }

    /// Replaces the dates that the kernel has given a file during the run.
    pub(super) fn stat(&mut self, call: &Call) -> Result {
        if call.host.is_none() {
            return Ok(Outcome::Pass);
        }
        let result = self.run_in_kernel(call)?;
        if result != 0 {
            return Ok(Outcome::Unscheduled(result));
        }
        let at = call.args[match call.number {
            SYS_statx => 4,
            SYS_newfstatat => 2,
            _ => 1,
        }];
        let mut words: [i64; 18] = call.thread.read(at)?;
        // The indices are those of words in `struct statx` and `struct stat`.
        let (inode, mode, dates, modified) = if call.number == SYS_statx {
            let device = makedev(words[17] as u32, (words[17] >> 32) as u32);
            ((device, words[4] as u64), words[3] >> 32, 8..16, 14)
        } else {
            ((words[0] as u64, words[1] as u64), words[3], 9..15, 11)
        };
        let mut date = words[modified].saturating_mul(SECOND).saturating_add(words[modified + 1]);
        if (self.begun - STAMP_LAG_NS..=real_date()).contains(&date) {
            let known = self.modified.get(&inode).filter(|_| mode as mode_t & S_IFMT == S_IFREG);
            date = known.copied().unwrap_or(EPOCH_NS + START_NS);
        }
        words[dates].as_chunks_mut().0.fill(time_words(date, 1));
        if call.number == SYS_statx {
            // The date of birth never changes.
            words[10..12].copy_from_slice(&time_words(EPOCH_NS + START_NS, 1));
        }
        call.write_words(at, &words).map(|()| Outcome::Unscheduled(0))
    }

    /// `utimensat` and its ancestors, for which "now" must be the virtual date.
    pub(super) fn touch(&mut self, call: &Call) -> Result {
        let date = self.time.shown(call.host, true);
        let (index, mut times) = match call.number {
            SYS_utime => (1, [[date / SECOND; 2]; 2]),
            SYS_utimes => (1, [time_words(date, MICROSECOND); 2]),
            SYS_futimesat => (2, [time_words(date, MICROSECOND); 2]),
            _ => (2, [time_words(date, 1); 2]),
        };
        if call.host.is_none() || call.args[index] != 0 && call.number != SYS_utimensat {
            return Ok(Outcome::Pass);
        }
        for (time, offset) in times.iter_mut().zip([0, 16]).filter(|_| call.args[index] != 0) {
            let given: [i64; 2] = call.thread.read(call.args[index] + offset)?;
            *time = if given[1] == UTIME_NOW { *time } else { given };
        }
        let bytes = Vec::from_iter(times.as_flattened().iter().flat_map(|it| it.to_ne_bytes()));
        self.run_in_kernel_with(call, index, &bytes).map(|(result, _)| Outcome::Unscheduled(result))
    }
}

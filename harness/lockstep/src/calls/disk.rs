//! The calls that change or sync real files.
//!
//! The kernel makes the changes. Other threads can see them, so they are scheduled. A sync never
//! reaches the real disk: it takes virtual time, and the supervisor notes what it has made durable.

use super::descriptors::proc_path;
use crate::call::{Call, Failure, MILLISECOND, OnSignal, Outcome, Result, fail};
use crate::file::Kind;
use crate::world::World;
use aftermath_interpose::trace::SyncCall;
use libc::*;

/// A sync takes between this and three times as long.
const SYNC_NS: i64 = MILLISECOND / 2;

/// Whether a single write asks to be durable when it returns.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum WriteMode {
    Buffered,
    Synchronous,
}

impl World {
    /// Makes a file durable, or with `syncfs` its whole file system. The kernel answers for what is
    /// not on a disk, such as a pipe.
    ///
    /// ```c
    /// int fsync(int fd);
    /// int fdatasync(int fd);
    /// int syncfs(int fd);
    /// ```
    pub(super) fn sys_fsync(&mut self, call: &Call) -> Result {
        let fd = call.int(0);

        match self.held_file(call, fd)?.kind {
            Kind::Disk(_) => self.sys_sync(call),
            _ => Ok(Outcome::Pass),
        }
    }

    /// Makes all files durable, or with `msync` those that are mapped at some addresses. Every
    /// kind of sync ends here, and blocks in two stages:
    ///
    /// ```text
    /// call ── delay of a slow disk, if any ──▶ data is durable ── 0.5 to 1.5 ms ──▶ return
    /// ```
    ///
    /// What other threads write during the second stage is not covered by this sync.
    ///
    /// ```c
    /// void sync(void);
    /// int msync(void *addr, size_t length, int flags);
    /// ```
    pub(super) fn sys_sync(&mut self, call: &Call) -> Result {
        let Some(host) = call.host else { return Ok(Outcome::Pass) };
        if !self.wait_state(call).has_synced {
            let syncs = call.thread.syncs(call.number, call.args).map_err(Failure::untraceable)?;
            // The first attempt fixes the deadline, so later ones need not ask for the delay.
            let mut delay_ns = 0;
            if !self.thread(call.thread).is_blocked {
                for sync in &syncs {
                    delay_ns = self.supervisor.delay(host, sync).max(delay_ns);
                }
            }
            if !self.has_timed_out(call, Some(delay_ns as i64)) {
                return Ok(Outcome::Blocked(OnSignal::KeepsWaiting));
            }
            for sync in &syncs {
                self.make_durable(call, sync)?;
            }
            let wait = self.wait_state(call);
            wait.has_synced = true;
            wait.deadline = None;
        }
        let duration_ns = SYNC_NS + self.schedule.below(2 * SYNC_NS as u64) as i64;
        if self.has_timed_out(call, Some(duration_ns)) {
            Ok(Outcome::Done(0))
        } else {
            Ok(Outcome::Blocked(OnSignal::KeepsWaiting))
        }
    }

    /// Tells the supervisor what is durable from now on. If a fault makes the disk fail, so does
    /// the call, with `EIO`.
    fn make_durable(&mut self, call: &Call, sync: &SyncCall) -> Result<()> {
        let Some(host) = call.host else { return Ok(()) };
        let root = call.thread.file("root");
        let has_succeeded =
            self.supervisor.sync(host, root.as_ref(), sync).map_err(Failure::untraceable)?;
        if has_succeeded { Ok(()) } else { fail(EIO) }
    }

    /// Tells the supervisor that the writes to a file are synchronous.
    fn make_writes_durable(&mut self, call: &Call, fd: c_int) -> Result<()> {
        self.make_durable(call, &SyncCall::Writes(proc_path(call, fd).into()))
    }

    /// Schedules a call that changes the names in a folder, such as `rename`, or a file by its
    /// name, such as `truncate`. The kernel makes it with the arguments that it has.
    pub(super) fn change_path(&mut self, call: &Call) -> Result {
        if call.host.is_none() {
            return Ok(Outcome::Pass);
        }
        if self.yields_first(call) {
            return Ok(Outcome::Blocked(OnSignal::KeepsWaiting));
        }
        Ok(Outcome::Done(self.run_in_kernel(call)?))
    }

    /// Opens a file. The filter stops this call only if it may create the file, empty it, or make
    /// its writes synchronous. `creat` always creates or empties.
    ///
    /// ```c
    /// int open(const char *pathname, int flags, mode_t mode);
    /// int creat(const char *pathname, mode_t mode);
    /// ```
    pub(super) fn sys_open(&mut self, call: &Call) -> Result {
        let pathname = call.pointer(0);
        let flags = if call.number == SYS_creat { O_CREAT | O_TRUNC } else { call.int(1) };

        self.open_file(call, AT_FDCWD, pathname, flags)
    }

    /// Works like `open`, with a path that is relative to the folder `dirfd`.
    ///
    /// ```c
    /// int openat(int dirfd, const char *pathname, int flags, mode_t mode);
    /// ```
    pub(super) fn sys_openat(&mut self, call: &Call) -> Result {
        let dirfd = call.int(0);
        let pathname = call.pointer(1);
        let flags = call.int(2);

        self.open_file(call, dirfd, pathname, flags)
    }

    /// Lets the kernel open a file, and gives it the virtual date if that creates or empties it.
    fn open_file(&mut self, call: &Call, dirfd: c_int, pathname: u64, flags: c_int) -> Result {
        if call.host.is_some() && self.yields_first(call) {
            return Ok(Outcome::Blocked(OnSignal::KeepsWaiting));
        }
        // `O_CREAT` alone changes nothing if the file exists, so the thread looks for it first.
        let lookup = call.replaced_by(SYS_faccessat, &[dirfd as u64, pathname, F_OK as u64]);
        let changes_file = flags & (O_TRUNC | O_EXCL) != 0 || self.run_in_kernel(&lookup)? < 0;
        let result = self.run_in_kernel(call)?;
        let fd = result as c_int;
        if fd >= 0
            && let Kind::Disk(inode) = self.file(call, fd)?.kind
        {
            if changes_file {
                self.stamp(call, fd, inode)?;
            }
            // `O_SYNC` includes this bit.
            if flags & O_DSYNC != 0 {
                self.make_writes_durable(call, fd)?;
            }
        }
        Ok(if call.host.is_some() { Outcome::Done(result) } else { Outcome::Unscheduled(result) })
    }

    /// Changes the length of a file, or the space that it takes.
    ///
    /// ```c
    /// int ftruncate(int fd, off_t length);
    /// int fallocate(int fd, int mode, off_t offset, off_t len);
    /// ```
    pub(super) fn sys_ftruncate(&mut self, call: &Call) -> Result {
        let fd = call.int(0);

        self.change_contents(call, fd, WriteMode::Buffered)
    }

    /// Copies bytes from one file into the file `fd_out`.
    ///
    /// ```c
    /// ssize_t copy_file_range(int fd_in, off_t *off_in, int fd_out, off_t *off_out,
    ///                         size_t len, unsigned int flags);
    /// ```
    pub(super) fn sys_copy_file_range(&mut self, call: &Call) -> Result {
        let fd_out = call.int(2);

        self.change_contents(call, fd_out, WriteMode::Buffered)
    }

    /// Schedules a call that changes the contents of the file `fd`, lets the kernel make it, and
    /// gives the file the virtual date.
    pub(super) fn change_contents(&mut self, call: &Call, fd: c_int, mode: WriteMode) -> Result {
        let Kind::Disk(inode) = self.file(call, fd)?.kind else { return Ok(Outcome::Pass) };
        if call.host.is_none() {
            return Ok(Outcome::Pass);
        }
        if self.yields_first(call) {
            return Ok(Outcome::Blocked(OnSignal::KeepsWaiting));
        }
        if mode == WriteMode::Synchronous {
            self.make_writes_durable(call, fd)?;
        }
        let result = self.run_in_kernel(call)?;
        if result >= 0 {
            self.stamp(call, fd, inode)?;
            self.thread(call.thread).idle_calls = 0;
        }
        Ok(Outcome::Done(result))
    }
}

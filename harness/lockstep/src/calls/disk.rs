//! The calls that change or sync real files.
//!
//! The kernel makes the changes. Other threads can see them, so they are scheduled. A sync never
//! reaches the real disk: it takes virtual time, and the supervisor notes what it has made durable.

use super::descriptors::{copy_fd, proc_path};
use crate::call::{Call, Failure, MILLISECOND, OnSignal, Outcome, Result, fail};
use crate::file::Kind;
use crate::supervisor::Syncing;
use crate::world::World;
use aftermath_interpose::trace::arch::calls::*;
use aftermath_interpose::trace::arch::layouts::page_bytes;
use aftermath_interpose::trace::{Cut, SyncCall, SynchronousWrite};
use rustix::fs::fcntl_getfl;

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

    /// Makes all files durable, or with `msync` those that are mapped at some addresses.
    ///
    /// ```c
    /// void sync(void);
    /// int msync(void *addr, size_t length, int flags);
    /// ```
    pub(super) fn sys_sync(&mut self, call: &Call) -> Result {
        if call.host.is_none() {
            return Ok(Outcome::Pass);
        }
        if self.is_syncing(call) {
            return self.await_syncs(call);
        }
        if call.number == SYS_msync && !call.pointer(0).is_multiple_of(page_bytes()) {
            return fail(EINVAL);
        }
        let syncs = call.thread.syncs(call.number, call.args).map_err(Failure::untraceable)?;
        let writing_ns = match call.number {
            SYS_fsync | SYS_fdatasync => self.queue_sync_of(call, call.int(0))?,
            // Writes to mapped files are not counted.
            SYS_msync => 0,
            _ => self.queue_sync(call, None),
        };
        self.begin_syncs(call, &syncs, writing_ns, 0)
    }

    /// The time that the disk needs for the unsynced bytes of the file `fd`, ns.
    fn queue_sync_of(&mut self, call: &Call, fd: c_int) -> Result<i64> {
        match self.file(call, fd)?.kind {
            Kind::Disk(inode) => Ok(self.queue_sync(call, Some(inode))),
            _ => Ok(0),
        }
    }

    /// Starts the syncs of a call that will end with this `result`. Every kind of sync comes here:
    ///
    /// ```text
    /// call ── 0.5 to 1.5 ms, and the delay of a slow disk ──▶ data is durable, and the call returns
    /// ```
    ///
    /// If the disk has a speed, it needs `writing_ns` more. What other threads write in that time is
    /// not covered.
    fn begin_syncs(
        &mut self,
        call: &Call,
        syncs: &[SyncCall],
        writing_ns: i64,
        result: i64,
    ) -> Result {
        let Some(host) = call.host else { return Ok(Outcome::Done(result)) };
        let root = call.thread.file("root");
        let mut begun = Vec::new();
        for sync in syncs {
            let started = self.supervisor.begin_sync(host, root.as_ref(), sync);
            begun.push(started.map_err(Failure::untraceable)?);
        }
        let delay = begun.iter().map(|sync| sync.delay).max().unwrap_or_default();
        let usual_ns = SYNC_NS + self.schedule.below(2 * SYNC_NS as u64) as i64;
        let takes_ns = usual_ns.saturating_add(writing_ns).saturating_add(delay.as_nanos() as i64);
        let wait = self.wait_state(call);
        wait.deadline = None;
        wait.syncing = Some(Syncing { syncs: begun, takes_ns, result });
        self.await_syncs(call)
    }

    /// Whether an earlier attempt at this call has begun its syncs.
    pub(super) fn is_syncing(&mut self, call: &Call) -> bool {
        self.wait_state(call).syncing.is_some()
    }

    /// Blocks a call until its syncs end. If a fault makes the disk fail, so does the call.
    pub(super) fn await_syncs(&mut self, call: &Call) -> Result {
        let syncing = self.wait_state(call).syncing.clone().expect("its syncs have begun");
        if !self.has_timed_out(call, Some(syncing.takes_ns)) {
            return Ok(Outcome::Blocked(OnSignal::KeepsWaiting));
        }
        if syncing.syncs.iter().any(|sync| sync.fails) {
            return fail(EIO);
        }
        if let Some(host) = call.host {
            for ticket in syncing.syncs.iter().filter_map(|sync| sync.ticket) {
                self.supervisor.end_sync(host, ticket).map_err(Failure::untraceable)?;
            }
        }
        Ok(Outcome::Done(syncing.result))
    }

    /// Looks at a call that the kernel has yet to make on the file `fd`. Returns it as a write that
    /// must be durable when it returns, if it is one.
    pub(super) fn synchronous_write(
        &mut self,
        call: &Call,
        fd: c_int,
        mode: WriteMode,
    ) -> Result<Option<SynchronousWrite>> {
        if call.host.is_none() || !matches!(self.file(call, fd)?.kind, Kind::Disk(_)) {
            return Ok(None);
        }
        // `O_SYNC` includes this bit.
        let has_dsync = fcntl_getfl(copy_fd(call, fd)?)?.bits() & O_DSYNC as u32 != 0;
        if mode == WriteMode::Buffered && !has_dsync {
            return Ok(None);
        }
        Ok(SynchronousWrite::enter(call.thread, call.number, call.args)?)
    }

    /// Ends a write that the kernel has made with this `result`, or starts its sync.
    pub(super) fn finish_write(
        &mut self,
        call: &Call,
        fd: c_int,
        write: Option<SynchronousWrite>,
        result: i64,
    ) -> Result {
        let Some(write) = write.filter(|_| result > 0) else { return Ok(Outcome::Done(result)) };
        let sync = write.leave(result as u64).map_err(Failure::untraceable)?;
        let writing_ns = self.queue_sync_of(call, fd)?;
        self.begin_syncs(call, &[sync], writing_ns, result)
    }

    /// Lets the kernel make a call, and tells the supervisor if that has set the length of a file.
    fn run_and_note_cut(&mut self, call: &Call) -> Result<i64> {
        let result = self.run_in_kernel(call)?;
        if result == 0
            && let Some(cut) = Cut::enter(call.thread, call.number, call.args)?
        {
            self.note_cut(call, &cut)?;
        }
        Ok(result)
    }

    fn note_cut(&mut self, call: &Call, cut: &Cut) -> Result<()> {
        let Some(host) = call.host else { return Ok(()) };
        self.supervisor.note_cut(host, cut).map_err(Failure::untraceable)
    }

    /// Schedules a call that changes the names in a folder, such as `rename`, or a file by its
    /// name, such as `truncate`. The kernel makes it with the arguments that it has.
    pub(super) fn change_path(&mut self, call: &Call) -> Result {
        self.activity.note_change(call);
        if call.host.is_none() {
            return Ok(Outcome::Pass);
        }
        if self.yields_first(call) {
            return Ok(Outcome::Blocked(OnSignal::KeepsWaiting));
        }
        // A supervisor that watches files has been told already.
        if [SYS_rename, SYS_renameat, SYS_renameat2].contains(&call.number)
            && !self.supervisor.watches_files()
        {
            self.report_edits(call);
        }
        Ok(Outcome::Done(self.run_and_note_cut(call)?))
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
        self.activity.note_change(call);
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
                self.forget_unsynced(call, inode);
                self.stamp(call, fd, inode);
            }
            // With `O_PATH`, the kernel ignores the other flags.
            if flags & (O_TRUNC | O_PATH) == O_TRUNC {
                self.note_cut(call, &Cut { path: proc_path(call, fd).into(), length: 0 })?;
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
    /// gives the file the virtual date. A synchronous write then waits for its sync.
    pub(super) fn change_contents(&mut self, call: &Call, fd: c_int, mode: WriteMode) -> Result {
        if self.is_syncing(call) {
            return self.await_syncs(call);
        }
        let Kind::Disk(inode) = self.file(call, fd)?.kind else { return Ok(Outcome::Pass) };
        self.activity.note_change(call);
        if call.host.is_none() {
            return Ok(Outcome::Pass);
        }
        if self.yields_first(call) {
            return Ok(Outcome::Blocked(OnSignal::KeepsWaiting));
        }
        let write = self.synchronous_write(call, fd, mode)?;
        if self.supervisor.watches_extents() {
            let about = std::fs::metadata(proc_path(call, fd));
            self.wait_state(call).earlier_length = about.ok().map(|about| about.len());
        }
        let result = self.run_and_note_cut(call)?;
        if result >= 0 {
            self.stamp(call, fd, inode);
            self.count_written(call, fd, inode, result as u64);
            self.thread(call.thread).idle_calls = 0;
        }
        self.finish_write(call, fd, write, result)
    }
}

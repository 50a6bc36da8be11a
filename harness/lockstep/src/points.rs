//! Shows the supervisor what the programs on the hosts send, receive, log and do to files, and
//! halts a host right after the call that the supervisor chooses.
//!
//! Looking must not change the run: it draws nothing, takes no virtual time, and makes no call in
//! the name of a thread. A run with a fault therefore equals the run without it up to that fault.

use crate::call::{Call, Outcome};
use crate::file::{Inode, Kind};
use crate::locks::Lock;
use crate::signals;
use crate::socket::Socket;
use crate::supervisor::{Event, Extent, Reaction};
use crate::tap::{SocketEvent, Tap};
use crate::thread::Origin;
use crate::watchers::lock;
use crate::world::World;
use aftermath_core::points::{FileChange, Side};
use aftermath_interpose::trace;
use aftermath_interpose::trace::arch::calls::*;
use aftermath_interpose::trace::step::Tracee;
use aftermath_service::network::IpSocket;
use rustix::fs::fstat;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;

impl World {
    /// Wraps a new socket of the network, with a tap if the supervisor watches points.
    pub fn new_socket(&mut self, ip: IpSocket, side: Side) -> Socket {
        let side = if ip.is_tcp() { side } else { Side::Datagrams };
        let number = self.serial();
        let tap = self.supervisor.watches_points().then(|| Tap::new(number, side, &self.traffic));
        Socket::new(ip, tap)
    }

    /// Reports the first attempt at a call that begins a transaction in a file, and returns its lock.
    pub fn before_call(&mut self, call: &Call) -> Option<Lock> {
        if !matches!(call.number, SYS_fcntl | SYS_flock)
            || !self.supervisor.watches_points()
            || self.threads[&call.thread].is_blocked
            || self.processes[&call.process].origin != Origin::Program
        {
            return None;
        }
        let (host, lock) = call.host.zip(Lock::of(call))?;
        let locked = path_of(call, call.int(0))?;
        let path = Some(PathBuf::from(lock.guarded_file(call, &locked.to_string_lossy())?));
        let thread = call.thread.id();
        self.report(host, Event::File { change: FileChange::Lock, path, extent: None, thread });
        let in_a_row = &mut self.thread(call.thread).transactions_in_a_row;
        *in_a_row = in_a_row.saturating_add(1);
        Some(lock)
    }

    /// Reports what an attempt at a call has done. Returns the outcome that the thread gets, which
    /// differs only if the supervisor makes it lose what it has received.
    pub fn after_call(&mut self, call: &Call, mut outcome: Outcome) -> Outcome {
        if !self.supervisor.watches_points() {
            return outcome;
        }
        let traffic = std::mem::take(&mut *lock(&self.traffic));
        let is_of_program = self.processes[&call.process].origin == Origin::Program;
        let host = call.host.filter(|_| is_of_program);
        for event in traffic {
            match (event, host) {
                (SocketEvent::Closed(socket), _) => self.supervisor.forget_socket(socket),
                (SocketEvent::Moved(transfer), Some(host)) => {
                    self.thread(call.thread).transactions_in_a_row = 0;
                    // `splice` has already passed the bytes on, so they can no longer be lost.
                    let can_be_lost = !transfer.is_sent && call.number != SYS_splice;
                    let event = Event::Transfer { transfer, can_be_lost };
                    match self.report(host, event) {
                        Reaction::ResetAndHalt => {
                            self.reset_connection(call, IpSocket::reset);
                            outcome = Outcome::Done((-ECONNRESET).into());
                        }
                        Reaction::DropAndHalt => {
                            self.reset_connection(call, IpSocket::reset_unnoticed);
                        }
                        Reaction::GoOn | Reaction::Halt => {}
                    }
                }
                (SocketEvent::Moved(_), None) => {}
            }
        }
        if let (Some(host), Outcome::Done(result @ 0..)) = (host, &outcome)
            && let Some((change, path)) = self.file_change(call)
        {
            let state = self.wait_state(call);
            let written_fd = state.changed_fd.filter(|_| change == FileChange::Write);
            let extent = (written_fd.zip(state.earlier_length))
                .and_then(|(fd, length)| extent_of(call, fd, *result as u64, length));
            let thread = call.thread.id();
            let reaction = self.report(host, Event::File { change, path, extent, thread });
            if let Some(fd) = written_fd.filter(|_| reaction == Reaction::Halt) {
                self.supervisor
                    .note_last_write(host, call.thread.file(&format!("fd/{fd}")).as_ref());
            }
        }
        if let (Some(host), Outcome::Done(count @ 1..)) = (host, &outcome)
            && matches!(call.number, SYS_write | SYS_writev)
            && self.supervisor.watches_logs()
            && self.writes_to_log(call, host)
            && let Ok(bytes) = call.written_bytes(*count as usize)
        {
            self.report(host, Event::Log(bytes));
        }
        outcome
    }

    /// Whether a `write` goes to the log of its host, or to a file `*.log` that stands in for the
    /// standard output or error. Other such files may be write-ahead logs.
    fn writes_to_log(&mut self, call: &Call, host: usize) -> bool {
        let fd = call.int(0);
        let Some(file) = self.wait_state(call).file.clone() else { return false };
        match &file.kind {
            // A shell also writes to its standard output for `$(…)` and `|`, so the number of the
            // descriptor does not tell.
            Kind::Stream(stream) => fstat(&stream.fd).is_ok_and(|pipe| {
                pipe.st_mode & S_IFMT == S_IFIFO
                    && self.log_pipe(host) == Some((pipe.st_dev, pipe.st_ino))
            }),
            Kind::Disk(_) if [STDOUT_FILENO, STDERR_FILENO].contains(&fd) => {
                path_of(call, fd).is_some_and(|path| path.extension() == Some("log".as_ref()))
            }
            _ => false,
        }
    }

    /// The pipe that leads to the log of a host. It is the standard error of the host's agent.
    fn log_pipe(&self, host: usize) -> Option<Inode> {
        let (agent, _) = (self.processes.iter())
            .find(|(_, process)| process.host == Some(host) && process.origin == Origin::Agent)?;
        let pipe = std::fs::metadata(agent.file("fd/2")).ok()?;
        Some((pipe.dev(), pipe.ino()))
    }

    /// Lets the program of a host go on after a halt.
    pub fn resume_host(&mut self, host: usize) {
        self.set_halted(host, false);
    }

    /// Whether a thread belongs to a program that is halted.
    pub fn is_halted(&self, thread: Tracee) -> bool {
        self.processes[&self.threads[&thread].process].is_halted
    }

    fn report(&mut self, host: usize, event: Event) -> Reaction {
        let reaction = self.supervisor.pass_point(host, self.time.now, event);
        if self.supervisor.asks_for_sigterm() && self.handles_sigterm(host) {
            self.supervisor.note_sigterm_handler(host);
        }
        if self.supervisor.asks_for_mappings(host) {
            self.supervisor.note_mappings(host, self.has_lasting_mapping(host));
        }
        if reaction != Reaction::GoOn {
            self.set_halted(host, true);
            self.awaiting_halt.wake_all();
        }
        reaction
    }

    /// Whether a process of the program of a host catches SIGTERM, or blocks it to wait for it.
    fn handles_sigterm(&self, host: usize) -> bool {
        let own = self.processes.values();
        let own = own.filter(|it| it.host == Some(host) && it.origin == Origin::Program);
        own.filter_map(|process| process.threads.first()).any(|thread| {
            let [caught, _] = signals::actions(*thread);
            (caught | thread.blocked_signals().unwrap_or(0)) & signals::bit(SIGTERM) != 0
        })
    }

    /// Halts or resumes the processes that the program of a host has now. Those of a later start
    /// are not halted.
    pub fn set_halted(&mut self, host: usize, is_halted: bool) {
        for process in self.processes.values_mut() {
            if process.host == Some(host) && process.origin == Origin::Program {
                process.is_halted = is_halted;
                lock(&self.ready).extend(&process.threads);
            }
        }
    }

    fn reset_connection(&mut self, call: &Call, reset: fn(&IpSocket)) {
        if let Some(file) = &self.wait_state(call).file
            && let Kind::Socket(socket) = &file.kind
        {
            reset(&socket.ip);
        }
    }

    /// What a call that has succeeded did to which file. A sync of all files has no path.
    fn file_change(&mut self, call: &Call) -> Option<(FileChange, Option<PathBuf>)> {
        let by_name = |change, index| Some((change, Some(path_at(call, AT_FDCWD, index)?)));
        let in_folder =
            |change, index| Some((change, Some(path_at(call, call.int(index - 1), index)?)));
        match call.number {
            SYS_rename => by_name(FileChange::Rename, 0),
            SYS_renameat | SYS_renameat2 => in_folder(FileChange::Rename, 1),
            SYS_unlink | SYS_rmdir => by_name(FileChange::Remove, 0),
            SYS_unlinkat => in_folder(FileChange::Remove, 1),
            SYS_mkdir => by_name(FileChange::Create, 0),
            SYS_mkdirat => in_folder(FileChange::Create, 1),
            SYS_link | SYS_symlink => by_name(FileChange::Create, 1),
            SYS_linkat => in_folder(FileChange::Create, 3),
            SYS_symlinkat => in_folder(FileChange::Create, 2),
            SYS_truncate => by_name(FileChange::Truncate, 0),
            SYS_fsync | SYS_fdatasync => {
                Some((FileChange::Sync, Some(path_of(call, call.int(0))?)))
            }
            SYS_sync | SYS_syncfs | SYS_msync => Some((FileChange::Sync, None)),
            _ => {
                let fd = self.wait_state(call).changed_fd?;
                Some((change_by_descriptor(call), Some(path_of(call, fd)?)))
            }
        }
    }
}

/// What a call did to the file whose descriptor it has opened or used.
fn change_by_descriptor(call: &Call) -> FileChange {
    let by_flags = |flags: c_int| {
        let may_exist = flags & O_EXCL == 0;
        if flags & O_TRUNC != 0 && may_exist { FileChange::Truncate } else { FileChange::Create }
    };
    match call.number {
        SYS_open => by_flags(call.int(1)),
        SYS_openat => by_flags(call.int(2)),
        SYS_creat | SYS_ftruncate => FileChange::Truncate,
        _ => FileChange::Write,
    }
}

/// Where a call has just written `count` bytes to a file; `None` if it has written none.
fn extent_of(call: &Call, fd: c_int, count: u64, earlier_length: u64) -> Option<Extent> {
    if count == 0 {
        return None;
    }
    let has_offset = matches!(call.number, SYS_pwrite64 | SYS_pwritev | SYS_pwritev2);
    let end = match call.args[3] {
        // With the offset -1, `pwritev2` writes at the position of the descriptor.
        offset if has_offset && offset != u64::MAX => offset + count,
        _ => {
            let about = std::fs::read_to_string(call.thread.file(&format!("fdinfo/{fd}"))).ok()?;
            about.lines().next()?.strip_prefix("pos:")?.trim().parse().ok()?
        }
    };
    Some(Extent { start: end.checked_sub(count)?, end, earlier_length })
}

/// The path of an open file, as its host sees it. A file that has no name any more has none.
pub fn path_of(call: &Call, fd: c_int) -> Option<PathBuf> {
    trace::path_of(call.thread, fd)
}

/// The absolute form of the path in an argument, which may be relative to the folder `dirfd`.
pub fn path_at(call: &Call, dirfd: c_int, index: usize) -> Option<PathBuf> {
    trace::path_at(call.thread, dirfd, call.pointer(index))
}

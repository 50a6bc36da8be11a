//! Keeps each process's table of descriptors in step with the kernel's.

use crate::call::{Call, Failure, OnSignal, Outcome, Result, fail, refuse};
use crate::file::{File, Kind};
use crate::procfs::Volatile;
use crate::world::World;
use libc::*;
use rustix::io::Errno;
use rustix::process::{Pid, PidfdFlags, PidfdGetfdFlags, pidfd_getfd, pidfd_open};
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

/// /dev/random and /dev/urandom.
const RANDOM_DEVICES: [dev_t; 2] = [makedev(1, 8), makedev(1, 9)];

/// /dev/ptmx.
const TERMINAL_MASTER: dev_t = makedev(5, 2);

/// A descriptor of the tracer for the same open file.
pub fn copy_fd(call: &Call, fd: c_int) -> Result<OwnedFd> {
    let from = |id, flags| {
        let owner = pidfd_open(Pid::from_raw(id).ok_or(Errno::SRCH)?, flags)?;
        pidfd_getfd(owner, fd, PidfdGetfdFlags::empty())
    };
    // The first thread may have ended, but only Linux 6.9 takes another.
    let copied = match from(call.thread.id(), PidfdFlags::from_bits_retain(PIDFD_THREAD)) {
        Err(Errno::INVAL) => from(call.process.id(), PidfdFlags::empty()),
        copied => copied,
    };
    copied.or_else(|error| {
        if error == Errno::BADF { fail(EBADF) } else { Err(Failure::untraceable(error)) }
    })
}

pub fn proc_path(call: &Call, fd: c_int) -> String {
    call.thread.file(&format!("fd/{fd}"))
}

impl World {
    pub fn file(&mut self, call: &Call, fd: c_int) -> Result<Arc<File>> {
        if let Some(file) = self.process(call.process).files.get(&fd) {
            return Ok(Arc::clone(file));
        }
        let file = self.examine(call, fd)?;
        self.process(call.process).files.insert(fd, Arc::clone(&file));
        Ok(file)
    }

    /// The file that `fd` named when the call began.
    pub fn held_file(&mut self, call: &Call, fd: c_int) -> Result<Arc<File>> {
        let file = self.wait_state(call).file.take().map_or_else(|| self.file(call, fd), Ok)?;
        Ok(Arc::clone(self.wait_state(call).file.insert(file)))
    }

    fn examine(&mut self, call: &Call, fd: c_int) -> Result<Arc<File>> {
        let copy = copy_fd(call, fd)?;
        let about = rustix::fs::fstat(&copy)?;
        let inode = (about.st_dev, about.st_ino);
        if let Some(at) = self.passed.iter().position(|(passed, ..)| *passed == inode) {
            return Ok(self.passed.remove(at).1);
        }
        // Only file systems without a device have files that the kernel makes up.
        let name = (major(about.st_dev) == 0)
            .then(|| std::fs::read_link(proc_path(call, fd)).ok())
            .flatten();
        let name = name.as_ref().map_or("/".into(), |name| name.to_string_lossy());
        let kind = match about.st_mode & S_IFMT {
            S_IFREG if name.starts_with("/proc/") || name.starts_with("/sys/") => {
                Volatile::of(&name).map_or(Kind::Plain, Kind::Volatile)
            }
            S_IFREG | S_IFDIR if name.starts_with('/') => Kind::Disk(inode),
            // The kernel passes its bytes on in real time.
            S_IFCHR if about.st_rdev == TERMINAL_MASTER => return refuse("a pseudo-terminal"),
            S_IFCHR if RANDOM_DEVICES.contains(&about.st_rdev) => Kind::Random,
            _ => {
                let serial = self.serial();
                match self.streams.add(copy, serial) {
                    Ok(stream) => Kind::Stream(stream),
                    Err(Errno::PERM | Errno::BADF) => Kind::Plain,
                    Err(error) => return Err(Failure::untraceable(error)),
                }
            }
        };
        Ok(File::new(kind, 0))
    }

    /// Makes a call that returns a descriptor, and lets that stand for a simulated object.
    pub fn open_simulated(&mut self, call: &Call, kind: Kind, flags: c_int) -> Result {
        self.install(call, File::new(kind, flags)).map(Outcome::Done)
    }

    fn install(&mut self, call: &Call, file: Arc<File>) -> Result<i64> {
        let result = self.run_in_kernel(call)?;
        self.process(call.process).files.extend((result >= 0).then_some((result as c_int, file)));
        Ok(result)
    }

    pub(super) fn duplicate(&mut self, call: &Call) -> Result {
        let file = self.held_file(call, call.int(0))?;
        self.install(call, file).map(Outcome::Unscheduled)
    }

    pub(super) fn close(&mut self, call: &Call) -> Result {
        let files = &mut self.process(call.process).files;
        if call.number == SYS_close {
            // The network takes the effect of closing a socket in before the thread goes on.
            if files.remove(&call.int(0)).is_some_and(|it| matches!(it.kind, Kind::Socket(_))) {
                return self.run_in_kernel(call).map(Outcome::Done);
            }
        } else if call.args[2] as c_uint & CLOSE_RANGE_CLOEXEC == 0 {
            files
                .retain(|fd, _| !(call.int(0) as u32..=call.int(1) as u32).contains(&(*fd as u32)));
        }
        Ok(Outcome::Pass)
    }

    pub(super) fn fcntl(&mut self, call: &Call) -> Result {
        match call.int(1) {
            F_DUPFD | F_DUPFD_CLOEXEC => return self.duplicate(call),
            F_SETFL if call.int(2) & O_ASYNC != 0 => {
                return refuse("signal-driven I/O (`O_ASYNC`)");
            }
            F_SETFL => self.set_nonblocking(call, call.int(2) & O_NONBLOCK != 0),
            F_SETLK | F_OFD_SETLK => return self.run_in_kernel(call).map(Outcome::Done),
            F_SETLKW | F_OFD_SETLKW if self.yields_first(call) => {
                return Ok(Outcome::Blocked(OnSignal::KeepsWaiting));
            }
            command @ (F_SETLKW | F_OFD_SETLKW) => {
                let command = if command == F_SETLKW { F_SETLK } else { F_OFD_SETLK };
                let result = self.run_in_kernel(&call.with_arg(1, command as u64))?;
                return Ok(self.retry_if_busy(call, result, OnSignal::Restarts));
            }
            _ => {}
        }
        Ok(Outcome::Pass)
    }

    pub(super) fn ioctl(&mut self, call: &Call) -> Result {
        match call.args[1] & 0xffff_ffff {
            FIONBIO => self.set_nonblocking(call, call.read_int(call.args[2])? != 0),
            FIONREAD => {
                let Kind::Socket(socket) = &self.held_file(call, call.int(0))?.kind else {
                    return self.run_in_kernel(call).map(Outcome::Done);
                };
                call.write_int(call.args[2], socket.ip.unread() as c_int)?;
                return Ok(Outcome::Done(0));
            }
            SIOCSIFADDR | SIOCSIFFLAGS | SIOCADDRT | SIOCDELRT if call.host.is_some() => {
                return refuse("a change to its addresses, routes or links");
            }
            _ => {}
        }
        Ok(Outcome::Pass)
    }

    fn set_nonblocking(&mut self, call: &Call, is_on: bool) {
        let file = self.process(call.process).files.get(&call.int(0));
        file.inspect(|file| file.is_nonblocking.store(is_on, Relaxed));
    }
}

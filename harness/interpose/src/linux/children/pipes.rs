//! The real pipes behind simulated ones that a child may have inherited.

use super::{lock, waiting};
use crate::files::Caller;
use crate::sockets::{Fd, INSTALLED, Sockets};
use crate::system::files;
use crate::system::gate::real;
use crate::system::unsupported::{NEW_PROCESS, refuse};
use libc::*;
use std::collections::BTreeMap;
use std::io::{Error, Result};
use std::slice;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// The real descriptor of each such simulated one.
static REAL: Mutex<BTreeMap<Fd, usize>> = Mutex::new(BTreeMap::new());

static HAS_FORKED: AtomicBool = AtomicBool::new(false);

/// The socket over which std learns that the latest fork has executed its program.
static REPORT: Mutex<Option<Fd>> = Mutex::new(None);

pub(super) fn real_of(fd: Fd) -> Option<usize> {
    lock(&REAL).get(&fd).copied()
}

pub(super) fn checked(result: isize) -> Result<usize> {
    usize::try_from(result).map_err(|_| Error::from_raw_os_error(-result as c_int))
}

/// Puts a copy of a real descriptor behind a simulated one.
fn attach(fd: Fd, behind: usize) -> Result<usize> {
    // SAFETY: the call takes no pointer.
    let copy = checked(unsafe { real(SYS_fcntl, [behind, F_DUPFD_CLOEXEC as _, 3, 0, 0, 0]) })?;
    lock(&REAL).insert(fd, copy);
    Ok(fd as usize)
}

fn close(fd: usize) {
    // SAFETY: this module owns the descriptor.
    unsafe { real(SYS_close, [fd, 0, 0, 0, 0, 0]) };
}

/// Call it before a fork.
pub(super) fn make_real() -> Result<()> {
    HAS_FORKED.store(true, Relaxed);
    for pair in INSTALLED.get().into_iter().flat_map(|sockets| sockets.inheritable()) {
        if pair.ends.iter().flatten().any(|fd| real_of(*fd).is_some()) {
            continue;
        }
        let mut ends: [c_int; 2] = [-1; 2];
        let place = &raw mut ends as usize;
        let kind = (SOCK_SEQPACKET | SOCK_CLOEXEC) as usize;
        // SAFETY: there is a place for two descriptors, and the bytes outlive the write.
        unsafe {
            if let Some(bytes) = &pair.piped {
                checked(real(SYS_pipe2, [place, O_CLOEXEC as usize, 0, 0, 0, 0]))?;
                checked(real(
                    SYS_write,
                    [ends[1] as _, bytes.as_ptr() as _, bytes.len(), 0, 0, 0],
                ))?;
            } else {
                checked(real(SYS_socketpair, [AF_UNIX as usize, kind, 0, place, 0, 0]))?;
                *lock(&REPORT) = pair.ends[0].first().copied();
            }
        }
        for (fds, end) in pair.ends.iter().zip(ends) {
            fds.iter().try_for_each(|fd| attach(*fd, end as usize).map(drop))?;
            close(end as usize);
        }
    }
    Ok(())
}

/// Makes a call on the real pipe, if its descriptor has one.
///
/// # Safety
/// The arguments must be valid for this system call.
pub unsafe fn syscall(
    sockets: &dyn Sockets,
    number: c_long,
    args: [usize; 6],
) -> Option<Result<usize>> {
    if !HAS_FORKED.load(Relaxed) {
        return None;
    }
    let [_, b, c, d, e, f] = args;
    let fd = args[0] as Fd;
    // SAFETY: the caller's promise.
    unsafe {
        match number {
            #[cfg(target_arch = "x86_64")]
            SYS_poll => return poll(number, args, (c as c_int) < 0),
            SYS_ppoll => return poll(number, args, c == 0),
            SYS_epoll_ctl => return real_of(c as Fd).map(|_| refuse_watching()),
            _ if !crate::sockets::DESCRIPTORS.contains(&fd) => return None,
            _ => {}
        }
        let pipe = real_of(fd)?;
        let forward = || checked(real(number, [pipe, b, c, d, e, f]));
        let duplicate = || attach(sockets.duplicate(fd)?, pipe);
        let wait = |events| {
            let flags = real(SYS_fcntl, [pipe, F_GETFL as usize, 0, 0, 0, 0]) as c_int;
            if flags & O_NONBLOCK == 0 && !super::is_forking() {
                waiting::until_ready(&mut [pollfd { fd: pipe as c_int, events, revents: 0 }]);
            }
        };
        // A pipe with any room takes `PIPE_BUF` bytes without blocking.
        let write = |at: usize, length: usize| {
            (0..length)
                .step_by(PIPE_BUF)
                .try_fold(0, |_, done| {
                    wait(POLLOUT);
                    let count =
                        real(SYS_write, [pipe, at + done, PIPE_BUF.min(length - done), 0, 0, 0]);
                    checked(count).map(|count| done + count).map_err(|error| (done, error))
                })
                .or_else(|(done, error)| if done == 0 { Err(error) } else { Ok(done) })
        };
        Some(match number {
            SYS_close => {
                lock(&REAL).remove(&fd).into_iter().for_each(close);
                sockets.close(fd).map(|()| 0)
            }
            _ if files::caller() == Caller::Node => checked(refuse(NEW_PROCESS.0, NEW_PROCESS.1)),
            SYS_dup => duplicate(),
            SYS_fcntl if matches!(b as c_int, F_DUPFD | F_DUPFD_CLOEXEC) => duplicate(),
            SYS_fcntl | SYS_ioctl | SYS_sendto | SYS_sendmsg => forward(),
            SYS_read | SYS_readv | SYS_recvfrom | SYS_recvmsg => {
                if lock(&REPORT).take_if(|report| *report == fd).is_some() {
                    return Some(forward().inspect(|_| super::started()));
                }
                wait(POLLIN);
                forward()
            }
            SYS_write => write(b, c),
            SYS_writev => {
                let mut parts = (0..c as c_int).map(|nth| *(b as *const iovec).offset(nth as _));
                let first = parts.find(|part| part.iov_len > 0);
                first.map_or(Ok(0), |part| write(part.iov_base as usize, part.iov_len))
            }
            _ => return None,
        })
    }
}

fn refuse_watching() -> Result<usize> {
    checked(refuse(
        "an event loop on the pipe of a child process, as `tokio::process` does,",
        "The child runs in real time. Use `std::process::Command`",
    ))
}

/// # Safety
/// The arguments must be valid for `poll` or `ppoll`.
unsafe fn poll(number: c_long, mut args: [usize; 6], is_endless: bool) -> Option<Result<usize>> {
    let count = Some(args[1] as u32 as usize).filter(|count| *count > 0)?;
    // SAFETY: the caller gives this many entries.
    let asked = unsafe { slice::from_raw_parts_mut(args[0] as *mut pollfd, count) };
    asked.iter().find_map(|entry| real_of(entry.fd))?;
    let mut fds = asked.to_vec();
    for entry in fds.iter_mut().filter(|entry| entry.fd >= 0) {
        let Some(pipe) = real_of(entry.fd) else { return Some(refuse_watching()) };
        entry.fd = pipe as c_int;
    }
    if is_endless {
        waiting::until_ready(&mut fds);
    }
    args[0] = fds.as_mut_ptr() as usize;
    // SAFETY: the caller's call, on a copy of its entries.
    let result = unsafe { real(number, args) };
    asked.iter_mut().zip(fds).for_each(|(entry, found)| entry.revents = found.revents);
    Some(checked(result))
}

//! The test's side of a run's child process, and the messages between the two.
//!
//! The fork sends four descriptors over the run's stdin: a link of its own, and its standard
//! streams. Over the link it describes the program, and gets an errno and then the wait status.

use crate::system::gate::real;
use libc::*;
use std::ffi::OsStr;
use std::io::{Error, ErrorKind, Read, Result, Write};
use std::os::fd::{AsRawFd, FromRawFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::net::UnixStream;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::Command;
use std::time::Duration;

/// How often a child is asked for its status on a kernel without pidfds.
const CHECK_EVERY: Duration = Duration::from_millis(20);

#[repr(C)]
struct Rights {
    header: cmsghdr,
    fds: [c_int; 4],
}

/// Makes `sendmsg` or `recvmsg` with one byte. Returns the descriptors if they were transferred.
fn transfer(number: c_long, socket: c_int, fds: [c_int; 4], flags: c_int) -> Option<[c_int; 4]> {
    let cmsg_len = size_of::<Rights>();
    let mut byte = 0_u8;
    let header = cmsghdr { cmsg_len, cmsg_level: SOL_SOCKET, cmsg_type: SCM_RIGHTS };
    let mut rights = Rights { header, fds };
    let mut part = iovec { iov_base: (&raw mut byte).cast(), iov_len: 1 };
    // SAFETY: zeros are an empty message, and its buffers outlive the call.
    unsafe {
        let mut message: msghdr = std::mem::zeroed();
        message.msg_iov = &raw mut part;
        message.msg_iovlen = 1;
        message.msg_control = (&raw mut rights).cast();
        message.msg_controllen = cmsg_len;
        let args = [socket as usize, &raw mut message as usize, flags as usize, 0, 0, 0];
        let count =
            std::iter::repeat_with(|| real(number, args)).find(|count| *count != -EINTR as isize);
        (count == Some(1) && !rights.fds.contains(&-1)).then_some(rights.fds)
    }
}

pub(super) fn send(test: c_int, fds: [c_int; 4]) -> Result<()> {
    transfer(SYS_sendmsg, test, fds, MSG_NOSIGNAL).map(drop).ok_or(Error::from_raw_os_error(EPIPE))
}

/// Waits until the run whose stdin this is wants a child process; `None` once the run has ended. The
/// result starts the process and waits for it, so call it on a thread of its own.
pub fn next_child(run: &UnixStream) -> Option<impl FnOnce() + Send + use<>> {
    let fds = transfer(SYS_recvmsg, run.as_raw_fd(), [-1; 4], MSG_CMSG_CLOEXEC)?;
    // SAFETY: the kernel has just opened them.
    let [link, streams @ ..] = fds.map(|fd| unsafe { OwnedFd::from_raw_fd(fd) });
    // After an error the link closes, which the fork reports.
    Some(move || _ = serve(&link.into(), streams))
}

pub(super) fn read_number(mut link: &UnixStream) -> Result<i32> {
    let mut bytes = [0; 4];
    link.read_exact(&mut bytes).map(|()| i32::from_ne_bytes(bytes))
}

/// The number of arguments and of bytes, and then the texts with zeros between them.
pub(super) fn describe(
    path: &OsStr,
    arguments: &[&[u8]],
    environment: &[&[u8]],
) -> Result<Vec<u8>> {
    let dir = std::env::current_dir()?;
    let path = dir.join(path);
    let places = [&path, &dir].map(|path| path.as_os_str().as_bytes());
    let texts = [&places, arguments, environment].concat().join(&0);
    let numbers = [arguments.len(), texts.len()].map(|number| (number as i32).to_ne_bytes());
    Ok([numbers.concat(), texts].concat())
}

fn read_command(mut link: &UnixStream) -> Result<Command> {
    let count = read_number(link)? as usize;
    let mut bytes = vec![0; read_number(link)? as usize];
    link.read_exact(&mut bytes)?;
    let texts: Vec<_> = bytes.split(|byte| *byte == 0).map(OsStr::from_bytes).collect();
    let Some(([path, dir, name, arguments @ ..], environment)) = texts.split_at_checked(2 + count)
    else {
        return Err(ErrorKind::InvalidData.into());
    };
    let variables = environment.iter().filter_map(|entry| {
        let mut parts = entry.as_bytes().splitn(2, |byte| *byte == b'=').map(OsStr::from_bytes);
        parts.next().zip(parts.next())
    });
    let mut command = Command::new(path);
    command.current_dir(dir).arg0(name).args(arguments).env_clear().envs(variables);
    Ok(command)
}

fn serve(mut link: &UnixStream, [stdin, stdout, stderr]: [OwnedFd; 3]) -> Result<()> {
    let child = read_command(link)?.stdin(stdin).stdout(stdout).stderr(stderr).spawn();
    let errno = child.as_ref().err().map_or(0, crate::sockets::errno);
    let mut is_killed = link.write_all(&errno.to_ne_bytes()).is_err();
    let mut child = child?;
    let end = watch(child.id() as pid_t);
    let mut fds = Vec::from_iter([readable(link)].into_iter().chain(end.as_ref().map(readable)));
    while !is_killed && child.try_wait()?.is_none() {
        is_killed = poll_for(&mut fds, CHECK_EVERY) && fds[0].revents != 0;
    }
    if is_killed {
        child.kill()?;
    }
    link.write_all(&child.wait()?.into_raw().to_ne_bytes())
}

/// A descriptor that becomes readable when a child ends.
pub(super) fn watch(pid: pid_t) -> Option<OwnedFd> {
    // SAFETY: the call takes no pointer, and opens a new descriptor.
    unsafe {
        let fd = real(SYS_pidfd_open, [pid as usize, 0, 0, 0, 0, 0]);
        (fd >= 0).then(|| OwnedFd::from_raw_fd(fd as c_int))
    }
}

pub(super) fn readable(fd: &impl AsRawFd) -> pollfd {
    pollfd { fd: fd.as_raw_fd(), events: POLLIN, revents: 0 }
}

/// Whether one of these real descriptors has an event within this real time.
pub(super) fn poll_for(fds: &mut [pollfd], time: Duration) -> bool {
    let mut time = timespec { tv_sec: time.as_secs() as i64, tv_nsec: time.subsec_nanos().into() };
    // SAFETY: the entries and the timeout outlive the call.
    unsafe { real(SYS_ppoll, [fds.as_mut_ptr() as _, fds.len(), &raw mut time as _, 0, 0, 0]) > 0 }
}

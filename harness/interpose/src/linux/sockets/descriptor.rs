//! The calls that work on any descriptor: `close`, `dup`, `fcntl`, `ioctl` and `stat`.

use super::error;
use crate::sockets::{Fd, LEAVE_OUT, Sockets};
use crate::system::gate::refuse;
use libc::{c_int, c_long};
use std::io::Result;

/// # Safety
/// The arguments must be valid for this system call.
pub(super) unsafe fn call(
    sockets: &dyn Sockets,
    number: c_long,
    args: [usize; 6],
) -> Option<Result<usize>> {
    let [fd, b, c, _, e, _] = args;
    let fd = fd as Fd;
    // SAFETY: each pointer has the type that its system call prescribes.
    Some(unsafe {
        match number {
            libc::SYS_close => sockets.close(fd).map(|()| 0),
            libc::SYS_dup => sockets.duplicate(fd).map(|copy| copy as usize),
            libc::SYS_dup3 => unsupported("`dup3` on a socket or pipe"),
            #[cfg(target_arch = "x86_64")]
            libc::SYS_dup2 => unsupported("`dup2` on a socket or pipe"),
            libc::SYS_fcntl => fcntl(sockets, fd, b as c_int, c as c_int),
            libc::SYS_ioctl => ioctl(sockets, fd, (b as u32).into(), c as *mut c_int),
            libc::SYS_fstat => stat(sockets, fd, b as *mut libc::stat),
            libc::SYS_newfstatat => stat(sockets, fd, c as *mut libc::stat),
            libc::SYS_statx => sockets.status(fd).map(|status| {
                let to = e as *mut libc::statx;
                to.write_bytes(0, 1);
                (*to).stx_mask = libc::STATX_BASIC_STATS;
                (*to).stx_mode = status.mode as u16;
                0
            }),
            libc::SYS_lseek | libc::SYS_pread64 | libc::SYS_pwrite64 => error(libc::ESPIPE),
            libc::SYS_fsync | libc::SYS_fdatasync | libc::SYS_ftruncate => error(libc::EINVAL),
            _ => return None,
        }
    })
}

fn unsupported(what: &'static str) -> Result<usize> {
    refuse(what, LEAVE_OUT);
    error(libc::EINVAL)
}

/// A host cannot call `exec`, so the close-on-exec flag has no effect and is always set.
fn fcntl(sockets: &dyn Sockets, fd: Fd, command: c_int, value: c_int) -> Result<usize> {
    match command {
        libc::F_DUPFD | libc::F_DUPFD_CLOEXEC => sockets.duplicate(fd).map(|copy| copy as usize),
        libc::F_GETFD => sockets.status(fd).map(|_| libc::FD_CLOEXEC as usize),
        libc::F_SETFD => sockets.status(fd).map(|_| 0),
        libc::F_GETFL => sockets.status(fd).map(|status| status.flags as usize),
        libc::F_SETFL => sockets.set_nonblocking(fd, value & libc::O_NONBLOCK != 0).map(|()| 0),
        _ => {
            unsupported("`fcntl` on a socket or pipe, other than to duplicate it or for its flags")
        }
    }
}

/// # Safety
/// `value` must be valid for the request.
unsafe fn ioctl(
    sockets: &dyn Sockets,
    fd: Fd,
    request: libc::Ioctl,
    value: *mut c_int,
) -> Result<usize> {
    let status = sockets.status(fd)?;
    match request {
        // SAFETY: this request takes a pointer to an int.
        libc::FIONBIO => sockets.set_nonblocking(fd, unsafe { *value } != 0)?,
        // SAFETY: this request takes a place for an int.
        libc::FIONREAD => unsafe { value.write(status.unread as c_int) },
        libc::FIOCLEX | libc::FIONCLEX => {}
        libc::TCGETS | libc::TCGETS2 | libc::TIOCGWINSZ => return error(libc::ENOTTY),
        _ => return unsupported("`ioctl` on a socket or pipe, other than FIONBIO or FIONREAD"),
    }
    Ok(0)
}

/// # Safety
/// `to` must be a place for the result.
unsafe fn stat(sockets: &dyn Sockets, fd: Fd, to: *mut libc::stat) -> Result<usize> {
    let mode = sockets.status(fd)?.mode;
    // SAFETY: the caller's promise; all fields are integers.
    unsafe {
        to.write_bytes(0, 1);
        (*to).st_mode = mode;
    }
    Ok(0)
}

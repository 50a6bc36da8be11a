//! What a node may do with the real machine: read it, print, and use its random device.

use crate::files::{Caller, Files};
use crate::system::gate::{FIRST_FILE, real};
use crate::system::{random, unsupported};
use libc::*;
use std::path::Path;

/// The descriptor of every open `/dev/urandom`, whose bytes come from the seed.
pub(super) const RANDOM: c_int = FIRST_FILE;

/// Whether the kernel provides this path. `malloc` reads some of them, so this must not allocate.
pub(super) fn is_special(path: &Path) -> bool {
    ["/proc", "/sys", "/dev"].iter().any(|top| path.starts_with(top))
        && !path.starts_with("/dev/shm")
}

pub(super) fn is_random(path: &Path) -> bool {
    ["/dev/urandom", "/dev/random"].iter().any(|device| path == Path::new(device))
}

/// Whether writes to this path store nothing.
pub(super) fn is_output(path: &Path) -> bool {
    ["/dev/null", "/dev/stdout", "/dev/stderr"].iter().any(|device| path == Path::new(device))
}

/// Refuses a node's change through a real descriptor, unless it only prints or discards.
pub(super) fn change(files: &dyn Files, descriptor: c_int) -> Option<isize> {
    if descriptor <= STDERR_FILENO || files.caller() != Caller::Node {
        return None;
    }
    if kind(descriptor)? == S_IFSOCK {
        return Some(unsupported::refuse(
            "a socket of the real machine to connect or send",
            "No fault could reach that traffic. Open the socket inside the host",
        ));
    }
    Some(unsupported::refuse(
        "a descriptor of the real machine to write, lock or change a file",
        "No fault could reach that state. Open the file for writing inside the host. A log that \
         was opened before the run allows only `write`",
    ))
}

/// Whether a write to this real descriptor reaches the disk or the network. Pipes and eventfds,
/// with which threads wake each other, do not.
pub(in crate::system) fn is_storage(descriptor: c_int) -> bool {
    descriptor > STDERR_FILENO
        && matches!(kind(descriptor), Some(S_IFREG | S_IFDIR | S_IFBLK | S_IFSOCK))
}

/// The file type of a real descriptor. `None` if it is closed, or only prints or discards.
fn kind(descriptor: c_int) -> Option<mode_t> {
    let file = status(descriptor)?;
    let is_null = file.st_mode & S_IFMT == S_IFCHR && file.st_rdev == makedev(1, 3);
    let mut outputs = [STDOUT_FILENO, STDERR_FILENO].into_iter().filter_map(status);
    let is_output = outputs.any(|out| (out.st_dev, out.st_ino) == (file.st_dev, file.st_ino));
    (!is_null && !is_output).then_some(file.st_mode & S_IFMT)
}

fn status(descriptor: c_int) -> Option<stat> {
    // SAFETY: all zeros is a valid `stat`, and the kernel writes no more than one.
    unsafe {
        let mut status: stat = std::mem::zeroed();
        let args = [descriptor as usize, &raw mut status as usize, 0, 0, 0, 0];
        (real(SYS_fstat, args) == 0).then_some(status)
    }
}

/// A call on [`RANDOM`].
///
/// # Safety
/// The arguments must be valid for this system call.
pub(super) unsafe fn random(number: c_long, [_, b, c, ..]: [usize; 6]) -> Option<isize> {
    let device = c"/dev/urandom".as_ptr() as usize;
    // SAFETY: the caller's buffer goes to a call that writes the same.
    unsafe {
        match number {
            SYS_read | SYS_pread64 => random::syscall(SYS_getrandom, [b, c, 0, 0, 0, 0]),
            SYS_fstat => Some(real(SYS_newfstatat, [AT_FDCWD as usize, device, b, 0, 0, 0])),
            SYS_dup => Some(RANDOM as isize),
            SYS_fcntl if matches!(b as c_int, F_DUPFD | F_DUPFD_CLOEXEC) => Some(RANDOM as isize),
            SYS_close | SYS_fcntl | SYS_lseek => Some(0),
            SYS_ioctl => Some(-ENOTTY as isize),
            _ => None,
        }
    }
}

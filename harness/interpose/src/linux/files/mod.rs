//! Decodes file system calls, and decides whether the simulated disk or the kernel gets them.

#![allow(non_upper_case_globals, reason = "libc names its system call numbers so")]

mod descriptor;
mod layout;
mod locks;
pub(super) mod logs;
mod mapping;
mod path;
mod real;

pub(super) use real::is_storage;

use super::gate::{FIRST_FILE, FIRST_SOCKET, fail, thin};
use super::{filter, unsupported};
use crate::files::{Caller, Files};
use libc::*;
use std::ffi::CStr;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

static FILES: OnceLock<&'static dyn Files> = OnceLock::new();

/// Whether the seccomp filter is installed. Without it, too many calls would be missed.
static IS_FILTERED: AtomicBool = AtomicBool::new(false);

pub(super) fn install(files: &'static dyn Files, is_filtered: bool) {
    FILES.get_or_init(|| files);
    IS_FILTERED.store(is_filtered, Relaxed);
}

/// The frequent calls, which are cheaper through the GOT than through a trap.
pub(super) fn wrappers() -> Vec<(&'static CStr, *const c_void)> {
    let frequent = vec![
        (c"read", logs::read as *const c_void),
        (c"write", thin::<SYS_write, 3> as *const c_void),
        (c"readv", thin::<SYS_readv, 3> as *const c_void),
        (c"writev", thin::<SYS_writev, 3> as *const c_void),
        (c"pread64", thin::<SYS_pread64, 4> as *const c_void),
        (c"pwrite64", thin::<SYS_pwrite64, 4> as *const c_void),
        (c"close", thin::<SYS_close, 1> as *const c_void),
        (c"fsync", thin::<SYS_fsync, 1> as *const c_void),
        (c"fdatasync", thin::<SYS_fdatasync, 1> as *const c_void),
        (c"fcntl", thin::<SYS_fcntl, 3> as *const c_void),
    ];
    [frequent, mapping::wrappers()].concat()
}

/// # Safety
/// The arguments must be valid for this system call.
pub(super) unsafe fn syscall(number: c_long, args: [usize; 6]) -> Option<isize> {
    let files = *FILES.get()?;
    let (number, args) = path::modernise(number, args);
    let first = args[0] as c_int;
    let is_changing = filter::CHANGING.contains(&number);
    // SAFETY: the caller's promise.
    unsafe {
        if logs::any()
            && let Some(written) = logs::syscall(Some(files.caller()), number, args)
        {
            return Some(written);
        }
        match number {
            SYS_mmap | SYS_msync | SYS_munmap | SYS_mremap | SYS_mprotect | SYS_madvise => {
                mapping::syscall(files, number, args)
            }
            // Callers then fall back to read and write, as they must between file systems.
            SYS_copy_file_range => copies(files, first, args[2] as c_int, EXDEV),
            SYS_splice => copies(files, first, args[2] as c_int, EINVAL),
            filter::SENDFILE => copies(files, args[1] as c_int, first, EINVAL),
            _ if is_changing && first < FIRST_SOCKET => real::change(files, first),
            _ if is_changing || filter::ON_DESCRIPTOR.contains(&number) => match first {
                ..FIRST_FILE => None,
                real::RANDOM => real::random(number, args),
                _ => descriptor::syscall(files, number, args),
            },
            _ if IS_FILTERED.load(Relaxed) => path::syscall(files, number, args),
            _ if path::changes(number, args) => refuse_change(),
            _ => None,
        }
    }
}

pub(super) fn caller() -> Caller {
    FILES.get().map_or(Caller::Nobody, |files| files.caller())
}

fn copies(files: &dyn Files, from: c_int, to: c_int, errno: c_int) -> Option<isize> {
    if from.max(to) >= FIRST_SOCKET { Some(fail(errno)) } else { real::change(files, to) }
}

/// Whether this call changes the file that a path names.
pub(super) fn changes_path(number: c_long, args: [usize; 6]) -> bool {
    let (number, args) = path::modernise(number, args);
    path::changes(number, args)
}

/// Whether `open` with these flags can change the disk.
pub(super) fn open_changes(flags: c_int) -> bool {
    layout::decode_open(flags, 0).changes()
}

/// Without seccomp: refuses a change of a file, unless the caller may use the real disk.
pub(super) fn refuse_change() -> Option<isize> {
    (FILES.get()?.caller() == Caller::Node).then(|| {
        unsupported::refuse(
            "std::fs or libc to change a file, on a machine without seccomp",
            "The write would reach the real disk. Use `aftermath::fs`, or run without valgrind \
             or qemu-user",
        )
    })
}

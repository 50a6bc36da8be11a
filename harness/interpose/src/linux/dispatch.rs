//! The list of modules that simulate system calls.

use super::gate::{self, Simulate};
use libc::{c_long, c_void};
use std::ffi::CStr;

/// In this order: threads, children, signals, sockets, files, and last the refusals.
#[rustfmt::skip]
const MODULES: &[Simulate] = &[
    super::threads::syscall,
    super::random::syscall,
    super::children::syscall,
    super::signals::syscall,
    super::sockets::syscall,
    super::files::syscall,
    super::vdso::syscall,
    super::unsupported::syscall,
];

/// The libc functions to replace, with their replacements. The first entry of a name counts.
#[rustfmt::skip]
pub(super) fn wrappers() -> Vec<(&'static CStr, *const c_void)> {
    [
        vec![(c"syscall", gate::syscall as *const c_void)],
        super::threads::wrappers(),
        super::children::wrappers(),
        super::signals::wrappers(),
        super::sockets::wrappers(),
        super::files::wrappers(),
    ]
    .concat()
}

/// Offers a system call to each module.
///
/// # Safety
/// The arguments must be valid for this system call.
pub(super) unsafe fn syscall(number: c_long, args: [usize; 6]) -> Option<isize> {
    // SAFETY: the caller's promise.
    MODULES.iter().find_map(|module| unsafe { module(number, args) })
}

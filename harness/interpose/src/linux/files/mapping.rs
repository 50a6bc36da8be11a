//! System calls on memory mappings.

use super::descriptor;
use crate::files::Files;
use libc::*;
use std::ffi::CStr;

/// The libc functions to replace.
pub(super) fn wrappers() -> Vec<(&'static CStr, *const c_void)> {
    Vec::new()
}

/// # Safety
/// The arguments must be valid for this system call.
pub(super) unsafe fn syscall(files: &dyn Files, number: c_long, args: [usize; 6]) -> Option<isize> {
    // SAFETY: the caller's promise.
    if number == SYS_mmap { unsafe { descriptor::map(files, args) } } else { None }
}

//! Buffers and socket addresses in the memory of a caller.

use crate::sockets::{Address, decode, encode};
use libc::socklen_t;
use std::io::{Error, Result};
use std::slice;

/// # Safety
/// Unless `count` is 0, `at` must point to that many values, which outlive the result.
pub(super) unsafe fn items<'a, T>(at: usize, count: usize) -> &'a mut [T] {
    // SAFETY: the caller's promise.
    if count == 0 { &mut [] } else { unsafe { slice::from_raw_parts_mut(at as *mut T, count) } }
}

/// # Safety
/// As for [`items`]; the memory may be read-only.
pub(super) unsafe fn bytes<'a>(at: usize, count: usize) -> &'a [u8] {
    // SAFETY: the caller's promise.
    if count == 0 { &[] } else { unsafe { slice::from_raw_parts(at as *const u8, count) } }
}

/// Copies as much of the value as fits, and stores its whole length.
///
/// # Safety
/// Unless `to` is null, `length` must point to a `socklen_t` with the size of the buffer at `to`.
pub(super) unsafe fn write_sized(value: &[u8], to: usize, length: usize) {
    if to == 0 {
        return;
    }
    // SAFETY: the caller's promise.
    unsafe {
        let room = (length as *mut socklen_t).replace(value.len() as socklen_t) as usize;
        let count = value.len().min(room);
        items(to, count).copy_from_slice(&value[..count]);
    }
}

/// # Safety
/// As for [`write_sized`].
pub(super) unsafe fn write_address(address: &Address, to: usize, length: usize) {
    // SAFETY: the caller's promise.
    unsafe { write_sized(&encode(address), to, length) };
}

/// # Safety
/// `at` must point to as many bytes as the `socklen_t` in `length` says.
pub(super) unsafe fn read_address(at: usize, length: usize) -> Result<Address> {
    // SAFETY: the caller's promise.
    let address = decode(unsafe { bytes(at, length as socklen_t as usize) });
    address.ok_or(Error::from_raw_os_error(libc::EINVAL))
}

//! The requests of ptrace that return values.

use crate::trace::tracee::Tracee;
use libc::*;
use std::io;

pub fn checked(result: c_long) -> io::Result<c_long> {
    if result < 0 { Err(io::Error::last_os_error()) } else { Ok(result) }
}

impl Tracee {
    /// # Safety
    /// The request must write at most one `T`, of which any bytes must be valid.
    pub(in crate::trace) unsafe fn get<T>(self, request: c_uint, address: usize) -> io::Result<T> {
        // SAFETY: the caller vouches for both.
        unsafe {
            let mut value: T = std::mem::zeroed();
            checked(ptrace(request, self.0, address, &raw mut value)).map(|_| value)
        }
    }

    /// The bytes of a set of registers.
    pub(in crate::trace) fn register_set(self, set: usize) -> io::Result<Vec<u8>> {
        const BYTES_MAX: usize = 16 << 10;
        let mut bytes = vec![0; BYTES_MAX];
        let mut buffer = iovec { iov_base: bytes.as_mut_ptr().cast(), iov_len: bytes.len() };
        // SAFETY: the kernel writes at most `iov_len` bytes to `bytes`, and their number to `buffer`.
        checked(unsafe { ptrace(PTRACE_GETREGSET, self.0, set, &raw mut buffer) })?;
        bytes.truncate(buffer.iov_len);
        Ok(bytes)
    }
}

//! `mmap` and its relatives for the tests of other crates, which cannot have unsafe code.

use libc::{MAP_FAILED, MREMAP_MAYMOVE, c_int, c_void};
use std::fs::File;
use std::io::{Error, Result};
use std::ops::Range;
use std::os::fd::AsRawFd;

/// A mapping. An access that its protection or the end of its file forbids kills the process.
pub struct Mapping {
    start: usize,
    len: usize,
}

fn status(result: c_int) -> Result<()> {
    if result == 0 { Ok(()) } else { Err(Error::last_os_error()) }
}

fn address(result: *mut c_void) -> Result<usize> {
    if result == MAP_FAILED { Err(Error::last_os_error()) } else { Ok(result as usize) }
}

impl Mapping {
    pub fn new(
        file: &File,
        part: Range<usize>,
        protection: c_int,
        is_shared: bool,
    ) -> Result<Self> {
        let flags = if is_shared { libc::MAP_SHARED } else { libc::MAP_PRIVATE };
        let anywhere = std::ptr::null_mut();
        let len = part.len();
        let file = file.as_raw_fd();
        // SAFETY: the kernel chooses free addresses.
        let start = unsafe { libc::mmap(anywhere, len, protection, flags, file, part.start as _) };
        Ok(Mapping { start: address(start)?, len })
    }

    fn pointer<T>(&self, at: usize, len: usize) -> *mut T {
        assert!(at <= self.len && len <= self.len - at, "the bytes are outside the mapping");
        (self.start + at) as *mut T
    }

    pub fn load(&mut self, range: Range<usize>) -> Vec<u8> {
        let mut bytes = vec![0; range.len()];
        // SAFETY: the range is within the mapping.
        unsafe {
            bytes.as_mut_ptr().copy_from(self.pointer(range.start, range.len()), range.len())
        };
        bytes
    }

    pub fn store(&mut self, at: usize, bytes: &[u8]) {
        // SAFETY: the range is within the mapping, to which no reference exists.
        unsafe { bytes.as_ptr().copy_to(self.pointer(at, bytes.len()), bytes.len()) }
    }

    pub fn sync(&self, range: Range<usize>, flags: c_int) -> Result<()> {
        // SAFETY: the call changes no memory.
        status(unsafe { libc::msync(self.pointer(range.start, range.len()), range.len(), flags) })
    }

    pub fn protect(&mut self, protection: c_int) -> Result<()> {
        // SAFETY: no reference to the mapping exists.
        status(unsafe { libc::mprotect(self.start as _, self.len, protection) })
    }

    pub fn advise(&mut self, advice: c_int) -> Result<()> {
        // SAFETY: no reference to the mapping exists.
        status(unsafe { libc::madvise(self.start as _, self.len, advice) })
    }

    pub fn remap(&mut self, len: usize) -> Result<()> {
        // SAFETY: no reference to the mapping exists, so it may move.
        let start = unsafe { libc::mremap(self.start as _, self.len, len, MREMAP_MAYMOVE) };
        self.start = address(start)?;
        self.len = len;
        Ok(())
    }
}

impl Drop for Mapping {
    fn drop(&mut self) {
        // SAFETY: no reference to the mapping exists.
        unsafe { libc::munmap(self.start as _, self.len) };
    }
}

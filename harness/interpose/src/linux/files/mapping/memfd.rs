//! The memory behind the mappings of one simulated file.

use super::on_machine;
use crate::files::{Descriptor, Memory};
use std::ffi::CStr;
use std::fs::File;
use std::io::{Error, Result};
use std::ops::Range;
use std::os::fd::{AsRawFd, FromRawFd};
use std::os::unix::fs::{FileExt, MetadataExt};

pub(super) const NAME: &CStr = c"aftermath-file";

pub(super) struct Memfd {
    file: File,
    inode: u64,
}

impl Memfd {
    pub fn new() -> Result<Memfd> {
        raise_descriptor_limit();
        let name = NAME.as_ptr();
        let flags = libc::MFD_CLOEXEC;
        // SAFETY: the name is a C string, and nobody else owns the new descriptor.
        let file = unsafe {
            match libc::syscall(libc::SYS_memfd_create, name, flags) {
                ..0 => return Err(Error::last_os_error()),
                descriptor => File::from_raw_fd(descriptor as Descriptor),
            }
        };
        Ok(Memfd { inode: file.metadata()?.ino(), file })
    }

    fn seek(&self, from: u64, whence: libc::c_int) -> Option<u64> {
        // SAFETY: the call takes no pointer.
        unsafe { libc::lseek(self.descriptor(), from as i64, whence) }.try_into().ok()
    }
}

/// A real process can keep 65,530 files mapped without a descriptor, but gets only 1,024 of those.
fn raise_descriptor_limit() {
    let mut limit = libc::rlimit { rlim_cur: 0, rlim_max: 0 };
    // SAFETY: both calls get a valid `rlimit`.
    unsafe {
        if libc::getrlimit(libc::RLIMIT_NOFILE, &mut limit) == 0 {
            limit.rlim_cur = limit.rlim_cur.max(limit.rlim_max.min(1 << 16));
            libc::setrlimit(libc::RLIMIT_NOFILE, &limit);
        }
    }
}

// An error has already failed the run, in `on_machine`.
impl Memory for Memfd {
    fn id(&self) -> u64 {
        self.inode
    }

    fn descriptor(&self) -> Descriptor {
        self.file.as_raw_fd()
    }

    fn read(&self, offset: u64, into: &mut [u8]) {
        let _ = on_machine(|| self.file.read_exact_at(into, offset));
    }

    fn write(&self, offset: u64, bytes: &[u8]) {
        let _ = on_machine(|| self.file.write_all_at(bytes, offset));
    }

    fn set_len(&self, len: u64) {
        let _ = on_machine(|| self.file.set_len(len));
    }

    fn next_data(&self, from: u64) -> Option<Range<u64>> {
        let start = self.seek(from, libc::SEEK_DATA)?;
        Some(start..self.seek(start, libc::SEEK_HOLE)?)
    }
}

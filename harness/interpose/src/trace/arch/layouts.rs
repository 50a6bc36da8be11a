//! The places of fields in the structures of system calls, and the size of a page.

use std::mem::offset_of;

/// The size of a page of memory. Linux on aarch64 may have 4, 16 or 64 kB.
pub fn page_bytes() -> u64 {
    // SAFETY: the call has no preconditions.
    unsafe { libc::getauxval(libc::AT_PAGESZ) as u64 }
}

/// A `struct stat` has 144 bytes on x86_64, and 128 on aarch64. All numbers here are bytes.
pub mod stat {
    use super::offset_of;

    pub const SIZE: usize = size_of::<libc::stat>();
    pub const DEVICE: usize = offset_of!(libc::stat, st_dev);
    pub const INODE: usize = offset_of!(libc::stat, st_ino);
    pub const MODE: usize = offset_of!(libc::stat, st_mode);
    /// The user, which the group follows.
    pub const OWNER: usize = offset_of!(libc::stat, st_uid);
    pub const ACCESSED: usize = offset_of!(libc::stat, st_atime);
    pub const MODIFIED: usize = offset_of!(libc::stat, st_mtime);
    pub const CHANGED: usize = offset_of!(libc::stat, st_ctime);
}

/// A `struct epoll_event` is packed on x86_64, and has padding after its events elsewhere.
pub mod epoll_event {
    use super::offset_of;

    pub const SIZE: usize = size_of::<libc::epoll_event>();
    pub const DATA: usize = offset_of!(libc::epoll_event, u64);
}

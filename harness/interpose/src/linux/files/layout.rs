//! Converts between the kernel's flags and structures and the types of [`crate::files`].

use crate::files::{Entry, Kind, Open, Stat};
use libc::*;
use std::os::unix::ffi::OsStrExt;
use std::time::Duration;

/// The minor number of the simulated disk's device. Its major number is 0.
const DEVICE: u32 = 0xaf;
const BLOCK: u64 = 4096;

/// The size that the simulated disk reports, all of it free: 1 TiB.
const BLOCKS: u64 = 1 << 28;

pub(super) fn error<T>(errno: c_int) -> std::io::Result<T> {
    Err(std::io::Error::from_raw_os_error(errno))
}

pub(super) fn decode_open(flags: c_int, mode: u32) -> Open {
    let has = |flag| flags & flag == flag;
    if has(O_PATH) {
        return Open { directory: has(O_DIRECTORY), no_follow: has(O_NOFOLLOW), ..Open::default() };
    }
    Open {
        read: flags & O_ACCMODE != O_WRONLY,
        write: flags & O_ACCMODE != O_RDONLY,
        append: has(O_APPEND),
        truncate: has(O_TRUNC),
        create: has(O_CREAT),
        exclusive: has(O_EXCL),
        directory: has(O_DIRECTORY) && !has(O_TMPFILE),
        no_follow: has(O_NOFOLLOW),
        unnamed: has(O_TMPFILE),
        // O_SYNC includes this bit.
        sync: has(O_DSYNC),
        mode: mode & 0o7777,
    }
}

/// The result of `F_GETFL`.
pub(super) fn encode_open(open: Open) -> c_int {
    let access = match (open.read, open.write) {
        (true, true) => O_RDWR,
        (true, false) => O_RDONLY,
        (false, true) => O_WRONLY,
        (false, false) => O_PATH,
    };
    access | if open.append { O_APPEND } else { 0 } | if open.sync { O_DSYNC } else { 0 }
}

fn mode(file: &Stat) -> u32 {
    let kind = match file.kind {
        Kind::File => S_IFREG,
        Kind::Directory => S_IFDIR,
        Kind::Symlink => S_IFLNK,
        Kind::Socket => S_IFSOCK,
    };
    kind | file.mode
}

/// Every simulated file belongs to the user who runs the test.
pub(super) fn owner() -> (uid_t, gid_t) {
    // SAFETY: these calls have no preconditions.
    unsafe { (geteuid(), getegid()) }
}

/// The size in units of 512 bytes.
fn sectors(file: &Stat) -> u64 {
    file.len.div_ceil(BLOCK) * (BLOCK / 512)
}

fn split(time: Duration) -> (i64, i64) {
    (time.as_secs() as i64, time.subsec_nanos().into())
}

/// # Safety
/// `to` must be the address of a `stat`.
pub(super) unsafe fn write_stat(file: &Stat, to: usize) -> usize {
    // SAFETY: all zeros is a valid `stat`.
    let mut out: stat = unsafe { std::mem::zeroed() };
    out.st_dev = makedev(0, DEVICE);
    out.st_ino = file.inode;
    out.st_mode = mode(file);
    (out.st_uid, out.st_gid) = owner();
    out.st_nlink = file.links as _;
    out.st_size = file.len as _;
    out.st_blksize = BLOCK as _;
    out.st_blocks = sectors(file) as _;
    (out.st_atime, out.st_atime_nsec) = split(file.accessed);
    (out.st_mtime, out.st_mtime_nsec) = split(file.modified);
    (out.st_ctime, out.st_ctime_nsec) = split(file.changed);
    // SAFETY: the caller's promise.
    unsafe { (to as *mut stat).write_unaligned(out) };
    0
}

/// # Safety
/// `to` must be the address of a `statx`.
pub(super) unsafe fn write_statx(file: &Stat, to: usize) -> usize {
    // SAFETY: all zeros is a valid `statx`.
    let mut out: statx = unsafe { std::mem::zeroed() };
    out.stx_mask = STATX_BASIC_STATS | STATX_BTIME;
    out.stx_dev_minor = DEVICE;
    out.stx_ino = file.inode;
    out.stx_mode = mode(file) as u16;
    (out.stx_uid, out.stx_gid) = owner();
    out.stx_nlink = file.links as u32;
    out.stx_size = file.len;
    out.stx_blksize = BLOCK as u32;
    out.stx_blocks = sectors(file);
    for (field, time) in [
        (&mut out.stx_atime, file.accessed),
        (&mut out.stx_mtime, file.modified),
        (&mut out.stx_ctime, file.changed),
        (&mut out.stx_btime, file.created),
    ] {
        field.tv_sec = time.as_secs() as i64;
        field.tv_nsec = time.subsec_nanos();
    }
    // SAFETY: the caller's promise.
    unsafe { (to as *mut statx).write_unaligned(out) };
    0
}

/// # Safety
/// `to` must be the address of a `statfs`.
pub(super) unsafe fn write_statfs(to: usize) -> usize {
    /// Says that `f_flags` is set. Without it, glibc's `statvfs` reads the mount table.
    const ST_VALID: c_long = 0x20;
    // SAFETY: all zeros is a valid `statfs64`.
    let mut out: statfs64 = unsafe { std::mem::zeroed() };
    out.f_type = EXT4_SUPER_MAGIC;
    out.f_namelen = 255;
    out.f_flags = ST_VALID;
    out.f_bsize = BLOCK as _;
    out.f_frsize = BLOCK as _;
    out.f_blocks = BLOCKS;
    out.f_bfree = BLOCKS;
    out.f_bavail = BLOCKS;
    out.f_files = BLOCKS;
    out.f_ffree = BLOCKS;
    // SAFETY: the caller's promise; both types are the same on 64 bits.
    unsafe { (to as *mut statfs64).write_unaligned(out) };
    0
}

/// A `linux_dirent64`, for an entry that `next` is the position after.
pub(super) fn dirent(entry: &Entry, next: u64) -> Vec<u8> {
    let name = entry.name.as_bytes();
    let length = (19 + name.len() + 1).next_multiple_of(8);
    let kind = match entry.kind {
        Kind::File => DT_REG,
        Kind::Directory => DT_DIR,
        Kind::Symlink => DT_LNK,
        Kind::Socket => DT_SOCK,
    };
    let inode = entry.inode.to_ne_bytes();
    let next = next.to_ne_bytes();
    let mut record = [&inode[..], &next, &(length as u16).to_ne_bytes(), &[kind], name].concat();
    record.resize(length, 0);
    record
}

/// # Safety
/// Unless `length` is 0, `at` must be the address of that many values, which outlive the result.
pub(super) unsafe fn slice<'a, T>(at: usize, length: usize) -> &'a [T] {
    // SAFETY: the caller's promise.
    if length == 0 { &[] } else { unsafe { std::slice::from_raw_parts(at as _, length) } }
}

/// # Safety
/// As for [`slice()`], and nothing else may use the bytes meanwhile.
pub(super) unsafe fn buffer<'a>(at: usize, length: usize) -> &'a mut [u8] {
    // SAFETY: the caller's promise.
    if length == 0 { &mut [] } else { unsafe { std::slice::from_raw_parts_mut(at as _, length) } }
}

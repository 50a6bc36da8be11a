//! The calls that make files durable.

#![allow(non_upper_case_globals)]

use super::arch::calls::*;
use super::arch::layouts::page_bytes;
use super::tracee::{Call, Tracee};
use std::ffi::OsStr;
use std::io;
use std::ops::Range;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;
use std::time::Duration;

/// The commands `IOCB_CMD_FSYNC` and `IOCB_CMD_FDSYNC` of `io_submit`.
const ASYNC_FSYNC: u16 = 2;
const ASYNC_FDATASYNC: u16 = 3;

/// The commands `IOCB_CMD_PWRITE` and `IOCB_CMD_PWRITEV`.
const ASYNC_WRITES: [u16; 2] = [1, 8];

const SUBMITTED_MAX: u64 = 1 << 16;

const WHOLE_FILE: Range<u64> = 0..u64::MAX;

/// What a thread is about to make durable. A path can be opened while the thread is stopped. It may
/// be a link in /proc, and to anything: a folder, a pipe, a file of the machine.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum SyncCall {
    /// A folder, or the pages of a file that these bytes touch.
    File { path: PathBuf, bytes: Range<u64>, scope: Scope },
    /// The same for a mapped file that no longer has this path. It may have another.
    Unlinked { path: PathBuf, inode: u64, bytes: Range<u64> },
    /// A write to this file through Linux AIO that is durable when it completes. The tracer does
    /// not see that moment.
    AsyncWrite(PathBuf),
    /// All files of the file system that has this path.
    FileSystem(PathBuf),
    /// All files.
    Everything,
}

/// Whether a sync also waits for the metadata that reading the data does not need.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Scope {
    /// `fdatasync`, `msync` and `O_DSYNC` do not.
    Data,
    /// `fsync` and `O_SYNC` do.
    Inode,
}

/// What becomes of a sync that has begun.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Begun {
    /// The number by which its end is reported; `None` if it makes nothing durable.
    pub ticket: Option<u64>,
    /// How much longer than usual it takes.
    pub delay: Duration,
    /// Whether its call fails with `EIO`.
    pub fails: bool,
}

pub(super) enum Entered {
    Syncs(Vec<SyncCall>),
    /// It opens a file, whose descriptor is known when it returns.
    Opens,
    Other,
}

/// The state of an open file description.
pub(super) struct Description {
    pub position: u64,
    pub flags: c_int,
}

impl Description {
    pub fn of(tracee: Tracee, fd: i64) -> io::Result<Description> {
        let text = std::fs::read_to_string(tracee.file(&format!("fdinfo/{}", fd as i32)))?;
        let number = |key: &str, radix: u32| {
            let digits = text.lines().find_map(|line| line.strip_prefix(key));
            let number = digits.and_then(|digits| i64::from_str_radix(digits.trim(), radix).ok());
            number.ok_or_else(|| io::Error::other(format!("fdinfo has no number after `{key}`")))
        };
        Ok(Description {
            position: number("pos:", 10)? as u64,
            flags: number("flags:", 8)? as c_int,
        })
    }

    /// The sync that follows a write with these `RWF_` flags, if one does.
    pub fn sync_after_write(&self, write_flags: c_int) -> Option<Scope> {
        // `O_SYNC` has two bits, one of which is `O_DSYNC`.
        if self.flags & O_SYNC == O_SYNC || write_flags & RWF_SYNC != 0 {
            Some(Scope::Inode)
        } else if self.flags & O_DSYNC != 0 || write_flags & RWF_DSYNC != 0 {
            Some(Scope::Data)
        } else {
            None
        }
    }
}

pub(super) fn descriptor(tracee: Tracee, fd: i64) -> PathBuf {
    tracee.file(&format!("fd/{}", fd as i32)).into()
}

pub(super) fn enter(tracee: Tracee, call: &Call) -> io::Result<Entered> {
    let first = || descriptor(tracee, call.args[0] as i64);
    let syncs = match call.number as c_long {
        SYS_fsync => vec![whole_file(first(), Scope::Inode)],
        SYS_fdatasync => vec![whole_file(first(), Scope::Data)],
        SYS_syncfs => vec![SyncCall::FileSystem(first())],
        SYS_sync => vec![SyncCall::Everything],
        SYS_msync => {
            let length = call.args[1].checked_next_multiple_of(page_bytes()).unwrap_or(u64::MAX);
            mapped(tracee, call.args[0]..call.args[0].saturating_add(length))?
        }
        SYS_io_submit => submitted(tracee, call.args[2], call.args[1].min(SUBMITTED_MAX))?,
        SYS_open | SYS_creat | SYS_openat | SYS_openat2 => return Ok(Entered::Opens),
        _ => return Ok(Entered::Other),
    };
    Ok(Entered::Syncs(syncs))
}

fn whole_file(path: PathBuf, scope: Scope) -> SyncCall {
    SyncCall::File { path, bytes: WHOLE_FILE, scope }
}

/// The parts of files that are shared at these addresses.
fn mapped(tracee: Tracee, addresses: Range<u64>) -> io::Result<Vec<SyncCall>> {
    let maps = std::fs::read(tracee.file("maps"))?;
    let lines = maps.split(|byte| *byte == b'\n');
    Ok(lines.filter_map(|line| mapped_part(line, &addresses)).collect())
}

/// The part of a file that one line of /proc/PID/maps shares at these addresses. A line reads
/// `7f10-7f20 rw-s 00001000 fe:00 4711 /data/log`.
fn mapped_part(line: &[u8], addresses: &Range<u64>) -> Option<SyncCall> {
    let (fields, path) = line.split_at(line.iter().position(|byte| *byte == b'/')?);
    let fields: Vec<&str> = str::from_utf8(fields).ok()?.split_whitespace().collect();
    let [range, permissions, offset, _device, inode, ..] = fields[..] else { return None };
    let hex = |digits| u64::from_str_radix(digits, 16).ok();
    let (start, end) = range.split_once('-')?;
    let start = hex(start)?;
    let from = addresses.start.max(start);
    let until = addresses.end.min(hex(end)?);
    if !permissions.ends_with('s') || from >= until {
        return None;
    }
    let offset = hex(offset)?;
    let bytes = from - start + offset..until - start + offset;
    Some(match path.strip_suffix(b" (deleted)") {
        Some(path) => {
            let path = OsStr::from_bytes(path).into();
            SyncCall::Unlinked { path, inode: inode.parse().ok()?, bytes }
        }
        None => SyncCall::File { path: OsStr::from_bytes(path).into(), bytes, scope: Scope::Data },
    })
}

/// The syncs among the requests of `io_submit`. They count once that call returns.
fn submitted(tracee: Tracee, list: u64, count: u64) -> io::Result<Vec<SyncCall>> {
    let mut syncs = Vec::new();
    for nth in 0..count {
        let [address] = tracee.read(list.wrapping_add(8 * nth))?;
        let [_, key_and_flags, command_and_fd] = tracee.read(address as u64)?;
        let command = command_and_fd as u16;
        let fd = command_and_fd >> 32;
        let write_flags = (key_and_flags >> 32) as c_int;
        if command == ASYNC_FSYNC {
            syncs.push(whole_file(descriptor(tracee, fd), Scope::Inode));
        } else if command == ASYNC_FDATASYNC {
            syncs.push(whole_file(descriptor(tracee, fd), Scope::Data));
        } else if ASYNC_WRITES.contains(&command)
            && Description::of(tracee, fd)?.sync_after_write(write_flags).is_some()
        {
            syncs.push(SyncCall::AsyncWrite(descriptor(tracee, fd)));
        }
    }
    Ok(syncs)
}

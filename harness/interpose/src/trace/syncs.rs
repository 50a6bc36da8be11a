//! The calls that make files durable.

#![allow(non_upper_case_globals)]

use super::tracee::{Call, Tracee};
use libc::*;
use std::ffi::OsStr;
use std::io;
use std::ops::Range;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

/// `RWF_DSYNC` and `RWF_SYNC`.
pub(super) const SYNCED_WRITE: c_int = 2 | 4;

/// The commands `IOCB_CMD_FSYNC` and `IOCB_CMD_FDSYNC` of `io_submit`.
const ASYNC_SYNCS: [u16; 2] = [2, 3];
const SUBMITTED_MAX: u64 = 1 << 16;

/// What a thread is about to make durable. A path can be opened while the thread is stopped. It may
/// be a link in /proc, and to anything: a folder, a pipe, a file of the machine.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum SyncCall {
    /// These bytes of a file.
    File(PathBuf, Range<u64>),
    /// All files.
    Everything,
    /// Each later write to this file, as with `O_DSYNC`.
    Writes(PathBuf),
}

pub(super) enum Entered {
    Syncs(Vec<SyncCall>),
    /// It opens a file for synchronous writes, which is known when it returns.
    Opens,
    Other,
}

pub(super) fn descriptor(tracee: Tracee, fd: i64) -> PathBuf {
    tracee.file(&format!("fd/{}", fd as i32)).into()
}

pub(super) fn enter(tracee: Tracee, call: &Call) -> io::Result<Entered> {
    let first = || descriptor(tracee, call.args[0] as i64);
    let syncs = match call.number as c_long {
        SYS_fsync | SYS_fdatasync => vec![SyncCall::File(first(), 0..u64::MAX)],
        SYS_sync | SYS_syncfs => vec![SyncCall::Everything],
        SYS_pwritev2 => vec![SyncCall::Writes(first())],
        SYS_msync => mapped(tracee, call.args[0]..call.args[0].saturating_add(call.args[1]))?,
        SYS_io_submit => submitted(tracee, call.args[2], call.args[1].min(SUBMITTED_MAX))?,
        SYS_openat2 if tracee.read::<1>(call.args[2])?[0] & i64::from(O_DSYNC) == 0 => Vec::new(),
        SYS_openat | SYS_openat2 => return Ok(Entered::Opens),
        #[cfg(target_arch = "x86_64")]
        SYS_open => return Ok(Entered::Opens),
        _ => return Ok(Entered::Other),
    };
    Ok(Entered::Syncs(syncs))
}

/// The parts of files that are shared at these addresses.
fn mapped(tracee: Tracee, addresses: Range<u64>) -> io::Result<Vec<SyncCall>> {
    let part = |line: &[u8]| {
        let path = &line[line.iter().position(|byte| *byte == b'/')?..];
        let text = String::from_utf8_lossy(line);
        let mut fields = text.split([' ', '-']).filter(|field| !field.is_empty());
        let mut number = || u64::from_str_radix(fields.next()?, 16).ok();
        let start = number()?;
        let end = number()?;
        let mut fields = text.split(' ').skip(1);
        let is_shared = fields.next()?.ends_with('s');
        let offset = u64::from_str_radix(fields.next()?, 16).ok()?;
        let from = addresses.start.max(start);
        let until = addresses.end.min(end);
        (is_shared && from < until).then(|| {
            let bytes = from - start + offset..until - start + offset;
            SyncCall::File(OsStr::from_bytes(path).into(), bytes)
        })
    };
    Ok(std::fs::read(tracee.file("maps"))?.split(|byte| *byte == b'\n').filter_map(part).collect())
}

/// The syncs among the requests of `io_submit`. They count from their submission.
fn submitted(tracee: Tracee, list: u64, count: u64) -> io::Result<Vec<SyncCall>> {
    let mut syncs = Vec::new();
    for nth in 0..count {
        let [address] = tracee.read(list.wrapping_add(8 * nth))?;
        let [_, key_and_flags, command_and_fd] = tracee.read(address as u64)?;
        let file = descriptor(tracee, command_and_fd >> 32);
        if ASYNC_SYNCS.contains(&(command_and_fd as u16)) {
            syncs.push(SyncCall::File(file, 0..u64::MAX));
        } else if (key_and_flags >> 32) as c_int & SYNCED_WRITE != 0 {
            syncs.push(SyncCall::Writes(file));
        }
    }
    Ok(syncs)
}

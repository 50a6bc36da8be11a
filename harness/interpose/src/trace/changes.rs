//! The changes to a file that a comparison with its durable copy cannot tell: a write that is a
//! sync too, and a truncation that later writes may hide.

#![allow(non_upper_case_globals)]

use super::arch::calls::*;
use super::edits::read_path;
use super::syncs::{Description, Scope, SyncCall, descriptor};
use super::tracee::{Call, Tracee};
use std::io;
use std::path::{Path, PathBuf};

/// The calls that write through a descriptor.
pub(super) const WRITES: [c_long; 8] = [
    SYS_write,
    SYS_writev,
    SYS_pwrite64,
    SYS_pwritev,
    SYS_pwritev2,
    SYS_sendfile,
    SYS_splice,
    SYS_copy_file_range,
];

/// A write that is durable when it returns, because its descriptor has `O_DSYNC` or `O_SYNC`, or
/// because the call has `RWF_DSYNC` or `RWF_SYNC`. It covers only the pages that it touches.
pub struct SynchronousWrite {
    tracee: Tracee,
    fd: i64,
    scope: Scope,
    place: Place,
    /// The offset of that place before the write.
    start: u64,
}

/// Where a write puts its bytes.
#[derive(Clone, Copy)]
enum Place {
    Offset(u64),
    /// At the position of the descriptor.
    Position,
    /// At the end of the file.
    End,
}

impl SynchronousWrite {
    /// Looks at a call that the kernel has yet to make. Returns `None` if it is no such write.
    ///
    /// # Errors
    /// If the descriptor is not open, or the thread is gone.
    pub fn enter(tracee: Tracee, number: c_long, args: [u64; 6]) -> io::Result<Option<Self>> {
        if !WRITES.contains(&number) {
            return Ok(None);
        }
        let is_copy = matches!(number, SYS_splice | SYS_copy_file_range);
        let fd = if is_copy { args[2] } else { args[0] } as i64;
        let write_flags = if number == SYS_pwritev2 { args[5] as c_int } else { 0 };
        let description = Description::of(tracee, fd)?;
        let Some(scope) = description.sync_after_write(write_flags) else { return Ok(None) };
        // On Linux, `O_APPEND` also overrides the offset of `pwrite`.
        let is_append = description.flags & O_APPEND != 0 && write_flags & RWF_NOAPPEND == 0
            || write_flags & RWF_APPEND != 0;
        let place = match number {
            _ if is_append => Place::End,
            SYS_pwrite64 | SYS_pwritev | SYS_pwritev2 if args[3] != u64::MAX => {
                Place::Offset(args[3])
            }
            _ if is_copy && args[3] != 0 => Place::Offset(tracee.read::<1>(args[3])?[0] as u64),
            _ => Place::Position,
        };
        let start = place.offset(tracee, fd)?;
        Ok(Some(SynchronousWrite { tracee, fd, scope, place, start }))
    }

    /// The sync that follows once the kernel has written `count` bytes.
    ///
    /// # Errors
    /// If the thread is gone.
    pub fn leave(self, count: u64) -> io::Result<SyncCall> {
        // Another thread may have moved the place first, so the range reaches to where it is now.
        let end = self.place.offset(self.tracee, self.fd)?.max(self.start.saturating_add(count));
        let path = descriptor(self.tracee, self.fd);
        Ok(SyncCall::File { path, bytes: self.start..end, scope: self.scope })
    }
}

impl Place {
    fn offset(self, tracee: Tracee, fd: i64) -> io::Result<u64> {
        match self {
            Place::Offset(offset) => Ok(offset),
            Place::Position => Ok(Description::of(tracee, fd)?.position),
            Place::End => Ok(std::fs::metadata(descriptor(tracee, fd))?.len()),
        }
    }
}

/// A call that sets the length of a file. The path leads through /proc, and may be to anything.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Cut {
    pub path: PathBuf,
    pub length: u64,
}

impl Cut {
    /// What `truncate` or `ftruncate` will do if it succeeds; `None` for another call.
    ///
    /// # Errors
    /// If the path cannot be read.
    pub fn enter(tracee: Tracee, number: c_long, args: [u64; 6]) -> io::Result<Option<Cut>> {
        let path = match number {
            SYS_ftruncate => descriptor(tracee, args[0] as i64),
            SYS_truncate => openable_path(tracee, args[0])?,
            _ => return Ok(None),
        };
        Ok(Some(Cut { path, length: args[1] }))
    }
}

/// The path at this address of a thread, in a form that the tracer can open.
fn openable_path(tracee: Tracee, address: u64) -> io::Result<PathBuf> {
    let path = read_path(tracee, address)?;
    Ok(match path.strip_prefix("/") {
        Ok(relative) => Path::new(&tracee.file("root")).join(relative),
        Err(_) => Path::new(&tracee.file("cwd")).join(path),
    })
}

/// The `O_` flags of a call that opens a file.
pub(super) fn open_flags(tracee: Tracee, call: &Call) -> io::Result<c_int> {
    let flags = match call.number as c_long {
        SYS_openat2 => tracee.read::<1>(call.args[2])?[0] as c_int,
        SYS_open => call.args[1] as c_int,
        SYS_creat => O_CREAT | O_TRUNC,
        _ => call.args[2] as c_int,
    };
    // With `O_PATH`, the kernel ignores the others.
    Ok(if flags & O_PATH == 0 { flags } else { O_PATH })
}

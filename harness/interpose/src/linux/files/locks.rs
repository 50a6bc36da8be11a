//! Decodes `flock` and the open file description locks of `fcntl`.

use super::layout::error;
use crate::files::{Descriptor, Files, Lock, Target};
use libc::*;
use std::io::{self, SeekFrom};
use std::ops::Range;

/// The end of a range without a length: one past the largest offset.
const END: u64 = 1 << 63;

/// `flock`.
pub(super) fn whole_file(files: &dyn Files, file: Descriptor, operation: c_int) -> io::Result<()> {
    let lock = match operation & !LOCK_NB {
        LOCK_SH => Some(Lock::Shared),
        LOCK_EX => Some(Lock::Exclusive),
        LOCK_UN => None,
        _ => return error(EINVAL),
    };
    files.lock(file, None, lock, operation & LOCK_NB == 0)
}

/// `F_OFD_SETLK` and `F_OFD_SETLKW`.
pub(super) fn set(
    files: &dyn Files,
    file: Descriptor,
    request: &flock,
    waits: bool,
) -> io::Result<()> {
    files.lock(file, Some(range(files, file, request)?), kind(request)?, waits)
}

/// `F_OFD_GETLK`.
pub(super) fn get(files: &dyn Files, file: Descriptor, request: &mut flock) -> io::Result<()> {
    let Some(lock) = kind(request)? else { return error(EINVAL) };
    let conflict = files.conflicting_lock(file, range(files, file, request)?, lock)?;
    let Some((held, lock)) = conflict else {
        request.l_type = F_UNLCK as c_short;
        return Ok(());
    };
    request.l_type = match lock {
        Lock::Shared => F_RDLCK as c_short,
        Lock::Exclusive => F_WRLCK as c_short,
    };
    request.l_whence = SEEK_SET as c_short;
    request.l_start = held.start as off_t;
    request.l_len = if held.end == END { 0 } else { (held.end - held.start) as off_t };
    request.l_pid = -1;
    Ok(())
}

fn kind(request: &flock) -> io::Result<Option<Lock>> {
    match (request.l_type.into(), request.l_pid) {
        (F_RDLCK, 0) => Ok(Some(Lock::Shared)),
        (F_WRLCK, 0) => Ok(Some(Lock::Exclusive)),
        (F_UNLCK, 0) => Ok(None),
        _ => error(EINVAL),
    }
}

fn range(files: &dyn Files, file: Descriptor, request: &flock) -> io::Result<Range<u64>> {
    let base = match request.l_whence.into() {
        SEEK_SET => 0,
        SEEK_CUR => files.seek(file, SeekFrom::Current(0))?,
        SEEK_END => files.stat(Target::Descriptor(file))?.len,
        _ => return error(EINVAL),
    };
    let Some(start) = (base as off_t).checked_add(request.l_start) else { return error(EOVERFLOW) };
    let Ok(start) = u64::try_from(start) else { return error(EINVAL) };
    let len = request.l_len.unsigned_abs();
    match request.l_len {
        0 => Ok(start..END),
        1.. if start + len > END => error(EOVERFLOW),
        1.. => Ok(start..start + len),
        _ if len > start => error(EINVAL),
        _ => Ok(start - len..start),
    }
}

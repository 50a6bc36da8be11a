//! System calls on the descriptor of a simulated file.

use super::layout::{self, buffer, error, slice};
use super::locks;
use crate::files::{Descriptor, Files, Target};
use crate::system::filter::{FADVISE, SYNC_FILE_RANGE};
use crate::system::gate::to_kernel;
use libc::*;
use std::io::{self, SeekFrom};

/// # Safety
/// The arguments must be valid for this system call.
pub(super) unsafe fn syscall(files: &dyn Files, number: c_long, args: [usize; 6]) -> Option<isize> {
    let [file, b, c, d, _, _] = args;
    let file = file as Descriptor;
    let done = |()| 0;
    // SAFETY: the caller's promise: each buffer has the type and length that its call prescribes.
    let result = unsafe {
        match number {
            SYS_read => files.read(file, buffer(b, c), None),
            SYS_write => files.write(file, slice(b, c), None),
            SYS_pread64 => offset(d).and_then(|at| files.read(file, buffer(b, c), Some(at))),
            SYS_pwrite64 => offset(d).and_then(|at| files.write(file, slice(b, c), Some(at))),
            SYS_readv | SYS_preadv | SYS_preadv2 | SYS_writev | SYS_pwritev | SYS_pwritev2 => {
                vectored(files, number, args)
            }
            SYS_lseek => seek(files, file, b as i64, c as c_int).map(|at| at as usize),
            SYS_close => files.close(file).map(done),
            SYS_dup => files.duplicate(file).map(|copy| copy as usize),
            SYS_fcntl => return control(files, file, b as c_int, c),
            SYS_ioctl => match b as u32 as Ioctl {
                FIOCLEX | FIONCLEX | FIONBIO => Ok(0),
                _ => error(ENOTTY),
            },
            SYS_fsync | SYS_fdatasync => files.sync(Some(file)).map(done),
            SYS_syncfs => files.flags(file).and_then(|_| files.sync(None)).map(done),
            // Hints. `sync_file_range` makes nothing durable.
            SYNC_FILE_RANGE | FADVISE | SYS_readahead => files.flags(file).map(|_| 0),
            SYS_ftruncate => offset(b).and_then(|len| files.set_len(file, len)).map(done),
            SYS_fallocate => allocate(files, file, b as c_int, c, d).map(done),
            SYS_flock => locks::whole_file(files, file, b as c_int).map(done),
            SYS_fstat => {
                files.stat(Target::Descriptor(file)).map(|stat| layout::write_stat(&stat, b))
            }
            SYS_fstatfs => files.flags(file).map(|_| layout::write_statfs(b)),
            SYS_fchmod => files.set_mode(Target::Descriptor(file), b as u32 & 0o7777).map(done),
            SYS_fchown => files.flags(file).map(|_| 0),
            SYS_getdents64 => list(files, file, buffer(b, c as c_uint as usize)),
            SYS_fgetxattr | SYS_fsetxattr | SYS_flistxattr | SYS_fremovexattr => error(EOPNOTSUPP),
            _ => return None,
        }
    };
    Some(to_kernel(result))
}

pub(super) fn offset(raw: usize) -> io::Result<u64> {
    if (raw as i64) < 0 { error(EINVAL) } else { Ok(raw as u64) }
}

/// A vectored call is one read or write of all its buffers.
///
/// # Safety
/// The arguments must be valid for this system call.
unsafe fn vectored(files: &dyn Files, number: c_long, args: [usize; 6]) -> io::Result<usize> {
    let [file, parts, count, at, _, flags] = args;
    let file = file as Descriptor;
    let has_flags = matches!(number, SYS_preadv2 | SYS_pwritev2);
    let flags = if has_flags { flags as c_int } else { 0 };
    if flags & !(RWF_SYNC | RWF_DSYNC | RWF_HIPRI) != 0 {
        return error(EOPNOTSUPP);
    }
    if !(0..=UIO_MAXIOV).contains(&(count as c_int)) {
        return error(EINVAL);
    }
    let is_positioned = matches!(number, SYS_readv | SYS_writev) || (has_flags && at as i64 == -1);
    let at = if is_positioned { None } else { Some(offset(at)?) };
    // SAFETY: the caller's promise.
    let parts: &[iovec] = unsafe { slice(parts, count as c_int as usize) };
    if matches!(number, SYS_writev | SYS_pwritev | SYS_pwritev2) {
        // SAFETY: the caller's promise.
        let parts = parts.iter().map(|part| unsafe { slice(part.iov_base as _, part.iov_len) });
        let written = files.write(file, &parts.collect::<Vec<&[u8]>>().concat(), at)?;
        if flags & (RWF_SYNC | RWF_DSYNC) != 0 {
            files.sync(Some(file))?;
        }
        return Ok(written);
    }
    let mut bytes = vec![0; parts.iter().map(|part| part.iov_len).sum()];
    let read = files.read(file, &mut bytes, at)?;
    let mut rest = &bytes[..read];
    for part in parts {
        let (head, tail) = rest.split_at(part.iov_len.min(rest.len()));
        // SAFETY: the caller's promise; `head` is no longer than this buffer.
        unsafe { buffer(part.iov_base as _, head.len()) }.copy_from_slice(head);
        rest = tail;
    }
    Ok(read)
}

fn seek(files: &dyn Files, file: Descriptor, by: i64, whence: c_int) -> io::Result<u64> {
    let to = match whence {
        SEEK_SET => SeekFrom::Start(offset(by as usize)?),
        SEEK_CUR => SeekFrom::Current(by),
        SEEK_END => SeekFrom::End(by),
        // A file system may report a file as data without holes.
        SEEK_DATA | SEEK_HOLE => match files.stat(Target::Descriptor(file))?.len {
            len if by as u64 >= len => return error(ENXIO),
            len => SeekFrom::Start(if whence == SEEK_DATA { by as u64 } else { len }),
        },
        _ => return error(EINVAL),
    };
    files.seek(file, to)
}

fn allocate(
    files: &dyn Files,
    file: Descriptor,
    mode: c_int,
    at: usize,
    len: usize,
) -> io::Result<()> {
    let end = offset(at)? + offset(len)?;
    match mode {
        _ if len == 0 => error(EINVAL),
        0 => files.allocate(file, end),
        FALLOC_FL_KEEP_SIZE => files.flags(file).map(drop),
        _ => error(EOPNOTSUPP),
    }
}

/// `fcntl`.
///
/// # Safety
/// The argument must be valid for this command.
unsafe fn control(
    files: &dyn Files,
    file: Descriptor,
    command: c_int,
    argument: usize,
) -> Option<isize> {
    let result = match command {
        // No process is ever started, so close-on-exec has no effect.
        F_GETFD => Ok(FD_CLOEXEC as usize),
        F_SETFD => Ok(0),
        F_DUPFD | F_DUPFD_CLOEXEC => files.duplicate(file).map(|copy| copy as usize),
        F_GETFL => files.flags(file).map(|open| layout::encode_open(open) as usize),
        F_SETFL => files.set_append(file, argument as c_int & O_APPEND != 0).map(|()| 0),
        // POSIX locks conflict only between processes, and a host has one.
        F_SETLK | F_SETLKW => files.flags(file).map(|_| 0),
        F_GETLK => files.flags(file).map(|_| {
            // SAFETY: the argument of this command is a `flock`.
            unsafe { (*(argument as *mut flock)).l_type = F_UNLCK as c_short };
            0
        }),
        F_OFD_SETLK | F_OFD_SETLKW => {
            // SAFETY: the argument of these commands is a `flock`.
            let request = unsafe { &*(argument as *const flock) };
            locks::set(files, file, request, command == F_OFD_SETLKW).map(|()| 0)
        }
        F_OFD_GETLK => {
            // SAFETY: the argument of this command is a `flock`.
            locks::get(files, file, unsafe { &mut *(argument as *mut flock) }).map(|()| 0)
        }
        _ => return None,
    };
    Some(to_kernel(result))
}

/// `getdents64`.
fn list(files: &dyn Files, dir: Descriptor, into: &mut [u8]) -> io::Result<usize> {
    let mut used = 0;
    let mut is_full = false;
    files.list(dir, &mut |entry, next| {
        let record = layout::dirent(entry, next);
        match into.get_mut(used..used + record.len()) {
            Some(place) => {
                place.copy_from_slice(&record);
                used += record.len();
            }
            None => is_full = true,
        }
        !is_full
    })?;
    if is_full && used == 0 { error(EINVAL) } else { Ok(used) }
}

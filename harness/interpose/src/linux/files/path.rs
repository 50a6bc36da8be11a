//! System calls that take a path.

use super::layout::{self, buffer, error};
use super::{descriptor, real};
use crate::files::{At, Caller, FIRST_DESCRIPTOR, Files, Kind, Open, Target};
use crate::system::filter::{FCHMODAT2, RENAMEAT};
use crate::system::gate::{self, FIRST_SOCKET, fail, to_kernel};
use crate::system::unsupported::refuse;
use libc::*;
use std::ffi::{CStr, CString, OsStr};
use std::io;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::Path;
use std::time::Duration;

const CWD: usize = AT_FDCWD as usize;

/// Rewrites a call to its most general form, such as `mkdir` to `mkdirat`.
pub(super) fn modernise(number: c_long, args: [usize; 6]) -> (c_long, [usize; 6]) {
    let [a, b, c, d, ..] = args;
    #[cfg(target_arch = "x86_64")]
    {
        let link = AT_SYMLINK_NOFOLLOW as usize;
        let create = O_CREAT | O_WRONLY | O_TRUNC;
        match number {
            SYS_open => return (SYS_openat, [CWD, a, b, c, 0, 0]),
            SYS_creat => return (SYS_openat, [CWD, a, create as usize, b, 0, 0]),
            SYS_stat => return (SYS_newfstatat, [CWD, a, b, 0, 0, 0]),
            SYS_lstat => return (SYS_newfstatat, [CWD, a, b, link, 0, 0]),
            SYS_access => return (SYS_faccessat, [CWD, a, b, 0, 0, 0]),
            SYS_readlink => return (SYS_readlinkat, [CWD, a, b, c, 0, 0]),
            SYS_mkdir => return (SYS_mkdirat, [CWD, a, b, 0, 0, 0]),
            SYS_mknod => return (SYS_mknodat, [CWD, a, b, c, 0, 0]),
            SYS_unlink => return (SYS_unlinkat, [CWD, a, 0, 0, 0, 0]),
            SYS_rmdir => return (SYS_unlinkat, [CWD, a, AT_REMOVEDIR as usize, 0, 0, 0]),
            SYS_rename => return (SYS_renameat2, [CWD, a, CWD, b, 0, 0]),
            SYS_link => return (SYS_linkat, [CWD, a, CWD, b, 0, 0]),
            SYS_symlink => return (SYS_symlinkat, [a, CWD, b, 0, 0, 0]),
            SYS_chmod => return (FCHMODAT2, [CWD, a, b, 0, 0, 0]),
            SYS_chown => return (SYS_fchownat, [CWD, a, b, c, 0, 0]),
            SYS_lchown => return (SYS_fchownat, [CWD, a, b, c, link, 0]),
            _ => {}
        }
    }
    match number {
        RENAMEAT => (SYS_renameat2, [a, b, c, d, 0, 0]),
        SYS_fchmodat => (FCHMODAT2, [a, b, c, 0, 0, 0]),
        _ => (number, args),
    }
}

/// Whether a modernised call changes the file that a path names.
pub(super) fn changes(number: c_long, args: [usize; 6]) -> bool {
    match number {
        SYS_openat => layout::decode_open(args[2] as c_int, 0).changes(),
        SYS_mkdirat | SYS_mknodat | SYS_unlinkat | SYS_renameat2 | SYS_linkat | SYS_symlinkat
        | SYS_truncate | FCHMODAT2 | SYS_fchownat | SYS_utimensat | SYS_setxattr
        | SYS_lsetxattr | SYS_removexattr | SYS_lremovexattr => true,
        #[cfg(target_arch = "x86_64")]
        SYS_utime | SYS_utimes | SYS_futimesat => true,
        _ => false,
    }
}

/// # Safety
/// The arguments must be valid for this modernised system call.
pub(super) unsafe fn syscall(files: &dyn Files, number: c_long, args: [usize; 6]) -> Option<isize> {
    // SAFETY: the caller's promise.
    unsafe {
        if changes(number, args) {
            if number == SYS_openat && real::is_output(path(args[1])) {
                return None;
            }
            return match files.caller() {
                Caller::Node => Some(to_kernel(change(files, number, args))),
                Caller::Client => None,
                Caller::Nobody => {
                    let hint = "It would reach the real disk. Move the write into a host's task";
                    Some(refuse("a file write outside every host", hint))
                }
            };
        }
        let is_node = || files.caller() == Caller::Node;
        match number {
            SYS_openat if real::is_random(path(args[1])) => Some(real::RANDOM as isize),
            SYS_openat | SYS_newfstatat | SYS_statx | SYS_faccessat | SYS_faccessat2
            | SYS_readlinkat => look(files, number, args, args[0], 1),
            SYS_statfs | SYS_getxattr | SYS_lgetxattr | SYS_listxattr | SYS_llistxattr => {
                look(files, number, args, CWD, 0)
            }
            // Callers fall back to openat, as on kernels before 5.6.
            SYS_openat2 if is_node() => Some(fail(ENOSYS)),
            SYS_getcwd if is_node() => Some(match buffer(args[0], args[1]).get_mut(..2) {
                Some(place) => {
                    place.copy_from_slice(b"/\0");
                    2
                }
                None => fail(ERANGE),
            }),
            SYS_sync if is_node() => Some(to_kernel(files.sync(None).map(|()| 0))),
            SYS_inotify_add_watch if is_node() => {
                Some(refuse("inotify", "It is not simulated. Poll the file on a timer instead"))
            }
            _ => None,
        }
    }
}

/// # Safety
/// `at` must be null, which gives the empty path, or a string that outlives the result.
unsafe fn path<'a>(at: usize) -> &'a Path {
    // SAFETY: the caller's promise.
    let text = if at == 0 { c"" } else { unsafe { CStr::from_ptr(at as _) } };
    Path::new(OsStr::from_bytes(text.to_bytes()))
}

/// The place on the simulated disk that a directory and a path name; `None` if it is the kernel's.
fn locate(dir: usize, path: &Path) -> Option<At<'_>> {
    match dir as c_int {
        _ if real::is_special(path) => None,
        dir if dir == AT_FDCWD || path.is_absolute() => Some(At { dir: None, path }),
        dir if dir >= FIRST_DESCRIPTOR => Some(At { dir: Some(dir), path }),
        _ => None,
    }
}

/// Applies `AT_EMPTY_PATH` and `AT_SYMLINK_NOFOLLOW`.
fn target(at: At, flags: usize) -> Target {
    if flags as c_int & AT_EMPTY_PATH != 0 && at.path.as_os_str().is_empty() {
        at.dir.map_or(Target::Path(At { dir: None, path: Path::new("/") }), Target::Descriptor)
    } else if flags as c_int & AT_SYMLINK_NOFOLLOW != 0 {
        Target::Link(at)
    } else {
        Target::Path(at)
    }
}

/// A call that changes nothing. Its path is argument number `index`, relative to `dir`.
///
/// # Safety
/// The arguments must be valid for this modernised system call.
unsafe fn look(
    files: &dyn Files,
    number: c_long,
    mut args: [usize; 6],
    dir: usize,
    index: usize,
) -> Option<isize> {
    let [_, b, c, d, e, _] = args;
    // SAFETY: the caller's promise: each buffer has the type and length that its call prescribes.
    unsafe {
        let name = path(args[index]);
        if dir as c_int == real::RANDOM && name.as_os_str().is_empty() {
            args[index] = c"/dev/urandom".as_ptr() as usize;
            return Some(gate::real(number, args));
        }
        let at = locate(dir, name).filter(|_| files.caller() == Caller::Node)?;
        let target = match number {
            SYS_openat if c as c_int & O_NOFOLLOW != 0 => Target::Link(at),
            SYS_readlinkat | SYS_lgetxattr | SYS_llistxattr => Target::Link(at),
            SYS_newfstatat | SYS_faccessat2 => target(at, d),
            SYS_statx => target(at, c),
            _ => Target::Path(at),
        };
        // A real directory is opened on the simulated disk: it may be synced or written to later.
        let stays = |real: &Path| number == SYS_openat && gate::unsimulated(|| real.is_dir());
        if let Some(real) = files.real_path(target).filter(|real| !stays(real)) {
            let real = CString::new(real.into_os_string().into_vec()).expect("it was a C string");
            args[index] = real.as_ptr() as usize;
            if index == 1 {
                args[0] = CWD;
            }
            return Some(gate::real(number, args));
        }
        Some(to_kernel(match number {
            SYS_openat => files.open(at, layout::decode_open(c as c_int, 0)).map(|fd| fd as usize),
            SYS_newfstatat => files.stat(target).map(|stat| layout::write_stat(&stat, c)),
            SYS_statx => files.stat(target).map(|stat| layout::write_statx(&stat, e)),
            SYS_statfs => files.stat(target).map(|_| layout::write_statfs(b)),
            SYS_faccessat | SYS_faccessat2 => files.stat(target).and_then(|stat| {
                let runs = stat.kind == Kind::Directory || stat.mode & 0o111 != 0;
                if c as c_int & X_OK == 0 || runs { Ok(0) } else { error(EACCES) }
            }),
            SYS_readlinkat => files.read_link(at).map(|content| {
                let content = content.as_os_str().as_bytes();
                let length = content.len().min(d as c_uint as usize);
                buffer(c, length).copy_from_slice(&content[..length]);
                length
            }),
            _ => files.stat(target).and_then(|_| error(EOPNOTSUPP)),
        }))
    }
}

fn refused<T>(what: &'static str, hint: &'static str) -> io::Result<T> {
    error(-refuse(what, hint) as c_int)
}

/// The place that a node wants to change.
///
/// # Safety
/// As for [`path`].
unsafe fn place<'a>(dir: usize, name: usize) -> io::Result<At<'a>> {
    // SAFETY: the caller's promise.
    match locate(dir, unsafe { path(name) }) {
        Some(at) => Ok(at),
        None if (dir as c_int) < 0 && dir as c_int != AT_FDCWD => error(EBADF),
        None if dir as c_int >= FIRST_SOCKET => error(ENOTDIR),
        None => refused(
            "a write under /dev, /proc or /sys, or in a directory opened before the run",
            "It would change the real machine. Use an ordinary path, which is simulated",
        ),
    }
}

/// A node's call for which [`changes`] holds.
///
/// # Safety
/// The arguments must be valid for this modernised system call.
unsafe fn change(files: &dyn Files, number: c_long, args: [usize; 6]) -> io::Result<usize> {
    let [a, b, c, d, e, _] = args;
    // SAFETY: the caller's promise.
    unsafe {
        match number {
            SYS_openat => {
                let open = layout::decode_open(c as c_int, d as u32);
                return Ok(files.open(place(a, b)?, open)? as usize);
            }
            SYS_mkdirat => files.create_dir(place(a, b)?, c as u32 & 0o1777),
            SYS_unlinkat if c as c_int & AT_REMOVEDIR != 0 => files.remove_dir(place(a, b)?),
            SYS_unlinkat => files.remove_file(place(a, b)?),
            SYS_renameat2 => match e as c_uint {
                0 | RENAME_NOREPLACE => files.rename(place(a, b)?, place(c, d)?, e as c_uint == 0),
                _ => refused("RENAME_EXCHANGE or RENAME_WHITEOUT", "Use a plain rename"),
            },
            SYS_linkat => files.link(link_source(a, b, e as c_int)?, place(c, d)?),
            SYS_symlinkat => files.symlink(path(a), place(b, c)?),
            SYS_truncate => {
                let len = descriptor::offset(b)?;
                let file = files.open(place(CWD, a)?, Open { write: true, ..Open::default() })?;
                files.set_len(file, len).and(files.close(file))
            }
            FCHMODAT2 => files.set_mode(target(place(a, b)?, d), c as u32 & 0o7777),
            // Ownership is not simulated.
            SYS_fchownat => match target(place(a, b)?, e) {
                target if files.real_path(target).is_some() => Ok(()),
                target => files.stat(target).map(drop),
            },
            SYS_utimensat => {
                // Without a path, this is futimens.
                let flags = if b == 0 { AT_EMPTY_PATH as usize } else { d };
                files.set_times(target(place(a, b)?, flags), times(c as *const _)?)
            }
            SYS_setxattr | SYS_lsetxattr | SYS_removexattr | SYS_lremovexattr => error(EOPNOTSUPP),
            SYS_mknodat => refused("mknod or mkfifo", "Special files are not simulated"),
            _ => refused("the obsolete utime system call", "Use `utimensat`"),
        }
    }
    .map(|()| 0)
}

/// The first file of `linkat`. `/proc/self/fd/N` is how an `O_TMPFILE` file gets a name.
///
/// # Safety
/// As for [`path`].
unsafe fn link_source<'a>(dir: usize, name: usize, flags: c_int) -> io::Result<Target<'a>> {
    // SAFETY: the caller's promise.
    unsafe {
        let number = path(name).to_str().and_then(|name| name.strip_prefix("/proc/self/fd/"));
        if let Some(Ok(file @ FIRST_DESCRIPTOR..)) = number.map(str::parse) {
            return Ok(Target::Descriptor(file));
        }
        let link = if flags & AT_SYMLINK_FOLLOW == 0 { AT_SYMLINK_NOFOLLOW } else { 0 };
        Ok(target(place(dir, name)?, (flags | link) as usize))
    }
}

/// # Safety
/// `given` must be null, which means now, or valid.
unsafe fn times(given: *const [timespec; 2]) -> io::Result<[Option<Duration>; 2]> {
    let now = timespec { tv_sec: 0, tv_nsec: UTIME_NOW };
    // SAFETY: the caller's promise.
    let [accessed, modified] = unsafe { given.as_ref() }.copied().unwrap_or([now; 2]);
    Ok([time(accessed)?, time(modified)?])
}

#[expect(clippy::disallowed_types, reason = "this thread's clock is the simulated one")]
fn time(given: timespec) -> io::Result<Option<Duration>> {
    match given.tv_nsec {
        UTIME_OMIT => Ok(None),
        UTIME_NOW => Ok(std::time::SystemTime::UNIX_EPOCH.elapsed().ok()),
        ns @ 0..1_000_000_000 => Ok(Some(Duration::new(given.tv_sec.max(0) as u64, ns as u32))),
        _ => error(EINVAL),
    }
}

//! The fork of a run, which stands in for a child process. Its calls are real.

use super::{launch, pipes};
use crate::system::files::logs;
use crate::system::filter::{CHANGING, ON_DESCRIPTOR};
use crate::system::gate::{self, FIRST_SOCKET, fail, real};
use libc::*;
use std::ffi::{CStr, CString, OsStr};
use std::io::{Error, Result, Write};
use std::os::fd::AsRawFd;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::net::UnixStream;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};

/// What a fork tells the run, in memory that they share.
struct Findings {
    is_unsupported: AtomicBool,
    /// The logs that the program is given, as a mask of their numbers.
    logs: AtomicU64,
}

static FINDINGS: OnceLock<&Findings> = OnceLock::new();

/// In a fork: the socket to the test, and the user and group that the fork began with.
static ORIGIN: OnceLock<(c_int, [u32; 2])> = OnceLock::new();

fn user() -> [u32; 2] {
    let [_, user, group] = crate::sockets::credentials();
    [user, group]
}

/// Call it before a fork.
pub(super) fn prepare() -> Result<()> {
    if FINDINGS.get().is_none() {
        let access = PROT_READ | PROT_WRITE;
        let flags = MAP_SHARED | MAP_ANONYMOUS;
        let args = [0, size_of::<Findings>(), access as usize, flags as usize, usize::MAX, 0];
        // SAFETY: the new memory is never unmapped, and its zeros are valid atomics.
        let findings = unsafe { &*(pipes::checked(real(SYS_mmap, args))? as *const Findings) };
        FINDINGS.get_or_init(|| findings);
    }
    Ok(())
}

/// Call it in the run, once a fork has started its program or has failed to.
pub(super) fn collect() {
    let Some(findings) = FINDINGS.get() else { return };
    logs::note_uses(findings.logs.load(Relaxed));
    if findings.is_unsupported.load(Relaxed) {
        gate::refuse(
            "a child process with a simulated descriptor or another user",
            "A child gets only stdin, stdout and stderr, from files or new pipes",
        );
    }
}

/// Call it first in the fork.
pub(super) fn begin() {
    gate::leave_run();
    // SAFETY: the call takes no pointer.
    ORIGIN.get_or_init(|| (unsafe { fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 3) }, user()));
}

fn unsupported() -> isize {
    FINDINGS.get().inspect(|findings| findings.is_unsupported.store(true, Relaxed));
    fail(EPERM)
}

/// A call of the fork.
///
/// # Safety
/// The arguments must be valid for this system call.
pub unsafe fn syscall(number: c_long, mut args: [usize; 6]) -> Option<isize> {
    let fd = args[0] as c_int;
    let &(test, first_user) = ORIGIN.get()?;
    // SAFETY: the caller's promise.
    unsafe {
        match number {
            SYS_execve if user() == first_user => Some(gate::to_kernel(execute(test, args))),
            SYS_execve | SYS_execveat => Some(unsupported()),
            _ if fd >= FIRST_SOCKET
                && (CHANGING.contains(&number) || ON_DESCRIPTOR.contains(&number)) =>
            {
                let Some(pipe) = pipes::real_of(fd) else { return Some(unsupported()) };
                args[0] = pipe;
                Some(real(number, args))
            }
            _ => None,
        }
    }
}

/// # Safety
/// `list` must be null, or an array of strings that ends with null.
unsafe fn strings<'a>(list: usize) -> Vec<&'a [u8]> {
    let places = (0..).map(|nth| (list as *const *const c_char).wrapping_add(nth));
    // SAFETY: the caller's promise.
    places
        .map_while(|place| unsafe {
            Some(CStr::from_ptr(place.as_ref().filter(|text| !text.is_null())?.cast()).to_bytes())
        })
        .collect()
}

/// Returns only if the program cannot be started.
///
/// # Safety
/// The arguments must be valid for `execve`.
unsafe fn execute(test: c_int, [path, arguments, environment, ..]: [usize; 6]) -> Result<usize> {
    // SAFETY: the caller's promise.
    let (path, arguments, environment) = unsafe {
        if access(path as _, X_OK) != 0 {
            return Err(Error::last_os_error());
        }
        (CStr::from_ptr(path as _).to_bytes(), strings(arguments), strings(environment))
    };
    let words = arguments.iter().flat_map(|text| text.split(|byte| b" \n'\"<=;|".contains(byte)));
    let named = words.chain(arguments.iter().copied()).filter_map(|word| CString::new(word).ok());
    let given =
        named.fold(logs::mask(STDIN_FILENO, c""), |mask, word| mask | logs::mask(AT_FDCWD, &word));
    FINDINGS.get().inspect(|findings| _ = findings.logs.fetch_or(given, Relaxed));

    let (mut link, theirs) = UnixStream::pair()?;
    launch::send(test, [theirs.as_raw_fd(), STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO])?;
    drop(theirs);
    link.write_all(&launch::describe(OsStr::from_bytes(path), &arguments, &environment)?)?;
    match launch::read_number(&link)? {
        0 => stand_in(&link),
        errno => Err(Error::from_raw_os_error(errno)),
    }
}

/// Waits for the program, and ends as it did.
fn stand_in(link: &UnixStream) -> ! {
    let names = std::fs::read_dir("/proc/self/fd").into_iter().flatten().flatten();
    let open: Vec<c_int> = names.filter_map(|fd| fd.file_name().to_str()?.parse().ok()).collect();
    // SAFETY: this never returns to the owners of the descriptors. No call takes a pointer.
    unsafe {
        open.into_iter().filter(|fd| *fd != link.as_raw_fd()).for_each(|fd| _ = close(fd));
        let status = launch::read_number(link).unwrap_or(SIGKILL);
        if WIFSIGNALED(status) {
            prctl(PR_SET_DUMPABLE, 0_usize);
            signal(WTERMSIG(status), SIG_DFL);
            raise(WTERMSIG(status));
        }
        let code = if WIFSIGNALED(status) { 128 + WTERMSIG(status) } else { WEXITSTATUS(status) };
        loop {
            real(SYS_exit_group, [code as usize, 0, 0, 0, 0, 0]);
        }
    }
}

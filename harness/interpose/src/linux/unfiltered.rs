//! The fallback where seccomp is not available, as under valgrind and qemu-user.
//!
//! Without the filter, file system calls cannot be simulated. The libc functions that change a file
//! are replaced with ones that fail the run, so that a node does not write to the real disk.

use super::gate::{self, to_libc};
use super::{files, table, unsupported};
use libc::{c_int, c_void};
use std::ffi::CStr;
use std::sync::OnceLock;

/// When a function is refused.
#[derive(Clone, Copy)]
enum Refused {
    Always,
    /// If the `open` flags in this argument can change the file.
    Flags(usize),
    /// If the mode of `fopen` can change the file.
    Mode,
    /// In every host, because it starts a process.
    Process,
}

macro_rules! guarded {
    ($($index:literal $name:literal $refused:expr,)*) => {
        const FUNCTIONS: &[(&CStr, Refused)] = &[$(($name, $refused)),*];
        const GUARDS: &[*const c_void] = &[$(guard::<$index> as *const c_void),*];
    };
}

use Refused::{Always, Flags, Mode, Process};
guarded! {
    0 c"open" Flags(1), 1 c"open64" Flags(1), 2 c"openat" Flags(2), 3 c"openat64" Flags(2),
    4 c"fopen" Mode, 5 c"fopen64" Mode, 6 c"creat" Always, 7 c"creat64" Always,
    8 c"mkdir" Always, 9 c"mkdirat" Always, 10 c"rmdir" Always, 11 c"unlink" Always,
    12 c"unlinkat" Always, 13 c"remove" Always, 14 c"rename" Always, 15 c"renameat" Always,
    16 c"link" Always, 17 c"linkat" Always, 18 c"symlink" Always, 19 c"symlinkat" Always,
    20 c"truncate" Always, 21 c"truncate64" Always, 22 c"chmod" Always, 23 c"mkstemp" Always,
    24 c"mkstemp64" Always, 25 c"mkdtemp" Always, 26 c"fork" Process, 27 c"posix_spawnp" Process,
}

type Function = unsafe extern "C" fn(usize, usize, usize, usize, usize, usize) -> isize;

static ORIGINALS: OnceLock<Vec<Function>> = OnceLock::new();

/// Replaces the functions. `find` returns libc's function of a name.
pub(super) fn install(find: impl Fn(&CStr) -> Function) {
    ORIGINALS.get_or_init(|| FUNCTIONS.iter().map(|(name, _)| find(name)).collect());
    let guards: Vec<_> = FUNCTIONS.iter().map(|(name, _)| *name).zip(GUARDS.to_vec()).collect();
    // SAFETY: each function takes at most six integers or pointers, which its guard passes on.
    unsafe { table::replace(&guards) };
}

unsafe extern "C" fn guard<const INDEX: usize>(
    a: usize,
    b: usize,
    c: usize,
    d: usize,
    e: usize,
    f: usize,
) -> isize {
    let refused = FUNCTIONS[INDEX].1;
    let changes = match refused {
        Always | Process => true,
        Flags(at) => files::open_changes([a, b, c][at] as c_int),
        // SAFETY: the mode of `fopen` ends with a zero.
        Mode => unsafe { CStr::from_ptr(b as _) }.to_bytes().iter().any(|c| b"wa+".contains(c)),
    };
    if changes && gate::is_simulated() {
        if let Process = refused {
            return to_libc(unsupported::refuse(
                unsupported::NEW_PROCESS.0,
                unsupported::NEW_PROCESS.1,
            ));
        }
        if let Some(result) = files::refuse_change() {
            to_libc(result);
            let returns_pointer = matches!(refused, Mode) || FUNCTIONS[INDEX].0 == c"mkdtemp";
            return if returns_pointer { 0 } else { -1 };
        }
    }
    let originals = ORIGINALS.get().expect("set before the first function is replaced");
    // SAFETY: the caller keeps the promises of this function.
    unsafe { originals[INDEX](a, b, c, d, e, f) }
}

//! Keeps threads outside the run from the real disk and network.
//!
//! Such a thread was started before the hosts, or by a shared library. If it wrote a host's data,
//! no fault could reach that data, and the run would pass for the wrong reason.

use super::gate::fail;
use super::{children, files, filter};
use libc::{c_int, c_long};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

static HAS_ESCAPED: AtomicBool = AtomicBool::new(false);

/// Whether a thread outside the run has tried to change a file or to use the network.
pub fn has_escaped() -> bool {
    HAS_ESCAPED.load(Relaxed) || files::logs::has_escaped()
}

/// Fails such a call with `EPERM`, and notes it.
///
/// # Safety
/// The arguments must be valid for this system call.
pub(super) unsafe fn syscall(number: c_long, args: [usize; 6]) -> Option<isize> {
    // SAFETY: the caller's promise.
    unsafe {
        if children::is_forking() {
            return children::proxy::syscall(number, args);
        }
        if let Some(result) = files::logs::syscall(None, number, args) {
            return Some(result);
        }
    }
    let escapes = match number {
        libc::SYS_socket => true,
        libc::SYS_copy_file_range | libc::SYS_splice => files::is_storage(args[2] as c_int),
        _ if number == filter::SENDFILE || filter::CHANGING.contains(&number) => {
            files::is_storage(args[0] as c_int)
        }
        _ => files::changes_path(number, args),
    };
    escapes.then(|| {
        HAS_ESCAPED.store(true, Relaxed);
        fail(libc::EPERM)
    })
}

//! `exit` and `abort`, which end only the simulated process if its scheduler can do that.

use super::scheduler;
use crate::system::{find, gate};
use libc::{c_int, c_void};
use std::ffi::CStr;

pub(super) fn wrappers() -> [(&'static CStr, *const c_void); 3] {
    [
        (c"exit", exit as *const c_void),
        (c"_exit", exit_without_handlers as *const c_void),
        (c"abort", abort as *const c_void),
    ]
}

fn end_process(status: Option<c_int>) {
    if let Some(scheduler) = scheduler() {
        scheduler.exit(status.map(|status| status as u8));
    }
}

extern "C" fn exit(status: c_int) -> ! {
    end_process(Some(status));
    // SAFETY: libc's function has this signature.
    unsafe { find::<extern "C" fn(c_int) -> !>(c"exit")(status) }
}

extern "C" fn exit_without_handlers(status: c_int) -> ! {
    end_process(Some(status));
    end_program(status)
}

extern "C" fn abort() -> ! {
    end_process(None);
    // SAFETY: libc's function has this signature.
    unsafe { find::<extern "C" fn() -> !>(c"abort")() }
}

/// Ends the real process, without running any more of its code.
pub fn end_program(status: i32) -> ! {
    loop {
        // SAFETY: the call takes no pointer.
        unsafe { gate::real(libc::SYS_exit_group, [status as usize, 0, 0, 0, 0, 0]) };
    }
}

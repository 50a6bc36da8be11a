//! `exit` and `abort`, which end only the simulated process if its scheduler can do that.

use super::scheduler;
use crate::system::{find, gate, globals};
use libc::{c_int, c_void};
use std::ffi::CStr;
use std::sync::{Mutex, MutexGuard, PoisonError};

type Handler = unsafe extern "C" fn(usize);

/// The `atexit` handlers of isolated processes, each with its process and its argument.
fn handlers() -> MutexGuard<'static, Vec<(u64, Handler, usize)>> {
    static HANDLERS: Mutex<Vec<(u64, Handler, usize)>> = Mutex::new(Vec::new());
    HANDLERS.lock().unwrap_or_else(PoisonError::into_inner)
}

pub(super) fn wrappers() -> [(&'static CStr, *const c_void); 4] {
    [
        (c"__cxa_atexit", at_exit as *const c_void),
        (c"exit", exit as *const c_void),
        (c"_exit", exit_without_handlers as *const c_void),
        (c"abort", abort as *const c_void),
    ]
}

unsafe extern "C" fn at_exit(handler: Handler, argument: usize, library: usize) -> c_int {
    if scheduler().is_some() && globals::current().is_isolated {
        handlers().push((globals::current().process, handler, argument));
        return 0;
    }
    type AtExit = unsafe extern "C" fn(Handler, usize, usize) -> c_int;
    // SAFETY: libc's function has this signature, and the caller keeps its promises.
    unsafe { find::<AtExit>(c"__cxa_atexit")(handler, argument, library) }
}

/// Runs the `atexit` handlers of the current process, the newest first.
pub fn run_exit_handlers() {
    let next = || {
        let process = scheduler().map(|_| globals::current().process)?;
        let mut all = handlers();
        let newest = all.iter().rposition(|(owner, ..)| *owner == process)?;
        Some(all.remove(newest))
    };
    while let Some((_, handler, argument)) = next() {
        // SAFETY: the process has registered it with this argument.
        unsafe { handler(argument) };
    }
}

fn end_process(status: Option<c_int>) {
    if let Some(scheduler) = scheduler() {
        scheduler.exit(status.map(|status| status as u8));
    }
}

extern "C" fn exit(status: c_int) -> ! {
    run_exit_handlers();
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

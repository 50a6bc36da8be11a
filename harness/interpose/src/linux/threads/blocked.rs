//! Names the real system call in which a run is stuck.

use crate::system::gate::{real, real_call_site};
use std::sync::Mutex;

/// The kernel threads that have executed code of the run.
static THREADS: Mutex<Vec<isize>> = Mutex::new(Vec::new());

pub(in crate::system) fn note_thread() {
    // SAFETY: the call takes no arguments.
    let id = unsafe { real(libc::SYS_gettid, [0; 6]) };
    let mut threads = THREADS.lock().expect("no panic while it was locked");
    if threads.last() != Some(&id) {
        threads.push(id);
    }
}

/// The call in which a thread of the run waits in the real kernel, if there is one.
pub fn blocking_call() -> Option<String> {
    THREADS.lock().ok()?.iter().find_map(|id| {
        // The number, six arguments, the stack pointer and the address of the next instruction.
        let state = std::fs::read_to_string(format!("/proc/self/task/{id}/syscall")).ok()?;
        let number = state.split(' ').next()?.parse().ok()?;
        let is_ours = state.trim_end().ends_with(&format!(" {:#x}", real_call_site()));
        let name = match number {
            ..0 => return None,
            libc::SYS_futex if is_ours => return None,
            libc::SYS_futex => "`sem_wait`, `pthread_once`, or another wait within libc",
            libc::SYS_read => "`read` on a descriptor of the real machine, such as stdin",
            libc::SYS_rt_sigtimedwait => "`sigwait`",
            libc::SYS_rt_sigsuspend => "`sigsuspend`",
            libc::SYS_wait4 | libc::SYS_waitid => "`waitpid`",
            #[cfg(target_arch = "x86_64")]
            libc::SYS_pause => "`pause`",
            libc::SYS_semop | libc::SYS_semtimedop => "`semop`",
            libc::SYS_nanosleep | libc::SYS_clock_nanosleep => "`nanosleep` within libc",
            _ => return Some(format!("system call {number}")),
        };
        Some(name.to_string())
    })
}

//! System calls that no module simulates and that must not reach the kernel.

use super::filter::{CHANGING, ON_DESCRIPTOR};
use super::gate::{self, FIRST_SOCKET, fail};
use libc::{c_int, c_long};

/// Fails the run by name, and the call with `EPERM`.
pub(super) fn refuse(what: &'static str, hint: &'static str) -> isize {
    gate::refuse(what, hint);
    fail(libc::EPERM)
}

/// Refuses a call that every other module has declined, if the kernel must not get it.
pub(super) fn syscall(number: c_long, args: [usize; 6]) -> Option<isize> {
    const ORDINARY_IO: &str = "It is not simulated. Configure the service to use ordinary reads \
                               and writes";
    const SELECT: (&str, &str) = (
        "select or pselect",
        "Simulated descriptors do not fit its sets, and it would wait in real time. Use poll or \
         epoll",
    );
    match number {
        libc::SYS_io_uring_setup => Some(refuse("io_uring", ORDINARY_IO)),
        libc::SYS_io_setup => Some(refuse("Linux AIO (io_setup)", ORDINARY_IO)),
        libc::SYS_pselect6 => Some(refuse(SELECT.0, SELECT.1)),
        #[cfg(target_arch = "x86_64")]
        libc::SYS_select => Some(refuse(SELECT.0, SELECT.1)),
        libc::SYS_chdir | libc::SYS_fchdir | libc::SYS_chroot => Some(refuse(
            "chdir or chroot",
            "All hosts share one real process, so the working directory is fixed. Join paths to a \
             base directory instead",
        )),
        _ if args[0] as c_int >= FIRST_SOCKET
            && (CHANGING.contains(&number) || ON_DESCRIPTOR.contains(&number)) =>
        {
            Some(on_descriptor(number))
        }
        _ => new_process(number, args),
    }
}

fn on_descriptor(number: c_long) -> isize {
    // A run ends at its first refusal, so little is leaked.
    let what = format!("system call {number} on a simulated descriptor").leak();
    refuse(what, "This call is not simulated (`ausyscall NUMBER` prints its name). Avoid it here")
}

/// Refuses to start a process. It would run outside the simulation, and would inherit the filter
/// without the handler.
pub(super) fn new_process(number: c_long, args: [usize; 6]) -> Option<isize> {
    let starts = match number {
        libc::SYS_execve | libc::SYS_execveat => true,
        libc::SYS_clone => args[0] as c_int & libc::CLONE_THREAD == 0,
        #[cfg(target_arch = "x86_64")]
        libc::SYS_fork | libc::SYS_vfork => true,
        _ => false,
    };
    starts.then(|| refuse(NEW_PROCESS.0, NEW_PROCESS.1))
}

pub(super) const NEW_PROCESS: (&str, &str) = (
    "a child process (fork, exec or `Command`)",
    "It would run outside the simulation. Make it a host, or run it before the hosts start",
);

//! System calls that no module simulates and that must not reach the kernel.

use super::filter::{self, CHANGING, ON_DESCRIPTOR, SIGNAL_WAITS, UNSIMULATED};
use super::gate::{self, FIRST_SOCKET, fail};
use crate::sockets::LEAVE_OUT;
use libc::{c_int, c_long};

/// Fails the run by name, and the call with `EPERM`.
pub(super) fn refuse(what: &'static str, hint: &'static str) -> isize {
    gate::refuse(what, hint);
    fail(libc::EPERM)
}

/// Refuses a call that every other module has declined, if the kernel must not get it.
///
/// # Safety
/// The arguments must be valid for this system call.
pub(super) unsafe fn syscall(number: c_long, args: [usize; 6]) -> Option<isize> {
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
            by_name(number, " on a simulated descriptor", LEAVE_OUT)
        }
        // Tests without fresh globals have always reached the machine with these.
        libc::SYS_getitimer | libc::SYS_timer_gettime | libc::SYS_shmget | libc::SYS_semget | libc::SYS_msgget | libc::SYS_mq_open
            if !super::globals::current().is_isolated => None,
        // Without a key, no other process finds the object.
        libc::SYS_shmget | libc::SYS_semget | libc::SYS_msgget
            if args[0] as c_int == libc::IPC_PRIVATE =>
        {
            None
        }
        // With a timeout of zero, the call only clears a signal.
        libc::SYS_rt_sigtimedwait
            // SAFETY: the timeout is null or a `timespec`.
            if unsafe { (args[2] as *const [i64; 2]).as_ref() } == Some(&[0; 2]) =>
        {
            None
        }
        _ if SIGNAL_WAITS.contains(&number) => {
            let hint = "Signals reach only handlers. Use `tokio::signal` or `sigaction`";
            let result = by_name(number, " to wait for a signal", hint);
            // A thread repeats such a call for ever, so the run must get a turn to end.
            std::thread::yield_now();
            result
        }
        libc::SYS_pidfd_open => {
            by_name(number, ", as `tokio::process` does,", "Use `std::process::Command`")
        }
        _ if UNSIMULATED.contains(&number) => by_name(number, "", LEAVE_OUT),
        _ => new_process(number, args),
    }
}

fn by_name(number: c_long, how: &str, hint: &'static str) -> Option<isize> {
    // A run ends at its first refusal, so little is leaked.
    Some(refuse(format!("`{}`{how}", filter::name(number)?).leak(), hint))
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
    "It would run outside the simulation. Make it a host, or start it with `Command` in a source, \
     sink or client. For a real server, such as a database in a container, run `aftermath init app` \
     and see docs/applications.md",
);

//! What a container needs of the kernel and no safe function offers: a filter for changes of user, and
//! a command that joins the namespaces of a running process.

use super::arch::calls::*;
use super::filter;
use crate::bpf::{NUMBER, answer, load, rule};
use std::ffi::CString;
use std::io;
use std::os::fd::{AsRawFd, BorrowedFd};
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::ptr::null_mut;

const CHANGE_OWNER: [c_long; 5] = [SYS_chown, SYS_fchown, SYS_lchown, SYS_fchownat, SYS_setgroups];

const SET_IDS: [c_long; 6] =
    [SYS_setuid, SYS_setgid, SYS_setreuid, SYS_setregid, SYS_setresuid, SYS_setresgid];

const GET_IDS: [c_long; 6] =
    [SYS_getuid, SYS_getgid, SYS_geteuid, SYS_getegid, SYS_getresuid, SYS_getresgid];

/// From now on, each change of user, group or owner succeeds in this thread and in all that it starts,
/// and the kernel makes none of them. With `has_simulator`, that tracer answers the calls about ids.
///
/// # Errors
/// If the kernel has no seccomp.
pub fn pretend_changes_of_user(has_simulator: bool) -> io::Result<()> {
    let success = [answer(SECCOMP_RET_ERRNO)];
    let ids = if has_simulator {
        rule(&[SET_IDS, GET_IDS].concat(), &[answer(SECCOMP_RET_TRACE)])
    } else {
        rule(&SET_IDS, &success)
    };
    let allow = vec![answer(SECCOMP_RET_ALLOW)];
    filter::install(&[vec![load(NUMBER)], rule(&CHANGE_OWNER, &success), ids, allow].concat())
}

/// Lets a command run in these namespaces of a process, and in `workdir`. The descriptor is a pidfd, and
/// must stay open until the command has started.
///
/// The child is only a relay, which exits with the status of the command. The first process of a PID
/// namespace cannot end while another one waits to be reaped, so the relay has the kernel do that.
///
/// # Errors
/// If `workdir` has a NUL.
pub fn join(
    command: &mut Command,
    process: BorrowedFd,
    namespaces: c_int,
    workdir: &str,
) -> io::Result<()> {
    let process = process.as_raw_fd();
    let workdir = CString::new(workdir)?;
    let enter = move || {
        // SAFETY: the kernel only reads the path, and `relay` has the process to itself.
        unsafe {
            if setns(process, namespaces) != 0 || chdir(workdir.as_ptr()) != 0 {
                return Err(io::Error::last_os_error());
            }
            relay()
        }
    };
    // SAFETY: the closure only makes system calls; it neither allocates nor locks.
    unsafe { command.pre_exec(enter) };
    Ok(())
}

/// Forks, and returns only in the child.
///
/// # Safety
/// The process must have one thread, and need none of its descriptors.
unsafe fn relay() -> io::Result<()> {
    // SAFETY: all pointers are to locals, for which zeros are valid.
    unsafe {
        let mut child_ended: sigset_t = std::mem::zeroed();
        sigaddset(&raw mut child_ended, SIGCHLD);
        let mut action: sigaction = std::mem::zeroed();
        action.sa_flags = SA_NOCLDWAIT | SA_NOCLDSTOP;
        sigprocmask(SIG_BLOCK, &raw const child_ended, null_mut());
        sigaction(SIGCHLD, &raw const action, null_mut());
        match fork() {
            -1 => Err(io::Error::last_os_error()),
            0 => {
                action.sa_flags = 0;
                sigaction(SIGCHLD, &raw const action, null_mut());
                sigprocmask(SIG_UNBLOCK, &raw const child_ended, null_mut());
                Ok(())
            }
            _ => {
                // `spawn` returns only when no process has its pipe any more.
                syscall(SYS_close_range, 0, c_uint::MAX, 0);
                let mut end: siginfo_t = std::mem::zeroed();
                while sigwaitinfo(&raw const child_ended, &raw mut end) < 0 {}
                _exit(end.si_status() + if end.si_code == CLD_EXITED { 0 } else { 128 })
            }
        }
    }
}

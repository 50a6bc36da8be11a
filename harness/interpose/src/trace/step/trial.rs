//! Tries each system call that this tracer needs and that a machine may refuse.
//!
//! A run stops at the first refusal, and cannot say which call it was. Here each call is made in a
//! child of its own, because a seccomp filter may also kill the caller.

use super::{Stop, Tracee, checked, wait};
use crate::bpf::answer;
use crate::trace::filter::install;
use libc::*;
use std::io;

/// Runs in a child that has not executed a program, so it must neither allocate nor take a lock.
type Attempt = fn() -> io::Result<c_long>;

const ATTEMPTS: [(&str, Attempt); 8] = [
    ("ptrace", be_traced),
    ("personality", fix_addresses),
    ("seccomp", install_filter),
    ("prctl", trap_counter),
    ("close_range", close_on_exec),
    ("pidfd_getfd", copy_descriptor),
    ("process_vm_readv", || copy_memory(SYS_process_vm_readv)),
    ("process_vm_writev", || copy_memory(SYS_process_vm_writev)),
];

/// The calls that fail here, each with its number of `errno`. A call that kills its caller has
/// `EPERM`.
///
/// # Errors
/// If no child can be started or waited for.
pub fn refused_calls() -> io::Result<Vec<(&'static str, c_int)>> {
    let mut refused = Vec::new();
    for (call, attempt) in ATTEMPTS {
        match errno_in_child(attempt)? {
            0 => {}
            errno => refused.push((call, errno)),
        }
    }
    Ok(refused)
}

fn errno_in_child(attempt: Attempt) -> io::Result<c_int> {
    // SAFETY: the child makes only system calls, and then exits.
    let child = Tracee(checked(unsafe { fork() }.into())? as pid_t);
    if child.id() == 0 {
        // SAFETY: the call has no preconditions.
        unsafe { _exit(errno_of(attempt())) };
    }
    let mut errno_of_tracer = 0;
    loop {
        match wait(Some(child))?.1 {
            Stop::Ended(_) if errno_of_tracer != 0 => return Ok(errno_of_tracer),
            Stop::Ended(status) if WIFEXITED(status) => return Ok(WEXITSTATUS(status)),
            Stop::Ended(_) => return Ok(EPERM),
            _ => {
                // An emulator may let a child be traced, and still not show its registers.
                errno_of_tracer = errno_of(child.registers().and_then(|_| child.resume(0)));
                if errno_of_tracer != 0 {
                    // SAFETY: the child has not been reaped, so the id is still its own.
                    unsafe { kill(child.id(), SIGKILL) };
                }
            }
        }
    }
}

fn errno_of<T>(result: io::Result<T>) -> c_int {
    result.err().map_or(0, |error| error.raw_os_error().unwrap_or(EIO))
}

fn be_traced() -> io::Result<c_long> {
    // SAFETY: neither call touches memory.
    unsafe {
        checked(ptrace(PTRACE_TRACEME, 0, 0usize, 0usize))?;
        // It stops a traced child, and does nothing where tracing is only pretended.
        checked(kill(getpid(), SIGWINCH).into())
    }
}

fn fix_addresses() -> io::Result<c_long> {
    // SAFETY: the call touches no memory.
    checked(unsafe { personality(ADDR_NO_RANDOMIZE as c_ulong) }.into())
}

fn install_filter() -> io::Result<c_long> {
    install(&[answer(SECCOMP_RET_ALLOW)]).map(|()| 0)
}

fn trap_counter() -> io::Result<c_long> {
    // SAFETY: the call touches no memory, and the child reads no clock after it.
    checked(unsafe { prctl(PR_SET_TSC, PR_TSC_SIGSEGV as c_ulong) }.into())
}

fn close_on_exec() -> io::Result<c_long> {
    // SAFETY: the call only sets a flag of descriptors.
    checked(unsafe { syscall(SYS_close_range, 3, c_uint::MAX, CLOSE_RANGE_CLOEXEC) })
}

fn copy_descriptor() -> io::Result<c_long> {
    // SAFETY: neither call touches memory, and the descriptors are closed by the child's exit.
    unsafe {
        let own = checked(syscall(SYS_pidfd_open, getpid(), 0))?;
        checked(syscall(SYS_pidfd_getfd, own, own, 0))
    }
}

fn copy_memory(number: c_long) -> io::Result<c_long> {
    let mut byte = 0u8;
    let place = iovec { iov_base: (&raw mut byte).cast(), iov_len: 1 };
    // SAFETY: the kernel copies `byte` onto itself.
    checked(unsafe {
        syscall(number, getpid(), &raw const place, 1usize, &raw const place, 1usize, 0usize)
    })
}

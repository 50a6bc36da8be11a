//! The start of the first traced process.

use super::{Stop, Tracee, checked, wait};
use crate::bpf::{ARCH, ARGS, AUDIT_ARCH, NUMBER, answer, jump, load, rule};
use crate::trace::filter::install;
use crate::trace::threads::OPTIONS;
use libc::*;
use std::io;
use std::os::unix::process::CommandExt;
use std::process::Command;

/// Starts a command with fixed addresses and default signal actions, and with a counter that faults.
/// It inherits only the standard descriptors, and has stopped before its first instruction.
pub fn spawn(command: &mut Command) -> io::Result<Tracee> {
    // SAFETY: the closure only makes system calls, which touch no memory.
    unsafe {
        command.pre_exec(|| {
            (1..=64).for_each(|number| _ = signal(number, SIG_DFL));
            umask(0o022);
            checked(syscall(SYS_close_range, 3, c_uint::MAX, CLOSE_RANGE_CLOEXEC))?;
            checked(personality(ADDR_NO_RANDOMIZE as c_ulong).into())?;
            checked(ptrace(PTRACE_TRACEME, 0, 0usize, 0usize))?;
            checked(prctl(PR_SET_TSC, PR_TSC_SIGSEGV as c_ulong).into()).map(drop)
        })
    };
    match wait(Some(Tracee(command.spawn()?.id() as pid_t)))? {
        (tracee, Stop::Signal(SIGTRAP)) => {
            tracee.request(PTRACE_SETOPTIONS, 0, OPTIONS as usize).map(|()| tracee)
        }
        (_, stop) => Err(io::Error::other(format!("the first process did not start: {stop:?}"))),
    }
}

/// The calls at which a thread does not stop.
pub struct Filter {
    pub allowed: &'static [c_long],
    /// Calls that are allowed unless the argument at an index passes a BPF test against a value.
    pub allowed_unless: &'static [(c_long, u32, u32, c_int)],
    /// Calls that are allowed if their second argument, a command, is one of these.
    pub allowed_commands: &'static [(c_long, &'static [c_long])],
    /// Calls that fail with `ENOSYS`.
    pub missing: &'static [c_long],
}

impl Filter {
    /// Applies it to the calling thread, and to all that it starts.
    pub fn install(&self) -> io::Result<()> {
        let [stop, allow] = [SECCOMP_RET_TRACE, SECCOMP_RET_ALLOW].map(answer);
        let mut program = vec![load(ARCH), jump(BPF_JEQ, AUDIT_ARCH, 1, 0), stop, load(NUMBER)];
        program.extend(rule(self.allowed, &[allow]));
        for (number, argument, test, value) in self.allowed_unless {
            let body = [load(ARGS + 8 * argument), jump(*test, *value as u32, 0, 1), stop, allow];
            program.extend(rule(&[*number], &body));
        }
        for (number, commands) in self.allowed_commands {
            let body = [&[load(ARGS + 8)], &rule(commands, &[allow])[..], &[stop]].concat();
            program.extend(rule(&[*number], &body));
        }
        program.extend(rule(self.missing, &[answer(SECCOMP_RET_ERRNO | ENOSYS as u32)]));
        program.push(stop);
        install(&program)
    }
}

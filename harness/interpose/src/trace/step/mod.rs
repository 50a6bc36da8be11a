//! The means for a tracer that runs one thread at a time, and answers its calls. It decides nothing:
//! that is left to `aftermath-lockstep`, which has no unsafe code.

mod signals;
mod start;
mod time;
mod trial;

pub use super::arch::Written;
pub use super::arch::lent_word::EPOCH_NS;
pub use super::arch::own::{
    COUNTER_READ, CounterTrap, INSTRUCTION_BYTES, LENDING_PLACE, Place, Registers, WRITTEN_BYTES,
    answer_counter_read, can_step, written_by,
};
pub use super::tracee::{MemoryProxy, Tracee, set_memory_proxy};
pub use start::{Filter, spawn};
pub use time::{Loader, lend_monotonic_time, lend_time, lent_time};
pub use trial::refused_calls;

use super::arch::requests::checked;
use super::syncs::{self, Entered, SyncCall};
use super::threads::RETURNED;
use super::tracee::Call;
use libc::*;
use std::io;

/// Why a thread no longer runs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Stop {
    /// It is about to make a call.
    Entered,
    /// The call of [`Tracee::finish_call`] has returned. After [`Tracee::resume_to_any_call`], it may
    /// also be at the start of one.
    Returned,
    /// It has created a thread or a process.
    Cloned,
    /// It has loaded a new program.
    Loaded,
    /// It is about to get this signal.
    Signal(c_int),
    /// It is gone, with this wait status.
    Ended(c_int),
}

/// Waits for this thread, or for any.
pub fn wait(tracee: Option<Tracee>) -> io::Result<(Tracee, Stop)> {
    let mut status = 0;
    // SAFETY: it writes only to `status`.
    let id = unsafe { waitpid(tracee.map_or(-1, Tracee::id), &mut status, __WALL) };
    checked(id.into())?;
    let stop = match (status >> 16, WSTOPSIG(status)) {
        _ if !WIFSTOPPED(status) => Stop::Ended(status),
        (PTRACE_EVENT_SECCOMP, _) => Stop::Entered,
        (PTRACE_EVENT_EXEC, _) => Stop::Loaded,
        (PTRACE_EVENT_FORK | PTRACE_EVENT_VFORK | PTRACE_EVENT_CLONE, _) => Stop::Cloned,
        (_, RETURNED) => Stop::Returned,
        (_, signal) => Stop::Signal(signal),
    };
    Ok((Tracee(id), stop))
}

impl Tracee {
    pub fn id(self) -> pid_t {
        self.0
    }

    /// Lets it run, with this signal or 0.
    pub fn resume(self, signal: c_int) -> io::Result<()> {
        self.request(PTRACE_CONT, 0, signal as usize)
    }

    /// The same, but it also stops at the start and the end of each call that its filter allows.
    pub fn resume_to_any_call(self, signal: c_int) -> io::Result<()> {
        self.request(PTRACE_SYSCALL, 0, signal as usize)
    }

    /// Stops tracing it, which lets it run.
    pub fn detach(self) -> io::Result<()> {
        self.request(PTRACE_DETACH, 0, 0)
    }

    /// Lets it make the call that it has entered, and stop again.
    pub fn finish_call(self) -> io::Result<()> {
        self.request(PTRACE_SYSCALL, 0, 0)
    }

    /// Lets it execute one instruction, after which it stops with `SIGTRAP`.
    pub fn single_step(self) -> io::Result<()> {
        self.request(PTRACE_SINGLESTEP, 0, 0)
    }

    /// The new thread, after [`Stop::Cloned`].
    pub fn child(self) -> io::Result<Tracee> {
        // SAFETY: it writes one number.
        unsafe { self.get(PTRACE_GETEVENTMSG, 0) }.map(|id: c_ulong| Tracee(id as pid_t))
    }

    /// What a call makes durable, apart from opening a file.
    pub fn syncs(self, number: c_long, args: [u64; 6]) -> io::Result<Vec<SyncCall>> {
        match syncs::enter(self, &Call::new(number, args))? {
            Entered::Syncs(syncs) => Ok(syncs),
            Entered::Opens | Entered::Other => Ok(Vec::new()),
        }
    }
}

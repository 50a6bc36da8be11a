//! Finds the host that never yields: a task that blocks, or loops without awaiting anything.
//! Virtual time then stops, and the run would never end.

mod frames;

use aftermath_core::hosts::RunError;
use std::backtrace::Backtrace;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering::Relaxed};

static ABORTED: OnceLock<RunError> = OnceLock::new();

/// Fails the run from a call that cannot return. The watching thread reports the error.
pub(crate) fn abort(error: RunError) -> ! {
    ABORTED.get_or_init(|| {
        aftermath_interpose::unsimulated(|| with_place(error, Some(&Backtrace::force_capture())))
    });
    loop {
        aftermath_interpose::unsimulated(std::thread::park);
    }
}

/// Adds the frames of the service's code to an error, if the stack has any.
fn with_place(error: RunError, stack: Option<&Backtrace>) -> RunError {
    let frames = stack.map(|stack| frames::of_service(&stack.to_string())).unwrap_or_default();
    if frames.is_empty() {
        return error;
    }
    let text = format!("{error}. The thread is in:\n  {}", frames.join("\n  "));
    if error.is_unsupported() { RunError::unsupported(text) } else { text.into() }
}

/// The error of a run that has called [`abort`].
pub(crate) fn aborted() -> Option<&'static RunError> {
    ABORTED.get()
}

/// How far a run has come, written by its thread and read by another.
#[derive(Default)]
pub(crate) struct Progress {
    hosts: OnceLock<Vec<String>>,
    host: AtomicUsize,
    ms: AtomicU64,
    /// Grows with each turn of a host.
    turns: AtomicU64,
}

impl Progress {
    pub fn begin(&self, hosts: Vec<String>) {
        self.hosts.set(hosts).expect("a run begins once");
    }

    /// It is this host's turn, at this ms of virtual time.
    pub fn turn(&self, host: usize, ms: u64) {
        self.host.store(host, Relaxed);
        self.ms.store(ms, Relaxed);
        self.turns.fetch_add(1, Relaxed);
    }

    pub fn turns(&self) -> u64 {
        self.turns.load(Relaxed)
    }

    /// The error for a host that has not yielded for this long, with the place where it is.
    pub fn stuck(&self, seconds: u64) -> RunError {
        // The cause comes first, because capturing the stack may interrupt a system call.
        let cause = self.cause(seconds);
        with_place(cause, aftermath_interpose::stuck_stack())
    }

    fn cause(&self, seconds: u64) -> RunError {
        let host = self.hosts.get().and_then(|hosts| hosts.get(self.host.load(Relaxed)));
        let Some(host) = host else {
            return format!(
                "the closure that describes the system did not return within {seconds} s"
            )
            .into();
        };
        if let Some(call) = aftermath_interpose::blocking_call() {
            return RunError::unsupported(format!(
                "host `{host}` used {call} at {} ms of virtual time. It is not simulated, and has \
                 blocked for {seconds} s. Wait with the locks and channels of std or tokio",
                self.ms.load(Relaxed)
            ));
        }
        if aftermath_interpose::threads::are_locks_watched() {
            // A spin lock whose holder is preempted is no bug, but the holder cannot run again.
            return RunError::unsupported(format!(
                "host `{host}` has run for {seconds} s without yielding during `preemption`, at {} \
                 ms of virtual time. If it spins until a preempted thread goes on, make the loop \
                 call `std::thread::yield_now`, or leave that fault out",
                self.ms.load(Relaxed)
            ));
        }
        format!(
            "host `{host}` has run for {seconds} s without yielding, at {} ms of virtual time. A \
             task loops without awaiting a message or a timer, or a thread spins without blocking. \
             Make it await a tokio future, or sleep",
            self.ms.load(Relaxed)
        )
        .into()
    }
}

//! Signal handlers and library statics for each simulated process.
//!
//! All simulated processes share one address space. `sigaction` therefore only records a handler for
//! the current process, and [`terminate`] calls it. No handler is installed in the real process, and
//! no real signal is sent.
//!
//! That is not enough for tokio and `signal-hook-registry`. They keep their listeners in statics and
//! call `sigaction` once, so a signal would wake the listeners of every host. [`isolate`] gives each
//! process its own copy of those statics, and [`switch_to`] swaps the copies.

pub use crate::system::signals::{isolate, switch_to, terminate};

/// Statics of libraries that assume one process per address space.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Statics {
    /// The signal registries of tokio and `signal-hook-registry`.
    Signals,
    /// The global subscriber of `tracing`.
    Tracing,
    /// The logger of `log`.
    Log,
}

/// What SIGTERM did to a process.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Disposition {
    /// It has no handler, so it must die.
    Default,
    /// It ignores the signal, or its handler has run.
    Handled,
    /// Some process has a handler, but the statics are not isolated, so others may share it.
    Unknown,
}

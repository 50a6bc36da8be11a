//! Signal handlers for each simulated process.
//!
//! All simulated processes share one address space. `sigaction` therefore only records a handler for
//! the current process, and [`terminate`] calls it. No handler is installed in the real process, and
//! no real signal is sent.
//!
//! That is not enough for tokio and `signal-hook-registry`. They keep their listeners in statics and
//! call `sigaction` once, so a signal would wake the listeners of every host.
//! [`globals::isolate`](crate::globals::isolate) gives each process its own copy of those statics.

pub use crate::system::signals::terminate;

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

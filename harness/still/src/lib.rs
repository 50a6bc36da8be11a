//! libc interposition: gives a thread seeded random numbers and a clock that the caller sets.
//!
//! Ordinary code asks the operating system for hash keys, random numbers and the time, so two runs
//! of it differ. [`begin`] makes this process call other functions in place of those of libc. They
//! answer from the seed in the thread that called `begin`, and ask the system in all others.
//!
//! The replacement happens while a program runs: `begin` overwrites the addresses at which the
//! program finds the functions of libc. A function of the same name in this crate would be simpler,
//! but the linker would take it for every program that contains the crate, also for those that
//! never call `begin`.
//!
//! These functions are replaced:
//!
//! | function | called by | result |
//! |---|---|---|
//! | `getrandom`, and `syscall` with its number | `HashMap`, `rand`, `uuid` | from the seed |
//! | `clock_gettime` | `Instant`, `SystemTime` | the time that [`set_now`] has set |
//! | `nanosleep`, `clock_nanosleep` | `std::thread::sleep` | returns at once, reported by [`refused`] |
//! | sockets, pipes, epoll, `getaddrinfo` | `std::net`, `tokio::net` | see [`sockets`] |
//!
//! This works on Linux with glibc. Elsewhere, and if it is built with `AFTERMATH_NO_STILL=1`, the
//! crate is empty: its functions do nothing, and [`REPLACES`] is false.

#[cfg(all(
    target_os = "linux",
    target_env = "gnu",
    target_pointer_width = "64",
    any(target_arch = "x86_64", target_arch = "aarch64"),
    not(aftermath_no_still)
))]
#[path = "linux/mod.rs"]
mod system;

#[cfg(not(all(
    target_os = "linux",
    target_env = "gnu",
    target_pointer_width = "64",
    any(target_arch = "x86_64", target_arch = "aarch64"),
    not(aftermath_no_still)
)))]
#[path = "empty.rs"]
mod system;

pub mod files;

pub mod signals;

pub mod sockets;

pub mod threads;

pub use system::{REPLACES, begin, refusal, refused, set_now, unsimulated};

/// A call that the simulation does not support. It fails the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// What was called, to follow "host `a` used".
    pub what: &'static str,
    /// What to do instead.
    pub hint: &'static str,
}

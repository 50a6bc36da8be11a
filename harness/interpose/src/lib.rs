//! libc and system call interposition: ordinary code runs in a simulation, unchanged.
//!
//! [`begin`] makes the calling thread part of a run. Its calls, and those of the threads that it
//! starts, are simulated; all other threads keep the real system, until [`guard_other_threads`].
//!
//! | calls | used by | result |
//! |---|---|---|
//! | `getrandom`, `/dev/urandom` | `HashMap`, `rand`, `uuid` | from the seed |
//! | `clock_gettime`, `gettimeofday`, `time` | `Instant`, `SystemTime` | virtual time |
//! | the instruction `rdtsc` | `quanta`, `governor` | see [`counter`] |
//! | threads, futexes, sleeps | `std::thread`, `spawn_blocking` | see [`threads`] |
//! | signals, `getpid` | `tokio::signal` | see [`signals`] |
//! | sockets, pipes, epoll, `getaddrinfo` | `std::net`, `tokio::net` | see [`sockets`] |
//! | files and directories | `std::fs`, `tokio::fs` | see [`files`] |
//! | a node's new processes, io_uring, `select` | `Command` | an error, reported by [`refusal`] |
//!
//! A call is caught in one of two ways:
//!
//! - `begin` overwrites the addresses of libc functions in the GOT of the program and its
//!   libraries. A function of the same name in this crate would be simpler, but the linker would
//!   take it for every program that contains the crate, also for those that never call `begin`.
//! - [`files::install`] adds a seccomp filter, whose SIGSYS handler gets the calls that bypass the
//!   GOT: those of rustix and of glibc itself.
//!
//! This works on Linux with glibc, on x86_64 and aarch64. Elsewhere, and if it is built with
//! `AFTERMATH_NO_STILL=1`, the crate is empty: its functions do nothing, and [`REPLACES`] is false.
//!
//! The module `trace`, behind the feature of that name, is for other processes: real servers.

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

#[cfg(all(
    target_os = "linux",
    any(
        feature = "trace",
        all(
            target_env = "gnu",
            target_pointer_width = "64",
            any(target_arch = "x86_64", target_arch = "aarch64"),
            not(aftermath_no_still)
        )
    )
))]
mod bpf;

pub mod counter;

pub mod date;

pub mod files;

pub mod globals;

pub mod signals;

pub mod sockets;

pub mod threads;

#[cfg(all(target_os = "linux", feature = "trace"))]
pub mod trace;

#[cfg(unix)]
pub use system::{
    REPLACES, begin, blocking_call, end_program, guard_other_threads, has_escaped, has_spun,
    next_child, refusal, set_now, stuck_stack, unsimulated, with_fixed_addresses,
};

/// A call that the simulation does not support. It fails the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// What was called, to follow "host `a` used".
    pub what: &'static str,
    /// What to do instead.
    pub hint: &'static str,
}

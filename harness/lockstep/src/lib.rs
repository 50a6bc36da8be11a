//! Runs unmodified Linux programs in virtual time. One thread runs at a time, from one system call
//! to the next, and the seed picks which. When all wait, time jumps.
//!
//! Memory, files, pipes, processes and signals stay the kernel's. Clocks, timers, randomness,
//! futexes, epoll, TCP and UDP are simulated. No call may block in the kernel: one that would is
//! set aside, and tried again when its thread is woken. Waking a thread too often is harmless.
//! The header of `calls/mod.rs` follows one call from its stop to its result.
//!
//! | files | contents |
//! |---|---|
//! | `world`, `thread`, `call`, `supervisor`, `notes` | the state of a run, and its interface |
//! | `schedule`, `stops` | who runs next; running a thread to its next stop |
//! | `spins`, `memory` | preempting a thread that makes no system call |
//! | `family`, `signals`, `timers`, `time`, `counter` | births and deaths; signals; timers; clocks |
//! | `reaping` | ending hosts so that their CPU time is counted |
//! | `file`, `socket`, `stream`, `watchers`, `procfs`, `socket_list` | what a descriptor stands for |
//! | `filter`, `calls/` | which calls stop, and their answers |
//! | `points`, `tap` | what programs send, receive and do to files; halting them there |
//! | `watchdog`, `cores` | the two parts that live in real time |

#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
#![allow(non_upper_case_globals, reason = "libc's names of system calls")]

mod call;
mod calls;
mod cores;
mod counter;
mod family;
mod file;
mod filter;
mod memory;
mod notes;
mod points;
mod procfs;
mod reaping;
mod schedule;
mod signals;
mod socket;
mod socket_list;
mod spins;
mod stops;
mod stream;
mod supervisor;
mod tap;
mod thread;
mod time;
mod timers;
mod watchdog;
mod watchers;
mod world;

pub use aftermath_service::network::Network;
pub use supervisor::{Answer, Ending, Event, Host, Reaction, Supervisor};
pub use tap::Transfer;

use std::io;
use std::process::Command;

/// Runs a command until it exits. It must call [`join`] first. Its own threads belong to no host:
/// they have real sockets and the real date, and only their waiting is simulated.
///
/// This collects the exits of all children of the calling process. Process ids repeat only if that
/// is the first of a new PID namespace.
///
/// # Errors
/// If this machine does not allow tracing.
pub fn run(
    command: &mut Command,
    hosts: Vec<Host>,
    seed: u64,
    supervisor: Box<dyn Supervisor>,
) -> io::Result<Ending> {
    // glibc aborts if `rseq` works before [`join`], and not for a later thread.
    command.env("GLIBC_TUNABLES", "glibc.pthread.rseq=0");
    world::World::start(command, hosts, seed, supervisor)?.run()
}

/// Hands the calls of this process to the one that has started it with [`run`].
///
/// # Errors
/// If the kernel has no seccomp filters.
pub fn join() -> io::Result<()> {
    filter::FILTER.install()
}

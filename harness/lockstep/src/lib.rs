//! Runs unmodified Linux programs in virtual time. One thread runs at a time, from one system call
//! to the next, and the seed picks which. When all wait, time jumps.
//!
//! Memory, files, pipes, processes and signals stay the kernel's. Clocks, timers, randomness,
//! futexes, epoll, TCP and UDP are simulated. No call may block in the kernel: one that would is
//! set aside, and tried again when its thread is woken. Waking a thread too often is harmless.
//! The header of `calls/mod.rs` follows one call from its stop to its result. What differs between
//! processors is in [`aftermath_interpose::trace::arch`].
//!
//! | files | contents |
//! |---|---|
//! | `world`, `thread`, `call`, `supervisor`, `notes` | the state of a run, and its interface |
//! | `schedule`, `stops` | who runs next; running a thread to its next stop |
//! | `changes`, `pace`, `pacing` | saving CPU time: between turns, and in loops that achieve nothing |
//! | `activity` | telling the controller whether files may have changed |
//! | `spins`, `memory` | preempting a thread that makes no system call |
//! | `family`, `signals`, `timers`, `time`, `counter` | births and deaths; signals; timers; clocks |
//! | `reaping` | ending hosts so that their CPU time is counted |
//! | `hand_over` | stopping a run for good, so that a debugger can attach |
//! | `file`, `socket`, `stream`, `watchers`, `procfs`, `socket_list` | what a descriptor stands for |
//! | `filter`, `calls/` | which calls stop, and their answers |
//! | `points`, `tap`, `locks` | what programs send, receive and do to files; halting them there |
//! | `delay`, `stalls`, `stalling`, `transactions` | delaying one thread or one message |
//! | `preemption` | drawing the calls at which threads are stalled |
//! | `accounts`, `metering`, `charging`, `processor`, `speed` | measuring CPU time; letting it take time |
//! | `footprint`, `side_effects` | which files the programs use; changes that are no points |
//! | `inspector`, `inspecting` | asking programs for their stacks |
//! | `skipping/` | recording the start of the programs, so that later runs need not compute it |
//! | `watchdog`, `stretch`, `cores` | the parts that live in real time |

#![cfg(all(
    target_os = "linux",
    any(target_arch = "x86_64", target_arch = "aarch64"),
    target_env = "gnu"
))]
#![allow(non_upper_case_globals, reason = "libc's names of system calls")]
// In a pattern, the name of a call that this processor lacks would match every call.
#![deny(non_snake_case, unreachable_patterns)]

mod accounts;
mod activity;
mod call;
mod calls;
mod changes;
mod charging;
mod cores;
mod counter;
mod delay;
mod family;
mod file;
mod filter;
mod footprint;
mod hand_over;
mod inspecting;
mod inspector;
mod locks;
mod memory;
mod metering;
mod notes;
mod pace;
mod pacing;
mod points;
mod preemption;
mod processor;
mod procfs;
mod reaping;
mod schedule;
mod side_effects;
mod signals;
mod skipping;
mod socket;
mod socket_list;
mod speed;
mod spins;
mod stalling;
mod stalls;
mod stops;
mod stream;
mod stretch;
mod supervisor;
mod tap;
mod thread;
mod time;
mod timers;
mod transactions;
mod watchdog;
mod watchers;
mod world;

pub use accounts::Metering;
pub use aftermath_interpose::trace::step::refused_calls;
pub use aftermath_service::network::{Network, Unsent};
pub use delay::{Delay, StallOrder};
pub use inspector::{Caller, FIRST_HOOK_FD, Inspector, InspectorOrder};
pub use supervisor::{
    Answer, Ending, Event, Extent, Host, HostProcess, Reaction, StartOrder, StartOutcome,
    Supervisor,
};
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
    metering: Metering,
) -> io::Result<Ending> {
    // glibc aborts if `rseq` works before [`join`], and not for a later thread.
    command.env("GLIBC_TUNABLES", "glibc.pthread.rseq=0");
    if supervisor.watches_files() {
        command.env(footprint::LISTS_FILES, "1");
    }
    world::World::start(command, hosts, seed, supervisor, metering)?.run()
}

/// Hands the calls of this process to the one that has started it with [`run`].
///
/// # Errors
/// If the kernel has no seccomp filters.
pub fn join() -> io::Result<()> {
    footprint::filter().install()
}

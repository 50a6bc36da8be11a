//! A tracer for real servers, which needs neither root nor a change to them. A seccomp filter stops
//! a thread at the few calls of interest, and ptrace looks at them. So static programs and Go are
//! covered, which `LD_PRELOAD` would miss.
//!
//! | file | contents |
//! |---|---|
//! | `arch/` | what differs between processors |
//! | `filter` | which calls stop |
//! | `threads` | the tracer's loop |
//! | `tracee` | the registers and the memory of a stopped thread |
//! | `syncs` | the calls that make files durable |
//! | `changes` | the writes that are syncs too, and the calls that cut files |
//! | `edits` | the calls that change a file by its name |
//! | `clock`, `vdso`, `waits` | a clock of the processes' own: its value, reading it, waiting for it |
//! | `fork` | starting a process without loading a program |
//! | `container` | changes of user that only seem to happen, and commands that join a container |
//! | `step/` | the means for a tracer that runs one thread at a time, in virtual time |

#![allow(clippy::disallowed_types, clippy::disallowed_methods, reason = "it runs in real time")]

pub mod arch;
mod changes;
mod clock;
pub mod container;
mod edits;
mod filter;
mod fork;
#[cfg(all(any(target_arch = "x86_64", target_arch = "aarch64"), target_env = "gnu"))]
pub mod step;
mod syncs;
mod threads;
mod tracee;
mod vdso;
mod waits;

pub use changes::{Cut, SynchronousWrite};
pub use clock::Clock;
pub use edits::{Edit, path_at, path_of};
pub use filter::Watch;
pub use fork::fork;
pub use syncs::{Begun, Scope, SyncCall};
pub use threads::Observer;

use std::io::{self, Read, Write};
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::sync::mpsc::{Sender, channel};
use threads::{Order, Threads};

/// Whether this build can trace at all.
pub const TRACES: bool = cfg!(any(target_arch = "x86_64", target_arch = "aarch64"));

/// Whether it can also change what a call does, as clocks and failed syncs need.
pub const REWRITES: bool = cfg!(target_arch = "x86_64");

/// The number of the call that [`ask`] makes. Linux has none such.
pub const ASK: libc::c_long = 0xaf7;

/// Passes a message to the tracer of this process, and returns its answer.
///
/// # Errors
/// `ENOSYS` if no tracer takes messages.
pub fn ask(message: &[u8]) -> io::Result<u64> {
    // SAFETY: the kernel rejects the call, and a tracer only reads the message.
    let answer = unsafe { libc::syscall(ASK, message.as_ptr(), message.len()) };
    u64::try_from(answer).map_err(|_| io::Error::last_os_error())
}

/// A thread that traces the commands given to it, with all that they start. They die with this
/// process. It collects the exits of all children of this process, so a process has one at most.
pub struct Tracer {
    orders: Sender<Order>,
    watch: Watch,
}

impl Tracer {
    /// Starts the thread.
    ///
    /// # Errors
    /// Returns why this machine cannot do what `watch` asks for.
    pub fn start(watch: Watch, clock: Clock, observer: impl Observer) -> io::Result<Tracer> {
        if !TRACES || watch.clocks && !REWRITES {
            return Err(io::Error::other(format!(
                "not implemented for {}",
                std::env::consts::ARCH
            )));
        }
        let (orders, queued) = channel();
        let threads = Threads::new(watch, clock, observer)?;
        std::thread::spawn(move || threads.run(&queued));
        Ok(Tracer { orders, watch })
    }

    /// Starts a command under the tracer, and returns its process id.
    ///
    /// # Errors
    /// If it cannot be started, or the kernel does not allow ptrace or seccomp.
    pub fn spawn(&self, command: &mut Command) -> io::Result<u32> {
        let (ours, theirs) = UnixStream::pair()?;
        let program = filter::program(self.watch);
        let await_tracer = move || {
            (&theirs).write_all(&std::process::id().to_ne_bytes())?;
            let mut error = [0; 4];
            (&theirs).read_exact(&mut error)?;
            match i32::from_ne_bytes(error) {
                0 => filter::install(&program),
                error => Err(io::Error::from_raw_os_error(error)),
            }
        };
        // SAFETY: the closure only makes system calls; it neither allocates nor locks.
        unsafe { command.pre_exec(await_tracer) };
        self.order(Order::Adopt(ours));
        command.spawn().map(|child| child.id())
    }

    /// Changes the clock of all traced processes.
    pub fn set_clock(&self, clock: Clock) {
        self.order(Order::SetClock(clock));
    }

    fn order(&self, order: Order) {
        self.orders.send(order).expect("the thread never ends");
        threads::wake();
    }
}

//! The simulated process whose code the current thread runs.
//!
//! A process can die in the middle of its turn. The run's thread cannot be stopped there, so the
//! process runs on until tokio returns control, and later its destructors run. Only kept values
//! show that: its files are a throwaway copy, its sockets block, and its marks, outputs and panics
//! are ignored. A process with fresh globals has its own main thread, which does stop there.

mod blocking;
mod end;
mod host;
mod idle;
mod preemption;
mod scheduler;
mod spin;
mod threads;
mod time;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod timers;

pub(crate) use aftermath_core::hosts::PointKind as Point;
pub(crate) use host::{HostState, PointLog};
pub(crate) use idle::Idle;
pub(crate) use preemption::preempts;
pub(crate) use scheduler::install;
pub(crate) use spin::with_counter;

use crate::disk::Disk;
use crate::kernel::Kernel;
use crate::spans::{self, HostSpan};
use aftermath_core::hosts::Exit;
use aftermath_interpose::globals::{self, Owner};
use std::cell::RefCell;
use std::mem::ManuallyDrop;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;
use tracing::span::EnteredSpan;

thread_local! {
    // Without a destructor, so that the destructors of other thread-locals still find the process.
    static HERE: RefCell<ManuallyDrop<Option<Process>>> =
        const { RefCell::new(ManuallyDrop::new(None)) };
}

/// The error for the first unsupported call of the run.
static REFUSAL: OnceLock<String> = OnceLock::new();

/// Whether a process has ended while it may have held a lock.
static LOCKS_LEFT: AtomicBool = AtomicBool::new(false);

/// One incarnation of a host, from its start to its exit or crash.
#[derive(Clone)]
pub(crate) struct Process(Arc<State>);

struct State {
    id: u64,
    host: Arc<HostState>,
    kernel: Kernel,
    disk: Disk,
    /// The disk once the process is dead.
    throwaway: OnceLock<Disk>,
    is_dead: AtomicBool,
    /// Whether it has fresh globals.
    is_isolated: bool,
    is_thawed: AtomicBool,
    /// Set if it has ended itself.
    exit: Mutex<Option<(Exit, String)>>,
    has_own_runtime: AtomicBool,
    /// The ms of its current or last turn.
    turn_ms: AtomicU64,
    /// Its local virtual time.
    now_ns: AtomicU64,
    runtime: Mutex<Option<time::Runtime>>,
    probe: Mutex<idle::Probe>,
    /// The number of its helper threads.
    threads: AtomicUsize,
    /// How many blocking calls it has made since it died.
    calls_when_dead: AtomicU64,
    span: HostSpan,
}

/// While it lives, the run's thread runs code of a process.
pub(crate) struct Entered {
    _span: Option<EnteredSpan>,
}

impl Drop for Entered {
    fn drop(&mut self) {
        collect_refusal();
        set_here(None);
    }
}

/// Charges the current process with a system call that has been refused since the last check.
fn collect_refusal() {
    if let Some(refusal) = aftermath_interpose::refusal()
        && let Some(process) = Process::here()
    {
        process.refuse(refusal.what, refusal.hint);
    }
}

/// Returns the previous process of this thread.
fn set_here(process: Option<Process>) -> Option<Process> {
    HERE.with_borrow_mut(|here| std::mem::replace(&mut **here, process))
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The error that fails the run, if a process has made an unsupported call.
pub(crate) fn refusal() -> Option<&'static str> {
    REFUSAL.get().map(String::as_str)
}

impl Process {
    pub fn new(host: Arc<HostState>, kernel: Kernel, disk: Disk) -> Process {
        static STARTED: AtomicU64 = AtomicU64::new(0);
        Process(Arc::new(State {
            id: STARTED.fetch_add(1, Relaxed),
            is_isolated: host.is_node && crate::globals::are_fresh(),
            is_thawed: false.into(),
            exit: None.into(),
            has_own_runtime: false.into(),
            host,
            kernel,
            disk,
            throwaway: OnceLock::new(),
            is_dead: false.into(),
            turn_ms: 0.into(),
            now_ns: 0.into(),
            runtime: None.into(),
            probe: Mutex::default(),
            threads: 0.into(),
            calls_when_dead: 0.into(),
            span: HostSpan::default(),
        }))
    }

    /// The process of the current thread; `None` outside a simulated run.
    pub fn here() -> Option<Process> {
        HERE.with_borrow(|here| Option::clone(here))
    }

    /// Whether the current thread runs code of a dead process, which must have no effect.
    pub fn is_dead_here() -> bool {
        HERE.with_borrow(|here| here.as_ref().is_some_and(Process::is_dead))
    }

    /// Makes this the process of the run's thread, in the ms that begins at `now`.
    pub fn enter(&self, now: Duration) -> Entered {
        self.0.turn_ms.store(now.as_millis() as u64, Relaxed);
        self.set_now(now.max(self.now()));
        self.prepare_preemption();
        spans::isolate_subscribers();
        globals::switch_to(self.owner());
        set_here(Some(self.clone()));
        Entered { _span: self.0.span.enter(self.name()) }
    }

    /// Unique within the run.
    pub fn id(&self) -> u64 {
        self.0.id
    }

    fn is_here(&self) -> bool {
        HERE.with_borrow(|here| here.as_ref().map(Process::id) == Some(self.id()))
    }

    /// Whether it has fresh globals.
    pub fn is_isolated(&self) -> bool {
        self.0.is_isolated
    }

    pub fn owner(&self) -> Owner {
        Owner { process: self.id(), is_isolated: self.is_isolated() }
    }

    /// Whether this is the first turn of the run.
    pub fn is_starting_the_run(&self) -> bool {
        self.0.turn_ms.load(Relaxed) == 0
    }

    /// Notes that its tasks run on helpers.
    pub fn note_own_runtime(&self) {
        self.0.has_own_runtime.store(true, Relaxed);
    }

    pub fn has_own_runtime(&self) -> bool {
        self.0.has_own_runtime.load(Relaxed)
    }

    /// The name of its host.
    pub fn name(&self) -> &str {
        &self.0.host.name
    }

    /// Whether it belongs to the service, as opposed to the source, the sink or a client.
    pub fn is_node(&self) -> bool {
        self.0.host.is_node
    }

    pub fn kernel(&self) -> &Kernel {
        threads::refuse_if_shared();
        &self.0.kernel
    }

    /// The disk of its host; a throwaway copy once it is dead.
    pub fn disk(&self) -> &Disk {
        threads::refuse_if_shared();
        if self.is_dead() {
            self.0.throwaway.get_or_init(|| self.0.disk.fork())
        } else {
            &self.0.disk
        }
    }

    pub fn is_dead(&self) -> bool {
        self.0.is_dead.load(Relaxed)
    }

    /// From here on, nothing that the process does has an effect.
    pub fn kill(&self) {
        collect_refusal();
        let keeps_guards = self.is_isolated() && self.0.host.uses_kept.load(Relaxed);
        LOCKS_LEFT.fetch_or(self.has_threads() || keeps_guards, Relaxed);
        if !self.0.is_dead.swap(true, Relaxed)
            && let Some(fork) = self.0.disk.detach_mappings()
        {
            self.0.throwaway.get_or_init(|| fork);
        }
    }

    /// Dies in the middle of a turn. What it has sent so far still leaves the host.
    fn die(&self) {
        self.flush_packets();
        self.kill();
        self.wake_turn();
    }

    /// Counts a send, file operation or mark that the process has just made. It dies here if a
    /// crash waits for this point, so hold no lock.
    pub fn point(&self, kind: Point, describe: impl FnOnce() -> String) {
        if !self.is_dead() && self.0.host.pass(kind, self.0.turn_ms.load(Relaxed), describe) {
            self.die();
            self.spend(Duration::ZERO);
        }
    }

    /// Call it before a blocking call changes a file. If the process has died in this turn, the
    /// change is lost but the call succeeds, and a kept value could record what never happened.
    pub fn check_kept(&self) {
        if self.is_dead() && self.0.host.uses_kept.load(Relaxed) && lock(&self.0.runtime).is_some()
        {
            REFUSAL.get_or_init(|| {
                format!(
                    "host `{}` used both `Host::kept` and blocking file calls, so it went on after \
                     its crash at {} ms of virtual time. Keep all of its durable state in files",
                    self.name(),
                    self.0.turn_ms.load(Relaxed)
                )
            });
        }
    }

    /// Fails the run because the process used `what`, which cannot be simulated.
    pub fn refuse(&self, what: &str, hint: &str) {
        if !self.is_dead() {
            let host = self.name();
            let ms = self.now().as_millis();
            REFUSAL.get_or_init(|| {
                format!("host `{host}` used {what} at {ms} ms of virtual time. {hint}")
            });
        }
    }
}

//! A simulated machine, and the process that it runs.

use crate::disk::Disk;
use crate::kernel::Kernel;
use crate::log::Log;
use crate::panics;
use crate::system::{Host, Kept, Leads, Main};
use crate::task::Task;
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::{Builder, Runtime};
use tokio::task::{JoinError, JoinHandle, LocalSet};
use tokio::time::{advance, sleep};

const MILLISECOND: Duration = Duration::from_millis(1);

/// The result of `main`, or its panic.
pub(crate) type End = Result<Result<(), String>, JoinError>;

/// What a host is for.
#[derive(PartialEq, Eq)]
pub(crate) enum Role {
    /// A host of the service.
    Node,
    Source,
    Sink,
    /// A client of a workload, with the name of its group.
    Client(String),
}

pub(crate) struct Machine {
    pub name: Arc<str>,
    pub role: Role,
    pub kernel: Kernel,
    pub disk: Disk,
    main: Main,
    process: Option<Process>,
    kept: Kept,
    leads: Leads,
    /// Milliseconds that its process has missed.
    pub missed: u64,
    /// Whether a packet has arrived since the last turn of its process.
    pub has_packets: bool,
    /// Whether it is lost: no packet reaches it.
    pub silent: bool,
    /// The fault that excuses an exit of its current process.
    pub hit_by: Option<usize>,
    /// How often its process has exited after a fault of another host.
    pub exits: u32,
    /// The ms at which the supervisor starts its process again.
    pub restart_at: Option<u64>,
}

impl Machine {
    pub fn new(name: &str, role: Role, kernel: Kernel, main: Main, seed: u64) -> Machine {
        Machine {
            name: name.into(),
            role,
            kernel,
            disk: Disk::new(seed, name),
            main,
            process: None,
            kept: Kept::default(),
            leads: Leads::default(),
            missed: 0,
            has_packets: false,
            silent: false,
            hit_by: None,
            exits: 0,
            restart_at: None,
        }
    }

    pub fn runs(&self) -> bool {
        self.process.is_some()
    }

    /// Whether its process leads; `None` if it has not said so.
    pub fn leads(&self) -> Option<bool> {
        *self.leads.lock().expect("no panic while it was locked")
    }

    /// Starts its process.
    pub fn start(&mut self, log: &Log, now: Duration) {
        let _here = (self.kernel.enter(), self.disk.enter(now));
        let (name, kept) = (Arc::clone(&self.name), Arc::clone(&self.kept));
        self.leads = Leads::default();
        let host = Host { name, kept, leads: Arc::clone(&self.leads), log: log.clone() };
        (self.missed, self.silent) = (0, false);
        self.process = Some(Process::start(|| (self.main)(host)));
    }

    /// Ends its process. The operating system closes the connections.
    pub fn stop(&mut self, now: Duration) {
        let _here = (self.kernel.enter(), self.disk.enter(now));
        self.process = None;
        self.kernel.end_process();
        // A panic of a destructor would count against the host that runs next.
        panics::take();
    }

    /// Kills its process. Its destructors find the sockets closed, since real ones would not run.
    pub fn kill(&mut self, now: Duration) {
        self.restart_at = None;
        self.kernel.end_process();
        self.stop(now);
    }

    /// Loses the machine with all that it kept.
    pub fn lose(&mut self) {
        self.kept = Kept::default();
        self.disk.replace();
    }

    /// Its process stands still for so many milliseconds.
    pub fn skip(&mut self, ms: u64) {
        self.missed += ms;
    }

    /// Its process runs for a millisecond. Returns the result of its `main` if that has ended.
    pub fn turn(&mut self, now: Duration) -> Option<End> {
        let process = self.process.as_mut()?;
        let _here = (self.kernel.enter(), self.disk.enter(now));
        self.has_packets = false;
        process.turn(std::mem::take(&mut self.missed))
    }
}

/// A tokio runtime whose clock stands still unless it is the turn of its machine.
struct Process {
    runtime: Option<Runtime>,
    local: Option<LocalSet>,
    main: Option<JoinHandle<Result<(), String>>>,
}

impl Process {
    fn start(main: impl FnOnce() -> Task) -> Process {
        let runtime = Builder::new_current_thread().enable_time().start_paused(true).build();
        let runtime = runtime.expect("the system has room for one more thread");
        // Timers count whole milliseconds from here.
        runtime.block_on(async { sleep(MILLISECOND).await });
        let local = LocalSet::new();
        let main = {
            let _within = runtime.enter();
            local.spawn_local(main())
        };
        Process { runtime: Some(runtime), local: Some(local), main: Some(main) }
    }

    fn turn(&mut self, missed: u64) -> Option<End> {
        let runtime = self.runtime.as_ref()?;
        runtime.block_on(self.local.as_ref()?.run_until(async {
            if missed > 0 {
                advance(Duration::from_millis(missed)).await;
            }
            sleep(MILLISECOND).await;
        }));
        let main = self.main.take_if(|main| main.is_finished())?;
        Some(runtime.block_on(main))
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let Some(runtime) = self.runtime.take() else { return };
        {
            // Destructors of the service may use tokio.
            let _within = runtime.enter();
            self.local = None;
        }
        // A blocking task may never end.
        runtime.shutdown_background();
    }
}

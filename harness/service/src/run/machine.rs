//! A simulated machine, and the process that it runs.

use super::executor::End;
use super::instance::Instance;
use crate::clock::Clock;
use crate::disk::Disk;
use crate::kernel::Kernel;
use crate::log::Log;
use crate::panics;
use crate::process::{HostState, PointLog, Process};
use crate::program;
use crate::repeat::Needs;
use crate::signal::Sigterm;
use crate::system::{Host, Kept, Leadership, Leads, Main};
use aftermath_interpose::signals::Disposition;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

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
    /// Its clock, its points and the packets that its process has sent ahead of time.
    pub state: Arc<HostState>,
    main: Rc<Main>,
    instance: Option<Instance>,
    /// Earlier starts that were never dropped, and may hold a lock in a kept value.
    crashed: Vec<Instance>,
    kept: Kept,
    leads: Leads,
    sigterm: Sigterm,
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
    pub fn new(
        name: &str,
        role: Role,
        kernel: Kernel,
        main: Main,
        seed: u64,
        points: Option<PointLog>,
    ) -> Machine {
        Machine {
            name: name.into(),
            state: Arc::new(HostState::new(name, role == Role::Node, points)),
            role,
            kernel,
            disk: Disk::new(seed, name),
            main: Rc::new(main),
            instance: None,
            crashed: Vec::new(),
            kept: Kept::default(),
            leads: Leads::default(),
            sigterm: Sigterm::default(),
            missed: 0,
            has_packets: false,
            silent: false,
            hit_by: None,
            exits: 0,
            restart_at: None,
        }
    }

    pub fn runs(&self) -> bool {
        self.instance.is_some()
    }

    pub fn process(&self) -> Option<&Process> {
        self.instance.as_ref().map(|instance| &instance.process)
    }

    /// Whether its process is in a blocking call that lasts beyond this ms, or has died in one.
    pub fn is_blocked(&self, now: u64) -> bool {
        self.process().is_some_and(|process| {
            if process.is_dead() { process.exited().is_none() } else { process.is_ahead_of(now) }
        })
    }

    /// Whether its process leads; `None` if it has not said so.
    pub fn leads(&self) -> Option<Leadership> {
        *self.leads.lock().expect("no panic while it was locked")
    }

    /// Starts its process.
    pub fn start(&mut self, log: &Log, now: Duration) {
        let process = Process::new(Arc::clone(&self.state), self.kernel.clone(), self.disk.clone());
        let state = Arc::clone(&self.state);
        let kept = Arc::clone(&self.kept);
        (self.leads, self.sigterm) = Default::default();
        let leads = Arc::clone(&self.leads);
        let sigterm = self.sigterm.clone();
        let host = Host { state, kept, leads, sigterm, log: log.clone() };
        self.missed = 0;
        self.silent = false;
        let main = Rc::clone(&self.main);
        self.instance = Some(Instance::start(process, now, move || {
            if Needs::known().multi_thread.contains(host.name()) {
                program::multi_thread(move || main(host))
            } else {
                main(host)
            }
        }));
    }

    /// Ends its process. If that is alive, it exits: its destructors have an effect. The operating
    /// system closes the connections.
    pub fn stop(&mut self, now: Duration) {
        if let Some(instance) = self.instance.take() {
            if !(instance.process.is_dead() && instance.process.is_isolated()) {
                instance.stop(now);
            } else if self.state.uses_kept.load(Relaxed) {
                self.crashed.push(instance);
            }
        }
        self.kernel.end_process();
        self.disk.close_all();
        // A panic of a destructor would count against the host that runs next.
        panics::take();
    }

    /// Sends SIGTERM to its process, if it has one.
    pub fn terminate(&mut self, now: Duration) -> Option<Disposition> {
        let sigterm = self.sigterm.clone();
        // The thread halts if the handler exits.
        Some(
            self.instance
                .as_ref()?
                .within(now, move |_| sigterm.send())
                .unwrap_or(Disposition::Handled),
        )
    }

    /// Starts or heals a fault of its clock. `change` gets the time at which it applies.
    pub fn change_clock(&self, now: Duration, change: impl FnOnce(&Clock, Duration)) {
        match self.process() {
            Some(process) => process.change_clock(now, change),
            None => change(&self.state.clock, now),
        }
    }

    /// Kills its process, as `kill -9` does.
    pub fn kill(&mut self, now: Duration) {
        self.restart_at = None;
        self.process().into_iter().for_each(Process::kill);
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

    /// The first ms from `now` on in which its process or its kernel may act by itself.
    pub fn next_event(&self, now: u64) -> u64 {
        let wakes = match self.instance.as_ref().map(|instance| instance.idle_until(now)) {
            None => u64::MAX,
            Some(Some(tick)) if !self.is_blocked(now) => {
                self.state.clock.virtual_time(Duration::from_millis(tick)).as_millis() as u64
            }
            Some(_) => return now,
        };
        self.kernel.stack().tcp.next_timer().map_or(wakes, |timer| timer.min(wakes))
    }

    /// Its process runs for a millisecond. Returns the result of its `main` if that has ended.
    pub fn turn(&mut self, now: Duration) -> Option<End> {
        let instance = self.instance.as_ref()?;
        let has_packets = self.has_packets;
        self.has_packets = false;
        self.missed = 0;
        self.state.clock.note_turn(now);
        if instance.idle_until(now.as_millis() as u64).is_some() {
            return None;
        }
        instance.turn(now, has_packets)
    }

    /// After the run: fails if its process waits for a lock in a kept value. No destructor has
    /// released that after a crash, whereas a real lock ends with its process.
    pub fn check_kept_locks(
        &self,
        now: Duration,
        unserved: Option<Duration>,
    ) -> Result<(), String> {
        let Some(instance) = self.instance.as_ref().filter(|_| !self.crashed.is_empty()) else {
            return Ok(());
        };
        // The tasks of a runtime that the host has built cannot be dropped or watched.
        let waits = if instance.process.has_own_runtime() {
            (unserved > Some(instance.started)).then_some("has not served again, and may wait")
        } else {
            instance.waits_for(&self.crashed, now).then_some("waits")
        };
        let Some(waits) = waits else { return Ok(()) };
        Err(format!(
            "host `{}` {waits} for a lock in `Host::kept` that it held when it crashed. Hold no such \
             lock across an `await`, or keep the data in files",
            self.name
        ))
    }
}

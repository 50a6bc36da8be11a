//! A node over a whole run. Faults take it down and release it; it runs while none holds it.
//!
//! | module | contents |
//! |---|---|
//! | `instance` | the processes of a node from one start to their end |
//! | `setup` | takes a node from its start until it can serve |
//! | `disk` | the folders of a node, and how they are damaged |
//! | `layer` | what a node from an image writes outside its volumes |
//! | `traced_fault` | the faults of its clock and its syncs, which its tracer carries out |
//! | `leaders` | probes which node leads when |

pub mod disk;
pub mod instance;
pub mod layer;
pub mod leaders;
pub mod setup;
pub mod traced_fault;

use super::host::Host;
use super::host::log::RESTARTED;
use super::host::protocol::{End, Exit, ScriptResult, Trace};
use super::network::Network;
use super::sandbox::layout;
use super::threads::Lock;
use super::virtual_time::orders::Order;
use crate::os::guard::remove_folder;
use aftermath_core::cluster::Role;
use disk::Disk;
use instance::{Instance, Life};
use nix::sched::{CloneFlags, unshare};
use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};
use traced_fault::TracedFault;

/// A server may take this long to exit after an error of its disk.
const EXITS_WITHIN: Duration = Duration::from_secs(10);

/// A node that has failed so often in a row is taken to fail for good.
pub const FAILURES_MAX: u32 = 5;

/// A node that backs off waits for this fraction of the time for which it has kept failing, which is
/// the most that backing off adds to a downtime.
const BACKOFF_DIVISOR: u32 = 10;

pub struct Node {
    pub host: Host,
    pub role: Role,
    pub disk: Lock<Disk>,
    network: Arc<Network>,
    state: Lock<State>,
}

#[derive(Default)]
struct State {
    /// Its network and IPC namespaces; `None` while the power is off.
    namespaces: Option<[File; 2]>,
    instance: Option<Arc<Instance>>,
    /// The number of faults that keep it down.
    holds: u32,
    is_fenced: bool,
    /// When its supervisor starts it again.
    restart_at: Option<Instant>,
    /// How often in a row it has exited with an error, each time soon after its start.
    failures: u32,
    /// Whether a node that keeps failing is restarted ever later.
    backs_off: bool,
    /// The number of long faults that are on anywhere, during which those delays double.
    long_faults: u32,
    lives: Vec<Arc<Life>>,
    /// Set if a fault needs the tracer.
    trace: Option<Trace>,
    /// The faults of its clock and its syncs that are on, by number.
    traced_faults: BTreeMap<usize, TracedFault>,
    /// The faults that give it a good reason to exit.
    reasons_to_exit: Vec<usize>,
    /// A healed fault because of which the present instance may still exit, and until when if
    /// there is a limit.
    late_reason: Option<(usize, Option<Instant>)>,
    /// The CPU time of earlier instances, ns.
    cpu_ns: u64,
}

impl State {
    fn running(&self) -> Option<&Arc<Instance>> {
        self.instance.as_ref().filter(|instance| instance.end().is_none())
    }

    /// Tells the tracer which faults are on. A later instance gets the same orders at its start.
    fn retrace(&mut self) {
        let Some(trace) = &mut self.trace else { return };
        *trace = traced_fault::combine(*trace, self.traced_faults.values().copied());
        if let Some(instance) = &self.instance {
            instance.retrace(*trace);
        }
    }

    /// Counts the end of the present instance, and returns the least delay of the next start.
    fn count_end(&mut self, end: &End) -> Duration {
        let Some(last) = self.lives.last() else { return Duration::ZERO };
        let ended = last.until.get().copied().unwrap_or(last.from);
        self.failures = match end {
            End::Start(Exit::SUCCESS) => 0,
            _ if ended - last.from >= Node::STABLE_AFTER => 1,
            _ => self.failures + 1,
        };
        let first_failure = self.lives.iter().nth_back((self.failures as usize).saturating_sub(1));
        match first_failure.and_then(|life| life.until.get()) {
            Some(since) if self.long_faults > 0 => ended - *since,
            Some(since) if self.backs_off => (ended - *since) / BACKOFF_DIVISOR,
            _ => Duration::ZERO,
        }
    }

    /// Returns whether the node was running.
    fn kill(&mut self) -> bool {
        let was_running = self.running().is_some();
        self.restart_at = None;
        if let Some(instance) = self.instance.take() {
            self.cpu_ns += instance.cpu_ns();
            instance.kill();
        }
        was_running
    }
}

impl Node {
    /// A node that has run for this long has started well, however it ends.
    pub const STABLE_AFTER: Duration = Duration::from_secs(60);

    pub fn new(
        host: Host,
        role: Role,
        network: Arc<Network>,
        disk: Disk,
        trace: Option<Trace>,
    ) -> io::Result<Node> {
        let state = Lock::new(State { trace, ..State::default() });
        let node = Node { host, role, disk: Lock::new(disk), network, state };
        node.state.lock().namespaces = Some(node.power_on()?);
        Ok(node)
    }

    fn power_on(&self) -> io::Result<[File; 2]> {
        let new_ipc = || {
            unshare(CloneFlags::CLONE_NEWIPC)?;
            File::open("/proc/thread-self/ns/ipc")
        };
        // A namespace belongs to a thread, so this one stays where it is.
        let ipc = std::thread::scope(|scope| scope.spawn(new_ipc).join().expect("no panic"))?;
        let memory = layout::outside(&layout::memory(self.name()));
        remove_folder(memory.as_ref())?;
        Ok([self.network.plug(self.host.number, self.host.address)?, ipc])
    }

    pub fn name(&self) -> &str {
        self.host.name()
    }

    pub fn ready_within(&self) -> Duration {
        Duration::from_nanos(self.role.ready_within_ns)
    }

    /// Its processes, unless it is down.
    pub fn running(&self) -> Option<Arc<Instance>> {
        self.state.lock().running().cloned()
    }

    /// Whether it is running, or its supervisor will restart it.
    pub fn is_expected_up(&self) -> bool {
        let state = self.state.lock();
        state.instance.is_some() || state.restart_at.is_some()
    }

    /// One for each of its starts.
    pub fn lives(&self) -> Vec<Arc<Life>> {
        self.state.lock().lives.clone()
    }

    /// How often in a row it has exited with an error soon after its start; 0 once it runs stably.
    pub fn failures_in_a_row(&self) -> u32 {
        let state = self.state.lock();
        let is_stable =
            |instance: &Arc<Instance>| instance.life.from.elapsed() >= Node::STABLE_AFTER;
        if state.failures == 0 || state.running().is_some_and(is_stable) {
            0
        } else {
            state.failures
        }
    }

    /// From now on restarts it ever later if it keeps failing. A restart in each second of a long
    /// wait would cost minutes of CPU time.
    pub fn back_off(&self) {
        self.state.lock().backs_off = true;
    }

    /// The same, but forgets its failures so far.
    pub fn back_off_from_now(&self) {
        self.state.lock().failures = 0;
        self.back_off();
    }

    /// Doubles the delay of each further restart, as Docker and Kubernetes do. A program may fail at every
    /// start for as long as its database is away.
    pub fn begin_long_fault(&self) {
        self.state.lock().long_faults += 1;
    }

    /// Ends that. The next restart comes after the usual delay, so that backing off adds no downtime.
    pub fn end_long_fault(&self) {
        let mut state = self.state.lock();
        state.long_faults -= 1;
        state.failures = 0;
        let usual = Instant::now() + Duration::from_nanos(self.role.restart_ns.unwrap_or(0));
        state.restart_at = state.restart_at.map(|due| due.min(usual));
    }

    /// The time until its supervisor should start it again; `None` if no restart is to come.
    pub fn time_to_restart(&self) -> Option<Duration> {
        let state = self.state.lock();
        let due = state.restart_at.filter(|_| state.holds == 0 && !state.is_fenced)?;
        Some(due.duration_since(Instant::now()))
    }

    /// Whether a fault keeps it down.
    pub fn is_held(&self) -> bool {
        self.state.lock().holds > 0
    }

    pub fn cpu_ns(&self) -> u64 {
        let state = self.state.lock();
        state.cpu_ns + state.running().map_or(0, |instance| instance.cpu_ns())
    }

    pub fn start(&self) -> io::Result<()> {
        self.start_locked(&mut self.state.lock())
    }

    fn start_locked(&self, state: &mut State) -> io::Result<()> {
        let namespaces = state.namespaces.take().map_or_else(|| self.power_on(), Ok)?;
        if !state.lives.is_empty() {
            self.host.log.note(RESTARTED);
        }
        let instance = Instance::start(&self.host, &namespaces, state.trace)?;
        state.late_reason = None;
        state.lives.push(Arc::clone(&instance.life));
        state.instance = Some(instance);
        state.namespaces = Some(namespaces);
        state.restart_at = None;
        Ok(())
    }

    /// Starts a fault of the node's clock or syncs. The fault lasts across restarts.
    pub fn add_traced_fault(&self, number: usize, fault: TracedFault) {
        let mut state = self.state.lock();
        state.traced_faults.insert(number, fault);
        state.retrace();
    }

    /// Heals a fault of the node's clock or syncs.
    pub fn remove_traced_fault(&self, number: usize) {
        let mut state = self.state.lock();
        state.traced_faults.remove(&number);
        state.retrace();
    }

    /// The faults under which any crash is a harsh loss of power.
    pub fn tearing_faults(&self) -> Vec<usize> {
        let state = self.state.lock();
        let tears = state.traced_faults.iter().filter(|(_, fault)| **fault == TracedFault::Tear);
        tears.map(|(number, _)| *number).collect()
    }

    /// The number of syncs that faults have delayed since the run began.
    pub fn delayed_syncs(&self) -> u64 {
        if self.host.config.is_simulated {
            return Order::DelayedSyncs(self.host.number).give();
        }
        self.lives().iter().map(|life| life.delayed_syncs.load(Ordering::SeqCst)).sum()
    }

    /// The number of syncs that faults have failed since the run began.
    pub fn failed_syncs(&self) -> u64 {
        if self.host.config.is_simulated {
            return Order::FailedSyncs(self.host.number).give();
        }
        self.lives().iter().map(|life| life.failed_syncs.load(Ordering::SeqCst)).sum()
    }

    /// From now on an exit counts as an effect of this fault, and not as a failure.
    pub fn add_reason_to_exit(&self, fault: usize) {
        self.state.lock().reasons_to_exit.push(fault);
    }

    /// Ends that. If it has exited or is about to, it is started again, as an operator would do.
    pub fn revive(&self, fault: usize) -> io::Result<()> {
        let mut state = self.state.lock();
        state.reasons_to_exit.retain(|other| *other != fault);
        if state.late_reason.is_none_or(|(_, until)| until.is_some()) {
            state.late_reason = Some((fault, Some(Instant::now() + EXITS_WITHIN)));
        }
        let is_idle = state.instance.is_none() && state.holds == 0 && !state.is_fenced;
        if is_idle { self.start_locked(&mut state) } else { Ok(()) }
    }

    /// Lets the next exit of the present instance count as an effect of this fault, and starts the
    /// node again then. It may notice only with a much later request that a connection is broken.
    pub fn restart_after_exit(&self, fault: usize) {
        self.state.lock().late_reason = Some((fault, None));
    }

    /// Keeps it from being restarted until [`Node::release`]. Returns its processes.
    pub fn hold(&self) -> Option<Arc<Instance>> {
        let mut state = self.state.lock();
        state.holds += 1;
        state.running().cloned()
    }

    /// Ends one hold, and restarts the node after the last.
    pub fn release(&self) -> io::Result<()> {
        let mut state = self.state.lock();
        state.holds -= 1;
        if state.holds > 0 || state.is_fenced { Ok(()) } else { self.start_locked(&mut state) }
    }

    /// Kills its processes, whose peers get resets. Returns whether it was running.
    pub fn kill(&self) -> bool {
        self.state.lock().kill()
    }

    /// Lets no further packet leave. [`Node::power_off`] must follow.
    pub fn unplug(&self) {
        self.network.unplug(self.host.number);
    }

    /// Kills it without a packet leaving. Its connections and floating addresses go with its
    /// network namespace. Returns whether it was running.
    pub fn power_off(&self) -> bool {
        let mut state = self.state.lock();
        self.unplug();
        state.namespaces = None;
        state.kill()
    }

    /// Powers it off for the rest of the run. Returns whether it was not fenced before.
    pub fn fence(&self) -> bool {
        let was_fenced = std::mem::replace(&mut self.state.lock().is_fenced, true);
        self.power_off();
        !was_fenced
    }

    /// Restarts it if that is due. If it has just exited, returns how, and the number of the fault
    /// that caused that.
    pub fn supervise(&self) -> io::Result<Option<(End, Option<usize>)>> {
        let mut state = self.state.lock();
        if state.holds > 0 || state.is_fenced {
            return Ok(None);
        }
        if state.restart_at.is_some_and(|due| due <= Instant::now()) {
            self.start_locked(&mut state)?;
        }
        let late =
            state.late_reason.filter(|(_, until)| until.is_none_or(|until| Instant::now() < until));
        let reason = state.reasons_to_exit.last().copied().or(late.map(|(fault, _)| fault));
        let end = (state.instance.as_ref())
            .and_then(|last| Some((last.end()?.clone(), last.ended_by().or(reason))));
        if let Some((end, _)) = &end {
            state.instance = None;
            let backoff = state.count_end(end);
            let delay = self.role.restart_ns.or(late.map(|_| 0)).map(Duration::from_nanos);
            let ended = state.lives.last().and_then(|life| life.until.get().copied());
            let from = ended.filter(|_| state.backs_off);
            state.restart_at =
                delay.map(|delay| from.unwrap_or_else(Instant::now) + delay.max(backoff));
        }
        Ok(end)
    }

    /// Runs its readiness probe once.
    ///
    /// # Errors
    /// Returns the probe's result if the node is not ready; `None` if it could not be asked.
    pub fn check_ready(&self) -> Result<(), Option<ScriptResult>> {
        let instance = self.running().filter(|instance| instance.has_started()).ok_or(None)?;
        match self.role.ready.as_ref().map(|ready| instance.probe(ready)) {
            Some(result) if result.exit != Exit::SUCCESS => Err(Some(result)),
            _ => Ok(()),
        }
    }
}

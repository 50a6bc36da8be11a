//! A node over a whole run. Faults take it down and release it; it runs while none holds it.

use super::host::Host;
use super::instance::Instance;
use super::layout;
use super::network::Network;
use super::protocol::{End, Exit, ScriptResult};
use super::sync::Lock;
use crate::os::guard::remove_folder;
use aftermath_core::cluster::Role;
use std::fs::File;
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

pub struct Node {
    pub host: Host,
    pub role: Role,
    network: Arc<Network>,
    state: Lock<State>,
}

#[derive(Default)]
struct State {
    /// Its network namespace; `None` while the power is off.
    namespace: Option<File>,
    instance: Option<Arc<Instance>>,
    /// The number of faults that keep it down.
    holds: u32,
    is_fenced: bool,
    /// When its supervisor starts it again.
    restart_at: Option<Instant>,
    starts: u32,
    /// The CPU time of earlier instances, ns.
    cpu_ns: u64,
}

impl State {
    fn running(&self) -> Option<&Arc<Instance>> {
        self.instance.as_ref().filter(|instance| instance.end().is_none())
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
    pub fn new(host: Host, role: Role, network: Arc<Network>) -> io::Result<Node> {
        let namespace = Some(network.plug(host.number, host.address)?);
        Ok(Node { host, role, network, state: Lock::new(State { namespace, ..State::default() }) })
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

    pub fn was_restarted(&self) -> bool {
        self.state.lock().starts > 1
    }

    pub fn cpu_ns(&self) -> u64 {
        let state = self.state.lock();
        state.cpu_ns + state.running().map_or(0, |instance| instance.cpu_ns())
    }

    pub fn start(&self) -> io::Result<()> {
        self.start_locked(&mut self.state.lock())
    }

    fn start_locked(&self, state: &mut State) -> io::Result<()> {
        let namespace = match state.namespace.take() {
            Some(namespace) => namespace,
            None => self.network.plug(self.host.number, self.host.address)?,
        };
        if state.starts > 0 {
            self.host.log.note("restarted");
        }
        state.instance = Some(Instance::start(&self.host, &namespace)?);
        (state.namespace, state.restart_at) = (Some(namespace), None);
        state.starts += 1;
        Ok(())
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

    /// Kills it without a packet leaving. Its connections and floating addresses go with its
    /// network namespace. Returns whether it was running.
    pub fn power_off(&self) -> bool {
        let mut state = self.state.lock();
        self.network.unplug(self.host.number);
        state.namespace = None;
        state.kill()
    }

    /// Powers it off for the rest of the run. Returns whether it was not fenced before.
    pub fn fence(&self) -> bool {
        let was_fenced = std::mem::replace(&mut self.state.lock().is_fenced, true);
        self.power_off();
        !was_fenced
    }

    /// Empties its disk. Returns whether there were any files.
    pub fn wipe(&self) -> io::Result<bool> {
        let folder = layout::outside(self.name());
        let had_files = std::fs::read_dir(&folder).is_ok_and(|mut files| files.next().is_some());
        remove_folder(folder.as_ref())?;
        remove_folder(layout::outside(&layout::private(self.name())).as_ref())?;
        std::fs::create_dir(folder)?;
        Ok(had_files)
    }

    /// Restarts it if that is due. If it has just exited, returns how, and the number of the fault
    /// whose command caused that.
    pub fn supervise(&self) -> io::Result<Option<(End, Option<usize>)>> {
        let mut state = self.state.lock();
        if state.holds > 0 || state.is_fenced {
            return Ok(None);
        }
        if state.restart_at.is_some_and(|due| due <= Instant::now()) {
            self.start_locked(&mut state)?;
        }
        let end =
            state.instance.as_ref().and_then(|last| Some((last.end()?.clone(), last.ended_by())));
        if end.is_some() {
            state.instance = None;
            let delay = self.role.restart_ns.map(Duration::from_nanos);
            state.restart_at = delay.map(|delay| Instant::now() + delay);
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

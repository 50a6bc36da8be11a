//! Handles processes that return or panic.
//!
//! Exiting is a valid reaction to a fault, so the host is started again, as a supervisor would do.
//! An exit without a fault is a failure of the service. So is that of a host that a fault hit and
//! that was restarted after healing. Other hosts may depend on it, and get time for it to start.

use super::World;
use super::fault::Fault;
use super::machine::Role;
use crate::exit;
use aftermath_core::hosts::{Exit, HostEnd, RunResult};
use aftermath_core::workload::Event;
use aftermath_units::MILLISECOND;

const RESTART_DELAY_MS: u64 = 100;
/// Restarts of a host after a fault elsewhere. The delay doubles each time, so they span 51 s.
const DEPENDENT_RESTARTS: u32 = 9;

impl World<'_> {
    /// `main` of a host has ended, and with it the process.
    pub(super) fn end_process(&mut self, host: usize, exit: Exit, why: String) {
        let now = self.time();
        let role = &self.machines[host].role;
        let last_fault = self.faults.iter().rposition(|fault| fault.started().is_some());
        let after_fault = last_fault.is_some();
        if self.faults.iter().any(|fault| fault.keeps_down(host)) {
            // It has shut down after SIGTERM, and restarts when that fault heals.
            self.record_end(host, exit, why);
        } else if *role == Role::Node {
            // An earlier fault on this host does not make it responsible for one elsewhere.
            let elsewhere = |fault: &Fault| fault.started().is_some() && !fault.has_hit(host);
            let is_dependent = self.faults.iter().any(elsewhere) && !self.drain.is_late();
            let machine = &mut self.machines[host];
            if machine.hit_by.is_some() {
                machine.restart_at = Some(self.now + RESTART_DELAY_MS);
            } else if is_dependent && exit.is_deliberate() && machine.exits < DEPENDENT_RESTARTS {
                machine.restart_at = Some(self.now + (RESTART_DELAY_MS << machine.exits));
                machine.hit_by = last_fault;
                machine.exits += 1;
            }
            if machine.restart_at.is_some() {
                let at_ns = self.now * MILLISECOND;
                let node = self.names[host].clone();
                self.restarts.push(Event { at_ns, node, what: format!("{why} and was restarted") });
            }
            self.record_end(host, exit, why);
        } else if *role == Role::Source {
            self.log.lock().client_exited(&format!("the client {why}"));
        } else if *role == Role::Sink && after_fault && exit.is_deliberate() {
            self.sink_exit = (!self.looks_ahead()).then(|| self.end_of(host, exit, why));
        } else if exit != Exit::Success {
            // Nothing restarts a sink or a client, and its panic may be an assertion of the test.
            self.machines[host].hit_by = None;
            self.record_end(host, exit, why);
        }
        let process = self.machines[host].process().cloned();
        self.machines[host].stop(now);
        self.note_late_exit(host, process.map_or(self.now, |process| process.now_ms()));
        self.end_grace_periods(host);
        self.leaders.end(host);
    }

    /// Records that a process or one of its tasks has ended.
    pub(super) fn record_end(&mut self, host: usize, exit: Exit, why: String) {
        let name = &self.names[host];
        let machine = &self.machines[host];
        if self.looks_ahead() {
            return;
        }
        if let Some(fault) = machine.hit_by {
            self.faults[fault].did(format!("later, `{name}` {why}"));
        } else {
            self.ended.push(self.end_of(host, exit, why));
        }
    }

    fn end_of(&self, host: usize, exit: Exit, why: String) -> HostEnd {
        HostEnd { at: self.now * MILLISECOND, host: self.names[host].clone(), exit, why }
    }

    /// Notes the hosts that a fault has hit, in case one of them exits the whole run.
    pub(super) fn note_excused(&self) {
        if self.faults.iter().any(|fault| fault.started().is_some()) {
            let hit = self.machines.iter().filter(|machine| machine.hit_by.is_some());
            exit::note_excused(&hit.map(|machine| &*machine.name).collect::<Vec<_>>());
        }
    }

    /// Call it once the result is complete, since it runs the destructors of crashed processes.
    /// `unserved_ns` is the time of the last request, if that has failed.
    pub(super) fn check_kept_locks(&self, unserved_ns: Option<u64>) -> Result<(), String> {
        let unserved = unserved_ns.map(std::time::Duration::from_nanos);
        self.machines.iter().try_for_each(|machine| machine.check_kept_locks(self.time(), unserved))
    }

    /// Starts the hosts that are due. Only a fault that is still on excuses a new process.
    pub(super) fn restart_hosts(&mut self) {
        for host in 0..self.machines.len() {
            let machine = &mut self.machines[host];
            if machine.restart_at.take_if(|at| *at <= self.now).is_some() {
                machine.hit_by = self.faults.iter().rposition(Fault::is_on);
                self.start(host);
            }
        }
    }

    /// Why the run cannot be judged, if its sink gave up after a fault and may have missed outputs.
    pub(super) fn unobserved(&self, seen: &RunResult) -> Option<String> {
        let HostEnd { at, host: sink, exit, why } = self.sink_exit.as_ref()?;
        let with_output = seen.inputs_with_output();
        let inputs = (0..).zip(&self.plan.inputs);
        let mut missing = inputs.filter(|(id, _)| seen.accepted(*id) && !with_output.contains(id));
        // A sink that returns after the last input has made its final read.
        let gave_up = if *exit == Exit::Success {
            missing.any(|(_, input)| input.due > *at)
        } else {
            *at < seen.length_ns || missing.next().is_some()
        };
        let has_failure = seen.ended.iter().any(|end| end.at < seen.length_ns);
        let ms = at / MILLISECOND;
        (gave_up && !has_failure).then(|| {
            format!("the sink `{sink}` {why} at {ms} ms and saw no later output; let it reconnect")
        })
    }
}

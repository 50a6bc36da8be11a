//! Handles processes that return or panic.
//!
//! Exiting is a valid reaction to a fault, so a host that a fault has hit is started again, as a
//! supervisor would do. An exit without a fault, or of a process that was started after all faults
//! had healed, is a failure of the service.

use super::World;
use super::fault::Fault;
use aftermath_harness::hosts::{CLIENT_EXITED, HostEnd, OUTSIDE};
use aftermath_systems::protocol::MILLISECOND;

const RESTART_DELAY_MS: u64 = 100;

impl World<'_> {
    /// `main` of a host has ended, and with it the process.
    pub(super) fn end_process(&mut self, host: usize, why: String) {
        let (now, client) = (self.time(), self.machines.len() - OUTSIDE);
        let after_fault = self.faults.iter().any(|fault| fault.started().is_some());
        if host < client {
            if self.machines[host].hit_by.is_some() && !self.is_idle_exit(&why) {
                self.machines[host].restart_at = Some(self.now + RESTART_DELAY_MS);
            }
            self.record_end(host, why);
        } else if host == client {
            self.log.lock().refuse_rest(&format!("{CLIENT_EXITED}{why}"));
        } else if after_fault && why.starts_with("returned Err") && !self.drain.is_late() {
            self.unobserved = Some(format!(
                "the sink `{}` {why} at {} ms and saw no later output; let it reconnect",
                self.names[host], self.now
            ));
        } else if why != "returned" {
            // Nothing restarts a sink, and its panic may be an assertion of the test.
            self.machines[host].hit_by = None;
            self.record_end(host, why);
        }
        self.machines[host].stop(now);
    }

    /// Records that a process or one of its tasks has ended.
    pub(super) fn record_end(&mut self, host: usize, why: String) {
        let (name, machine) = (&self.names[host], &self.machines[host]);
        if self.is_idle_exit(&why) {
            return;
        }
        if let Some(fault) = machine.hit_by {
            self.faults[fault].did(format!("later, `{name}` {why}"));
        } else if machine.is_restarted || !self.drain.is_late() {
            self.ended.push(HostEnd { at: self.now * MILLISECOND, host: name.clone(), why });
        }
    }

    /// Whether a process shuts down cleanly because the test is over.
    fn is_idle_exit(&self, why: &str) -> bool {
        self.drain.is_late() && why == "returned"
    }

    /// Starts a host again. Only a fault that is still on excuses an exit of the new process.
    pub(super) fn restart(&mut self, host: usize) {
        let machine = &mut self.machines[host];
        machine.hit_by = self.faults.iter().rposition(Fault::is_on);
        (machine.restart_at, machine.is_restarted) = (None, true);
        self.start(host);
    }

    pub(super) fn restart_exited_hosts(&mut self) {
        for host in 0..self.machines.len() {
            if self.machines[host].restart_at.is_some_and(|at| at <= self.now) {
                self.restart(host);
            }
        }
    }
}

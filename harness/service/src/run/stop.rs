//! `process-stop`: SIGTERM, and SIGKILL after the grace period.
//!
//! The fault cannot heal before the process has ended, and the host stays down until it heals.

use super::fault::Fault;
use super::{World, ms};
use aftermath_core::faults::Effect;
use aftermath_interpose::globals::{Statics, isolate};
use aftermath_interpose::signals::Disposition;
use aftermath_units::Nanos;

const SENT_SIGKILL: &str = "sent SIGKILL after the grace period";

/// Gives each process its own signal listeners if a fault needs that. It reads the symbol table of
/// the program, which other runs are spared.
pub(super) fn prepare(faults: &[Fault]) {
    if faults.iter().any(|fault| matches!(fault.effect, Effect::Terminate { .. })) {
        isolate(Statics::Signals);
    }
}

impl World<'_> {
    pub(super) fn send_sigterm(&mut self, number: usize, host: usize, grace_ns: Nanos) {
        let now = self.time();
        let machine = &mut self.machines[host];
        let fault = &mut self.faults[number];
        match machine.terminate(now) {
            Some(Disposition::Handled) => {
                fault.did("sent SIGTERM");
                fault.kill_at = Some(self.now + ms(grace_ns));
                return;
            }
            Some(Disposition::Default) => fault.did("sent SIGTERM, for which it had no handler"),
            Some(Disposition::Unknown) => {
                self.undecided = Some(format!(
                    "SIGTERM cannot be sent to `{}` alone, because the test program has no symbol \
                     table; build it without `strip`, or await `Host::terminated`",
                    machine.name
                ));
            }
            None => {}
        }
        self.crash(number, host);
    }

    /// Kills the process that this fault is stopping, if its grace period is over.
    pub(super) fn enforce_grace_period(&mut self, number: usize) {
        let fault = &mut self.faults[number];
        if let Some(host) = fault.host().filter(|_| fault.kill_at.is_some_and(|at| at <= self.now))
        {
            fault.did(SENT_SIGKILL);
            self.crash(number, host);
        }
    }

    /// Records the SIGKILL of a process whose exit lasted until this ms of its local time.
    pub(super) fn note_late_exit(&mut self, host: usize, until: u64) {
        for fault in self.faults.iter_mut().filter(|fault| fault.host() == Some(host)) {
            if fault.kill_at.is_some_and(|at| self.now < at && at <= until) {
                fault.did(SENT_SIGKILL);
            }
        }
    }

    /// The process of this host has ended, so no SIGKILL has to follow.
    pub(super) fn end_grace_periods(&mut self, host: usize) {
        for fault in self.faults.iter_mut().filter(|fault| fault.host() == Some(host)) {
            fault.kill_at = None;
        }
    }
}

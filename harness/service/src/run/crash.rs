//! Crashes, which can fall in the middle of a turn.
//!
//! Before each ms, every host learns when or at which point it crashes next. Its process dies when
//! it gets there, and the world injects the fault when it has caught up. A crash at a mark is
//! announced by the log, when the mark is set.

use super::World;
use super::targets::Targets;
use aftermath_core::faults::{Effect, Left};

/// A timed crash of a host that is named by its role, such as the leader, is announced this early.
const ROLE_LEAD_MS: u64 = 50;

impl World<'_> {
    pub(super) fn announce_crashes(&mut self) {
        if self.faults.is_empty() {
            return;
        }
        self.machines.iter().for_each(|machine| machine.state.expect_no_crash());
        self.log.lock().mark_crashes.clear();
        self.arm_disk_faults();
        if self.looks_ahead() {
            return;
        }
        // The start of the previous fault, if it is certain.
        let mut before = None;
        for (number, fault) in self.faults.iter_mut().enumerate() {
            let start = fault.expected_start(before).filter(|_| self.starts_faults);
            if let (Some(host), Some(at)) = (fault.host(), fault.expected_kill(start)) {
                self.machines[host].state.expect_crash_at(at);
            }
            if self.starts_faults && fault.is_waiting_crash() {
                let machines = &self.machines;
                let leaders = &self.leaders;
                let log = &mut *self.log.lock();
                let targets = Targets { machines, marks: &log.marks, leaders };
                log.mark_crashes.extend(fault.mark_crash(number, &targets));
                let target = fault.host().or_else(|| {
                    start.filter(|start| *start <= self.now + ROLE_LEAD_MS)?;
                    fault.aim(&targets)
                });
                match (target.map(|host| &self.machines[host].state), fault.point(), start) {
                    (Some(host), Some((kind, nth)), _) => host.expect_crash_after(kind, nth),
                    (Some(host), None, Some(start)) => host.expect_crash_at(start),
                    _ => {}
                }
                fault.announced = target;
            }
            before = start.filter(|_| fault.has_target());
        }
    }

    /// Injects the crashes at the points that hosts have passed in this ms, and commits the others
    /// to the hosts that have already died of them.
    pub(super) fn crash_dead_processes(&mut self) {
        for crash in self.log.lock().mark_crashes.iter().filter(|crash| crash.left == 0) {
            let name = crash.target.as_ref().map(|target| &*target.name);
            self.faults[crash.fault].announced =
                self.names.iter().position(|host| Some(&**host) == name);
        }
        for number in 0..self.faults.len() {
            let Some(host) = self.faults[number].announced.take() else { continue };
            if self.faults[number].point().is_some() {
                self.begin_if_due(number);
            } else if self.machines[host].process().is_some_and(|process| process.is_dead()) {
                self.faults[number].commit(host);
            }
        }
    }

    /// Kills the process of a host for this fault. Unless the fault is a crash that destroys more,
    /// the operating system goes on.
    pub(super) fn crash(&mut self, number: usize, host: usize) {
        self.end_grace_periods(host);
        // The process sent them before it died.
        for packet in self.machines[host].state.take_held() {
            self.transmit(host, packet);
        }
        let now = self.time();
        let fault = &mut self.faults[number];
        let (closes_connections, leaves, wire_dies) = match fault.effect {
            Effect::Crash { closes_connections, leaves, wire_dies } => {
                (closes_connections, leaves, wire_dies)
            }
            _ => (true, Left::Written, false),
        };
        let machine = &mut self.machines[host];
        if machine.runs() {
            fault.did("stopped a running process");
        }
        machine.kill(now);
        self.leaders.end(host);
        if !closes_connections {
            machine.silent = true;
            machine.kernel.lose_power();
        }
        if wire_dies {
            self.wire.lose_from(host);
        }
        match leaves {
            Left::Written => machine.disk.kill(),
            Left::Synced | Left::SizeOrData | Left::Chosen => {
                let lost = machine.disk.lose_power_with(leaves == Left::SizeOrData);
                fault.had("files and folders with writes that were not fsynced", lost);
            }
            Left::Nothing => machine.lose(),
        }
    }
}

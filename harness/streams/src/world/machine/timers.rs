//! Timers of the process, and its heartbeats.
//!
//! The machine sends heartbeats by itself once the strategy has registered the receivers. A process
//! that is busy or loads its state goes on sending them: otherwise every long recovery would make
//! its peers suspect it, and so cause the next recovery.

use super::agenda::{Agenda, Work, WorkClass};
use super::process::Phase;
use super::{Body, Machine, Origin};
use crate::plan::RunPlan;
use aftermath_systems::context::next_on_grid;
use aftermath_systems::protocol::{Link, Nanos, NodeId, Term, TimerId};
use std::rc::Rc;

#[derive(Clone, Debug, Default)]
pub(super) struct Timers {
    /// Each timer with the number of its latest setting. A list, because a process has a handful.
    set: Vec<(TimerId, u64)>,
    /// Settings so far, over all incarnations.
    settings: u64,
    heartbeat_receivers: Vec<NodeId>,
    heartbeat_term: Term,
    /// Counts registrations, so that heartbeats of an earlier one stop.
    registration: u64,
    /// The instant of the latest registration, ns.
    registered_at: Nanos,
}

/// A machine that sends the same heartbeats from the start of a run to its end.
pub(in crate::world) struct HeartbeatSender {
    pub node: NodeId,
    pub receivers: Vec<NodeId>,
    term: Term,
}

impl HeartbeatSender {
    /// A machine that has done nothing but send these heartbeats until `end`. They are in its outbox.
    pub fn run_alone(&self, plan: &Rc<RunPlan>, end: Nanos) -> Machine {
        let mut machine = Machine::unlimited(plan, self.node);
        machine.agenda = Agenda::default();
        machine.process.phase = Phase::Up;
        machine.register_heartbeats(0, self.receivers.clone(), self.term);
        machine.run_until(end);
        machine
    }
}

impl Timers {
    /// Sets a timer, or sets it anew. Returns the number of this setting.
    fn set(&mut self, id: TimerId) -> u64 {
        self.settings += 1;
        match self.set.iter_mut().find(|(set, _)| *set == id) {
            Some((_, latest)) => *latest = self.settings,
            None => self.set.push((id, self.settings)),
        }
        self.settings
    }

    /// Whether a timer rings: not if it was set anew since, or the process that set it has ended.
    pub fn ring(&mut self, id: TimerId, setting: u64) -> bool {
        let found = self.set.iter().position(|timer| *timer == (id, setting));
        found.map(|index| self.set.swap_remove(index)).is_some()
    }

    pub fn clear(&mut self) {
        self.set.clear();
    }

    pub fn stop_heartbeats(&mut self) {
        self.heartbeat_receivers.clear();
        self.registration += 1;
    }
}

impl Machine {
    pub(super) fn set_timer(&mut self, id: TimerId, at: Nanos) {
        let setting = self.timers.set(id);
        self.schedule(at, WorkClass::Timer, Work::RingTimer(id, setting));
    }

    pub(super) fn register_heartbeats(&mut self, now: Nanos, to: Vec<NodeId>, term: Term) {
        self.timers.heartbeat_receivers = to;
        self.timers.heartbeat_term = term;
        self.timers.registration += 1;
        self.timers.registered_at = now;
        self.schedule_heartbeats(now);
    }

    /// The heartbeats of this machine, unless it has restarted or changed them since its start.
    pub(in crate::world) fn heartbeat_sender(&self) -> Option<HeartbeatSender> {
        let is_unchanged = self.process.incarnation == 1
            && self.log.activations.is_empty()
            && self.timers.registered_at == 0;
        is_unchanged.then(|| HeartbeatSender {
            node: self.id,
            receivers: self.timers.heartbeat_receivers.clone(),
            term: self.timers.heartbeat_term,
        })
    }

    fn schedule_heartbeats(&mut self, now: Nanos) {
        if self.timers.heartbeat_receivers.is_empty() {
            return;
        }
        let every = self.plan.systems.settings.heartbeat_every;
        let at = next_on_grid(now, every, self.plan.systems.node(self.id).heartbeat_phase);
        // Not bound to an incarnation: a process that restarts itself keeps its registration.
        let work = Work::SendHeartbeats { registration: self.timers.registration };
        self.schedule_for_any(at, WorkClass::Timer, work);
    }

    pub(super) fn send_heartbeats(&mut self, now: Nanos, registration: u64) {
        if self.process.phase == Phase::Down || registration != self.timers.registration {
            return;
        }
        let link = Link::Heartbeat { term: self.timers.heartbeat_term };
        let (cause, bytes) = self.link_cost(&link);
        let origin = Origin { lineage: self.process.lineage, ..Origin::default() };
        for index in 0..self.timers.heartbeat_receivers.len() {
            let to = self.timers.heartbeat_receivers[index];
            self.count_traffic(cause, 1, bytes, false);
            self.send(now, to, Body::Link(link.clone()), bytes, origin);
        }
        // Heartbeats pile up at a paused receiver, and are no events of their sender.
        if self.gauge.is_due_after(self.timers.heartbeat_receivers.len()) {
            self.has_room(now, 0);
        }
        self.schedule_heartbeats(now);
    }
}

//! Faults that hit this machine, and faults that wait for it.
//!
//! A fault may wait until a machine reaches a protocol point, or a place between two effects of one
//! handler. If the fault targets this machine, it begins right there. A fault of another machine or
//! of links is the world's to begin, a tick later.

use super::agenda::{Work, WorkClass};
use super::process::Phase;
use super::{FaultHit, FaultReached, HandlerId, Machine, WorldRequest};
use crate::plan::Awaited;
use crate::world::narrator::narrate;
use aftermath_core::faults::Effect;
use aftermath_systems::protocol::Nanos;

/// Faults by their numbers in the schedule. Those of storage are in the machine's `Storage`, those
/// of links in its `Connections`.
#[derive(Clone, Debug, Default)]
pub(super) struct ActiveFaults {
    /// The process stands still while a pause lasts.
    pub pauses: Vec<usize>,
    /// Until when the process reads no messages of replicas and coordinators, ns.
    pub late_until: Nanos,
    /// Faults that slow services down, and how many times as long these take.
    pub slow: Vec<(usize, u64)>,
    waiting: Vec<WaitingFault>,
}

#[derive(Clone, Debug)]
struct WaitingFault {
    fault: usize,
    awaited: Awaited,
    /// How often this machine has reached the protocol point.
    reached: u64,
    /// Whether the fault targets this machine.
    is_target: bool,
}

impl ActiveFaults {
    /// Whether any fault waits for this machine.
    pub fn wait(&self) -> bool {
        !self.waiting.is_empty()
    }
}

impl Machine {
    /// Lets a fault begin on this machine at `at`.
    pub fn schedule_fault(&mut self, at: Nanos, fault: usize) {
        self.schedule_for_any(at, WorkClass::Fault, Work::BeginFault { fault });
    }

    pub(super) fn begin_fault(&mut self, now: Nanos, fault: usize) {
        let planned = &self.plan.faults[fault];
        let effect = planned.effect;
        let healed = planned.for_ns.map(|length| now + length);
        narrate!(
            INFO,
            now,
            "{}: {} injected",
            self.name(),
            aftermath_core::faults::of(planned.kind).name
        );
        let parked = self.process.parked.iter();
        let parked = parked.filter(|parked| matches!(parked.work, Work::Receive(_))).count() as u64;
        self.log.hits.push(FaultHit {
            fault,
            at: now,
            healed,
            already_down: self.is_down(),
            was_primary: self.is_primary() || self.is_activating(),
            queued: self.service.items() + parked,
            unsaved: self.storage.is_saving(now),
            items_leave_until: self.connections.items_leave_until(&self.plan, self.id),
            unsent: self.connections.has_unsent_items(now),
            ..FaultHit::default()
        });
        match effect {
            Effect::Crash { .. } => return self.crash(now, effect, healed),
            Effect::Pause { .. } if !self.is_down() => self.faults.pauses.push(fault),
            Effect::SlowServices { times } => self.faults.slow.push((fault, times)),
            Effect::Storage(_) => self.storage.faults.push(fault),
            Effect::Pause { .. } | Effect::Link(_) => {}
            Effect::Terminate { .. }
            | Effect::Command
            | Effect::Preempt { .. }
            | Effect::Clock(_)
            | Effect::Cluster(_) => {
                unreachable!("the reader rejects these faults for strategies")
            }
        }
        if let Some(at) = healed {
            self.schedule_for_any(at, WorkClass::Fault, Work::EndFault { fault });
        }
    }

    /// Records that the pauses in progress delay this work.
    pub(super) fn note_paused(&mut self, work: &Work) {
        for fault in &self.faults.pauses {
            let hit = self.log.hit(*fault);
            match work {
                Work::Receive(frame) => hit.waited += u64::from(!frame.body.is_heartbeat()),
                Work::Load(_) | Work::Start(_) => hit.delayed_start = true,
                _ => hit.delayed_work = true,
            }
        }
    }

    /// A fault that did not kill is over. After the last pause the process goes on with its parked
    /// work, in the old order.
    pub(super) fn end_fault(&mut self, now: Nanos, fault: usize) {
        narrate!(INFO, now, "{}: fault ended", self.name());
        let was_paused = !self.faults.pauses.is_empty();
        match self.plan.faults[fault].effect {
            Effect::Pause { .. } => self.faults.pauses.retain(|pause| *pause != fault),
            Effect::SlowServices { .. } => self.faults.slow.retain(|(slow, _)| *slow != fault),
            Effect::Storage(_) => self.storage.faults.retain(|other| *other != fault),
            // A crash ends with a boot, and a fault on links at a time that the plan knows.
            Effect::Crash { .. } | Effect::Link(_) => {}
            Effect::Terminate { .. }
            | Effect::Command
            | Effect::Preempt { .. }
            | Effect::Clock(_)
            | Effect::Cluster(_) => {
                unreachable!("the reader rejects these faults for strategies")
            }
        }
        if was_paused && !self.faults.pauses.is_empty() {
            // The work that the ended pause has parked now waits for the others.
            let frames = self.process.parked.iter().filter(
                |parked| matches!(&parked.work, Work::Receive(frame) if !frame.body.is_heartbeat()),
            );
            let frames = frames.count() as u64;
            for pause in &self.faults.pauses {
                let hit = self.log.hit(*pause);
                hit.waited = hit.waited.max(frames);
            }
        } else if was_paused {
            if let Effect::Pause { reads_late_ns: late @ 1.. } = self.plan.faults[fault].effect {
                self.faults.late_until = now + late;
                self.schedule(now + late, WorkClass::Receive, Work::ReadAll);
            }
            self.unpark();
            // A pause that began within a handler kept the next service from starting.
            self.serve_queue(now);
        }
    }

    /// The run heals all faults at `at`.
    pub fn heal(&mut self, at: Nanos) {
        self.boot_at(at);
        let mut ending = Vec::new();
        for hit in self.log.hits.iter_mut().filter(|hit| hit.healed.is_none()) {
            if !self.plan.faults[hit.fault].kind.kills() {
                hit.healed = Some(at);
                ending.push(hit.fault);
            }
        }
        for fault in ending {
            self.schedule_for_any(at, WorkClass::Fault, Work::EndFault { fault });
        }
    }

    /// Lets a fault wait for this machine.
    pub fn await_fault(&mut self, fault: usize, awaited: Awaited, is_target: bool) {
        self.faults.waiting.push(WaitingFault { fault, awaited, reached: 0, is_target });
    }

    /// Says anew whether a fault that waits for this machine also targets it.
    pub fn set_target(&mut self, fault: usize, is_target: bool) {
        let waiting = self.faults.waiting.iter_mut().filter(|waiting| waiting.fault == fault);
        waiting.for_each(|waiting| waiting.is_target = is_target);
    }

    /// The fault has begun, or the run has healed everything.
    pub fn stop_awaiting(&mut self, fault: usize) {
        self.faults.waiting.retain(|waiting| waiting.fault != fault);
    }

    /// A fault on links that waited for a machine holds for frames that leave from `start` on.
    pub fn begin_link_fault(&mut self, fault: usize, start: Nanos) {
        self.log.begun.insert(fault, start);
        self.connections.begun_faults.extend(self.plan.link_fault(fault, start));
        for peer in self.plan.severed(fault, self.id) {
            let at = start + self.plan.latency_ns(peer, self.id);
            self.schedule_for_any(at, WorkClass::Fault, Work::NoticeReset { peer });
        }
    }

    /// The machine is about to carry out this effect of a handler. After the last effect, `effect`
    /// is their number.
    pub(super) fn reach_effect(&mut self, now: Nanos, by: HandlerId, effect: usize) {
        let incarnation = by.incarnation;
        let handler = by.number;
        let effect = effect as u64;
        let place = Awaited::Address { incarnation, handler, effect };
        self.begin_waiting(now, |waiting| waiting.awaited == place);
    }

    /// The strategy has marked a protocol point.
    pub(super) fn reach_point(&mut self, now: Nanos, mark: &'static str) {
        self.begin_waiting(now, |waiting| {
            let Awaited::Point { name, nth } = &waiting.awaited else { return false };
            waiting.reached += u64::from(name == mark);
            name == mark && waiting.reached == *nth
        });
    }

    /// Begins the faults that wait for a place reached now, each once, and tells the world.
    fn begin_waiting(&mut self, now: Nanos, is_reached: impl FnMut(&mut WaitingFault) -> bool) {
        let reached: Vec<_> = self.faults.waiting.extract_if(.., is_reached).collect();
        for WaitingFault { fault, is_target: begun, .. } in reached {
            let reached = FaultReached { fault, node: self.id, at: now, begun };
            self.requests.push(WorldRequest::FaultReached(reached));
            if begun {
                self.begin_fault(now, fault);
            }
        }
    }

    /// How well this machine suits a fault that targets the leader; the smallest number is best.
    /// The leader comes first, then a replica that takes over.
    pub fn distance_from_lead(&self) -> u8 {
        match self.process.phase {
            Phase::Down => 4,
            _ if self.is_primary() && self.faults.pauses.is_empty() => 0,
            Phase::Activating => 1,
            // It has restored its state, or asks its peers for their roles.
            Phase::Up if self.process.node.as_ref().is_some_and(|node| !node.settled()) => 2,
            _ => 3,
        }
    }
}

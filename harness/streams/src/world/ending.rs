//! How a run ends.
//!
//! When the sources are done and every fault with a length is over, the run heals all other faults.
//! It has *drained* when no output can follow any more. It is *stuck* when nothing moves for
//! `drain_within`: no output, service, transmission, save or load. A bound on the whole time would
//! have to know bandwidths, fan-out and queues, so there is only a generous one, for strategies
//! that move in circles for ever. Replicas that depose each other end the run even before the
//! stream is over: their restarts fill the log, and the judge reads each of them.

use super::Machines;
use super::machine::{Exceeded, Machine};
use crate::plan::Mutation;
use aftermath_systems::plan::OperatorRole;
use aftermath_systems::protocol::Nanos;
use std::collections::BTreeSet;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Ended {
    Drained,
    Stuck,
    /// A node handled event after event without time passing.
    Livelock,
    /// A machine restarted again and again, as replicas do that depose each other for ever.
    Restarts,
    /// A node panicked.
    Panicked,
    /// The run has outgrown one of its limits.
    Limit(Exceeded),
}

impl Ended {
    /// How the run must end because this machine has panicked or would go on for ever.
    #[inline]
    pub(super) fn by(machine: &Machine) -> Option<Ended> {
        if machine.log.panic.is_some() {
            return Some(Ended::Panicked);
        }
        if let Some(limit) = machine.log.exceeded {
            return Some(Ended::Limit(limit));
        }
        let restarts = machine.restarts_for_ever().then_some(Ended::Restarts);
        if machine.livelocked() { Some(Ended::Livelock) } else { restarts }
    }
}

/// A run that never stands still may take so many times `drain_within` to drain.
const PATIENCE: u64 = 20;

#[derive(Clone, Default)]
pub struct Ending {
    /// When the run heals all faults, ns; `None`: not decided yet.
    healed_at: Option<Nanos>,
    /// When to look again whether anything moves, ns.
    stuck_at: Nanos,
    /// Instants at which the run may heal or end although no machine has work, ns.
    deadlines: BTreeSet<Nanos>,
    /// The limit that a census has found exceeded.
    exceeded: Option<Exceeded>,
}

impl Ending {
    pub fn next_deadline(&self) -> Option<Nanos> {
        self.deadlines.first().copied()
    }

    pub fn add_deadlines(&mut self, deadlines: [Nanos; 2]) {
        self.deadlines.extend(deadlines);
    }

    pub fn is_healed(&self) -> bool {
        self.healed_at.is_some()
    }
}

impl Machines {
    pub(super) fn set_deadlines(&mut self) {
        let ends = [self.plan.systems.workload.end_at, self.must_heal_by()];
        self.ending.deadlines = self.faults_over().chain(ends).collect();
    }

    pub(super) fn take_census(&mut self, tick_end: Nanos) {
        self.ending.exceeded = self.ending.exceeded.or(self.census(tick_end));
    }

    /// Whether the run is over at this tick end, and how. Heals all faults when it is time.
    pub fn ended(&mut self, tick_end: Nanos) -> Option<Ended> {
        let circling = self.list.iter().find_map(Ended::by);
        self.ended_unless(circling, tick_end)
    }

    /// The same if the caller knows whether a machine ends the run.
    pub(super) fn ended_unless(
        &mut self,
        circling: Option<Ended>,
        tick_end: Nanos,
    ) -> Option<Ended> {
        while self.ending.next_deadline().is_some_and(|deadline| deadline <= tick_end) {
            self.ending.deadlines.pop_first();
        }
        if circling.is_some() {
            return circling;
        }
        if let Some(limit) = self.ending.exceeded {
            return Some(Ended::Limit(limit));
        }
        if tick_end < self.plan.systems.workload.end_at {
            return None;
        }
        let Some(healed_at) = self.ending.healed_at else {
            self.heal(tick_end);
            // A source that never finishes must not keep the run going.
            let late = tick_end >= self.must_heal_by();
            return (late && !self.ending.is_healed()).then_some(Ended::Stuck);
        };
        if tick_end >= healed_at && self.drained() {
            return Some(Ended::Drained);
        }
        if tick_end < self.ending.stuck_at {
            return None;
        }
        let bound = self.plan.drain_within_ns;
        let stuck_at = self.last_movement(tick_end).saturating_add(bound);
        let patience_ends = healed_at.saturating_add(bound.saturating_mul(PATIENCE));
        if stuck_at <= tick_end || tick_end >= patience_ends {
            return Some(Ended::Stuck);
        }
        self.ending.stuck_at = stuck_at;
        self.ending.deadlines.insert(stuck_at);
        None
    }

    /// Now if a machine serves, transmits, saves or loads; otherwise the instant of the last
    /// output or returned credit.
    fn last_movement(&self, tick_end: Nanos) -> Nanos {
        if self.list.iter().any(|machine| machine.is_busy(tick_end)) {
            return tick_end;
        }
        let outputs = self.list.iter().filter_map(|machine| machine.log.deliveries.last());
        let credits = self.list.iter().map(|machine| machine.log.flow.credited_at);
        outputs.map(|delivery| delivery.at).chain(credits).max().unwrap_or(0)
    }

    /// Whether no output can follow any more, from any machine or any frame on the wire.
    fn drained(&self) -> bool {
        let frames = self.list.iter().map(Machine::relevant_frames);
        let (sent, done) = frames.fold((0, 0), |(a, b), (sent, done)| (a + sent, b + done));
        sent == done && self.list.iter().all(Machine::settled)
    }

    /// Heals all faults a tick later, once the sources are done and the faults with a length over.
    fn heal(&mut self, tick_end: Nanos) {
        let is_source = |machine: &&Machine| {
            matches!(self.plan.systems.operator_of(machine.id).role, OperatorRole::Source)
        };
        if !self.list.iter().filter(is_source).all(Machine::source_done)
            || self.faults_over().any(|over| over > tick_end)
        {
            return;
        }
        self.cancel_waiting_faults();
        self.has_new_work = true;
        let at = tick_end + self.plan.tick_ns;
        self.list.iter_mut().for_each(|machine| machine.heal(at));
        self.ending.healed_at = Some(at);
        self.ending.stuck_at = at.saturating_add(self.plan.drain_within_ns);
        self.ending.add_deadlines([at, self.ending.stuck_at]);
    }

    /// The run must have begun to heal by this instant, ns.
    pub(super) fn must_heal_by(&self) -> Nanos {
        let over = self.faults_over().max().unwrap_or(0);
        over.max(self.plan.systems.workload.end_at).saturating_add(self.plan.drain_within_ns)
    }

    /// Whether the run ends within a tick, because it breaks that rule on purpose.
    pub(super) fn stops_early(&self, now: Nanos) -> bool {
        self.plan.breaks(Mutation::StopsAtDrained)
            && self.ending.healed_at.is_some_and(|healed_at| now >= healed_at)
            && self.drained()
    }
}

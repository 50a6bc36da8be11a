//! The event world: a loop that runs the machines tick by tick and skips idle ticks. Frames go
//! straight into the receiver's agenda.

use super::due::Due;
use super::{Ended, Finished, Machines};
use crate::plan::{Awaited, RunPlan};
use crate::world::machine::{BoxedFrame, Machine, MachineLog, Passages};
use aftermath_systems::protocol::{Nanos, NodeId};
use std::rc::Rc;

/// A run in the event world. A clone is a fork of the run: the two share nothing but the plan.
#[derive(Clone)]
pub struct EventWorld {
    machines: Machines,
    now: Nanos,
    due: Due,
    /// The machines that have run in this tick.
    ran: Vec<usize>,
    /// The frames that one machine has sent, while they are delivered.
    carried: Vec<BoxedFrame>,
}

impl EventWorld {
    pub fn new(plan: &Rc<RunPlan>, traced: bool) -> EventWorld {
        let machines = Machines::new(plan, traced);
        let due = Due::new(machines.list.len());
        let mut world = EventWorld { machines, now: 0, due, ran: Vec::new(), carried: Vec::new() };
        world.find_new_work();
        world
    }

    /// Lets every machine keep the messages that reach it.
    #[must_use]
    pub fn with_passages(mut self) -> EventWorld {
        let logs = self.machines.list.iter_mut().map(|machine| &mut machine.log);
        logs.for_each(|log| log.passages = Some(Passages::default()));
        self
    }

    /// Runs the next tick that cannot be skipped. Returns how the run ended, if it did.
    pub fn step(&mut self) -> Option<Ended> {
        self.now = self.next_tick_end();
        self.ran.clear();
        let (mut from, mut circling) = (0, None);
        while let Some(index) = self.due.next(from, self.now) {
            from = index + 1;
            let machine = &mut self.machines.list[index];
            machine.run_until(self.now);
            circling = circling.or_else(|| Ended::by(machine));
            self.due.set(index, machine.next_due());
            self.ran.push(index);
            std::mem::swap(&mut machine.outbox, &mut self.carried);
            for frame in self.carried.drain(..) {
                let to = frame.to.index();
                self.due.add(to, frame.due);
                self.machines.list[to].deliver(frame);
            }
            if self.machines.plan.mutation.is_some() {
                self.machines.break_rules(self.now);
                if self.machines.stops_early(self.now) {
                    return Some(Ended::Drained);
                }
                self.find_new_work();
            }
        }
        self.machines.cross_after(&self.ran, self.now);
        let ended = self.machines.ended_unless(circling, self.now);
        self.find_new_work();
        ended
    }

    /// Looks when each machine has work, if one may have got some other than frames.
    fn find_new_work(&mut self) {
        if std::mem::take(&mut self.machines.has_new_work) {
            for (index, machine) in self.machines.list.iter().enumerate() {
                self.due.set(index, machine.next_due());
            }
        }
    }

    pub fn finish(mut self) -> Finished {
        loop {
            if let Some(ended) = self.step() {
                return Finished { ended, at: self.now, machines: self.machines.list };
            }
        }
    }

    /// The end of the next tick that cannot be skipped, ns.
    pub fn next_tick_end(&self) -> Nanos {
        self.machines.next_tick_end(self.due.first()).max(self.now)
    }

    /// Lets a fault of the schedule that waits for no machine yet wait at `node`, its target.
    /// Returns false if the run has healed all faults already, since no fault begins after that.
    pub fn arm(&mut self, fault: usize, node: NodeId, awaited: Awaited) -> bool {
        self.machines.arm(fault, node, awaited)
    }

    pub fn logs_mut(&mut self) -> impl Iterator<Item = &mut MachineLog> {
        self.machines.list.iter_mut().map(|machine| &mut machine.log)
    }

    /// The end of the last tick, ns.
    pub fn now(&self) -> Nanos {
        self.now
    }

    pub fn machines(&self) -> &[Machine] {
        &self.machines.list
    }

    pub fn into_machines(self) -> Vec<Machine> {
        self.machines.list
    }
}

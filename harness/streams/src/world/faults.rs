//! Gives the faults of the schedule to machines.
//!
//! A fault with an instant is given to its machine in the tick before. Only between two ticks are
//! the states of several machines known for one instant, so a fault that targets the leader looks
//! it up then.
//!
//! A fault at a protocol point waits at all machines that may reach the point, and begins once.
//! Within a tick no machine can know that another one has reached the point too. So the world names
//! one target between ticks: only that machine begins the fault at once. Otherwise the first
//! machine that reached the point counts, and the fault begins a tick later.
//!
//! Faults on links need no machine to begin, see [`crate::plan::LinkFault`].

use super::Machines;
use super::machine::FaultReached;
use crate::plan::{Awaited, PlannedFault, PlannedPlace, Trigger};
use aftermath_systems::protocol::{InstanceId, Nanos, NodeId};
use std::collections::BTreeMap;
use std::rc::Rc;

/// Faults by their numbers in the schedule.
#[derive(Clone, Default)]
pub struct FaultSchedule {
    /// The first fault that no machine has been given yet.
    next: usize,
    /// Faults that wait for a protocol point or an effect.
    waiting: Vec<usize>,
    /// The faults that have waited and begun, with their start, ns.
    begun: BTreeMap<usize, Nanos>,
}

impl Machines {
    /// The next fault that has an instant.
    pub(super) fn next_fault(&self) -> Option<&PlannedFault> {
        self.plan.faults.get(self.faults.next).filter(|fault| fault.trigger.is_none())
    }

    /// Whether a fault begins in the tick after `tick_end`.
    pub(super) fn is_fault_near(&self, tick_end: Nanos) -> bool {
        self.next_fault().is_some_and(|fault| fault.at <= tick_end + self.plan.tick_ns)
    }

    /// Gives the faults of the next tick to their machines.
    pub(super) fn assign_faults(&mut self, tick_end: Nanos) {
        while self.is_fault_near(tick_end) {
            let number = self.faults.next;
            let fault = &self.plan.faults[number];
            if let PlannedPlace::Node { instance, replica } = fault.place {
                let at = fault.at;
                let node = self.target(instance, replica);
                self.list[node.index()].schedule_fault(at, number);
            }
            self.faults.next += 1;
        }
    }

    /// The machine that a fault targets: the replica that it names, or the leader.
    fn target(&self, instance: InstanceId, replica: Option<u16>) -> NodeId {
        let replicas = &self.plan.systems.instance(instance).replicas;
        let machine = |node: &&NodeId| &self.list[node.index()];
        match replica {
            Some(replica) => replicas[usize::from(replica)],
            None => *replicas
                .iter()
                .find(|node| machine(node).is_primary())
                .or_else(|| replicas.iter().find(|node| machine(node).is_activating()))
                .or_else(|| replicas.iter().find(|node| !machine(node).is_down()))
                .unwrap_or(&replicas[0]),
        }
    }

    /// Lets the faults of the plan that have no instant wait at their machines. A fault without
    /// machines is left to [`Machines::arm`].
    pub(super) fn await_planned_faults(&mut self) {
        let plan = Rc::clone(&self.plan);
        for (number, fault) in plan.faults.iter().enumerate() {
            let Some(Trigger { nodes, awaited, .. }) = &fault.trigger else { continue };
            if !nodes.is_empty() {
                self.faults.waiting.push(number);
            }
            for node in nodes {
                // `choose_targets` names the target where the fault names the leader.
                let is_target = match fault.place {
                    PlannedPlace::Node { instance, replica: replica @ Some(_) } => {
                        self.target(instance, replica) == *node
                    }
                    _ => false,
                };
                self.list[node.index()].await_fault(number, awaited.clone(), is_target);
            }
        }
        self.choose_targets();
    }

    /// Lets a fault without machines wait at a machine: its target, or an end of its links. Returns
    /// false if the run has healed all faults already, since no fault begins after that.
    pub(super) fn arm(&mut self, fault: usize, node: NodeId, awaited: Awaited) -> bool {
        let waits = !self.ending.is_healed();
        if waits {
            self.faults.waiting.push(fault);
            let is_target = matches!(self.plan.faults[fault].place, PlannedPlace::Node { .. });
            self.list[node.index()].log.armed.push((fault, awaited.clone()));
            self.list[node.index()].await_fault(fault, awaited, is_target);
        }
        waits
    }

    /// Names one target for each waiting fault that targets a leader. If two replicas lead, only
    /// one of them is hit.
    pub(super) fn choose_targets(&mut self) {
        for index in 0..self.faults.waiting.len() {
            let fault = self.faults.waiting[index];
            let PlannedPlace::Node { instance, replica: None } = self.plan.faults[fault].place
            else {
                continue;
            };
            let replicas = &self.plan.systems.instance(instance).replicas;
            let distance = |node: &&NodeId| self.list[node.index()].distance_from_lead();
            let target = replicas.iter().min_by_key(distance).copied();
            for node in replicas {
                self.list[node.index()].set_target(fault, target == Some(*node));
            }
        }
    }

    /// Begins the faults that wait for a point reached in this tick, unless they have begun
    /// already.
    pub(super) fn begin_reached_faults(&mut self, reached: &[FaultReached], tick: Nanos) {
        for fault in self.faults.waiting.clone() {
            let reached = reached.iter().filter(|reached| reached.fault == fault);
            let Some(first) = reached.min_by_key(|r| (!r.begun, r.at, r.node)) else { continue };
            let start = if first.begun { first.at } else { first.at + tick };
            match self.plan.faults[fault].place {
                PlannedPlace::Node { .. } if first.begun => {}
                PlannedPlace::Node { instance, replica } => {
                    let node = self.target(instance, replica);
                    self.list[node.index()].schedule_fault(start, fault);
                }
                PlannedPlace::Links { .. } => {
                    self.list.iter_mut().for_each(|machine| machine.begin_link_fault(fault, start));
                }
            }
            self.stop_awaiting(fault);
            self.faults.waiting.retain(|other| *other != fault);
            self.faults.begun.insert(fault, start);
            self.ending.add_deadlines([self.plan.over_from(fault, start), self.must_heal_by()]);
        }
    }

    fn stop_awaiting(&mut self, fault: usize) {
        self.list.iter_mut().for_each(|machine| machine.stop_awaiting(fault));
    }

    /// The run heals all faults: those that still wait never begin.
    pub(super) fn cancel_waiting_faults(&mut self) {
        for fault in std::mem::take(&mut self.faults.waiting) {
            self.stop_awaiting(fault);
        }
    }

    /// The ends of all faults that have a known start, ns.
    pub(super) fn faults_over(&self) -> impl Iterator<Item = Nanos> {
        let planned = self.plan.faults.iter().filter(|fault| fault.trigger.is_none());
        let begun = self.faults.begun.iter().map(|(fault, at)| self.plan.over_from(*fault, *at));
        planned.map(PlannedFault::over_at).chain(begun)
    }
}

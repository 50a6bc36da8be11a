//! Runs a plan: the machines, and everything between them.
//!
//! Two worlds run the same machines and must leave the same record, to the last event. The event
//! world ([`EventWorld`]) is a loop of our own that skips idle time; the turmoil world
//! ([`TurmoilWorld`]) is a second scheduler that we did not write. A world only carries frames.
//! All other rules between machines are here and in the files beside, shared by both worlds:
//! `faults` gives faults to machines, `store` is the shared store, `ending` ends the run, and
//! `census` holds it to its limits.
//!
//! **Nothing between two machines is faster than a tick.** So the order in which a world runs the
//! machines of one tick cannot matter. Requests that concern other machines wait until the tick is
//! over ([`Machines::cross`]); no machine reaches into another.

pub mod agreement;
mod allocator;
mod census;
mod due;
mod ending;
mod events;
mod faults;
pub mod machine;
pub mod narrator;
pub(crate) mod provenance;
mod reader;
pub(crate) mod rephasing;
pub mod run;
mod store;
pub mod trace;
mod turmoil;

pub use self::turmoil::TurmoilWorld;
pub use ending::Ended;
pub use events::EventWorld;

use crate::plan::{Mutation, RunPlan};
use aftermath_systems::protocol::{Nanos, NodeId};
use ending::Ending;
use faults::FaultSchedule;
use machine::{LostFrames, Machine, WorldRequest};
use std::rc::Rc;
use store::SharedStore;

/// The most machines that run on turmoil. The time of a tick grows with the cube of their number.
pub const HOSTS_MAX: usize = 20;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum World {
    Events,
    Turmoil,
}

/// The machines at the end of a run.
pub struct Finished {
    pub ended: Ended,
    /// The end of the last tick, ns.
    pub at: Nanos,
    pub machines: Vec<Machine>,
}

/// Runs a plan to its end. A traced run keeps every event in full.
///
/// # Panics
/// When the plan has more machines than the world can carry ([`HOSTS_MAX`]).
pub fn run(world: World, plan: &Rc<RunPlan>, traced: bool) -> Finished {
    match world {
        World::Events => EventWorld::new(plan, traced).finish(),
        World::Turmoil => TurmoilWorld::new(plan, traced).finish(),
    }
}

/// The machines of a run with everything between them, except frames under way.
#[derive(Clone)]
pub struct Machines {
    plan: Rc<RunPlan>,
    pub list: Vec<Machine>,
    store: SharedStore,
    faults: FaultSchedule,
    ending: Ending,
    /// Whether a machine may have got work, other than frames, since the event world last looked.
    /// The event world runs only machines that have work, so each method here that gives a machine
    /// work must set this.
    has_new_work: bool,
}

impl Machines {
    pub fn new(plan: &Rc<RunPlan>, traced: bool) -> Machines {
        allocator::keep_freed_memory();
        let nodes = (0..plan.systems.nodes.len()).map(|index| NodeId(index as u16));
        let mut machines = Machines {
            plan: Rc::clone(plan),
            list: nodes.map(|id| Machine::new(plan, id, traced)).collect(),
            store: SharedStore::default(),
            faults: FaultSchedule::default(),
            ending: Ending::default(),
            has_new_work: true,
        };
        machines.set_deadlines();
        machines.await_planned_faults();
        machines.take_census(0);
        machines
    }

    /// The end of the next tick that cannot be skipped, if the first work of a machine is at `due`:
    /// a tick with work, a deadline, or the tick before a fault, in which its target is chosen.
    fn next_tick_end(&self, due: Option<Nanos>) -> Nanos {
        let tick = self.plan.tick_ns;
        let due = due.into_iter().chain(self.ending.next_deadline()).min();
        let end = due.unwrap_or(Nanos::MAX - tick).div_ceil(tick) * tick;
        match self.next_fault() {
            Some(fault) => end.min((fault.at.div_ceil(tick) - 1) * tick),
            None => end,
        }
    }

    /// Carries out the requests of all machines, after they have run until `tick_end`. Every
    /// consequence lies in a later tick.
    pub fn cross(&mut self, tick_end: Nanos) {
        self.has_new_work = true;
        let tick = if self.plan.breaks(Mutation::ActsAtOnce) { 0 } else { self.plan.tick_ns };
        let mut deleted = Vec::new();
        let mut reached = Vec::new();
        let mut leases = Vec::new();
        let mut has_grown = false;
        let mut is_observed = false;
        for index in 0..self.list.len() {
            for request in std::mem::take(&mut self.list[index].requests) {
                match request {
                    WorldRequest::LoseInFlight { from, at } => self.lose_in_flight(from, at, tick),
                    WorldRequest::LoseUnsent { from, at } => {
                        let unsent_at = Some(at);
                        self.lose(LostFrames { from, sent_until: at, due_from: 0, unsent_at });
                    }
                    WorldRequest::LoseWrites { from, sink, at } => {
                        let unsent_at = Some(at);
                        let frames = LostFrames { from, sent_until: at, due_from: 0, unsent_at };
                        self.list[sink.index()].lose(frames);
                    }
                    WorldRequest::StoreSave { at, key, blob, lost_by } => {
                        self.store.save(at, key, blob, lost_by);
                    }
                    WorldRequest::ReadSave(read) => self.store.read(read),
                    WorldRequest::DeleteSaves { slot, number } => deleted.push((slot, number)),
                    WorldRequest::FaultReached(fault) => reached.push(fault),
                    WorldRequest::Lease(request) => leases.push(request),
                    WorldRequest::Census => has_grown = true,
                    WorldRequest::CountObserved => is_observed = true,
                }
            }
        }
        for answer in self.store.answer() {
            self.list[answer.read.node.index()].load_from_shared(answer, tick);
        }
        leases.sort_unstable();
        for request in leases {
            let answer = self.store.lease(&request);
            self.list[request.node.index()].hear_store(request, answer, tick);
        }
        // Last, because reads of this tick were sent before the deletion could be known.
        for (slot, number) in deleted {
            self.store.delete(slot, number);
        }
        if has_grown {
            self.take_census(tick_end);
        }
        if is_observed {
            self.count_observed(tick_end);
        }
        self.begin_reached_faults(&reached, tick);
        self.assign_faults(tick_end);
        self.choose_targets();
    }

    /// The same for a caller that knows whether there are requests: most ticks have none.
    #[inline]
    fn cross_if_needed(&mut self, has_requests: bool, tick_end: Nanos) {
        if has_requests || self.is_fault_near(tick_end) {
            self.cross(tick_end);
        } else {
            self.choose_targets();
        }
    }

    /// Lets every machine record its samples up to the end of a tick that all have run.
    fn sample_until(&mut self, tick_end: Nanos) {
        self.list.iter_mut().for_each(|machine| machine.sample_until(tick_end));
    }

    fn lose(&mut self, frames: LostFrames) {
        self.list.iter_mut().for_each(|machine| machine.lose(frames));
    }

    /// A machine was lost with its frames on the wire. Only frames that are due a tick later or
    /// more can still be stopped.
    fn lose_in_flight(&mut self, from: NodeId, at: Nanos, tick: Nanos) {
        self.lose(LostFrames { from, sent_until: at, due_from: at + tick, unsent_at: None });
    }

    /// For tests: breaks the rule that requests wait for the end of the tick, if the plan has such
    /// a [`Mutation`].
    fn break_rules(&mut self, tick_end: Nanos) {
        if self.plan.breaks(Mutation::ActsAtOnce) {
            self.cross(tick_end);
        }
        if self.plan.breaks(Mutation::WireCutAtOnce) {
            let requests: Vec<_> = self.list.iter().flat_map(|m| m.requests.clone()).collect();
            for request in requests {
                if let WorldRequest::LoseInFlight { from, at } = request {
                    self.lose_in_flight(from, at, 0);
                }
            }
        }
    }
}

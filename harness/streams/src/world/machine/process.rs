//! The process of a machine: it starts, takes over, dies and comes back.
//!
//! A restart is an act of the world, not of the strategy. The world drops the strategy's state
//! machine and builds a new one, so a strategy cannot keep anything in memory by mistake. Each new
//! process is one *incarnation* later, and work that was scheduled for the old one is void.

use super::agenda::{ANY_INCARNATION, ScheduledWork, StartState, Work, WorkClass};
use super::{
    Body, Exceeded, FaultHit, Frame, LeaseRequest, Machine, Misread, Origin, SharedRead,
    StoreAnswer, WorldRequest,
};
use crate::plan::{Mutation, transfer};
use crate::world::narrator::narrate;
use aftermath_core::faults::{Effect, Left};
use aftermath_systems::context::Cx;
use aftermath_systems::node::Node;
use aftermath_systems::operator::TooManyOutputs;
use aftermath_systems::protocol::{Cause, Event, Nanos, NodeId, RestartFrom, Stored};
use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Phase {
    Up,
    /// Streams are redirected to this replica. It keeps its memory; arriving frames are parked.
    Activating,
    /// The process has no memory yet; arriving frames are parked.
    Loading,
    Down,
}

pub(super) struct Process {
    /// The strategy's state machine; `None` while the process is down or loading.
    pub node: Option<Box<dyn Node>>,
    pub phase: Phase,
    /// The restart that the strategy has asked for, until the process has started.
    restore: Option<RestartFrom>,
    /// Counts the processes on this machine, from 1.
    pub incarnation: u32,
    /// Whether the process is dead and the operating system refuses connections to it.
    pub refuses: bool,
    /// While down: when the machine boots, ns; `None`: when the run heals all faults.
    down_until: Option<Nanos>,
    /// The instant of the latest activation or restart, ns; see [`Origin::lineage`].
    pub lineage: Nanos,
    /// Work that waits until the process can take it.
    pub parked: Vec<ScheduledWork>,
    /// The items of the dataflow among it. Each sample reads the number.
    pub parked_items: u64,
    /// The most parked work that a process has found at its start.
    backlog: usize,
    /// How many processes have found more of it than any before them.
    pub backlogs_grown: u32,
}

impl Default for Process {
    fn default() -> Self {
        let phase = Phase::Loading;
        let parked = Vec::new();
        Process {
            node: None,
            phase,
            restore: None,
            incarnation: 1,
            refuses: false,
            down_until: None,
            lineage: 0,
            parked,
            parked_items: 0,
            backlog: 0,
            backlogs_grown: 0,
        }
    }
}

impl Clone for Process {
    fn clone(&self) -> Self {
        Process {
            node: self.node.as_ref().map(|node| node.fork()),
            parked: self.parked.clone(),
            ..*self
        }
    }
}

impl Machine {
    /// Whether this replica leads its instance.
    pub fn is_primary(&self) -> bool {
        let node = self.process.node.as_ref();
        self.process.phase != Phase::Down && node.is_some_and(|node| node.is_primary())
    }

    pub fn is_activating(&self) -> bool {
        self.process.phase == Phase::Activating
    }

    pub fn is_down(&self) -> bool {
        self.process.phase == Phase::Down
    }

    pub fn incarnation(&self) -> u32 {
        self.process.incarnation
    }

    /// Whether the process is up and no pause makes any work wait.
    #[inline]
    pub(super) fn takes_frames(&self) -> bool {
        self.process.phase == Phase::Up
            && self.faults.pauses.is_empty()
            && self.faults.late_until <= self.clock
    }

    /// Whether work must wait until the process is loaded, activated or no longer paused.
    pub(super) fn must_wait(&self, work: &Work) -> bool {
        let is_process_work = !matches!(work, Work::BeginFault { .. } | Work::EndFault { .. });
        if !self.faults.pauses.is_empty() && is_process_work {
            return true;
        }
        let frame = match work {
            Work::Receive(frame) | Work::ReceiveAgain(frame) => Some(frame),
            _ => None,
        };
        let is_frame = frame.is_some();
        if self.clock < self.faults.late_until
            && frame.is_some_and(|frame| !self.plan.systems.sends_items(frame.from, self.id))
        {
            return true;
        }
        match self.process.phase {
            Phase::Loading => is_frame,
            Phase::Activating => {
                is_frame || matches!(work, Work::NoticeReset { .. } | Work::RingTimer(..))
            }
            Phase::Up | Phase::Down => false,
        }
    }

    /// Puts parked work back into the agenda. It keeps its keys, and so its old order.
    pub(super) fn unpark(&mut self) {
        self.process.parked_items = 0;
        let parked = std::mem::take(&mut self.process.parked);
        parked.into_iter().for_each(|work| self.agenda.insert(work));
    }

    pub(super) fn start(&mut self, now: Nanos, StartState { stored, from }: StartState) {
        match catch_unwind(AssertUnwindSafe(|| self.plan.process(self.id))) {
            Ok(node) => self.process.node = Some(node),
            Err(panic) => return self.note_panic(now, &*panic),
        }
        self.process.phase = Phase::Up;
        self.process.restore = None;
        let incarnation = self.process.incarnation;
        if incarnation > 1 {
            narrate!(INFO, now, "{}: restarted from {from:?}", self.name());
            self.process.lineage = now;
            self.log.activations.push(now);
        }
        let origin = Origin { lineage: self.process.lineage, ..Origin::default() };
        self.repeat_credits(now);
        self.process.backlogs_grown += u32::from(self.process.parked.len() > self.process.backlog);
        self.process.backlog = self.process.backlog.max(self.process.parked.len());
        self.handle(now, Event::Started { incarnation, stored, from }, origin);
        self.redeliver_old_messages(now);
        self.unpark();
    }

    /// Drops a node that has panicked. The run ends with this tick.
    #[cold]
    pub(super) fn note_panic(&mut self, now: Nanos, panic: &(dyn Any + Send)) {
        if let Some(outputs) = panic.downcast_ref::<TooManyOutputs>() {
            return self.exceed(Exceeded::Outputs(self.id, *outputs));
        }
        let formatted = panic.downcast_ref::<String>().map(String::as_str);
        let message = formatted.or(panic.downcast_ref::<&str>().copied()).unwrap_or("no message");
        self.log.panic = Some((now, message.to_string()));
        self.process.node = None;
    }

    pub(super) fn activate(&mut self, now: Nanos) {
        narrate!(INFO, now, "{}: activated", self.name());
        self.process.phase = Phase::Up;
        self.process.lineage = now;
        self.log.activations.push(now);
        self.handle(now, Event::Activated, Origin { lineage: now, ..Origin::default() });
        self.unpark();
        // A service that ended during the activation did not start the next one.
        self.serve_queue(now);
    }

    /// The strategy restarts its own process. The process loses its memory and keeps its
    /// heartbeats: otherwise a long restart would cause the next suspicion. A pause goes on as
    /// well.
    pub(super) fn restart(&mut self, now: Nanos, from: RestartFrom) {
        self.end_incarnation(now);
        self.process.phase = Phase::Loading;
        self.process.restore = Some(from);
        if let Some(stored) = self.storage.local_copy(from) {
            return self.load(now, Box::new(StartState { stored, from }));
        }
        let stored = match from {
            RestartFrom::Nothing => Stored::default(),
            RestartFrom::Local => self.read_disk(now),
            RestartFrom::Shared { .. } | RestartFrom::SharedSlots { .. } => {
                let node = self.id;
                let incarnation = self.process.incarnation;
                let read = SharedRead { node, incarnation, at: now, from };
                return self.requests.push(WorldRequest::ReadSave(read));
            }
        };
        self.load(now, Box::new(StartState { stored, from }));
    }

    /// Asks the strategy whether a frame that arrives during a task's restore cancels it, and if so
    /// restarts the process. The frames that waited for the old process wait for the new one.
    pub(super) fn cancel_restore_for(&mut self, now: Nanos, frame: &Frame) {
        let (Some(restore), Body::Message(message)) = (self.process.restore, &frame.body) else {
            return;
        };
        let systems = &self.plan.systems;
        let is_task = systems.operator_of(self.id).operator().is_some();
        let is_paused = !self.faults.pauses.is_empty() || now < self.faults.late_until;
        if !is_task || is_paused || self.is_lost(frame) {
            return;
        }
        let cx = Cx { now, me: self.id, plan: systems };
        let strategy = self.plan.strategy(systems.instance(cx.instance()).operator);
        let Some(from) = strategy.built_in().cancels_restore(&cx, restore, message) else { return };
        narrate!(INFO, now, "{}: restore cancelled", self.name());
        let parked = std::mem::take(&mut self.process.parked);
        let parked_items = self.process.parked_items;
        self.restart(now, from);
        self.process.parked = parked;
        self.process.parked_items = parked_items;
    }

    /// The shared store answers a request for a lease, `delay` after it.
    pub fn hear_store(&mut self, request: LeaseRequest, answer: Event, delay: Nanos) {
        let LeaseRequest { at, incarnation, .. } = request;
        let work = Work::HearStore(Box::new(answer));
        self.schedule_for(incarnation, at + delay, WorkClass::Receive, work);
    }

    /// The shared store answers a read, `delay` after it.
    pub fn load_from_shared(&mut self, answer: StoreAnswer, delay: Nanos) {
        let StoreAnswer { read, stored, lost_by } = answer;
        let SharedRead { mut incarnation, at, from, .. } = read;
        if let Some(fault) = lost_by
            && incarnation == self.process.incarnation
        {
            self.log.misreads.push(Misread { at, fault });
        }
        if self.plan.breaks(Mutation::AnswersAnybody) {
            incarnation = ANY_INCARNATION;
        }
        let work = Work::Load(Box::new(StartState { stored, from }));
        self.schedule_for(incarnation, at + delay, WorkClass::Receive, work);
    }

    /// Starts the process once its streams are redirected and its saves are loaded.
    pub(super) fn load(&mut self, now: Nanos, state: Box<StartState>) {
        let mut bytes = self.storage.bytes_to_restore(&state.stored);
        if let (RestartFrom::SharedSlots { .. }, Some(rescale)) =
            (state.from, self.plan.systems.rescale)
        {
            // Each instance reads its own keys only.
            let systems = &self.plan.systems;
            let has_keys = systems.instance(systems.node(self.id).instance).index < rescale.to;
            bytes = if has_keys { bytes / u64::from(rescale.to) } else { 0 };
            self.log.moved_bytes += bytes;
        }
        self.log.restored_bytes = self.log.restored_bytes.max(bytes);
        let takes = transfer(bytes, self.plan.storage.restore_bytes_per_s);
        let at = now + self.plan.systems.settings.redirect + takes;
        self.schedule(at, WorkClass::Start, Work::Start(state));
    }

    /// A fault kills the process. Memory, queue, timers and unfinished saves are lost, and the disk
    /// if the machine is lost. Frames on the wire arrive unless the fault says otherwise.
    pub(super) fn crash(&mut self, now: Nanos, effect: Effect, healed: Option<Nanos>) {
        let Effect::Crash { closes_connections, leaves, wire_dies } = effect else { return };
        let already_down = self.is_down();
        // While several such faults overlap, the machine stays down until the last one is over.
        self.process.down_until = if already_down {
            healed.zip(self.process.down_until).map(|(a, b)| a.max(b))
        } else {
            healed
        };
        if let Some(at) = healed {
            self.schedule_for_any(at, WorkClass::Fault, Work::Boot);
        }
        if leaves == Left::Nothing {
            self.storage.wipe();
        }
        if already_down {
            self.process.refuses &= closes_connections;
            return;
        }
        self.tear_saves(now);
        self.end_incarnation(now);
        self.faults.pauses.clear();
        self.timers.stop_heartbeats();
        self.process.phase = Phase::Down;
        self.process.refuses = closes_connections;
        let from = self.id;
        if closes_connections {
            self.close_connections(now);
        } else if self.connections.has_unsent(now) {
            self.requests.push(WorldRequest::LoseUnsent { from, at: now });
        }
        if wire_dies {
            self.requests.push(WorldRequest::LoseInFlight { from, at: now });
        }
    }

    /// The operating system of a crashed process closes its connections. The peers learn it one
    /// latency later.
    fn close_connections(&mut self, now: Nanos) {
        for to in self.plan.contacts(self.id) {
            self.refuse(now, to);
        }
    }

    /// Tells a peer that its connection to the dead process is closed.
    pub(super) fn refuse(&mut self, now: Nanos, to: NodeId) {
        let bytes = self.plan.systems.settings.control_bytes;
        self.log.traffic.add(Cause::Control, 1, bytes);
        self.send(now, to, Body::ConnectionLost, bytes, Origin::default());
    }

    /// Drops everything that the process held in memory, parked frames included.
    fn end_incarnation(&mut self, now: Nanos) {
        if self.plan.credits > 0 {
            self.reset_credits(now);
        }
        if self.connections.has_unsent_items(now) {
            self.lose_writes(now);
        }
        self.process.node = None;
        self.process.restore = None;
        self.process.incarnation += 1;
        self.service = Default::default();
        self.timers.clear();
        self.buffer = Default::default();
        self.faults.late_until = 0;
        self.storage.abort(now);
        self.process.parked_items = 0;
        for parked in std::mem::take(&mut self.process.parked) {
            match parked.work {
                Work::Receive(frame) => {
                    self.note_arrival(&frame);
                    self.log.frames_lost += 1;
                }
                Work::ReceiveAgain(_) => {
                    self.relevant_done += 1;
                    self.gauge.frames_done += 1;
                }
                _ => {}
            }
        }
    }

    /// The writes to a sink that does not flush wait in the process, and not in its operating system.
    fn lose_writes(&mut self, now: Nanos) {
        let systems = &self.plan.systems;
        for channel in &systems.instance(systems.node(self.id).instance).outputs {
            if self.plan.may_lose_writes(*channel) {
                let sink = systems.instance(systems.channel(*channel).to).replicas[0];
                self.requests.push(WorldRequest::LoseWrites { from: self.id, sink, at: now });
            }
        }
    }

    /// The machine boots, unless another fault keeps it down for longer.
    pub(super) fn boot(&mut self, now: Nanos) {
        if !self.is_down() || self.process.down_until.is_none_or(|until| now < until) {
            return;
        }
        if let Some(hit) = self.latest_kill() {
            hit.healed = Some(now);
        }
        narrate!(INFO, now, "{}: fault ended", self.name());
        self.process.phase = Phase::Loading;
        self.process.refuses = false;
        let stored = self.read_disk(now);
        self.load(now, Box::new(StartState { stored, from: RestartFrom::Local }));
    }

    /// Everything heals at `at`: a machine that is down boots then.
    pub(super) fn boot_at(&mut self, at: Nanos) {
        if self.is_down() {
            self.process.down_until = Some(at);
            self.schedule_for_any(at, WorkClass::Fault, Work::Boot);
        }
    }

    /// The latest fault that killed a process here.
    pub(super) fn latest_kill(&mut self) -> Option<&mut FaultHit> {
        let faults = &self.plan.faults;
        self.log.hits.iter_mut().rev().find(|hit| faults[hit.fault].kind.kills())
    }
}

//! A task of a region, or its spare: how it handles commands and inputs, and how it recovers.
//! `cutting.rs` has its side of a checkpoint.
//!
//! A rollback restarts the process of every task, so a new [`RegionTask`] takes these steps:
//!
//! 1. It restores its part of the checkpoint, and reports that to the coordinator.
//! 2. It says hello to its neighbours outside the region, to learn their primaries.
//! 3. It waits for their welcomes and for the coordinator's command to resume. Other tasks may
//!    resume earlier, so it buffers their inputs.
//! 4. It asks upstream to replay the inputs after the checkpoint, and processes inputs again.

use super::barriers::Barriers;
use super::cancelling::is_same_state;
use super::commits::{Commits, Write};
use super::local::LocalCopies;
use super::messages::{Deployment, RegionMessage};
use super::offsets::SourceOffsets;
use super::part::{Cut, Part};
use super::silence::Silence;
use crate::blocks::{Alignment, CarriedReplay};
use crate::context::Cx;
use crate::plan::Dedup;
use crate::prelude::*;
use crate::protocol::{InstanceId, Tuple, decode};
use crate::replica::Admission;
use std::collections::{BTreeSet, VecDeque};

/// The points that a task marks.
pub(super) const POINTS: &[Point] = &[
    Point::of_replicas("checkpoint-cut", "a task is about to save its part of a checkpoint"),
    Point::of_replicas("checkpoint-stored", "a task's part of a checkpoint is durable"),
    Point::of_replicas("restored", "a task has loaded its part and waits for the others"),
    Point::of_replicas("took-over", "all tasks have restored, and a task resumes in a new term"),
];

/// The options that say how tasks take and restore checkpoints.
#[derive(Clone, Copy)]
pub(super) struct CheckpointOptions {
    pub(super) barriers: Barriers,
    /// Whether a save writes only the entries that have changed.
    pub(super) incremental: bool,
    /// Processor time to copy one entry of state, ns.
    pub(super) copy_ns: Nanos,
    /// Whether upstream replays the inputs after the restored checkpoint.
    pub(super) replays: bool,
    /// Whether a task keeps a copy of the last complete checkpoint on its own disk.
    pub(super) local_recovery: bool,
}

/// The state of one task or spare. A task is the primary of its instance only while it runs, and
/// not between its restore and the command to resume.
#[derive(Clone)]
pub(super) struct RegionTask {
    pub(super) checkpoints: CheckpointOptions,
    /// The term (epoch) in which the task runs, or for which it has restored its state.
    pub(super) term: Term,

    // Checkpoints:
    /// The barriers that have arrived, and the inputs that are held back behind them.
    pub(super) alignment: Alignment<Received>,
    pub(super) offsets: SourceOffsets,
    pub(super) silence: Silence,
    /// The last checkpoint that was triggered here or restored.
    pub(super) last_checkpoint: u64,
    /// The cut of an unaligned checkpoint, while it waits for the barriers of other channels.
    pub(super) open_cut: Option<Cut>,
    /// The checkpoints that are cut and not complete yet, each with the inputs that it covers.
    pub(super) incomplete: VecDeque<(u64, Positions)>,
    /// Whether the next part must have the whole state, because the last changes were not saved.
    pub(super) next_is_full: bool,
    pub(super) commits: Commits,
    pub(super) local: LocalCopies,

    // Recovery:
    /// Whether the task has restored its state and has not resumed yet.
    pub(super) awaits_resume: bool,
    /// The in-flight inputs of a restored unaligned checkpoint, which are processed on resuming.
    pub(super) in_flight: Vec<(ChannelId, Tuple)>,
    /// The tuples of a replay that a barrier has passed, or that a checkpoint has brought back.
    pub(super) replay: CarriedReplay,
    /// Inputs from tasks of the region that have resumed before this one.
    early_inputs: Vec<Received>,
    /// A checkpoint that was triggered before this task resumed.
    early_trigger: Option<u64>,
    /// The neighbours outside the region whose primary has not answered since the restart.
    unknown_neighbours: BTreeSet<InstanceId>,
    /// The command to resume, while it waits for `unknown_neighbours`.
    pending_resume: Option<(Term, Deployment)>,

    // Rescaling (see `rescaling.rs`):
    /// The savepoint at which the coordinator has told this task to stop.
    pub(super) stops_at: Option<u64>,
    /// Whether the task has cut that savepoint, and so processes no more inputs.
    pub(super) has_stopped: bool,
    /// Whether the last cut may be the savepoint, of which only the first tasks are told. Outputs
    /// that the operator's timer caused after it would be repeated, so the timer waits for the
    /// restart that follows in any case.
    pub(super) may_have_stopped: bool,
    /// For each instance from which this one has taken keys: its index, and the inputs that its
    /// part of the savepoint covers. It is empty if the operator was not rescaled.
    pub(super) covered_by_savepoint: Vec<(usize, Positions)>,
}

impl ReplicaProtocol for RegionTask {
    type Message = RegionMessage;

    /// Obeys the coordinator. Any command may be redelivered, so most are checked against the term.
    fn on_message(&mut self, replica: &mut Replica, _from: NodeId, message: RegionMessage) {
        match message {
            RegionMessage::Trigger { term, number } if self.is_new_trigger(term, number) => {
                self.on_trigger(replica, number);
            }
            RegionMessage::TriggerSavepoint { term, number }
                if self.is_new_trigger(term, number) =>
            {
                self.stops_at = Some(number);
                self.on_trigger(replica, number);
            }
            RegionMessage::Complete { number } => self.complete(replica, number),
            RegionMessage::Restart { term, number } | RegionMessage::Rescale { term, number }
                if term > self.term && self.has_already_restored(term, number) =>
            {
                self.restart_unchanged(replica, term);
            }
            RegionMessage::Rescale { term, number }
                if term > self.term && self.is_rescaled(replica.cx) =>
            {
                replica.restart_from_all_instances(number, term);
            }
            RegionMessage::Restart { term, number } | RegionMessage::Rescale { term, number }
                if term > self.term =>
            {
                replica.restart_from_shared(Some(number), term);
            }
            RegionMessage::Retire { term } if term > self.term => {
                replica.fx.restart(RestartFrom::Nothing);
            }
            RegionMessage::Resume { term, deployment }
                if term == self.term && self.awaits_resume =>
            {
                self.pending_resume = Some((term, deployment));
                self.resume_if_ready(replica);
            }
            // A task that has restored may have said hello before it was told to restart. The
            // answer is then addressed to an older incarnation.
            RegionMessage::Registered { incarnation }
                if incarnation == replica.incarnation() || self.awaits_resume =>
            {
                replica.mark("pair-complete");
            }
            // The other messages are out of date, or meant for the coordinator.
            _ => {}
        }
    }

    /// Decides whether an input is dropped, buffered, skipped or handled.
    fn on_input(&mut self, replica: &mut Replica, input: &Received) {
        if is_foreign_barrier(replica.cx, input) {
            return;
        }
        if !replica.is_primary() {
            if self.awaits_resume {
                self.early_inputs.push(input.clone());
            }
            return;
        }
        if self.replay.is_returning() {
            return self.replay.queue_behind(input.term, input.channel, input.item.clone());
        }
        // Fencing: a task of the region sent this before the rollback, and will recompute it.
        if input.term < self.term && replica.cx.plan.is_internal(input.channel) {
            return;
        }
        if is_sent_again(replica, input) {
            return;
        }
        // Inputs after a savepoint are replayed when the region has restarted from it.
        if self.has_stopped {
            return;
        }
        if self.is_covered_by_savepoint(replica.cx, input) {
            replica.skip(input.channel, &input.item);
        } else if self.checkpoints.barriers == Barriers::Unaligned {
            self.on_unaligned_input(replica, input, Vec::new());
        } else {
            self.on_aligned_input(replica, input);
        }
    }

    fn defers_inputs(&self) -> bool {
        self.awaits_resume
    }

    fn wakes_operator(&self) -> bool {
        !self.may_have_stopped
    }

    fn lets_barriers_pass(&self) -> bool {
        self.checkpoints.barriers == Barriers::Unaligned
    }

    fn carried_replay(&mut self) -> Option<&mut CarriedReplay> {
        Some(&mut self.replay)
    }

    /// At a first task, the trigger stands for a barrier from the source. So it waits behind the
    /// queued inputs, unless barriers are unaligned.
    fn waits_behind_inputs(&self, cx: &Cx, message: &[u8]) -> bool {
        !self.lets_barriers_pass() && begins_region(cx) && is_trigger(message)
    }

    fn holds_back(&self, channel: ChannelId) -> bool {
        self.checkpoints.barriers == Barriers::Aligned && self.alignment.arrived.contains(&channel)
    }

    fn on_passing_barrier(
        &mut self,
        replica: &mut Replica,
        barrier: &Received,
        overtaken: Vec<Tuple>,
    ) {
        if barrier.term >= self.term && !is_foreign_barrier(replica.cx, barrier) {
            self.on_unaligned_input(replica, barrier, overtaken);
        }
    }

    fn on_saved(&mut self, replica: &mut Replica, number: u64) {
        if self.local.is_copy(number) {
            replica.mark("local-copy-stored");
        } else {
            self.on_durable(replica, number, Write::Part);
        }
    }

    fn on_save_refused(&mut self, replica: &mut Replica, number: u64) {
        // Without its local copy, a task restores from the shared store.
        if self.local.is_copy(number) {
            return;
        }
        replica.mark("checkpoint-refused");
        self.next_is_full = true;
        replica.send_to_coordinators(&RegionMessage::Refused { number });
    }

    /// A process that the coordinator has restarted restores its state. The previous process has
    /// passed it the new term as `attempt`.
    fn on_restart(&mut self, replica: &mut Replica, stored: &Stored, from: RestartFrom) {
        match from {
            RestartFrom::Shared { number, attempt: term, .. } => {
                self.restore_part(replica, stored);
                self.await_resume(replica, term, number.unwrap_or(0));
            }
            RestartFrom::SharedSlots { number, attempt: term, .. } => {
                self.restore_keys(replica, stored);
                self.await_resume(replica, term, number);
            }
            // The process has crashed or was retired, and registers as a spare.
            RestartFrom::Nothing | RestartFrom::Local => {
                for coordinator in replica.cx.plan.coordinators(replica.cx.instance()) {
                    replica.say_hello(*coordinator);
                }
            }
        }
    }

    fn on_link(&mut self, replica: &mut Replica, from: NodeId, link: &Link) {
        match *link {
            Link::Welcome { instance, answers, incarnation, .. }
                if answers == replica.incarnation() =>
            {
                self.commits.note_incarnation(replica.cx, instance, incarnation);
                self.unknown_neighbours.remove(&instance);
                self.resume_if_ready(replica);
            }
            // The neighbour has a new primary, which may have missed this task's hello.
            Link::Takeover { instance, node, .. }
                if self.unknown_neighbours.contains(&instance) =>
            {
                replica.say_hello(node);
            }
            Link::Hello { instance, incarnation } => {
                self.on_neighbour_restarted(replica, from, instance, incarnation);
            }
            Link::Vote { channel, number, prepared: true } => {
                self.on_durable(replica, number, Write::Outputs(channel));
            }
            Link::Vote { number, prepared: false, .. } => {
                replica.send_to_coordinators(&RegionMessage::Refused { number });
            }
            Link::Expired { term, .. } if term == replica.term() => report_lost_outputs(replica),
            _ => {}
        }
    }

    /// A task never takes over by itself: only the coordinator's command lets it resume.
    fn on_takeover(&mut self, replica: &mut Replica) {
        self.resume_if_ready(replica);
    }

    /// A task that waits to resume admits inputs only from its region. Neighbours outside will be
    /// asked to replay theirs, but tasks of the region send each output only once.
    fn admits(&self, cx: &Cx, is_primary: bool, channel: ChannelId) -> Admission {
        if is_primary {
            Admission::Current
        } else if self.awaits_resume && cx.plan.is_internal(channel) {
            Admission::All
        } else {
            Admission::None
        }
    }

    fn held(&self) -> u64 {
        let in_open_cut = self.open_cut.as_ref().map_or(0, |cut| cut.part.in_flight.len());
        let buffered = self.early_inputs.len() + self.in_flight.len() + in_open_cut;
        self.alignment.held() + buffered as u64
    }

    fn settled(&self) -> bool {
        !self.awaits_resume && self.alignment.held() == 0 && self.early_inputs.is_empty()
    }
}

impl RegionTask {
    pub(super) fn new(checkpoints: CheckpointOptions) -> RegionTask {
        RegionTask {
            checkpoints,
            term: 1,
            alignment: Alignment::new(0),
            offsets: SourceOffsets::default(),
            silence: Silence::default(),
            last_checkpoint: 0,
            open_cut: None,
            incomplete: VecDeque::new(),
            next_is_full: false,
            commits: Commits::default(),
            local: LocalCopies::default(),
            awaits_resume: false,
            in_flight: Vec::new(),
            replay: CarriedReplay::default(),
            early_inputs: Vec::new(),
            early_trigger: None,
            unknown_neighbours: BTreeSet::new(),
            pending_resume: None,
            stops_at: None,
            has_stopped: false,
            may_have_stopped: false,
            covered_by_savepoint: Vec::new(),
        }
    }

    fn is_new_trigger(&self, term: Term, number: u64) -> bool {
        term == self.term && number > self.last_checkpoint
    }

    /// Starts the checkpoint, or remembers it until the task has resumed.
    fn on_trigger(&mut self, replica: &mut Replica, number: u64) {
        self.last_checkpoint = number;
        if replica.is_primary() {
            self.trigger(replica, number);
        } else {
            self.early_trigger = Some(number);
        }
    }
}

/// The steps of a recovery, in their order.
impl RegionTask {
    /// Whether the task already has the state that a restart from checkpoint `number` in `term`
    /// would give it.
    fn has_already_restored(&self, term: Term, number: u64) -> bool {
        let restored = (self.term, self.commits.restored_checkpoint);
        self.awaits_resume && is_same_state(restored, (term, number))
    }

    /// Enters a new term without reading the checkpoint again. The task has processed nothing since
    /// its restore, so it only forgets what it has received in the previous term.
    fn restart_unchanged(&mut self, replica: &mut Replica, term: Term) {
        self.term = term;
        self.last_checkpoint = self.commits.restored_checkpoint;
        self.early_inputs.clear();
        self.early_trigger = None;
        self.pending_resume = None;
        self.report_restored(replica);
    }

    /// Restores this task's own part. Before the first checkpoint there is none, and the state
    /// stays empty.
    fn restore_part(&mut self, replica: &mut Replica, stored: &Stored) {
        let Some((_, blob)) = stored.newest(replica.cx.instance().slot()) else { return };
        let part = Part::decode(blob);
        replica.restore(part.snapshot);
        replica.forget_watermark();
        self.covered_by_savepoint = part.covered_by_savepoint;
        self.in_flight = part.in_flight;
        self.replay.restore(part.replay);
    }

    /// The task has restored checkpoint `number` for `term`. It tells the coordinator, and asks its
    /// neighbours for their primaries, which it forgot in the restart.
    fn await_resume(&mut self, replica: &mut Replica, term: Term, number: u64) {
        self.term = term;
        self.last_checkpoint = number;
        self.alignment = Alignment::new(number);
        self.commits.restored_checkpoint = number;
        self.awaits_resume = true;
        self.report_restored(replica);
        self.unknown_neighbours = neighbours_outside(replica.cx).into_iter().collect();
        for neighbour in &self.unknown_neighbours {
            for node in &replica.cx.plan.instance(*neighbour).replicas {
                replica.say_hello(*node);
            }
        }
    }

    fn report_restored(&self, replica: &mut Replica) {
        replica.mark("restored");
        replica.send_to_coordinators(&RegionMessage::Restored { term: self.term });
    }

    /// Handles the hello of a neighbour. Only those of sources and transactional sinks matter.
    fn on_neighbour_restarted(
        &mut self,
        replica: &mut Replica,
        node: NodeId,
        instance: InstanceId,
        incarnation: u32,
    ) {
        if self.unknown_neighbours.contains(&instance) && replica.cx.plan.is_source(instance) {
            // The source was down, and has missed this task's hello.
            replica.say_hello(node);
            return;
        }
        let is_restarted_sink = self.commits.note_incarnation(replica.cx, instance, incarnation);
        if !is_restarted_sink {
            return;
        }
        if replica.is_primary() {
            report_lost_outputs(replica);
        } else if self.awaits_resume {
            // The sink may have forgotten this task's hello.
            self.unknown_neighbours.insert(instance);
            replica.say_hello(node);
        }
    }

    /// Continues the stream, if the coordinator has said so and all neighbours have answered.
    fn resume_if_ready(&mut self, replica: &mut Replica) {
        if !self.unknown_neighbours.is_empty() {
            return;
        }
        let Some((term, deployment)) = self.pending_resume.take() else { return };
        self.awaits_resume = false;
        replica.lead_region(term);
        for (instance, node) in deployment {
            replica.set_neighbour(instance, node, term);
        }
        let replay = if self.checkpoints.replays {
            Resend::From(replica.received().clone())
        } else {
            Resend::Nothing
        };
        replica.resume_from(&neighbours_outside(replica.cx), replay);
        self.commits.resume(replica);
        self.process_in_flight(replica);
        self.replay.resume(term);
        for input in std::mem::take(&mut self.early_inputs) {
            self.on_input(replica, &input);
        }
        if let Some(number) = self.early_trigger.take() {
            self.trigger(replica, number);
        }
    }
}

/// Asks the coordinator for a rollback, because a transactional sink has lost open outputs.
fn report_lost_outputs(replica: &mut Replica) {
    let term = replica.term();
    replica.send_to_coordinators(&RegionMessage::OutputsLost { term });
}

/// Whether no task of the region sends barriers to this one.
pub(super) fn begins_region(cx: &Cx) -> bool {
    internal_inputs(cx).next().is_none()
}

/// The input channels that come from tasks of the same region.
pub(super) fn internal_inputs(cx: &Cx) -> impl Iterator<Item = ChannelId> {
    let inputs = cx.plan.instance(cx.instance()).inputs.iter().copied();
    inputs.filter(|channel| cx.plan.is_internal(*channel))
}

/// Whether an encoded [`RegionMessage`] triggers a checkpoint or a savepoint.
fn is_trigger(message: &[u8]) -> bool {
    matches!(
        decode(message),
        RegionMessage::Trigger { .. } | RegionMessage::TriggerSavepoint { .. }
    )
}

/// Whether an input is a marker of another strategy, such as a checkpoint index.
fn is_foreign_barrier(cx: &Cx, input: &Received) -> bool {
    matches!(input.item, Item::Barrier(_)) && !cx.plan.brings_barriers(input.channel)
}

/// Whether an input has waited while its source restarted. The source continues behind the inputs
/// that the task had processed, and without deduplication nothing else would drop the copy.
fn is_sent_again(replica: &Replica, input: &Received) -> bool {
    let plan = replica.cx.plan;
    let sender = plan.channel(input.channel).from;
    plan.contract(input.channel).dedup == Dedup::Off
        && replica.term_of(sender).is_some_and(|term| input.term < term)
        && plan.is_source(sender)
        && plan.workload.replayable
}

/// The neighbours outside the region. A task must ask them for their primaries, whereas the
/// coordinator tells it those within the region.
fn neighbours_outside(cx: &Cx) -> Vec<InstanceId> {
    let region = cx.plan.instance(cx.instance()).region;
    let mut neighbours = cx.plan.neighbours(cx.instance());
    neighbours.retain(|instance| cx.plan.instance(*instance).region != region);
    neighbours
}

//! A task of a region, or its spare. The coordinator tells it when to cut, to restart and to run.

use super::barriers::Barriers;
use super::commits::Commits;
use super::local::LocalCopies;
use super::messages::{Deployment, RegionMessage};
use super::part::{Cut, Part};
use crate::blocks::{Alignment, Step};
use crate::context::Cx;
use crate::prelude::*;
use crate::protocol::{InstanceId, Tuple, decode};
use crate::replica::Admission;
use crate::rescale::RESCALED;
use std::collections::{BTreeSet, VecDeque};

/// The points that a task marks.
pub(super) const POINTS: &[Point] = &[
    Point::of_replicas("checkpoint-cut", "a task is about to save its part of a checkpoint"),
    Point::of_replicas("checkpoint-stored", "a task's part of a checkpoint is durable"),
    Point::of_replicas("restored", "a task has loaded its part and waits for the others"),
    Point::of_replicas("took-over", "all tasks have restored, and a task resumes in a new term"),
];

/// How a region takes checkpoints.
#[derive(Clone, Copy)]
pub(super) struct CheckpointOptions {
    pub(super) barriers: Barriers,
    /// Whether a save writes only the entries that have changed.
    pub(super) incremental: bool,
    /// Processor time to copy one entry of state, ns.
    pub(super) copy_ns: Nanos,
    /// Whether inputs after the restored checkpoint come again.
    pub(super) replays: bool,
    /// Whether a task keeps a copy of the last complete checkpoint on its own disk.
    pub(super) local_recovery: bool,
}

#[derive(Clone)]
pub(super) struct RegionTask {
    pub(super) checkpoints: CheckpointOptions,
    /// The term in which the task runs, or for which it has restored its state.
    pub(super) term: Term,

    // Checkpoints:
    pub(super) alignment: Alignment<Received>,
    /// Number of the last checkpoint that was triggered here or restored.
    pub(super) last_checkpoint: u64,
    /// The last cut, while barriers of other channels are awaited.
    pub(super) open_cut: Option<Cut>,
    /// Checkpoints that are not complete yet, each with the inputs that it covers.
    pub(super) incomplete: VecDeque<(u64, Positions)>,
    /// The storage has refused the last part, and with it the changes that it contained.
    pub(super) next_is_full: bool,
    pub(super) commits: Commits,
    pub(super) local: LocalCopies,

    // Restarts:
    /// The state is restored, and the other tasks may still be restoring theirs.
    pub(super) awaits_resume: bool,
    /// The savepoint after which the task processes nothing more.
    pub(super) stops_at: Option<u64>,
    pub(super) has_stopped: bool,
    /// The last cut may be the savepoint; only the first tasks are told. Outputs that a timer caused
    /// after it would come again, so the timer waits for the restart that follows in any case.
    pub(super) may_have_stopped: bool,
    /// The inputs that the parts of a savepoint contain, by the instance that had their keys. Empty
    /// if nothing was restored with another parallelism.
    pub(super) covered_by_savepoint: Vec<(usize, Positions)>,
    /// Inputs that were under way when the restored checkpoint was cut.
    pub(super) in_flight: Vec<(ChannelId, Tuple)>,
    /// Inputs from tasks of the region that were told to go before this one.
    early_inputs: Vec<Received>,
    /// A checkpoint that was triggered before this task was told to go.
    early_trigger: Option<u64>,
    /// Neighbours outside the region whose primary is not known since the restart.
    unknown_neighbours: BTreeSet<InstanceId>,
    /// The order to go, while neighbours are unknown.
    pending_resume: Option<(Term, Deployment)>,
}

impl ReplicaProtocol for RegionTask {
    type Message = RegionMessage;

    fn on_message(&mut self, replica: &mut Replica, _: NodeId, message: RegionMessage) {
        let stops = matches!(message, RegionMessage::TriggerSavepoint { .. });
        match message {
            RegionMessage::Trigger { term, number }
            | RegionMessage::TriggerSavepoint { term, number }
                if term == self.term && number > self.last_checkpoint =>
            {
                self.last_checkpoint = number;
                if stops {
                    self.stops_at = Some(number);
                }
                if replica.is_primary() {
                    self.trigger(replica, number);
                } else {
                    self.early_trigger = Some(number);
                }
            }
            RegionMessage::Complete { number } => self.complete(replica, number),
            RegionMessage::Restart { term, number } | RegionMessage::Rescale { term, number }
                if term > self.term
                    && self.awaits_resume
                    && number == self.commits.restored_checkpoint
                    && (term >= RESCALED) == (self.term >= RESCALED) =>
            {
                self.restart_unchanged(replica, term);
            }
            RegionMessage::Rescale { term, number } if term > self.term => {
                if self.is_rescaled(replica.cx) {
                    replica.restart_from_all_instances(number, term);
                } else {
                    replica.restart_from_shared(Some(number), term);
                }
            }
            RegionMessage::Restart { term, number } if term > self.term => {
                replica.restart_from_shared(Some(number), term);
            }
            RegionMessage::Retire { term } if term > self.term => {
                replica.fx.restart(RestartFrom::Nothing);
            }
            RegionMessage::Resume { term, deployment }
                if self.awaits_resume && term == self.term =>
            {
                self.pending_resume = Some((term, deployment));
                self.on_takeover(replica);
            }
            // A task that has restored may have said hello before it was told to restart. Then the
            // answer is to an older incarnation.
            RegionMessage::Registered { incarnation }
                if incarnation == replica.incarnation() || self.awaits_resume =>
            {
                replica.mark("pair-complete");
            }
            // Old messages that are delivered again, and those to the coordinator.
            _ => {}
        }
    }

    /// Aligns the barriers of a region, and cuts when the last one arrives.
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
        if input.term < self.term && replica.cx.plan.is_internal(input.channel) {
            return;
        }
        // They come again after the savepoint.
        if self.has_stopped {
            return;
        }
        if self.is_covered_by_savepoint(replica.cx, input) {
            return replica.skip(input.channel, &input.item);
        }
        if self.checkpoints.barriers == Barriers::Unaligned {
            return self.on_unaligned_input(replica, input, Vec::new());
        }
        if let Item::Barrier(number) = input.item {
            for held in self.alignment.supersede(number) {
                self.on_input(replica, &held);
            }
        }
        match self.checkpoints.barriers.step(&mut self.alignment, replica.cx, input) {
            Step::Take => replica.process(input.channel, &input.item),
            Step::Wait => {}
            Step::Cut(number) => {
                self.cut(replica, number, BTreeSet::new());
                for held in self.alignment.release() {
                    self.on_input(replica, &held);
                }
            }
        }
    }

    fn wakes_operator(&self) -> bool {
        !self.may_have_stopped
    }

    fn lets_barriers_pass(&self) -> bool {
        self.checkpoints.barriers == Barriers::Unaligned
    }

    /// Where a region begins, the trigger stands for the barrier of the source.
    fn waits_behind_inputs(&self, cx: &Cx, message: &[u8]) -> bool {
        !self.lets_barriers_pass()
            && begins_region(cx)
            && matches!(
                decode(message),
                RegionMessage::Trigger { .. } | RegionMessage::TriggerSavepoint { .. }
            )
    }

    fn holds_back(&self, channel: ChannelId) -> bool {
        self.checkpoints.barriers == Barriers::Aligned && self.alignment.arrived.contains(&channel)
    }

    fn on_passing_barrier(&mut self, replica: &mut Replica, input: &Received, passed: Vec<Tuple>) {
        if input.term >= self.term && !is_foreign_barrier(replica.cx, input) {
            self.on_unaligned_input(replica, input, passed);
        }
    }

    fn on_saved(&mut self, replica: &mut Replica, number: u64) {
        if self.local.is_copy(number) {
            return replica.mark("local-copy-stored");
        }
        self.part_is_durable(replica, number, None);
    }

    fn on_save_refused(&mut self, replica: &mut Replica, number: u64) {
        if self.local.is_copy(number) {
            return;
        }
        replica.mark("checkpoint-refused");
        self.next_is_full = true;
        replica.send_to_coordinators(&RegionMessage::Refused { number });
    }

    /// Restores the state, or registers as a spare.
    fn on_restart(&mut self, replica: &mut Replica, stored: &Stored, from: RestartFrom) {
        let (RestartFrom::Shared { attempt: term, .. }
        | RestartFrom::SharedSlots { attempt: term, .. }) = from
        else {
            for coordinator in replica.cx.plan.coordinators(replica.cx.instance()) {
                replica.say_hello(*coordinator);
            }
            return;
        };
        self.term = term;
        self.last_checkpoint = match from {
            RestartFrom::Shared { number, .. } => number.unwrap_or(0),
            RestartFrom::SharedSlots { number, .. } => number,
            _ => 0,
        };
        self.alignment = Alignment::new(self.last_checkpoint);
        self.commits.restored_checkpoint = self.last_checkpoint;
        if matches!(from, RestartFrom::SharedSlots { .. }) {
            self.restore_keys(replica, stored);
        } else if let Some((_, blob)) = stored.newest(replica.cx.instance().slot()) {
            let part = Part::read(replica.cx.plan, blob);
            replica.restore(part.snapshot);
            self.covered_by_savepoint = part.covered_by_savepoint;
            self.in_flight = part.in_flight;
        }
        self.awaits_resume = true;
        replica.mark("restored");
        replica.send_to_coordinators(&RegionMessage::Restored { term });
        // The restart has erased which replicas lead the neighbours.
        self.unknown_neighbours = neighbours_outside(replica.cx).into_iter().collect();
        for neighbour in &self.unknown_neighbours {
            for node in &replica.cx.plan.instance(*neighbour).replicas {
                replica.say_hello(*node);
            }
        }
    }

    /// Learns which replicas lead the neighbours, and what sinks have done with outputs. A new
    /// primary is asked for its position, too.
    fn on_link(&mut self, replica: &mut Replica, from: NodeId, link: &Link) {
        match link {
            Link::Welcome { instance, answers, incarnation, .. }
                if *answers == replica.incarnation() =>
            {
                self.commits.has_restarted(replica.cx, *instance, *incarnation);
                self.unknown_neighbours.remove(instance);
                self.on_takeover(replica);
            }
            Link::Takeover { instance, node, .. } if self.unknown_neighbours.contains(instance) => {
                replica.say_hello(*node);
            }
            // A source that was away has not heard this task's hello.
            Link::Hello { instance, .. }
                if self.unknown_neighbours.contains(instance)
                    && replica.cx.plan.is_source(*instance) =>
            {
                replica.say_hello(from);
            }
            Link::Hello { instance, incarnation }
                if self.commits.has_restarted(replica.cx, *instance, *incarnation) =>
            {
                if replica.is_primary() {
                    self.report_lost_outputs(replica);
                } else if self.awaits_resume {
                    // The sink may have forgotten this task's hello.
                    self.unknown_neighbours.insert(*instance);
                    replica.say_hello(from);
                }
            }
            Link::Vote { channel, number, prepared: true } => {
                self.part_is_durable(replica, *number, Some(*channel));
            }
            Link::Vote { number, .. } => {
                replica.send_to_coordinators(&RegionMessage::Refused { number: *number });
            }
            Link::Expired { term, .. } if *term == replica.term() => {
                self.report_lost_outputs(replica);
            }
            _ => {}
        }
    }

    /// All tasks have restored, and all neighbours are known: the stream continues.
    fn on_takeover(&mut self, replica: &mut Replica) {
        if !self.unknown_neighbours.is_empty() {
            return;
        }
        let Some((term, deployment)) = self.pending_resume.take() else { return };
        self.awaits_resume = false;
        replica.lead_region(term);
        for (instance, node) in deployment {
            replica.set_neighbour(instance, node, term);
        }
        let received = if self.checkpoints.replays {
            Resend::From(replica.received().clone())
        } else {
            Resend::Nothing
        };
        replica.resume_from(&neighbours_outside(replica.cx), received);
        self.commits.resume(replica);
        self.process_in_flight(replica);
        for input in std::mem::take(&mut self.early_inputs) {
            self.on_input(replica, &input);
        }
        if let Some(number) = self.early_trigger.take() {
            self.trigger(replica, number);
        }
    }

    /// A restored task admits the inputs from its region only. Neighbours outside will be asked to
    /// send again, but tasks of the region will not.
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
        let of_cut = self.open_cut.as_ref().map_or(0, |cut| cut.part.in_flight.len());
        let saved = self.in_flight.len() + of_cut;
        self.alignment.held() + (self.early_inputs.len() + saved) as u64
    }

    fn settled(&self) -> bool {
        !self.awaits_resume && self.alignment.held() == 0 && self.early_inputs.is_empty()
    }
}

impl RegionTask {
    /// The task is to restore the checkpoint that it has restored already. It has done nothing
    /// since, so it only forgets what it was told and sent in the term before.
    fn restart_unchanged(&mut self, replica: &mut Replica, term: Term) {
        self.term = term;
        self.last_checkpoint = self.commits.restored_checkpoint;
        self.early_inputs.clear();
        self.early_trigger = None;
        self.pending_resume = None;
        replica.mark("restored");
        replica.send_to_coordinators(&RegionMessage::Restored { term });
    }

    pub(super) fn new(checkpoints: CheckpointOptions) -> RegionTask {
        RegionTask {
            checkpoints,
            term: 1,
            alignment: Alignment::new(0),
            last_checkpoint: 0,
            open_cut: None,
            incomplete: VecDeque::new(),
            next_is_full: false,
            commits: Commits::default(),
            local: LocalCopies::default(),
            awaits_resume: false,
            stops_at: None,
            has_stopped: false,
            may_have_stopped: false,
            covered_by_savepoint: Vec::new(),
            in_flight: Vec::new(),
            early_inputs: Vec::new(),
            early_trigger: None,
            unknown_neighbours: BTreeSet::new(),
            pending_resume: None,
        }
    }

    fn report_lost_outputs(&self, replica: &mut Replica) {
        let term = replica.term();
        replica.send_to_coordinators(&RegionMessage::OutputsLost { term });
    }
}

/// Whether no task of the region sends barriers to this one.
pub(super) fn begins_region(cx: &Cx) -> bool {
    !cx.plan.instance(cx.instance()).inputs.iter().any(|channel| cx.plan.is_internal(*channel))
}

/// Whether an input is a marker of another strategy, such as a checkpoint index.
fn is_foreign_barrier(cx: &Cx, input: &Received) -> bool {
    matches!(input.item, Item::Barrier(_)) && !cx.plan.is_internal(input.channel)
}

/// Neighbours in the region are known from the coordinator, the others must be asked.
fn neighbours_outside(cx: &Cx) -> Vec<InstanceId> {
    let region = cx.plan.instance(cx.instance()).region;
    let mut neighbours = cx.plan.neighbours(cx.instance());
    neighbours.retain(|instance| cx.plan.instance(*instance).region != region);
    neighbours
}

//! A task's side of a checkpoint.
//!
//! On a trigger or on barriers the task *cuts*: it takes a snapshot, saves it as its part, and
//! passes the barrier on. It reports to the coordinator when the part is durable. When the whole
//! checkpoint is complete, it lets sinks commit and upstream trim.

use super::barriers::Barriers;
use super::commits::Write;
use super::messages::RegionMessage;
use super::part::Cut;
use super::task::{CheckpointOptions, RegionTask, begins_region, internal_inputs};
use crate::blocks::Step;
use crate::prelude::*;
use crate::protocol::Tuple;
use std::collections::BTreeSet;

impl RegionTask {
    /// Cuts at once, unless a task of the region will send a barrier. The trigger stands for the
    /// barriers of all other channels: after a rollback, these are replayed from the positions in the
    /// snapshot.
    pub(super) fn trigger(&mut self, replica: &mut Replica, number: u64) {
        let plan = replica.cx.plan;
        let mut of_sources = plan.instance(replica.cx.instance()).inputs.clone();
        of_sources.retain(|channel| plan.contract(*channel).source_barriers);
        if of_sources.is_empty() && begins_region(replica.cx) {
            self.cut(replica, number, BTreeSet::new());
        }
        for channel in of_sources {
            self.assume_barrier(replica, channel, number);
        }
    }

    fn assume_barrier(&mut self, replica: &mut Replica, channel: ChannelId, number: u64) {
        self.align(replica, &Received { term: Term::MAX, channel, item: Item::Barrier(number) });
    }

    /// Handles an input if the task cuts at the last barrier, as it does with `aligned` and
    /// `at-least-once`.
    pub(super) fn on_aligned_input(&mut self, replica: &mut Replica, input: &Received) {
        self.silence.heard(input.channel);
        self.align(replica, input);
        while let Some(channel) = self.silence.overdue(replica.cx, &self.alignment.arrived) {
            self.assume_barrier(replica, channel, self.alignment.number);
        }
    }

    fn align(&mut self, replica: &mut Replica, input: &Received) {
        if let Item::Barrier(number) = input.item {
            // A newer barrier means that the checkpoint being aligned was aborted.
            for held in self.alignment.supersede(number) {
                self.on_input(replica, &held);
            }
            if self.checkpoints.barriers == Barriers::AtLeastOnce {
                self.offsets.note_barrier(replica, input.channel, number);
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

    /// Handles an input if the task cuts at the first barrier. For a barrier, `overtaken` has the
    /// tuples of its channel that it has passed in the processor's queue.
    pub(super) fn on_unaligned_input(
        &mut self,
        replica: &mut Replica,
        input: &Received,
        overtaken: Vec<Tuple>,
    ) {
        match &input.item {
            Item::Tuple(tuple) => {
                if let Some(cut) = &mut self.open_cut {
                    cut.add_if_in_flight(input.channel, tuple);
                }
                replica.process(input.channel, &input.item);
            }
            Item::Barrier(number) => {
                self.on_unaligned_barrier(replica, input.channel, *number, overtaken);
            }
        }
    }

    fn on_unaligned_barrier(
        &mut self,
        replica: &mut Replica,
        channel: ChannelId,
        number: u64,
        overtaken: Vec<Tuple>,
    ) {
        let is_first_barrier = number > self.alignment.done;
        if is_first_barrier {
            // A cut that is still open belongs to an aborted checkpoint, and is never saved.
            if self.open_cut.is_some() {
                self.next_is_full = true;
            }
            self.alignment.done = number;
            let awaited = internal_inputs(replica.cx).collect();
            self.cut(replica, number, awaited);
        }
        if let Some(cut) = &mut self.open_cut
            && cut.number == number
        {
            cut.end_channel(channel, overtaken);
            self.save_if_ready(replica);
        }
    }

    /// Takes the snapshot and passes the barrier on. The part is saved at once, or for an unaligned
    /// checkpoint when the barriers of the channels `awaited` have arrived.
    fn cut(&mut self, replica: &mut Replica, number: u64, awaited: BTreeSet<ChannelId>) {
        let CheckpointOptions { incremental, copy_ns, .. } = self.checkpoints;
        let full = self.next_is_full || !incremental;
        self.next_is_full = false;
        let mut cut = Cut::new(replica, number, full, awaited);
        self.offsets.rewind(replica.cx, number, &mut cut.part.snapshot.inputs);
        cut.part.covered_by_savepoint.clone_from(&self.covered_by_savepoint);
        if copy_ns > 0 {
            replica.fx.busy(copy_ns * cut.written_entries * replica.cx.plan.settings.scale);
        }
        self.commits.begin(replica.cx, number);
        if self.stops_at == Some(number) {
            self.has_stopped = true;
        }
        if self.is_savepoint_due(replica.cx) {
            self.may_have_stopped = true;
        }
        self.open_cut = Some(cut);
        self.save_if_ready(replica);
        replica.send_barrier(number);
    }

    /// Saves the open cut, once no more in-flight inputs can belong to it.
    fn save_if_ready(&mut self, replica: &mut Replica) {
        let Some(mut cut) = self.open_cut.take_if(|cut| cut.has_all_barriers()) else { return };
        cut.part.replay = self.replay.take_passed(self.term, cut.number);
        replica.mark("checkpoint-cut");
        let covered = cut.part.snapshot.covers();
        let blob = cut.blob(replica.cx.plan);
        if self.checkpoints.local_recovery {
            self.local.keep(cut.number, &blob);
        }
        replica.save_blob(Scope::Shared, cut.number, blob, covered);
        self.incomplete.push_back((cut.number, covered.clone()));
    }

    /// One write of a checkpoint is durable. After the last one, the task tells the coordinator.
    pub(super) fn on_durable(&mut self, replica: &mut Replica, number: u64, write: Write) {
        let was_last = self.commits.note_durable(number, write);
        if was_last {
            replica.mark("checkpoint-stored");
            replica.send_to_coordinators(&RegionMessage::Stored { number });
        }
    }

    /// Checkpoint `number` is complete, so no rollback will go further back. Sinks commit the
    /// outputs before it, upstream deletes the inputs that it covers, and older parts are
    /// discarded.
    pub(super) fn complete(&mut self, replica: &mut Replica, number: u64) {
        self.commits.commit(replica, number);
        while self.incomplete.front().is_some_and(|(oldest, _)| *oldest <= number) {
            let (checkpoint, covered) = self.incomplete.pop_front().expect("there is a front");
            if checkpoint == number {
                replica.trim_upstream(&covered);
            }
        }
        replica.discard_before(number);
        self.local.complete(replica, number);
    }

    /// Processes the in-flight inputs that were restored with an unaligned checkpoint.
    pub(super) fn process_in_flight(&mut self, replica: &mut Replica) {
        let inputs = std::mem::take(&mut self.in_flight);
        // These inputs do not pass through the processor's queue, which would charge their time.
        if !inputs.is_empty() {
            let service_ns = replica.cx.plan.operator_of(replica.cx.me).service_ns;
            replica.fx.busy(service_ns * inputs.len() as u64);
        }
        for (channel, tuple) in inputs {
            replica.process(channel, &Item::Tuple(tuple));
        }
    }
}

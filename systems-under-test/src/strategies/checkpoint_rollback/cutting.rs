//! The steps of a checkpoint in one task: to cut, to save, to pass the barrier on, and to let go of
//! what a complete checkpoint covers.

use super::messages::RegionMessage;
use super::part::Cut;
use super::task::{CheckpointOptions, RegionTask, begins_region};
use crate::prelude::*;
use crate::protocol::Tuple;
use std::collections::BTreeSet;

impl RegionTask {
    /// Cuts at once, unless a task of the region will send a barrier. Inputs from outside have
    /// none: after a roll-back they are sent again from the position of the cut.
    pub(super) fn trigger(&mut self, replica: &mut Replica, number: u64) {
        if begins_region(replica.cx) {
            self.cut(replica, number, BTreeSet::new());
        }
    }

    /// Copies the state and passes the barrier on. Saves the part at once, unless barriers are
    /// awaited.
    pub(super) fn cut(&mut self, replica: &mut Replica, number: u64, awaited: BTreeSet<ChannelId>) {
        let CheckpointOptions { incremental, copy_ns, .. } = self.checkpoints;
        let full = std::mem::take(&mut self.next_is_full) || !incremental;
        let mut cut = Cut::new(replica, number, full, awaited);
        cut.part.covered_by_savepoint.clone_from(&self.covered_by_savepoint);
        if copy_ns > 0 {
            replica.fx.busy(copy_ns * cut.written_entries * replica.cx.plan.settings.scale);
        }
        self.commits.begin(replica.cx, number);
        self.has_stopped |= self.stops_at == Some(number);
        self.may_have_stopped |= self.is_savepoint_due(replica.cx);
        self.open_cut = Some(cut);
        self.save_if_ready(replica);
        replica.send_barrier(number);
    }

    /// Saves the last cut once no more inputs belong to it.
    pub(super) fn save_if_ready(&mut self, replica: &mut Replica) {
        let Some(cut) = self.open_cut.take_if(|cut| cut.has_all_barriers()) else { return };
        replica.mark("checkpoint-cut");
        let covered = cut.part.snapshot.covers();
        let blob = cut.blob(replica.cx.plan);
        if self.checkpoints.local_recovery {
            self.local.keep(cut.number, &blob);
        }
        replica.save_blob(Scope::Shared, cut.number, blob, covered);
        self.incomplete.push_back((cut.number, covered.clone()));
    }

    /// An input has arrived in a region whose barriers are not aligned. `passed`: the inputs of the
    /// same channel that a barrier has passed in the queue of the processor.
    pub(super) fn on_unaligned_input(
        &mut self,
        replica: &mut Replica,
        input: &Received,
        passed: Vec<Tuple>,
    ) {
        let number = match &input.item {
            Item::Tuple(tuple) => {
                self.open_cut.iter_mut().for_each(|cut| cut.add(input.channel, tuple));
                return replica.process(input.channel, &input.item);
            }
            Item::Barrier(number) => *number,
        };
        if number > self.alignment.done {
            // A checkpoint before this one that is still open here was aborted.
            self.next_is_full |= self.open_cut.is_some();
            self.alignment.done = number;
            let plan = replica.cx.plan;
            let inputs = plan.instance(replica.cx.instance()).inputs.iter().copied();
            let awaited = inputs.filter(|channel| plan.is_internal(*channel)).collect();
            self.cut(replica, number, awaited);
        }
        if let Some(cut) = self.open_cut.as_mut().filter(|cut| cut.number == number) {
            cut.end_channel(input.channel, passed);
            self.save_if_ready(replica);
        }
    }

    /// Processes the inputs that were saved with the restored state.
    pub(super) fn process_in_flight(&mut self, replica: &mut Replica) {
        let inputs = std::mem::take(&mut self.in_flight);
        if !inputs.is_empty() {
            let service = replica.cx.plan.operator_of(replica.cx.me).service_ns;
            replica.fx.busy(service * inputs.len() as u64);
        }
        for (channel, tuple) in inputs {
            replica.process(channel, &Item::Tuple(tuple));
        }
    }

    /// The task's own part of a checkpoint is durable (`None`), or the outputs on a channel.
    pub(super) fn part_is_durable(
        &mut self,
        replica: &mut Replica,
        number: u64,
        part: Option<ChannelId>,
    ) {
        if self.commits.is_last(number, part) {
            replica.mark("checkpoint-stored");
            replica.send_to_coordinators(&RegionMessage::Stored { number });
        }
    }

    /// Sinks commit the outputs before a complete checkpoint, and upstream may delete the inputs
    /// that it covers.
    pub(super) fn complete(&mut self, replica: &mut Replica, number: u64) {
        self.commits.commit(replica, number);
        while self.incomplete.front().is_some_and(|(oldest, _)| *oldest <= number) {
            let (cut, covered) = self.incomplete.pop_front().expect("there is a front");
            if cut == number {
                replica.trim_upstream(&covered);
            }
        }
        replica.discard_before(number);
        self.local.complete(replica, number);
    }
}

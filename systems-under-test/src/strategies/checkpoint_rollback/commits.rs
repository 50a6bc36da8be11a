//! Two-phase commit between a task and its transactional sinks.
//!
//! A sink *prepares* the outputs before a barrier: it promises that it can commit them, whatever
//! happens to it. The task reports its part as stored only after that vote, so a complete
//! checkpoint can always be committed.
//!
//! ```text
//! coordinator            task                   sink
//!    |                    |-- barrier 7 -------->|
//!    |<-- stored 7 -------|<-- vote: prepared ---|
//!    |-- complete 7 ----->|-- commit 7 --------->|  readers see the outputs
//! ```
//!
//! After a rollback, the sink commits the outputs up to the restored checkpoint, and aborts the
//! rest.

use crate::context::Cx;
use crate::prelude::*;
use crate::protocol::InstanceId;
use std::collections::{BTreeMap, BTreeSet};

/// Something that must be durable before a task reports a checkpoint as stored.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Write {
    /// The task's own part, in the shared store.
    Part,
    /// The outputs on this channel, which its sink prepares or flushes.
    Outputs(ChannelId),
}

/// A task's side of the commit. A sink that only flushes takes no part in the second phase.
#[derive(Clone, Default)]
pub(super) struct Commits {
    /// The checkpoint that the task has restored, or 0 if there is none.
    pub(super) restored_checkpoint: u64,
    /// The newest known incarnation of each sink that has restarted.
    incarnations: BTreeMap<InstanceId, u32>,
    /// For each checkpoint, the writes that are not durable yet.
    awaited: BTreeMap<u64, BTreeSet<Write>>,
}

impl Commits {
    /// Starts to wait for the writes of checkpoint `number`.
    pub(super) fn begin(&mut self, cx: &Cx, number: u64) {
        let outputs = cx.plan.instance(cx.instance()).outputs.iter().copied();
        let flushed = outputs.filter(|channel| cx.plan.contract(*channel).flushes);
        let mut writes: BTreeSet<Write> =
            sink_channels(cx).chain(flushed).map(Write::Outputs).collect();
        writes.insert(Write::Part);
        self.awaited.insert(number, writes);
    }

    /// Notes that a write is durable. Returns whether it was the last one of its checkpoint.
    pub(super) fn note_durable(&mut self, number: u64, write: Write) -> bool {
        let Some(awaited) = self.awaited.get_mut(&number) else { return false };
        let was_awaited = awaited.remove(&write);
        was_awaited && awaited.is_empty()
    }

    /// Tells the sinks to commit the outputs up to the complete checkpoint `number`.
    pub(super) fn commit(&mut self, replica: &mut Replica, number: u64) {
        // Only the writes of later checkpoints are still awaited.
        self.awaited = self.awaited.split_off(&(number + 1));
        for channel in sink_channels(replica.cx) {
            let sink = sink(replica.cx, channel);
            replica.fx.link(sink, Link::Commit { channel, number });
        }
    }

    /// Tells the sinks that the task continues from the checkpoint that it has restored, and will
    /// recompute the outputs after it.
    pub(super) fn resume(&self, replica: &mut Replica) {
        let term = replica.term();
        let number = self.restored_checkpoint;
        for channel in sink_channels(replica.cx) {
            let instance = replica.cx.plan.channel(channel).to;
            let answers = self.incarnation(instance);
            let sink = sink(replica.cx, channel);
            replica.fx.link(sink, Link::Resume { channel, term, number, answers });
        }
    }

    /// Notes the incarnation of a neighbour. Returns whether it is a transactional sink that has
    /// restarted since the task last heard of it.
    pub(super) fn note_incarnation(
        &mut self,
        cx: &Cx,
        instance: InstanceId,
        incarnation: u32,
    ) -> bool {
        let is_sink = sink_channels(cx).any(|channel| cx.plan.channel(channel).to == instance);
        let has_restarted = is_sink && incarnation > self.incarnation(instance);
        if has_restarted {
            self.incarnations.insert(instance, incarnation);
        }
        has_restarted
    }

    fn incarnation(&self, sink: InstanceId) -> u32 {
        self.incarnations.get(&sink).copied().unwrap_or(1)
    }
}

/// The output channels that lead into transactional sinks.
fn sink_channels<'a>(cx: &'a Cx) -> impl Iterator<Item = ChannelId> + use<'a> {
    let plan = cx.plan;
    let outputs = plan.instance(cx.instance()).outputs.iter().copied();
    outputs.filter(|channel| plan.contract(*channel).commits)
}

/// The node of the sink into which `channel` leads.
fn sink(cx: &Cx, channel: ChannelId) -> NodeId {
    cx.plan.instance(cx.plan.channel(channel).to).replicas[0]
}

//! The outputs of a task that sinks commit. A checkpoint is complete only when the sinks have
//! prepared the outputs before it, and then the task lets them commit these outputs.

use crate::context::Cx;
use crate::prelude::*;
use crate::protocol::InstanceId;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Default)]
pub(super) struct Commits {
    /// The checkpoint from which the task continues.
    pub(super) restored_checkpoint: u64,
    /// The newest known incarnation of each sink that has restarted.
    incarnations: BTreeMap<InstanceId, u32>,
    /// What is not durable yet of each checkpoint: the task's own part (`None`), and the outputs
    /// on these channels.
    awaited: BTreeMap<u64, BTreeSet<Option<ChannelId>>>,
}

impl Commits {
    /// The task cuts its part of a checkpoint.
    pub(super) fn begin(&mut self, cx: &Cx, number: u64) {
        let outputs = channels(cx).map(Some);
        self.awaited.insert(number, outputs.chain([None]).collect());
    }

    /// A part of a checkpoint is durable. Returns whether it was the last one.
    pub(super) fn is_last(&mut self, number: u64, part: Option<ChannelId>) -> bool {
        let awaited = self.awaited.get_mut(&number);
        awaited.is_some_and(|awaited| awaited.remove(&part) && awaited.is_empty())
    }

    /// A checkpoint is complete: readers may see the outputs before it.
    pub(super) fn commit(&mut self, replica: &mut Replica, number: u64) {
        self.awaited = self.awaited.split_off(&(number + 1));
        for channel in channels(replica.cx) {
            let sink = sink(replica.cx, channel);
            replica.fx.link(sink, Link::Commit { channel, number });
        }
    }

    /// The task continues from the checkpoint that it has restored. Outputs after that checkpoint
    /// will come again.
    pub(super) fn resume(&self, replica: &mut Replica) {
        let term = replica.term();
        let number = self.restored_checkpoint;
        for channel in channels(replica.cx) {
            let instance = replica.cx.plan.channel(channel).to;
            let answers = self.incarnation(instance);
            let sink = sink(replica.cx, channel);
            replica.fx.link(sink, Link::Resume { channel, term, number, answers });
        }
    }

    /// Notes the incarnation of a neighbour. Returns whether it is a sink that has restarted since
    /// the task last heard of it.
    pub(super) fn has_restarted(&mut self, cx: &Cx, instance: InstanceId, now: u32) -> bool {
        let is_sink = channels(cx).any(|channel| cx.plan.channel(channel).to == instance);
        let is_newer = is_sink && now > self.incarnation(instance);
        if is_newer {
            self.incarnations.insert(instance, now);
        }
        is_newer
    }

    fn incarnation(&self, sink: InstanceId) -> u32 {
        self.incarnations.get(&sink).copied().unwrap_or(1)
    }
}

/// The channels into sinks that commit.
fn channels<'a>(cx: &'a Cx) -> impl Iterator<Item = ChannelId> + use<'a> {
    let plan = cx.plan;
    let outputs = plan.instance(cx.instance()).outputs.iter().copied();
    outputs.filter(|channel| plan.contract(*channel).commits)
}

fn sink(cx: &Cx, channel: ChannelId) -> NodeId {
    cx.plan.instance(cx.plan.channel(channel).to).replicas[0]
}

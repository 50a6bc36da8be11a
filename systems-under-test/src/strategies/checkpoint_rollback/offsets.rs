//! Where the sources of a task stood when they sent their barriers.
//!
//! A task that does not align barriers has processed later inputs by the time that it cuts. A
//! rollback takes each source back to its barrier, so these inputs count twice, unless the task drops
//! duplicates.

use crate::blocks::InboxState;
use crate::context::Cx;
use crate::plan::Dedup;
use crate::prelude::*;
use crate::protocol::Position;
use std::collections::BTreeMap;

/// For each channel from a source, its newest checkpoint and the position of that barrier.
#[derive(Clone, Default)]
pub(super) struct SourceOffsets(BTreeMap<ChannelId, (u64, Position)>);

impl SourceOffsets {
    /// The task has processed the inputs of a channel up to a barrier. A source may repeat that.
    pub(super) fn note_barrier(&mut self, replica: &Replica, channel: ChannelId, number: u64) {
        let plan = replica.cx.plan;
        let contract = plan.contract(channel);
        let is_new = self.0.get(&channel).is_none_or(|(newest, _)| *newest < number);
        if contract.source_barriers && contract.dedup == Dedup::Off && is_new {
            let position = replica.received().get(plan.channel(channel).streams[0]);
            self.0.insert(channel, (number, position));
        }
    }

    /// Takes the positions of a snapshot back to the barriers of checkpoint `number`. A source that
    /// has ended is not read again.
    pub(super) fn rewind(&self, cx: &Cx, number: u64, inputs: &mut InboxState) {
        for (channel, (of, position)) in &self.0 {
            if *of == number && !inputs.ended.contains(channel) {
                inputs.wanted.set(cx.plan.channel(*channel).streams[0], *position);
            }
        }
    }
}

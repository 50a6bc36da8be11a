//! Sources that are down while a task waits for their barriers.
//!
//! A source stands for a partition of a log and for its reader. In Flink, the reader of a partition
//! that is down still sends barriers, so the other partitions flow and checkpoints complete. Here the
//! task takes a source for down once it has been silent for the detection time, and cuts without it.

use crate::context::Cx;
use crate::prelude::*;
use std::collections::BTreeMap;

/// For each channel from a source, since when the task has waited for it and heard nothing, ns.
#[derive(Clone, Default)]
pub(super) struct Silence(BTreeMap<ChannelId, Nanos>);

impl Silence {
    pub(super) fn heard(&mut self, channel: ChannelId) {
        self.0.remove(&channel);
    }

    /// A channel whose source is down, if those in `arrived` wait for its barrier.
    pub(super) fn overdue(&mut self, cx: &Cx, arrived: &[ChannelId]) -> Option<ChannelId> {
        if arrived.is_empty() {
            return None;
        }
        let detection =
            cx.plan.settings.heartbeat_every.saturating_mul(cx.plan.settings.heartbeat_misses);
        cx.plan.instance(cx.instance()).inputs.iter().copied().find(|channel| {
            cx.plan.contract(*channel).source_barriers
                && !arrived.contains(channel)
                && cx.now - *self.0.entry(*channel).or_insert(cx.now) >= detection
        })
    }
}

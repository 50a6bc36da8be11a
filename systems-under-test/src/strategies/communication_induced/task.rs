//! A replica that sends its checkpoint index with each tuple, and obeys the indexes it receives.
//!
//! Channels keep their order, so the simulation passes the index only where it changes, and charges
//! its bytes to every tuple. See [`piggyback_bytes`](crate::built_in::BuiltIn::piggyback_bytes).

use crate::prelude::*;
use crate::protocol::Effect;
use crate::strategies::uncoordinated::task::{LoggingTask, SpareMessage};
use std::collections::BTreeMap;

/// The point that only this strategy has.
pub(super) const POINTS: &[Point] = &[Point::of_replicas(
    "checkpoint-forced",
    "a tuple with a larger index is next, and the primary is about to cut a checkpoint before it",
)];

#[derive(Clone, Default)]
pub(super) struct IndexedTask {
    task: LoggingTask,
    /// The index of the last checkpoint.
    index: u64,
    /// A checkpoint was forced since the timer last fired.
    was_forced: bool,
    /// The index on the last tuple that each receiver was sent.
    sent: BTreeMap<(ChannelId, NodeId), u64>,
}

impl ReplicaProtocol for IndexedTask {
    type Message = SpareMessage;
    const TAKES_CHECKPOINTS: bool = true;
    const TRACKS_OUTPUTS: bool = true;
    const LOADS_ON_FAILOVER: bool = true;

    fn on_checkpoint_due(&mut self, replica: &mut Replica) {
        if !std::mem::take(&mut self.was_forced) && self.task.may_cut() {
            self.index += 1;
            self.task.cut(replica, self.index);
        }
    }

    fn on_input(&mut self, replica: &mut Replica, input: &Received) {
        match input.item {
            Item::Barrier(index) if index > self.index && replica.is_primary() => {
                self.index = index;
                self.was_forced = true;
                replica.mark("checkpoint-forced");
                self.task.cut(replica, index);
            }
            Item::Barrier(_) => {}
            Item::Tuple(_) => self.task.on_input(replica, input),
        }
    }

    fn on_outputs(&mut self, replica: &mut Replica, outputs: &[(ChannelId, DeliveryId)]) {
        self.task.on_outputs(replica, outputs);
        self.add_index(replica);
    }

    fn on_restart(&mut self, replica: &mut Replica, stored: &Stored, _from: RestartFrom) {
        self.index = self.task.restore(replica, stored).unwrap_or(0);
    }

    fn on_takeover(&mut self, replica: &mut Replica) {
        self.task.on_takeover(replica);
        self.add_index(replica);
    }

    fn on_link(&mut self, replica: &mut Replica, from: NodeId, link: &Link) {
        // Around a failure, a receiver may have missed or rejected the last change. Only that one is
        // told again: a frame to the others would change the jitter of their tuples.
        if !matches!(link, Link::Heartbeat { .. } | Link::Ack { .. } | Link::Trim { .. }) {
            let instance = |node| replica.cx.plan.node(node).instance;
            self.sent.retain(|(_, to), _| instance(*to) != instance(from));
        }
        self.add_index(replica);
    }

    fn on_saved(&mut self, replica: &mut Replica, number: u64) {
        self.task.on_saved(replica, number);
    }

    fn on_save_refused(&mut self, replica: &mut Replica, number: u64) {
        self.task.on_save_refused(replica, number);
    }

    fn on_message(&mut self, replica: &mut Replica, from: NodeId, message: SpareMessage) {
        self.task.on_message(replica, from, message);
    }
}

impl IndexedTask {
    /// Gives the index to the tuples that the current event sends.
    fn add_index(&mut self, replica: &mut Replica) {
        for effect in std::mem::take(&mut replica.fx.list) {
            if let Effect::Emit { to, channel, stamp, item: Item::Tuple(_), .. } = effect
                && replica.cx.plan.contract(channel).piggyback_bytes > 0
                && self.sent.insert((channel, to), self.index) != Some(self.index)
            {
                replica.fx.emit(to, channel, stamp, Item::Barrier(self.index), Cause::Control);
            }
            replica.fx.list.push(effect);
        }
    }
}

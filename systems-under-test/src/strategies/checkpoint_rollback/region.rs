//! The actions of a coordinator.

use super::messages::RegionMessage;
use crate::context::Cx;
use crate::prelude::*;
use crate::protocol::{Effects, InstanceId, SaveKey};
use crate::rescale::Rescale;

/// The next checkpoint is due.
pub(super) const TRIGGER: TimerId = TimerId(1);
/// All living nodes have had the time to send a heartbeat to a restarted coordinator.
pub(super) const HEARTBEATS_DUE: TimerId = TimerId(2);
/// The delay before a restart is over.
pub(super) const RESTART: TimerId = TimerId(3);
/// The lease of a coordinator must be renewed.
pub(super) const LEASE: TimerId = TimerId(4);
/// The checkpoint under way has timed out.
pub(super) const TIMEOUT: TimerId = TimerId(5);
/// A node has been silent for too long: the timer of the first node, one for each.
const SILENT: u16 = 0x100;

/// A region while its coordinator handles one event.
pub(super) struct Region<'a> {
    pub(super) cx: &'a Cx<'a>,
    pub(super) fx: &'a mut Effects,
}

impl Region<'_> {
    /// The nodes that can run `instance`.
    pub(super) fn replicas(&self, instance: InstanceId) -> &[NodeId] {
        &self.cx.plan.instance(instance).replicas
    }

    /// Whether `instance` has inputs from outside the region, so that no other task sends it
    /// barriers on them.
    pub(super) fn has_outside_inputs(&self, instance: InstanceId) -> bool {
        let mut inputs = self.cx.plan.instance(instance).inputs.iter();
        inputs.any(|channel| !self.cx.plan.is_internal(*channel))
    }

    /// The operator of this region that gets another parallelism.
    pub(super) fn rescale(&self) -> Option<Rescale> {
        rescale_of(self.cx)
    }

    pub(super) fn send(&mut self, to: NodeId, message: &RegionMessage) {
        self.fx.send(to, message, message.bytes(self.cx.plan));
    }

    pub(super) fn mark(&mut self, point: &'static str) {
        self.fx.mark(point);
    }

    pub(super) fn schedule_checkpoint(&mut self) {
        let phase = self.cx.plan.instance(self.cx.instance()).checkpoint_phase;
        let interval = self.cx.plan.settings.interval;
        self.fx.timer(TRIGGER, self.cx.next_on_grid(interval, phase));
    }

    /// Suspects `node` if it sends no heartbeat for this long, ns.
    pub(super) fn watch(&mut self, node: NodeId, patience: Nanos) {
        self.fx.timer(TimerId(SILENT + node.0), self.cx.now + patience);
    }

    /// The node that a timer of [`Region::watch`] belongs to.
    pub(super) fn watched_node(timer: TimerId) -> NodeId {
        NodeId(timer.0 - SILENT)
    }

    /// Saves a value under the number of a checkpoint.
    pub(super) fn save(&mut self, number: u64, blob: Blob) {
        let key = SaveKey { slot: self.slot(), number };
        self.fx.save(key, blob, Scope::Shared, Positions::default());
    }

    /// The slot of the coordinator in the shared store.
    pub(super) fn slot(&self) -> u32 {
        self.cx.instance().slot()
    }
}

/// The operator that gets another parallelism, if it is in this node's region.
pub(super) fn rescale_of(cx: &Cx) -> Option<Rescale> {
    let region = cx.plan.region_of(cx.me)?;
    let is_member = |rescale: &Rescale| {
        let operator = |instance: &InstanceId| cx.plan.instance(*instance).operator;
        region.instances.iter().map(operator).any(|operator| operator == rescale.operator)
    };
    cx.plan.rescale.filter(is_member)
}

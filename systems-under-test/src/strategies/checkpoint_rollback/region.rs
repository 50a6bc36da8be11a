//! What a coordinator can do while it handles an event: send commands, set timers, and save.

use super::messages::RegionMessage;
use crate::context::Cx;
use crate::prelude::*;
use crate::protocol::{Effects, InstanceId, SaveKey};
use crate::rescale::Rescale;

/// The timer for the next checkpoint.
pub(super) const TRIGGER: TimerId = TimerId(1);
/// The timer by which every live node has had time to send a restarted coordinator a heartbeat.
pub(super) const HEARTBEATS_DUE: TimerId = TimerId(2);
/// The timer for the end of the delay before a restart.
pub(super) const RESTART: TimerId = TimerId(3);
/// The timer for requesting or renewing the coordinator's lease.
pub(super) const LEASE: TimerId = TimerId(4);
/// The timer at which the checkpoint in progress times out.
pub(super) const TIMEOUT: TimerId = TimerId(5);
/// The timer for the end of the pause between two checkpoints.
pub(super) const PAUSE: TimerId = TimerId(6);
/// The timer at which the requested machines have started.
pub(super) const REPLACED: TimerId = TimerId(7);
/// The timer at which a restart has waited too long for a machine.
pub(super) const SLOT_TIMEOUT: TimerId = TimerId(8);
/// The id of the timer that watches the heartbeats of node 0. The other nodes follow.
const FIRST_WATCH: u16 = 0x100;

/// The handle through which a coordinator acts on its region while one event is handled.
pub(super) struct Region<'a> {
    pub(super) cx: &'a Cx<'a>,
    pub(super) fx: &'a mut Effects,
}

impl Region<'_> {
    /// The nodes that can run `instance`.
    pub(super) fn replicas(&self, instance: InstanceId) -> &[NodeId] {
        &self.cx.plan.instance(instance).replicas
    }

    /// Whether `instance` has inputs from outside the region. Unless sources send it barriers, the
    /// coordinator sends it the trigger.
    pub(super) fn has_outside_inputs(&self, instance: InstanceId) -> bool {
        let mut inputs = self.cx.plan.instance(instance).inputs.iter();
        inputs.any(|channel| !self.cx.plan.is_internal(*channel))
    }

    /// The planned change of parallelism, if it concerns an operator of this region.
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

    /// Sets the timer at which `node` is suspected, unless a heartbeat sets it again before.
    pub(super) fn watch(&mut self, node: NodeId, timeout: Nanos) {
        self.fx.timer(TimerId(FIRST_WATCH + node.0), self.cx.now + timeout);
    }

    /// The node that a timer of [`Region::watch`] belongs to.
    pub(super) fn watched_node(timer: TimerId) -> NodeId {
        NodeId(timer.0 - FIRST_WATCH)
    }

    /// Saves a blob in the coordinator's slot, under the number of a checkpoint.
    pub(super) fn save(&mut self, number: u64, blob: Blob) {
        let key = SaveKey { slot: self.slot(), number };
        self.fx.save(key, blob, Scope::Shared, Positions::default());
    }

    /// The slot of the coordinator in the shared store.
    pub(super) fn slot(&self) -> u32 {
        self.cx.instance().slot()
    }
}

/// The planned change of parallelism, if it concerns an operator of this node's region.
pub(super) fn rescale_of(cx: &Cx) -> Option<Rescale> {
    let region = cx.plan.region_of(cx.me)?;
    let rescale = cx.plan.rescale?;
    let mut operators =
        region.instances.iter().map(|instance| cx.plan.instance(*instance).operator);
    operators.any(|operator| operator == rescale.operator).then_some(rescale)
}

/// The planned change of parallelism, if it concerns this node's own operator.
pub(super) fn own_rescale(cx: &Cx) -> Option<Rescale> {
    let operator = cx.plan.instance(cx.instance()).operator;
    cx.plan.rescale.filter(|rescale| rescale.operator == operator)
}

//! Outputs that wait in their sender to travel together, as in engines that send full buffers or
//! those of a time-out (`network.buffer`).
//!
//! The buffer is sent before any message, barrier or save of the process. So no other machine
//! learns of an output that may still be lost with the process, and every strategy computes the
//! lost ones again.

use super::agenda::{Work, WorkClass};
use super::{Body, Machine, Origin};
use aftermath_systems::plan::{OperatorRole, Plan};
use aftermath_systems::protocol::{Effect, Item, Nanos, NodeId};

#[derive(Clone, Default)]
pub(super) struct OutputBuffer {
    pub outputs: Vec<BufferedOutput>,
    /// When one of them has waited long enough, ns.
    due: Nanos,
}

#[derive(Clone)]
pub(super) struct BufferedOutput {
    pub to: NodeId,
    pub body: Body,
    pub bytes: u64,
    pub origin: Origin,
}

impl Machine {
    /// For how long an output for `to` may wait for others to come, ns; 0 if it leaves at once.
    pub(super) fn buffers_for(&self, to: NodeId) -> Nanos {
        let wait = self.plan.buffer_ns(self.id, to);
        let is_task =
            || matches!(self.plan.systems.operator_of(self.id).role, OperatorRole::Task(_));
        if wait > 0 && is_task() { wait } else { 0 }
    }

    #[cold]
    pub(super) fn buffer(&mut self, now: Nanos, wait: Nanos, output: BufferedOutput) {
        if self.buffer.outputs.is_empty() || now + wait < self.buffer.due {
            self.buffer.due = now + wait;
            self.schedule(now + wait, WorkClass::Timer, Work::SendBufferIfDue);
        }
        self.buffer.outputs.push(output);
    }

    pub(super) fn send_buffer_if_due(&mut self, now: Nanos) {
        if self.buffer.due <= now {
            self.send_buffer(now);
        }
    }

    pub(super) fn send_buffer(&mut self, now: Nanos) {
        for BufferedOutput { to, body, bytes, origin } in std::mem::take(&mut self.buffer.outputs) {
            self.send(now, to, body, bytes, origin);
        }
    }
}

/// Whether another machine, or a later process, may learn from this effect how far the process is.
pub(super) fn follows_outputs(effect: &Effect, plan: &Plan) -> bool {
    match effect {
        Effect::Emit { item: Item::Tuple(tuple), .. } => tuple.is_marker(),
        Effect::Emit { channel, .. } => plan.contract(*channel).piggyback_bytes == 0,
        Effect::Link { .. }
        | Effect::Send { .. }
        | Effect::Save { .. }
        | Effect::Discard { .. } => true,
        Effect::Timer { .. }
        | Effect::Deliver(_)
        | Effect::Mark(_)
        | Effect::Busy(_)
        | Effect::Activate
        | Effect::Restart(_)
        | Effect::Heartbeats { .. }
        | Effect::Lease { .. }
        | Effect::Transact { .. } => false,
    }
}

//! A node: one replica of one instance, as a pure state machine.
//!
//! A run can be forked at any event, so a node can be cloned at any event. Therefore nodes share
//! only the plan.

use crate::blocks::{CarriedReplay, Membership, Task};
use crate::context::Cx;
use crate::operator::Digest;
use crate::protocol::{ChannelId, Effects, Event, Item, Nanos, SenderStamp};

/// Clones a boxed node; implemented for every node that is `Clone`, so that a run can be forked.
#[doc(hidden)]
pub trait ForkNode {
    /// A copy with the same state.
    fn fork(&self) -> Box<dyn Node>;
}

impl<T: Node + Clone + 'static> ForkNode for T {
    fn fork(&self) -> Box<dyn Node> {
        Box::new(self.clone())
    }
}

impl Clone for Box<dyn Node> {
    fn clone(&self) -> Self {
        (**self).fork()
    }
}

/// A state machine without I/O: it turns events into effects.
pub trait Node: ForkNode {
    /// Handles one event and adds its effects to `fx`.
    #[doc(hidden)]
    fn on(&mut self, cx: &Cx, event: Event, fx: &mut Effects);

    /// The membership and task of a replica that is built from these blocks. The default
    /// implementations of the methods below delegate to them.
    #[doc(hidden)]
    fn parts(&self) -> Option<(&Membership, &Task)> {
        None
    }

    /// The task whose final state the judge reads. A node that wraps another one passes it on.
    #[doc(hidden)]
    fn judged_task(&self) -> Option<&Task> {
        self.parts().map(|(_, task)| task)
    }

    /// Whether an item that arrives now may join the queue.
    ///
    /// Items from a replaced leader are rejected here, on arrival (fencing). An item that arrived
    /// before its sender was replaced stays valid, however long it is queued.
    #[doc(hidden)]
    fn admits(&self, _cx: &Cx, stamp: SenderStamp, channel: ChannelId) -> bool {
        self.parts().is_none_or(|(_, task)| task.ports.inbox.admits(stamp, channel))
    }

    /// Whether a barrier is handled on arrival, ahead of queued items. The node then receives
    /// [`Event::BarrierPasses`].
    #[doc(hidden)]
    fn lets_barriers_pass(&self) -> bool {
        false
    }

    /// The place for the tuples of a replay that a barrier passes, if the node's checkpoints can
    /// carry them. Otherwise its barriers wait behind the replay.
    #[doc(hidden)]
    fn carried_replay(&mut self) -> Option<&mut CarriedReplay> {
        None
    }

    /// Whether an encoded message stands for a marker in the input, and so is handled after the
    /// items that wait for the processor. It is asked only while some do.
    #[doc(hidden)]
    fn waits_behind_inputs(&self, _cx: &Cx, _message: &[u8]) -> bool {
        false
    }

    /// Whether the node holds back the tuples of `channel`, as it does while it aligns barriers.
    /// With `network.credits`, their sender gets its credits back only when that ends.
    #[doc(hidden)]
    fn holds_back(&self, _channel: ChannelId) -> bool {
        false
    }

    /// CPU time to charge before `item` is handled, ns.
    #[doc(hidden)]
    fn cost(&self, cx: &Cx, channel: ChannelId, item: &Item) -> Nanos {
        let primary = self.parts().filter(|(member, _)| member.leads().is_some());
        primary.map_or(0, |(_, task)| task.cost(cx, channel, item))
    }

    /// Whether this replica currently leads its instance.
    #[doc(hidden)]
    fn is_primary(&self) -> bool {
        self.parts().is_some_and(|(member, _)| member.leads().is_some())
    }

    /// A digest of the operator state, if this node runs an operator.
    #[doc(hidden)]
    fn digest(&self) -> Option<Digest> {
        self.parts().map(|(_, task)| task.digest())
    }

    /// The number of tuples held in logs and buffers, excluding operator state.
    #[doc(hidden)]
    fn retained(&self) -> u64 {
        self.parts().map_or(0, |(_, task)| task.ports.outbox.retained())
    }

    /// Whether no output will follow without a new input.
    #[doc(hidden)]
    fn settled(&self) -> bool {
        self.parts().is_none_or(|(member, _)| member.settled())
    }
}

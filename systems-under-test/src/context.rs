//! The context in which a node handles an event.

use crate::plan::Plan;
use crate::planted_bugs::Bug;
use crate::protocol::{InstanceId, Nanos, NodeId, RestartFrom};

/// The instant, the node and the plan. A node has no clock and no randomness, and acts only through
/// [`Effects`](crate::protocol::Effects).
pub struct Cx<'a> {
    /// The virtual instant of the event.
    pub now: Nanos,
    /// The node that handles it.
    pub me: NodeId,
    /// The topology and all settings; the same for every node and constant during a run.
    pub plan: &'a Plan,
}

impl Cx<'_> {
    /// The instance that this node is a replica of.
    pub fn instance(&self) -> InstanceId {
        self.plan.node(self.me).instance
    }

    /// The other replicas of the same instance.
    pub fn peers(&self) -> impl Iterator<Item = NodeId> + '_ {
        let me = self.me;
        self.plan.instance(self.instance()).replicas.iter().copied().filter(move |n| *n != me)
    }

    /// A restart from this instance's save in the shared store: the newest if `number` is `None`.
    pub(crate) fn shared_save(&self, number: Option<u64>, attempt: u32) -> RestartFrom {
        RestartFrom::Shared { slot: self.instance().slot(), number, attempt }
    }

    /// A restart from the saves of all instances of this operator.
    pub(crate) fn saves_of_all_instances(&self, number: u64, attempt: u32) -> RestartFrom {
        let instances = &self.plan.operator_of(self.me).instances;
        let slot = instances[0].slot();
        let slots = instances.len() as u32;
        RestartFrom::SharedSlots { slot, slots, number, attempt }
    }

    /// Whether the run plants this bug, for the few that stand inside the honest code.
    #[doc(hidden)]
    pub fn planted(&self, bug: Bug) -> bool {
        self.plan.bug == Some(bug)
    }

    /// The next instant after now on the grid `phase + k * period`.
    pub fn next_on_grid(&self, period: Nanos, phase: Nanos) -> Nanos {
        next_on_grid(self.now, period, phase)
    }
}

/// The first instant after `now` on the grid `phase + k * period`.
pub fn next_on_grid(now: Nanos, period: Nanos, phase: Nanos) -> Nanos {
    if now < phase { phase } else { phase + ((now - phase) / period + 1) * period }
}

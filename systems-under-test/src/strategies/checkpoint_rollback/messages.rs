//! Messages between the coordinator and the tasks of a region.

use crate::prelude::*;
use crate::protocol::InstanceId;
use serde::{Deserialize, Serialize};

/// The node that runs each instance.
pub(super) type Deployment = Vec<(InstanceId, NodeId)>;

#[derive(Clone, Serialize, Deserialize)]
pub(super) enum RegionMessage {
    /// To the first tasks of the region: cut the state and send barriers.
    Trigger { term: Term, number: u64 },
    /// From a task: its part of the checkpoint is durable.
    Stored { number: u64 },
    /// To all tasks: the checkpoint is complete.
    Complete { number: u64 },
    /// To all tasks: restart, and restore this checkpoint (0: the empty state) for this term.
    Restart { term: Term, number: u64 },
    /// To a task that was replaced in this term: restart as a spare.
    Retire { term: Term },
    /// From a task: it has restored its state for this term.
    Restored { term: Term },
    /// To all tasks, when all have restored: continue.
    Resume { term: Term, deployment: Deployment },
    /// To a node that has restarted in this incarnation: it is a spare now.
    Registered { incarnation: u32 },
    /// From a task: the storage has refused its part, so the checkpoint cannot be completed.
    Refused { number: u64 },
    /// From a task: a sink lacks outputs of this term, which only a roll-back can make good.
    OutputsLost { term: Term },
    /// As `Trigger`, for a savepoint: process nothing after the cut.
    TriggerSavepoint { term: Term, number: u64 },
    /// As `Restart`, from a savepoint, with another parallelism.
    Rescale { term: Term, number: u64 },
}

impl ReplicaMessage for RegionMessage {
    fn bytes(&self, plan: &Plan) -> Vec<(Cause, u64)> {
        use RegionMessage::*;
        let settings = &plan.settings;
        vec![match self {
            Trigger { .. } | TriggerSavepoint { .. } => (Cause::Marker, settings.control_bytes),
            Stored { .. } | Complete { .. } | Refused { .. } => (Cause::Ack, settings.ack_bytes),
            Restart { .. }
            | Retire { .. }
            | Restored { .. }
            | Resume { .. }
            | Registered { .. }
            | Rescale { .. }
            | OutputsLost { .. } => (Cause::Control, settings.control_bytes),
        }]
    }
}

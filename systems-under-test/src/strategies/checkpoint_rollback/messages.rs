//! Messages between the coordinator and the tasks of a region.

use crate::prelude::*;
use crate::protocol::InstanceId;
use serde::{Deserialize, Serialize};

/// The node that runs each instance.
pub(super) type Deployment = Vec<(InstanceId, NodeId)>;

/// A message between a coordinator and a task. `number` names a checkpoint. `term` is the epoch of
/// the region, which grows with every rollback, so that a redelivered command can be ignored.
#[derive(Clone, Serialize, Deserialize)]
pub(super) enum RegionMessage {
    /// To the first tasks of the region: take a snapshot, and send barriers.
    Trigger { term: Term, number: u64 },
    /// From a task: its part of the checkpoint is durable.
    Stored { number: u64 },
    /// To all tasks: the checkpoint is complete.
    Complete { number: u64 },
    /// To the tasks that are rolled back: restart, and restore this checkpoint. Number 0 is the
    /// empty state.
    Restart { term: Term, number: u64 },
    /// To a task that was replaced in this term: restart as a spare.
    Retire { term: Term },
    /// From a task: it has restored its state for this term.
    Restored { term: Term },
    /// To the same tasks, when all have restored: process inputs again.
    Resume { term: Term, deployment: Deployment },
    /// To a restarted node, in answer to its hello: the coordinator knows it as a spare.
    Registered { incarnation: u32 },
    /// From a task: its part or its outputs could not be stored, so the checkpoint must be aborted.
    Refused { number: u64 },
    /// From a task: a sink has lost outputs of this term, and only a rollback can recompute them.
    OutputsLost { term: Term },
    /// Like `Trigger`, but for a savepoint: the task processes nothing after its snapshot.
    TriggerSavepoint { term: Term, number: u64 },
    /// Like `Restart`, but from a savepoint and with the new parallelism.
    Rescale { term: Term, number: u64 },
}

impl ReplicaMessage for RegionMessage {
    fn bytes(&self, plan: &Plan) -> Vec<(Cause, u64)> {
        use RegionMessage::*;
        let settings = &plan.settings;
        let size = match self {
            Trigger { .. } | TriggerSavepoint { .. } => (Cause::Marker, settings.control_bytes),
            Stored { .. } | Complete { .. } | Refused { .. } => (Cause::Ack, settings.ack_bytes),
            Restart { .. }
            | Retire { .. }
            | Restored { .. }
            | Resume { .. }
            | Registered { .. }
            | Rescale { .. }
            | OutputsLost { .. } => (Cause::Control, settings.control_bytes),
        };
        vec![size]
    }
}

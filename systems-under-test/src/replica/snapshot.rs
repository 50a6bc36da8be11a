//! Snapshots: the state that a replica needs to continue another replica's work.

use crate::blocks::InboxState;
use crate::operator::State;
use crate::plan::Plan;
use crate::protocol::{Cause, ChannelId, Positions, Tuple};
use serde::{Deserialize, Serialize};

/// A full or incremental snapshot of one replica's state.
#[derive(Clone, Serialize, Deserialize)]
pub struct Snapshot {
    /// The operator's state, or its changes since the previous snapshot.
    pub state: State,
    /// The inputs that the operator's state contains.
    pub inputs: InboxState,
    /// Outputs that downstream may still ask for.
    pub outputs: Vec<(ChannelId, Tuple)>,
}

impl Snapshot {
    /// Exclusive bounds of the inputs that the operator's state contains.
    pub fn covers(&self) -> &Positions {
        &self.inputs.wanted
    }

    /// Modelled size of the state and of the outputs, bytes.
    pub fn bytes(&self, plan: &Plan) -> Vec<(Cause, u64)> {
        vec![
            (Cause::State, self.state.entries * plan.settings.entry_bytes),
            (Cause::Log, self.output_bytes(plan)),
        ]
    }

    /// The sum of [`Snapshot::bytes`].
    pub(crate) fn total_bytes(&self, plan: &Plan) -> u64 {
        self.bytes(plan).iter().map(|(_, bytes)| bytes).sum()
    }

    /// Modelled size of the outputs, bytes.
    pub fn output_bytes(&self, plan: &Plan) -> u64 {
        plan.bytes_of(&self.outputs)
    }
}

//! A task's part of a checkpoint, from the cut until it is saved.

use crate::prelude::*;
use crate::protocol::{Tuple, decode};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// What is saved.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Part {
    pub(super) snapshot: Snapshot,
    /// Inputs that were sent before their barrier, and that the state does not contain.
    pub(super) in_flight: Vec<(ChannelId, Tuple)>,
    /// Inputs that the state contains although they are asked for again, by the instance that had
    /// their keys: see `rescaling.rs`.
    #[serde(skip)]
    pub(super) covered_by_savepoint: Vec<(usize, Positions)>,
}

impl Part {
    pub(super) fn read(plan: &Plan, blob: &Blob) -> Part {
        if plan.rescale.is_none() {
            return decode(&blob.bytes);
        }
        let (part, covered_by_savepoint) = decode::<(Part, _)>(&blob.bytes);
        Part { covered_by_savepoint, ..part }
    }

    /// Only runs with another parallelism have inputs to skip.
    fn save(&self, plan: &Plan) -> Blob {
        match plan.rescale {
            Some(_) => Blob::encode(&(self, &self.covered_by_savepoint)),
            None => Blob::encode(self),
        }
    }
}

/// A part that has been cut and is not saved yet.
#[derive(Clone)]
pub(super) struct Cut {
    pub(super) number: u64,
    pub(super) part: Part,
    /// How many entries of state the save writes: all, or those that have changed.
    pub(super) written_entries: u64,
    /// Channels whose barriers have not arrived.
    awaited: BTreeSet<ChannelId>,
}

impl Cut {
    /// Copies the state. `awaited`: the channels on which inputs of this part may still arrive.
    pub(super) fn new(
        replica: &mut Replica,
        number: u64,
        full: bool,
        awaited: BTreeSet<ChannelId>,
    ) -> Cut {
        // A snapshot resets the changes, so they are counted before it.
        let changed = (!full).then(|| replica.changes().state.entries);
        let outputs = replica.retained_outputs();
        let snapshot = Snapshot { outputs, ..replica.snapshot() };
        let written_entries = changed.unwrap_or(snapshot.state.entries);
        let part = Part { snapshot, in_flight: Vec::new(), covered_by_savepoint: Vec::new() };
        Cut { number, part, written_entries, awaited }
    }

    /// Adds an input that is processed after the cut, if it was sent before its barrier.
    pub(super) fn add(&mut self, channel: ChannelId, tuple: &Tuple) {
        if self.awaited.contains(&channel) {
            self.part.in_flight.push((channel, tuple.clone()));
        }
    }

    /// The barrier of a channel has arrived, before the inputs `passed` have been processed.
    pub(super) fn end_channel(&mut self, channel: ChannelId, passed: Vec<Tuple>) {
        if self.awaited.remove(&channel) {
            self.part.in_flight.extend(passed.into_iter().map(|tuple| (channel, tuple)));
        }
    }

    /// Whether all barriers have arrived.
    pub(super) fn has_all_barriers(&self) -> bool {
        self.awaited.is_empty()
    }

    /// The save, with its modelled sizes.
    pub(super) fn blob(&self, plan: &Plan) -> Blob {
        let Part { snapshot, in_flight, .. } = &self.part;
        let tuples = snapshot.output_bytes(plan) + plan.bytes_of(in_flight);
        let size = |entries| entries * plan.settings.entry_bytes + tuples;
        Blob {
            modelled_bytes: size(self.written_entries),
            restored_bytes: size(snapshot.state.entries),
            ..self.part.save(plan)
        }
    }
}

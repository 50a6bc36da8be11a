//! A task's part of a checkpoint, from the cut until it is saved.

use crate::prelude::*;
use crate::protocol::{Tuple, decode};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use std::collections::BTreeSet;

/// What one task saves for a checkpoint.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Part {
    pub(super) snapshot: Snapshot,
    /// The inputs that were sent before their barriers, and that the snapshot does not cover. Only
    /// unaligned checkpoints have any.
    pub(super) in_flight: Vec<(ChannelId, Tuple)>,
    /// The task's field of the same name. Only runs that rescale an operator save it.
    #[serde(skip)]
    pub(super) covered_by_savepoint: Vec<(usize, Positions)>,
    /// The tuples of a replay that the barriers have passed. They have no modelled size, and are
    /// encoded only if there are any.
    #[serde(skip)]
    pub(super) replay: Vec<(ChannelId, Tuple)>,
}

impl Part {
    /// Reverses [`Part::encode`].
    pub(super) fn decode(blob: &Blob) -> Part {
        let (mut part, mut rest): (Part, _) = decode_first(&blob.bytes);
        if !rest.is_empty() {
            (part.covered_by_savepoint, rest) = decode_first(rest);
        }
        if !rest.is_empty() {
            part.replay = decode(rest);
        }
        part
    }

    fn encode(&self, plan: &Plan) -> Blob {
        if !self.replay.is_empty() {
            return Blob::encode(&(self, &self.covered_by_savepoint, &self.replay));
        }
        match plan.rescale {
            Some(_) => Blob::encode(&(self, &self.covered_by_savepoint)),
            None => Blob::encode(self),
        }
    }
}

/// Decodes the first value of these bytes, and returns it with the rest.
fn decode_first<T: DeserializeOwned>(bytes: &[u8]) -> (T, &[u8]) {
    postcard::take_from_bytes(bytes).expect("the bytes encode a part")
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
    /// Takes the snapshot. In-flight inputs may still arrive on the channels `awaited`.
    pub(super) fn new(
        replica: &mut Replica,
        number: u64,
        full: bool,
        awaited: BTreeSet<ChannelId>,
    ) -> Cut {
        // An incremental part also holds the whole state, and only its cost is that of the changes.
        // A snapshot resets the changes, so they are counted first.
        let changed = if full { None } else { Some(replica.changes().state.entries) };
        let outputs = replica.retained_outputs();
        let snapshot = Snapshot { outputs, ..replica.snapshot() };
        let written_entries = changed.unwrap_or(snapshot.state.entries);
        let part = Part {
            snapshot,
            in_flight: Vec::new(),
            covered_by_savepoint: Vec::new(),
            replay: Vec::new(),
        };
        Cut { number, part, written_entries, awaited }
    }

    /// Adds an input that is processed after the cut, if it was sent before its barrier.
    pub(super) fn add_if_in_flight(&mut self, channel: ChannelId, tuple: &Tuple) {
        if self.awaited.contains(&channel) {
            self.part.in_flight.push((channel, tuple.clone()));
        }
    }

    /// The barrier of `channel` has arrived. The tuples that it has overtaken are in flight too.
    pub(super) fn end_channel(&mut self, channel: ChannelId, overtaken: Vec<Tuple>) {
        if self.awaited.remove(&channel) {
            self.part.in_flight.extend(overtaken.into_iter().map(|tuple| (channel, tuple)));
        }
    }

    pub(super) fn has_all_barriers(&self) -> bool {
        self.awaited.is_empty()
    }

    /// Encodes the part, with the modelled sizes of writing and of restoring it.
    pub(super) fn blob(&self, plan: &Plan) -> Blob {
        let Part { snapshot, in_flight, .. } = &self.part;
        let tuple_bytes = snapshot.output_bytes(plan) + plan.bytes_of(in_flight);
        let entry_bytes = plan.settings.entry_bytes;
        Blob {
            modelled_bytes: self.written_entries * entry_bytes + tuple_bytes,
            restored_bytes: snapshot.state.entries * entry_bytes + tuple_bytes,
            ..self.part.encode(plan)
        }
    }
}

//! A replica that saves checkpoints with its output log, and continues from the latest one.

use crate::prelude::*;
use serde::{Deserialize, Serialize};

/// The points of a checkpoint.
pub(in crate::strategies) const POINTS: &[Point] = &[
    Point::of_replicas("checkpoint-cut", "the primary is about to save a checkpoint"),
    Point::of_replicas("checkpoint-stored", "a checkpoint is durable in the shared store"),
    Point::of_replicas(
        "checkpoint-confirmed",
        "any successor will read this checkpoint, so the primary is about to trim upstream",
    ),
];

/// The term is the upper half of a checkpoint's number, so that a replaced primary cannot write a
/// newer version than its successor.
pub(super) const TERM_SHIFT: u32 = 32;

#[derive(Clone, Default)]
pub(in crate::strategies) struct LoggingTask {
    /// Number of the last checkpoint that was cut or restored.
    number: u64,
    /// The checkpoint that is being written, with the inputs that it covers.
    saving: Option<(u64, Positions)>,
    /// The newest checkpoint that was forced meanwhile. It is written next.
    waiting: Option<Cut>,
    /// Bytes of outputs that no earlier cut contains.
    unwritten_bytes: u64,
}

/// A checkpoint that is not being written yet.
#[derive(Clone)]
struct Cut {
    number: u64,
    blob: Blob,
    covers: Positions,
    /// The part of the log that it writes, bytes.
    appended_bytes: u64,
}

/// A durable checkpoint, and the term of the primary that saved it.
#[derive(Serialize, Deserialize)]
pub(in crate::strategies) struct Durable {
    term: Term,
    number: u64,
    covers: Positions,
}

#[derive(Serialize, Deserialize)]
pub(in crate::strategies) enum SpareMessage {
    /// To the spare.
    Stored(Durable),
    /// From the spare: it has not taken over, so it will read this checkpoint or a later one.
    Confirmed(Durable),
}

impl ReplicaMessage for SpareMessage {
    fn bytes(&self, plan: &Plan) -> Vec<(Cause, u64)> {
        vec![(Cause::Ack, plan.settings.ack_bytes)]
    }
}

impl ReplicaProtocol for LoggingTask {
    type Message = SpareMessage;
    const TAKES_CHECKPOINTS: bool = true;
    const TRACKS_OUTPUTS: bool = true;
    const LOADS_ON_FAILOVER: bool = true;

    fn on_checkpoint_due(&mut self, replica: &mut Replica) {
        if self.may_cut() {
            self.cut(replica, ());
        }
    }

    fn on_outputs(&mut self, replica: &mut Replica, outputs: &[(ChannelId, DeliveryId)]) {
        let plan = replica.cx.plan;
        let sizes = outputs.iter().map(|(on, _)| plan.edge(plan.channel(*on).edge).tuple_bytes);
        self.unwritten_bytes = self.unwritten_bytes.saturating_add(sizes.sum());
    }

    fn on_saved(&mut self, replica: &mut Replica, number: u64) {
        let Some((_, covers)) = self.saving.take_if(|(saving, _)| *saving == number) else {
            return;
        };
        confirm(replica, number, covers);
        self.write_next(replica);
    }

    /// A waiting checkpoint continues the log of the refused one, and is dropped with it.
    fn on_save_refused(&mut self, replica: &mut Replica, _number: u64) {
        replica.mark("checkpoint-refused");
        self.saving = None;
        self.waiting = None;
        self.unwritten_bytes = u64::MAX;
    }

    fn on_message(&mut self, replica: &mut Replica, from: NodeId, message: SpareMessage) {
        on_spare_message(replica, from, message);
    }

    fn on_restart(&mut self, replica: &mut Replica, stored: &Stored, _from: RestartFrom) {
        self.restore::<()>(replica, stored);
    }

    fn on_takeover(&mut self, replica: &mut Replica) {
        replica.resume(Resend::From(replica.received().clone()));
        replica.resend_outputs();
        pair_if_alone(replica);
    }
}

impl LoggingTask {
    /// Whether the last checkpoint is written. Until then the timer skips checkpoints.
    pub(in crate::strategies) fn may_cut(&self) -> bool {
        self.saving.is_none()
    }

    /// Saves the state, the input positions and the output log, and `extra` with them. If a save is
    /// under way, this checkpoint waits for it, and replaces one that waits already.
    pub(in crate::strategies) fn cut(&mut self, replica: &mut Replica, extra: impl Serialize) {
        let plan = replica.cx.plan;
        self.number = self.number.max(u64::from(replica.term()) << TERM_SHIFT) + 1;
        let outputs = replica.retained_outputs();
        let snapshot = Snapshot { outputs, ..replica.snapshot() };
        let state_bytes = snapshot.state.entries * plan.settings.entry_bytes;
        let log_bytes = snapshot.output_bytes(plan);
        // The log is append-only, so a save writes only its new end.
        let replaced_bytes = self.waiting.as_ref().map_or(0, |cut| cut.appended_bytes);
        let unwritten_bytes = std::mem::take(&mut self.unwritten_bytes);
        let appended_bytes = unwritten_bytes.saturating_add(replaced_bytes).min(log_bytes);
        let blob = Blob {
            modelled_bytes: state_bytes + appended_bytes,
            restored_bytes: state_bytes + log_bytes,
            ..Blob::encode(&(&snapshot, extra))
        };
        replica.mark("checkpoint-cut");
        let covers = snapshot.inputs.wanted;
        self.waiting = Some(Cut { number: self.number, blob, covers, appended_bytes });
        self.write_next(replica);
    }

    /// Begins to write the waiting checkpoint, unless another is being written.
    fn write_next(&mut self, replica: &mut Replica) {
        if self.saving.is_none()
            && let Some(Cut { number, blob, covers, .. }) = self.waiting.take()
        {
            replica.save_blob(Scope::Shared, number, blob, &covers);
            self.saving = Some((number, covers));
        }
    }

    /// Continues from the checkpoint in `stored`, if there is one. Returns what was saved with it.
    pub(in crate::strategies) fn restore<T: serde::de::DeserializeOwned>(
        &mut self,
        replica: &mut Replica,
        stored: &Stored,
    ) -> Option<T> {
        let (number, (snapshot, extra)) = replica.saved(Scope::Shared, stored)?;
        self.number = number;
        replica.restore(snapshot);
        Some(extra)
    }
}

/// A checkpoint is durable. Upstream is trimmed once any successor is sure to read it.
pub(super) fn confirm(replica: &mut Replica, number: u64, covers: Positions) {
    replica.mark("checkpoint-stored");
    let durable = Durable { term: replica.term(), number, covers };
    if has_spare(replica) {
        replica.send_to_standby(&SpareMessage::Stored(durable));
    } else {
        release(replica, &durable);
    }
}

pub(super) fn on_spare_message(replica: &mut Replica, from: NodeId, message: SpareMessage) {
    match message {
        SpareMessage::Stored(durable) if replica.follows(from) => {
            replica.send_to_primary(&SpareMessage::Confirmed(durable));
        }
        SpareMessage::Confirmed(durable) if durable.term == replica.term() => {
            release(replica, &durable);
        }
        // Messages to a replica that has changed its role since.
        _ => {}
    }
}

/// Without a spare, an instance is repaired as soon as it runs.
pub(super) fn pair_if_alone(replica: &mut Replica) {
    if !has_spare(replica) {
        replica.mark("pair-complete");
    }
}

/// Whether another machine can replace this one, whether it is up or not.
fn has_spare(replica: &Replica) -> bool {
    replica.cx.peers().next().is_some()
}

/// Deletes what a checkpoint makes unnecessary: the inputs that it covers, and older checkpoints.
fn release(replica: &mut Replica, durable: &Durable) {
    replica.mark("checkpoint-confirmed");
    replica.trim_upstream(&durable.covers);
    replica.discard_before(durable.number);
}

//! The two replicas of a passive standby: the primary takes checkpoints, the standby applies them.

use super::{PassiveStandby, StoreAt};
use crate::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

/// The largest number of checkpoints under way. If storing or sending one takes longer than the
/// interval, the next one contains more, and no queue grows.
const UNDER_WAY_MAX: usize = 8;

/// The part of one replica.
#[derive(Clone)]
pub(super) struct CheckpointedPair {
    strategy: PassiveStandby,
    /// Checkpoints that are being stored on this machine. Then the primary sends them, or the
    /// standby applies them, depending on [`StoreAt`].
    pub(super) storing: VecDeque<Checkpoint>,

    // The primary:
    /// Number of the last checkpoint.
    pub(super) number: u64,
    /// The next checkpoint contains the whole state, not only changes.
    pub(super) full_next: bool,
    /// Sent checkpoints, each with the inputs that it covers.
    unconfirmed: VecDeque<(u64, Positions)>,
    /// The standby has restarted, and has not confirmed a checkpoint since.
    pub(super) pairing: bool,

    // The standby:
    /// It has the state that the next changes are relative to.
    pub(super) has_base: bool,
    /// Term and number of the last checkpoint received. An older one has been delivered again.
    pub(super) newest: (Term, u64),
}

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Checkpoint {
    term: Term,
    pub(super) number: u64,
    /// It contains the whole state, not only changes since the checkpoint before.
    pub(super) full: bool,
    content: Snapshot,
}

#[derive(Serialize, Deserialize)]
pub(super) enum PairMessage {
    Checkpoint(Checkpoint),
    /// The standby has applied this checkpoint.
    Confirm {
        term: Term,
        number: u64,
    },
    /// The standby's storage has refused this checkpoint. Changes sent since have no base.
    Refused {
        term: Term,
        number: u64,
    },
}

impl ReplicaMessage for PairMessage {
    fn bytes(&self, plan: &Plan) -> Vec<(Cause, u64)> {
        match self {
            PairMessage::Checkpoint(checkpoint) => checkpoint.content.bytes(plan),
            PairMessage::Confirm { .. } | PairMessage::Refused { .. } => {
                vec![(Cause::Ack, plan.settings.ack_bytes)]
            }
        }
    }
}

impl ReplicaProtocol for CheckpointedPair {
    type Message = PairMessage;
    const TAKES_CHECKPOINTS: bool = true;

    /// The primary sends its standby what has changed.
    fn on_checkpoint_due(&mut self, replica: &mut Replica) {
        let under_way = self.storing.len() + self.unconfirmed.len();
        if !replica.has_standby() || under_way >= UNDER_WAY_MAX {
            return;
        }
        let checkpoint = self.cut(replica);
        match self.strategy.store_at {
            StoreAt::Primary => self.store(replica, checkpoint),
            StoreAt::Secondary => self.send(replica, checkpoint),
        }
    }

    fn on_message(&mut self, replica: &mut Replica, from: NodeId, message: PairMessage) {
        match message {
            // The standby applies the checkpoint and confirms it.
            PairMessage::Checkpoint(checkpoint)
                if replica.follows(from) && self.is_next(&checkpoint) =>
            {
                self.newest = (checkpoint.term, checkpoint.number);
                self.has_base = true;
                match self.strategy.store_at {
                    StoreAt::Primary => self.apply(replica, checkpoint),
                    StoreAt::Secondary => self.store(replica, checkpoint),
                }
            }
            // Only then may upstream delete the inputs that the checkpoint covers.
            PairMessage::Confirm { term, number } if replica.term() == term => {
                if let Some(covered) = self.confirmed(replica, number) {
                    replica.trim_upstream(&covered);
                }
            }
            PairMessage::Refused { term, number } if replica.term() == term => {
                self.unconfirmed.retain(|(sent, _)| *sent < number);
                self.full_next = true;
            }
            // Messages to a replica that has changed its role since.
            _ => {}
        }
    }

    /// The standby continues from the last checkpoint, and requests the inputs after it.
    fn on_takeover(&mut self, replica: &mut Replica) {
        self.storing.clear();
        self.unconfirmed.clear();
        // The operator tracks changes since a checkpoint of the old primary.
        self.full_next = true;
        replica.resume(Resend::From(replica.received().clone()));
        replica.resend_outputs();
    }

    /// A restarted standby is sent the whole state first.
    fn on_standby_back(&mut self, _replica: &mut Replica, _standby: NodeId) {
        self.full_next = true;
        self.pairing = true;
        // The checkpoints under way were for its former life and will not be confirmed.
        self.storing.clear();
        self.unconfirmed.clear();
    }

    fn on_restart(&mut self, _replica: &mut Replica, _stored: &Stored, _from: RestartFrom) {
        self.has_base = false;
    }

    fn on_new_primary(&mut self, _replica: &mut Replica) {
        self.has_base = false;
        self.storing.clear();
    }

    fn on_saved(&mut self, replica: &mut Replica, number: u64) {
        while self.storing.front().is_some_and(|checkpoint| checkpoint.number <= number) {
            let checkpoint = self.storing.pop_front().expect("there is a front");
            if replica.is_primary() {
                self.send(replica, checkpoint);
            } else {
                self.apply(replica, checkpoint);
            }
        }
    }

    /// Later checkpoints contain changes since the refused one. They are dropped with it, and the
    /// next one is full.
    fn on_save_refused(&mut self, replica: &mut Replica, number: u64) {
        let refused = self.storing.iter().find(|checkpoint| checkpoint.number == number);
        let Some(term) = refused.map(|checkpoint| checkpoint.term) else { return };
        replica.mark("checkpoint-refused");
        self.storing.retain(|checkpoint| checkpoint.number < number);
        if replica.is_primary() {
            self.full_next = true;
        } else {
            self.has_base = false;
            replica.send_to_primary(&PairMessage::Refused { term, number });
        }
    }
}

/// The steps of a checkpoint. It is stored either before it is sent or after.
impl CheckpointedPair {
    pub(super) fn new(strategy: PassiveStandby) -> CheckpointedPair {
        CheckpointedPair {
            strategy,
            storing: VecDeque::new(),
            number: 0,
            full_next: false,
            unconfirmed: VecDeque::new(),
            pairing: false,
            has_base: true,
            newest: (0, 0),
        }
    }

    fn cut(&mut self, replica: &mut Replica) -> Checkpoint {
        self.number += 1;
        let full = std::mem::take(&mut self.full_next);
        let mut content = if full { replica.snapshot() } else { replica.changes() };
        content.outputs = if self.strategy.ship_output_log {
            replica.retained_outputs()
        } else {
            replica.withheld_outputs()
        };
        replica.mark("checkpoint-cut");
        Checkpoint { term: replica.term(), number: self.number, full, content }
    }

    fn store(&mut self, replica: &mut Replica, checkpoint: Checkpoint) {
        let content = &checkpoint.content;
        let size = content.bytes(replica.cx.plan).iter().map(|(_, bytes)| bytes).sum();
        // No replica reads it: after a restart the primary sends a full checkpoint.
        let bytes = content.state.bytes.clone();
        let blob = Blob { bytes, modelled_bytes: size, restored_bytes: size };
        replica.save_blob(Scope::Local, checkpoint.number, blob, content.covers());
        self.storing.push_back(checkpoint);
    }

    fn send(&mut self, replica: &mut Replica, checkpoint: Checkpoint) {
        self.unconfirmed.push_back((checkpoint.number, checkpoint.content.covers().clone()));
        replica.send_to_standby(&PairMessage::Checkpoint(checkpoint));
    }

    /// Whether this checkpoint is new and the standby has the state that it is relative to.
    fn is_next(&self, checkpoint: &Checkpoint) -> bool {
        let is_new = (checkpoint.term, checkpoint.number) > self.newest;
        is_new && (self.has_base || checkpoint.full)
    }

    fn apply(&mut self, replica: &mut Replica, checkpoint: Checkpoint) {
        let Checkpoint { term, number, full, content } = checkpoint;
        if full {
            replica.restore(content);
        } else {
            replica.apply(content);
        }
        replica.send_to_primary(&PairMessage::Confirm { term, number });
        replica.mark("checkpoint-applied");
    }

    /// The standby has this checkpoint and all before it. Returns the inputs that they cover.
    fn confirmed(&mut self, replica: &mut Replica, number: u64) -> Option<Positions> {
        let newer = self.unconfirmed.partition_point(|(sent, _)| *sent <= number);
        let (_, covered) = self.unconfirmed.drain(..newer).next_back()?;
        replica.mark("checkpoint-confirmed");
        if std::mem::take(&mut self.pairing) {
            replica.mark("pair-complete");
        }
        Some(covered)
    }
}

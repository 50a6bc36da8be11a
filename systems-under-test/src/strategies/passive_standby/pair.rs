//! The two replicas of a passive standby: the primary takes checkpoints, the standby applies them.

use super::output_log::{Kept, ShippedLog};
use super::{PassiveStandby, ShipOutputLog, StoreAt, transactions};
use crate::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The part of one replica.
#[derive(Clone)]
pub(super) struct CheckpointedPair {
    strategy: PassiveStandby,
    /// Checkpoints that are being stored on this machine. Then the primary sends them, or the
    /// standby applies them, depending on [`StoreAt`].
    pub(super) storing: VecDeque<Checkpoint>,
    /// Empty unless each output is shipped once.
    shipped_log: ShippedLog,

    // The primary:
    /// Number of the last checkpoint or transaction.
    pub(super) last_number: u64,
    /// The next checkpoint contains the whole state, not only changes.
    pub(super) next_is_full: bool,
    /// The channels with outputs that their sinks have not prepared, and the transaction of the last.
    open_transactions: BTreeMap<ChannelId, u64>,
    /// The checkpoint whose outputs the sinks of these channels have not prepared yet.
    unprepared: Option<(Checkpoint, BTreeSet<ChannelId>)>,
    /// The sent checkpoint, with the inputs that it covers.
    pub(super) unconfirmed: Option<(u64, Positions)>,
    /// A checkpoint is due, and waits for the end of the one under way.
    is_due: bool,
    /// The standby has restarted, and has not confirmed a checkpoint since.
    pub(super) standby_is_new: bool,

    // The standby:
    /// It has the state that the next changes are relative to.
    pub(super) has_base: bool,
    /// Term and number of the last checkpoint received. An older one has been delivered again.
    pub(super) last_received: (Term, u64),
    /// Number of the last checkpoint applied.
    last_applied: u64,
}

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Checkpoint {
    term: Term,
    pub(super) number: u64,
    /// It contains the whole state, not only changes since the checkpoint before.
    pub(super) full: bool,
    content: Snapshot,
    /// The outputs of earlier checkpoints that precede those of `content`. On the wire it is part
    /// of [`PairMessage::Continues`].
    #[serde(skip)]
    kept: Kept,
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
    /// A checkpoint whose outputs continue the log of the one before.
    Continues(Checkpoint, Kept),
}

impl ReplicaMessage for PairMessage {
    fn bytes(&self, plan: &Plan) -> Vec<(Cause, u64)> {
        match self {
            PairMessage::Checkpoint(checkpoint) | PairMessage::Continues(checkpoint, _) => {
                checkpoint.content.bytes(plan)
            }
            PairMessage::Confirm { .. } | PairMessage::Refused { .. } => {
                vec![(Cause::Ack, plan.settings.ack_bytes)]
            }
        }
    }
}

impl ReplicaProtocol for CheckpointedPair {
    type Message = PairMessage;
    const TAKES_CHECKPOINTS: bool = true;
    const TRACKS_OUTPUTS: bool = true;

    /// The primary sends its standby what has changed.
    fn on_checkpoint_due(&mut self, replica: &mut Replica) {
        self.is_due = replica.has_standby();
        let before = self.last_number;
        self.begin_if_due(replica);
        if transactions::sink_channels(replica.cx).is_empty() {
            return;
        }
        // Transactions end on time, whatever the standby does, and checkpoints only with them.
        self.is_due = false;
        if self.last_number == before && !self.open_transactions.is_empty() {
            self.last_number += 1;
            replica.send_barrier(self.last_number);
        }
    }

    fn on_outputs(&mut self, replica: &mut Replica, outputs: &[(ChannelId, DeliveryId)]) {
        let plan = replica.cx.plan;
        let written = outputs.iter().filter(|(channel, _)| plan.contract(*channel).commits);
        self.open_transactions.extend(written.map(|(channel, _)| (*channel, self.last_number + 1)));
    }

    /// A sink has prepared a transaction.
    fn on_link(&mut self, replica: &mut Replica, sink: NodeId, link: &Link) {
        let &Link::Vote { channel, number, prepared: true } = link else { return };
        if !replica.is_primary() {
            return;
        }
        replica.fx.link(sink, Link::Commit { channel, number });
        self.open_transactions.retain(|open, last| *open != channel || *last > number);
        if let Some((_, awaited)) = self.unprepared.as_mut().filter(|(it, _)| it.number <= number) {
            awaited.remove(&channel);
        }
        self.pass_on_if_prepared(replica);
    }

    fn on_message(&mut self, replica: &mut Replica, from: NodeId, message: PairMessage) {
        match message {
            PairMessage::Continues(checkpoint, kept) => {
                let checkpoint = Checkpoint { kept, ..checkpoint };
                self.on_message(replica, from, PairMessage::Checkpoint(checkpoint));
            }
            // The standby applies the checkpoint and confirms it.
            PairMessage::Checkpoint(checkpoint)
                if replica.follows(from) && self.is_next(replica, &checkpoint) =>
            {
                self.last_received = (checkpoint.term, checkpoint.number);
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
                    self.begin_if_due(replica);
                }
            }
            PairMessage::Refused { term, number } if replica.term() == term => {
                self.unconfirmed.take_if(|(sent, _)| *sent >= number);
                self.next_is_full = true;
            }
            // Messages to a replica that has changed its role since.
            _ => {}
        }
    }

    /// The standby continues from the last checkpoint, and requests the inputs after it.
    fn on_takeover(&mut self, replica: &mut Replica) {
        self.storing.clear();
        self.unconfirmed = None;
        // The operator tracks changes since a checkpoint of the old primary.
        self.next_is_full = true;
        replica.resume(Resend::From(replica.received().clone()));
        if !transactions::sink_channels(replica.cx).is_empty() {
            self.last_number = transactions::first_number(replica.term());
            transactions::resume(replica, self.last_applied);
            let channels = transactions::sink_channels(replica.cx).into_iter();
            self.open_transactions =
                channels.map(|channel| (channel, self.last_number + 1)).collect();
        }
        replica.resend_outputs();
    }

    /// A restarted standby is sent the whole state first.
    fn on_standby_back(&mut self, _replica: &mut Replica, _standby: NodeId) {
        self.next_is_full = true;
        self.standby_is_new = true;
        // The checkpoint under way was for its former life and will not be confirmed.
        self.storing.clear();
        self.unprepared = None;
        self.unconfirmed = None;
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
            self.next_is_full = true;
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
            shipped_log: ShippedLog::default(),
            last_number: 0,
            next_is_full: false,
            open_transactions: BTreeMap::new(),
            unprepared: None,
            unconfirmed: None,
            is_due: false,
            standby_is_new: false,
            has_base: true,
            last_received: (0, 0),
            last_applied: 0,
        }
    }

    /// One checkpoint is under way at a time. If it takes longer than the interval, the next one
    /// follows at once and contains more.
    fn begin_if_due(&mut self, replica: &mut Replica) {
        let is_under_way =
            self.unprepared.is_some() || !self.storing.is_empty() || self.unconfirmed.is_some();
        if is_under_way || !std::mem::take(&mut self.is_due) {
            return;
        }
        self.unprepared =
            Some((self.take_checkpoint(replica), self.open_transactions.keys().copied().collect()));
        // An idle writer ends no transactions. With a distant sink, one would always be under way.
        if !self.open_transactions.is_empty() || transactions::sink_channels(replica.cx).is_empty()
        {
            replica.send_barrier(self.last_number);
        }
        self.pass_on_if_prepared(replica);
    }

    fn pass_on_if_prepared(&mut self, replica: &mut Replica) {
        let prepared = self.unprepared.take_if(|(_, awaited)| awaited.is_empty());
        let Some((checkpoint, _)) = prepared else { return };
        match self.strategy.store_at {
            StoreAt::Primary => self.store(replica, checkpoint),
            StoreAt::Secondary => self.send(replica, checkpoint),
        }
    }

    fn take_checkpoint(&mut self, replica: &mut Replica) -> Checkpoint {
        self.last_number += 1;
        let full = std::mem::take(&mut self.next_is_full);
        let mut content = if full { replica.snapshot() } else { replica.changes() };
        if full {
            self.shipped_log = ShippedLog::default();
        }
        let (kept, outputs) = match self.strategy.ship_output_log {
            ShipOutputLog::No => (Kept::new(), replica.withheld_outputs()),
            ShipOutputLog::Once => self.shipped_log.advance(replica.retained_outputs()),
            ShipOutputLog::Resend => (Kept::new(), replica.retained_outputs()),
        };
        content.outputs = outputs;
        replica.mark("checkpoint-cut");
        Checkpoint { term: replica.term(), number: self.last_number, full, content, kept }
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

    fn send(&mut self, replica: &mut Replica, mut checkpoint: Checkpoint) {
        self.unconfirmed = Some((checkpoint.number, checkpoint.content.covers().clone()));
        let kept = std::mem::take(&mut checkpoint.kept);
        replica.send_to_standby(&if kept.is_empty() {
            PairMessage::Checkpoint(checkpoint)
        } else {
            PairMessage::Continues(checkpoint, kept)
        });
    }

    /// Whether this checkpoint is new and the standby has the state that it is relative to.
    fn is_next(&self, replica: &Replica, checkpoint: &Checkpoint) -> bool {
        let is_new = (checkpoint.term, checkpoint.number) > self.last_received;
        // A restarted standby has forgotten `newest`, and its primary may have led before.
        let is_base = checkpoint.full && checkpoint.term >= replica.joined_in();
        is_new && (self.has_base || is_base)
    }

    fn apply(&mut self, replica: &mut Replica, checkpoint: Checkpoint) {
        let Checkpoint { term, number, full, mut content, kept } = checkpoint;
        if self.strategy.ship_output_log == ShipOutputLog::Once {
            content.outputs = self.shipped_log.apply(&kept, content.outputs);
        }
        if full {
            replica.restore(content);
        } else {
            replica.apply(content);
        }
        self.last_applied = number;
        replica.send_to_primary(&PairMessage::Confirm { term, number });
        replica.mark("checkpoint-applied");
    }

    /// The standby has this checkpoint. Returns the inputs that it covers.
    fn confirmed(&mut self, replica: &mut Replica, number: u64) -> Option<Positions> {
        let (_, covered) = self.unconfirmed.take_if(|(sent, _)| *sent == number)?;
        replica.mark("checkpoint-confirmed");
        if std::mem::take(&mut self.standby_is_new) {
            replica.mark("pair-complete");
        }
        Some(covered)
    }
}

//! `changelog = "transactional"`: Kafka Streams with `exactly_once_v2`.
//!
//! In every interval an instance commits its outputs, and appends the entries of its state that have
//! changed to its changelog. So a commit costs the same however large the state is. Only a failed
//! instance is restored, and its successor reads the whole state.
//!
//! Kafka makes outputs, changelog and offsets durable in one transaction. Here they are two writes
//! in an order that has the same effect. The state is saved only after the sink has prepared the
//! outputs before it, so a successor is never ahead of the sink. If it is behind, the sink drops the
//! committed outputs that it computes again.
//!
//! ```text
//! shared store        primary                sink
//!    |                   |-- barrier 7 ------->|  the primary cuts checkpoint 7
//!    |                   |<-- vote: prepared --|
//!    |<-- save 7 --------|-- commit 7 -------->|
//! ```
//!
//! Outputs to other operators and to plain sinks are logged, as without a changelog.

use super::task::{SpareMessage, confirm, on_spare_message, pair_if_alone};
use crate::prelude::*;
use crate::strategies::passive_standby::transactions;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Default)]
pub(super) struct TransactionalTask {
    /// The number of the last checkpoint or transaction. The two share one sequence.
    number: u64,
    /// For each channel with outputs that its sink has not prepared: the transaction of the latest.
    open_transactions: BTreeMap<ChannelId, u64>,
    /// The checkpoint that waits for sinks to prepare its outputs.
    unprepared: Option<Cut>,
    /// The checkpoint that is being written.
    saving: Option<Saving>,
    /// Bytes of logged outputs, and of refused saves, that the next checkpoint must write.
    unwritten_bytes: u64,
    /// Whether this replica has taken over and has saved nothing since. Its predecessor may still
    /// save a checkpoint whose outputs the sink has aborted, and a further successor would read it.
    is_unfenced: bool,
    /// Whether a spare has joined meanwhile. The pair is complete only after the first save.
    has_new_spare: bool,
}

#[derive(Clone)]
struct Cut {
    number: u64,
    blob: Blob,
    covers: Positions,
    /// The channels whose sinks have not voted yet.
    awaited: BTreeSet<ChannelId>,
}

#[derive(Clone)]
struct Saving {
    number: u64,
    covers: Positions,
    bytes: u64,
}

impl ReplicaProtocol for TransactionalTask {
    type Message = SpareMessage;
    const TAKES_CHECKPOINTS: bool = true;
    const TRACKS_OUTPUTS: bool = true;
    const LOADS_ON_FAILOVER: bool = true;

    /// Ends the open transaction, and cuts a checkpoint with it unless one is in progress.
    fn on_checkpoint_due(&mut self, replica: &mut Replica) {
        self.number += 1;
        if self.unprepared.is_none() && self.saving.is_none() {
            self.unprepared = Some(self.cut(replica));
        }
        if !self.open_transactions.is_empty() {
            replica.send_barrier(self.number);
        }
        self.save_if_prepared(replica);
    }

    fn on_outputs(&mut self, replica: &mut Replica, outputs: &[(ChannelId, DeliveryId)]) {
        let plan = replica.cx.plan;
        for (channel, _) in outputs {
            let edge = plan.edge(plan.channel(*channel).edge);
            if edge.contract.commits {
                self.open_transactions.insert(*channel, self.number + 1);
            } else {
                self.unwritten_bytes = self.unwritten_bytes.saturating_add(edge.tuple_bytes);
            }
        }
    }

    /// Commits a transaction as soon as its sink has prepared it.
    fn on_link(&mut self, replica: &mut Replica, from: NodeId, link: &Link) {
        let Link::Vote { channel, number, prepared: true } = *link else { return };
        if !replica.is_primary() {
            return;
        }
        replica.fx.link(from, Link::Commit { channel, number });
        if self.open_transactions.get(&channel).is_some_and(|latest| *latest <= number) {
            self.open_transactions.remove(&channel);
        }
        if let Some(cut) = &mut self.unprepared
            && cut.number <= number
        {
            cut.awaited.remove(&channel);
        }
        self.save_if_prepared(replica);
    }

    fn on_saved(&mut self, replica: &mut Replica, number: u64) {
        let Some(saved) = self.saving.take_if(|saving| saving.number == number) else { return };
        self.is_unfenced = false;
        confirm(replica, number, saved.covers);
        if std::mem::take(&mut self.has_new_spare) {
            replica.mark("pair-complete");
        }
    }

    fn on_save_refused(&mut self, replica: &mut Replica, _number: u64) {
        replica.mark("checkpoint-refused");
        if let Some(refused) = self.saving.take() {
            self.unwritten_bytes = self.unwritten_bytes.saturating_add(refused.bytes);
        }
    }

    fn on_message(&mut self, replica: &mut Replica, from: NodeId, message: SpareMessage) {
        on_spare_message(replica, from, message);
    }

    fn on_standby_back(&mut self, replica: &mut Replica, _standby: NodeId) {
        if self.is_unfenced {
            self.has_new_spare = true;
        } else {
            replica.mark("pair-complete");
        }
    }

    fn on_restart(&mut self, replica: &mut Replica, stored: &Stored, _from: RestartFrom) {
        if let Some((number, snapshot)) = replica.saved::<Snapshot>(Scope::Shared, stored) {
            self.number = number;
            replica.restore(snapshot);
        }
    }

    /// Continues from the restored checkpoint. Sinks commit the outputs up to it, and abort the rest.
    fn on_takeover(&mut self, replica: &mut Replica) {
        self.is_unfenced = true;
        replica.resume(Resend::From(replica.received().clone()));
        transactions::resume(replica, self.number);
        self.number = self.number.max(transactions::first_number(replica.term()));
        replica.resend_outputs();
        pair_if_alone(replica);
    }
}

impl TransactionalTask {
    /// Takes a snapshot. It holds the whole state, and only its cost is that of the changes.
    fn cut(&mut self, replica: &mut Replica) -> Cut {
        let plan = replica.cx.plan;
        let entry_bytes = plan.settings.entry_bytes;
        // A snapshot resets the changes, so they are counted first.
        let changed_bytes = replica.changes().state.entries * entry_bytes;
        let outputs = replica.retained_outputs();
        let snapshot = Snapshot { outputs, ..replica.snapshot() };
        let whole_bytes = snapshot.state.entries * entry_bytes + snapshot.output_bytes(plan);
        // What has been deleted or trimmed since need not be written.
        let unwritten_bytes = std::mem::take(&mut self.unwritten_bytes).min(whole_bytes);
        let blob = Blob {
            modelled_bytes: changed_bytes + unwritten_bytes,
            restored_bytes: whole_bytes,
            ..Blob::encode(&snapshot)
        };
        replica.mark("checkpoint-cut");
        let awaited = self.open_transactions.keys().copied().collect();
        Cut { number: self.number, blob, covers: snapshot.inputs.wanted, awaited }
    }

    /// Writes the checkpoint once no vote is awaited. Without a transactional sink, that is at once.
    fn save_if_prepared(&mut self, replica: &mut Replica) {
        let prepared = self.unprepared.take_if(|cut| cut.awaited.is_empty());
        let Some(Cut { number, blob, covers, .. }) = prepared else { return };
        let bytes = blob.modelled_bytes;
        replica.save_blob(Scope::Shared, number, blob, &covers);
        self.saving = Some(Saving { number, covers, bytes });
    }
}

pub(super) struct TransactionalChangelog;

impl Strategy for TransactionalChangelog {
    fn checkpoints_are_incremental(&self) -> Option<bool> {
        Some(true)
    }

    fn input_demand(&self) -> Demand {
        Demand::RETAINED
    }

    fn output_demand(&self) -> Demand {
        Demand::RETAINED
    }

    fn node(&self, plan: &Plan, me: NodeId) -> Box<dyn Node> {
        Box::new(ReplicaNode::new(plan, me, &TransactionalTask::default()))
    }

    fn commits_outputs(&self) -> bool {
        true
    }

    fn commits_positions(&self) -> bool {
        true
    }

    fn log_survives(&self) -> bool {
        true
    }

    fn trims_follow_saves(&self) -> bool {
        true
    }

    fn claim(&self, situation: &Situation) -> Answer {
        match super::not_covered(situation) {
            Some(why) => Answer::NotCovered(why),
            None => Answer::Claim(Claim::repeating(situation)),
        }
    }
}

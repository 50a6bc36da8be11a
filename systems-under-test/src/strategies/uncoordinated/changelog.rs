//! `changelog = "yes"`: Kafka Streams with `at_least_once`.
//!
//! The state is saved after every input, as fast as the store allows, and the input positions once per
//! M. A successor therefore replays inputs that its state already contains. There is no log of outputs:
//! what a receiver has got is its own to keep.
//!
//! The state also lives in a store on the local disk, which a crashed process finds again. Under exactly
//! once, Kafka Streams wipes that store after a crash, because it may hold writes that were not committed.

use super::task::{SpareMessage, TERM_SHIFT, confirm, on_spare_message, pair_if_alone};
use crate::blocks::InboxState;
use crate::built_in::BuiltIn;
use crate::prelude::*;

#[derive(Clone, Default)]
pub(super) struct ChangelogTask {
    /// Number of the last save.
    number: u64,
    committed: InboxState,
    /// The save under way, and the inputs that it commits anew.
    saving: Option<(u64, Option<Positions>)>,
    /// What no save contains yet: so many inputs, and new positions.
    changes: u64,
    has_commit: bool,
}

impl ReplicaProtocol for ChangelogTask {
    type Message = SpareMessage;
    const TAKES_CHECKPOINTS: bool = true;
    const LOADS_ON_FAILOVER: bool = true;

    fn on_input(&mut self, replica: &mut Replica, input: &Received) {
        if replica.is_primary() {
            replica.process(input.channel, &input.item);
            self.changes += 1;
            self.save(replica);
        }
    }

    fn on_checkpoint_due(&mut self, replica: &mut Replica) {
        self.committed = replica.snapshot().inputs;
        self.has_commit = true;
        replica.mark("checkpoint-cut");
        self.save(replica);
    }

    fn on_saved(&mut self, replica: &mut Replica, number: u64) {
        let Some((_, commits)) = self.saving.take_if(|(saving, _)| *saving == number) else {
            return;
        };
        if let Some(covers) = commits {
            confirm(replica, number, covers);
        }
        self.save(replica);
    }

    fn on_save_refused(&mut self, replica: &mut Replica, _number: u64) {
        replica.mark("checkpoint-refused");
        self.saving = None;
    }

    fn on_message(&mut self, replica: &mut Replica, from: NodeId, message: SpareMessage) {
        on_spare_message(replica, from, message);
    }

    fn on_restart(&mut self, replica: &mut Replica, stored: &Stored, _from: RestartFrom) {
        if let Some((number, snapshot)) = replica.saved::<Snapshot>(Scope::Shared, stored) {
            self.number = number;
            self.committed = snapshot.inputs.clone();
            replica.restore(snapshot);
        }
    }

    fn on_takeover(&mut self, replica: &mut Replica) {
        replica.resume(Resend::From(replica.received().clone()));
        replica.resend_outputs();
        pair_if_alone(replica);
    }
}

impl ChangelogTask {
    /// Begins the next save, if there is news and none is under way.
    fn save(&mut self, replica: &mut Replica) {
        if self.saving.is_some() || (self.changes == 0 && !self.has_commit) {
            return;
        }
        self.number = self.number.max(u64::from(replica.term()) << TERM_SHIFT) + 1;
        let inputs = self.committed.clone();
        let outputs = replica.withheld_outputs();
        let snapshot = Snapshot { inputs, outputs, ..replica.snapshot() };
        let entry_bytes = replica.cx.plan.settings.entry_bytes;
        let blob = Blob {
            modelled_bytes: std::mem::take(&mut self.changes) * entry_bytes,
            restored_bytes: snapshot.state.entries * entry_bytes,
            ..Blob::encode(&snapshot)
        };
        replica.save_blob(Scope::Shared, self.number, blob, snapshot.covers());
        let commits = std::mem::take(&mut self.has_commit).then_some(snapshot.inputs.wanted);
        self.saving = Some((self.number, commits));
    }
}

pub(super) struct Changelog;

impl Strategy for Changelog {
    fn input_demand(&self) -> Demand {
        Demand::RETAINED
    }

    fn node(&self, plan: &Plan, me: NodeId) -> Box<dyn Node> {
        Box::new(ReplicaNode::new(plan, me, &ChangelogTask::default()))
    }

    fn trims_follow_saves(&self) -> bool {
        true
    }

    fn claim(&self, situation: &Situation) -> Answer {
        if let Some(why) = super::not_covered(situation) {
            return Answer::NotCovered(why);
        }
        if situation.under_repair.downstream || situation.overtaken {
            return Answer::NotCovered(
                "outputs were lost on their way, and there is no log of them",
            );
        }
        Answer::Claim(Claim::processed_twice(situation))
    }

    fn built_in(&self) -> &dyn BuiltIn {
        self
    }
}

impl BuiltIn for Changelog {
    fn keeps_state_on_disk(&self) -> bool {
        true
    }
}

//! A strategy whose primary sends its state to its standby, for `docs/strategy-messages.md`.

use aftermath::strategy::*;
use aftermath::{Scenario, Status};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

const MIRROR: StrategyEntry = StrategyEntry {
    name: "mirror",
    summary: "the primary sends its whole state to its standby, which confirms it",
    options: &[],
    points: &[Membership::POINTS, PAIR_COMPLETE],
    build: |_| Box::new(Mirror::default()),
};

/// Deliberately wrong: the standby restores every state that arrives.
const GULLIBLE_MIRROR: StrategyEntry = StrategyEntry {
    build: |_| Box::new(Mirror { accepts_old_states: true, ..Mirror::default() }),
    ..MIRROR
};

/// The primary's term and a counter. A later state has a greater version, also after a failover.
type Version = (Term, u64);

#[derive(Serialize, Deserialize)]
enum Message {
    State(Version, Snapshot),
    Confirm(Version),
}

impl ReplicaMessage for Message {
    fn bytes(&self, plan: &Plan) -> Vec<(Cause, u64)> {
        match self {
            Message::State(_, snapshot) => snapshot.bytes(plan),
            Message::Confirm(_) => vec![(Cause::Ack, plan.settings.ack_bytes)],
        }
    }
}

#[derive(Clone, Default)]
struct Mirror {
    /// The bug.
    accepts_old_states: bool,
    /// The newest state that this replica has sent or restored.
    newest: Version,
    /// The states that the standby has not confirmed, each with the inputs that it covers.
    unconfirmed: BTreeMap<Version, Positions>,
    /// Whether the standby has restarted, and has confirmed no state since.
    standby_is_empty: bool,
}

impl ReplicaProtocol for Mirror {
    type Message = Message;
    const TAKES_CHECKPOINTS: bool = true;

    fn on_checkpoint_due(&mut self, replica: &mut Replica) {
        if !replica.has_standby() {
            return;
        }
        self.newest = (replica.term(), self.newest.1 + 1);
        let mut state = replica.snapshot();
        state.outputs = replica.withheld_outputs();
        self.unconfirmed.insert(self.newest, state.covers().clone());
        replica.send_to_standby(&Message::State(self.newest, state));
    }

    fn on_message(&mut self, replica: &mut Replica, from: NodeId, message: Message) {
        match message {
            Message::State(version, state) => {
                let is_new = version > self.newest;
                if replica.follows(from) && (is_new || self.accepts_old_states) {
                    self.newest = version;
                    replica.restore(state);
                    replica.send_to_primary(&Message::Confirm(version));
                }
            }
            Message::Confirm(version) => {
                // A confirmation that comes a second time finds no entry.
                let Some(covered) = self.unconfirmed.remove(&version) else { return };
                self.unconfirmed.retain(|other, _| *other > version);
                replica.trim_upstream(&covered);
                if self.standby_is_empty {
                    self.standby_is_empty = false;
                    replica.mark("pair-complete");
                }
            }
        }
    }

    fn on_takeover(&mut self, replica: &mut Replica) {
        replica.resume(Resend::From(replica.received().clone()));
        replica.resend_outputs();
    }

    fn on_standby_back(&mut self, _replica: &mut Replica, _standby: NodeId) {
        // A confirmation that is still on its way comes from a process that has lost the state.
        self.unconfirmed.clear();
        self.standby_is_empty = true;
    }
}

impl Strategy for Mirror {
    fn input_demand(&self) -> Demand {
        Demand::RETAINED
    }

    fn node(&self, plan: &Plan, me: NodeId) -> Box<dyn Node> {
        Box::new(ReplicaNode::new(plan, me, self))
    }

    fn spares_min(&self) -> u16 {
        1
    }

    fn claim(&self, situation: &Situation) -> Answer {
        let repair = &situation.under_repair;
        if repair.own_pair || !situation.spare_left {
            return Answer::NotCovered("no standby had the state");
        }
        if repair.upstream || repair.downstream || situation.overtaken {
            return Answer::NotCovered("the standby has no outputs that the primary had sent");
        }
        if situation.class == OperatorClass::Arbitrary {
            return Answer::NotCovered("recomputed outputs may differ");
        }
        Answer::Claim(Claim::repeating(situation))
    }
}

const SCENARIO: &str = "tests/released/c9289e31/programs/mirror.toml";

#[test]
fn a_standby_that_ignores_old_states_loses_nothing() {
    let results = Scenario::load(SCENARIO).with(MIRROR).run();
    results.assert_held();
    // `assert_held` also accepts runs for which nothing was claimed.
    assert!(results.records().iter().all(|run| run.status == Status::Held));
}

#[test]
fn only_redelivery_finds_the_standby_that_accepts_them() {
    let results = Scenario::load(SCENARIO).with(GULLIBLE_MIRROR).run();
    let breaks_in = |case: &str| {
        let mut runs = results.records().iter().filter(|run| run.run.case == case);
        runs.any(|run| run.status == Status::Broken && run.counts.lost + run.counts.wrong > 0)
    };
    assert!(breaks_in("redelivery"));
    assert!(!breaks_in("no redelivery"));
}

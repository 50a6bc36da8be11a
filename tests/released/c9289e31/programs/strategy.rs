//! A recovery strategy with checkpoints in the shared store, and its test.

use aftermath::Scenario;
use aftermath::strategy::*;
use std::collections::BTreeMap;

const SHARED_STANDBY: StrategyEntry = StrategyEntry {
    name: "shared-standby",
    summary: "a primary saves checkpoints to the shared store; its spare restarts from there",
    options: &[],
    points: &[Membership::POINTS, PAIR_COMPLETE],
    build: |_| Box::new(SharedStandby::default()),
};

#[derive(Clone, Default)]
struct SharedStandby {
    /// Whether this replica has loaded the newest checkpoint.
    loaded: bool,
    /// The number of the last checkpoint.
    number: u64,
    /// The checkpoints that are not durable yet, each with the inputs that it covers.
    saving: BTreeMap<u64, Positions>,
}

impl ReplicaProtocol for SharedStandby {
    type Message = ();
    const TAKES_CHECKPOINTS: bool = true;

    fn on_checkpoint_due(&mut self, replica: &mut Replica) {
        self.number += 1;
        let state = replica.snapshot();
        replica.save(Scope::Shared, self.number, &state);
        self.saving.insert(self.number, state.covers().clone());
    }

    fn on_saved(&mut self, replica: &mut Replica, number: u64) {
        if let Some(covered) = self.saving.get(&number) {
            replica.trim_upstream(covered);
            replica.discard_before(number);
        }
        self.saving.retain(|other, _| *other > number);
    }

    fn on_takeover(&mut self, replica: &mut Replica) {
        if self.loaded {
            replica.resume(Resend::From(replica.received().clone()));
        } else {
            replica.restart_from_shared(None, 0);
        }
    }

    fn on_restart(&mut self, replica: &mut Replica, stored: &Stored, from: RestartFrom) {
        self.loaded = matches!(from, RestartFrom::Shared { .. });
        if let Some((number, state)) = replica.saved(Scope::Shared, stored) {
            self.number = number;
            replica.restore(state);
        }
    }

    fn on_new_primary(&mut self, _replica: &mut Replica) {
        self.loaded = false;
    }
}

impl Strategy for SharedStandby {
    fn input_demand(&self) -> Demand {
        Demand::RETAINED
    }

    fn node(&self, plan: &Plan, me: NodeId) -> Box<dyn Node> {
        Box::new(ReplicaNode::new(plan, me, self))
    }

    fn trims_follow_saves(&self) -> bool {
        true
    }

    fn claim(&self, situation: &Situation) -> Answer {
        if situation.class == OperatorClass::Arbitrary {
            return Answer::NotCovered("recomputed outputs may differ");
        }
        if situation.fault.loses_saves() {
            return Answer::NotCovered("the store lost a checkpoint");
        }
        if situation.under_repair.upstream || situation.under_repair.downstream {
            return Answer::NotCovered("no checkpoint contains outputs");
        }
        Answer::Claim(Claim::repeating(situation))
    }
}

#[test]
fn no_output_is_lost_when_a_machine_is_lost() {
    Scenario::load("tests/released/c9289e31/programs/strategy.toml").with(SHARED_STANDBY).run().assert_held();
}

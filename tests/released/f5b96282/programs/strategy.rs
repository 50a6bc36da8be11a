// A strategy with messages, saves, a timer, an option and a point of its own.

use super::FOLDER;
use aftermath::strategy::*;
use aftermath::{Scenario, Status};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

const POINTS: &[Point] = &[Point::of_replicas("copy-sent", "the primary has sent its state")];

const FULL_COPIES: StrategyEntry = StrategyEntry {
    name: "full-copies",
    summary: "the primary sends its whole state to a standby, which saves it",
    options: &[OptionDoc { name: "delay", kind: OptionKind::Duration, default: "1ms", doc: "" }],
    points: &[Membership::POINTS, PAIR_COMPLETE, POINTS],
    build: |options| Box::new(FullCopies::new(options, true)),
};

const NEVER_RESTORES: StrategyEntry = StrategyEntry {
    name: "never-restores",
    build: |options| Box::new(FullCopies::new(options, false)),
    ..FULL_COPIES
};

/// The primary trims its inputs a while after the confirmation.
const TRIM: TimerId = TimerId(2);

#[derive(Serialize, Deserialize)]
enum Message {
    Copy(u64, Snapshot),
    Saved(u64),
}

impl ReplicaMessage for Message {
    fn bytes(&self, plan: &Plan) -> Vec<(Cause, u64)> {
        match self {
            Message::Copy(_, snapshot) => snapshot.bytes(plan),
            Message::Saved(_) => vec![(Cause::Ack, plan.settings.ack_bytes)],
        }
    }
}

#[derive(Clone, Default)]
struct FullCopies {
    delay: Nanos,
    restores: bool,
    number: u64,
    /// The copies that the primary has sent, or that the standby is saving.
    copies: BTreeMap<u64, Snapshot>,
    confirmed: Positions,
}

impl FullCopies {
    fn new(options: &Options, restores: bool) -> FullCopies {
        FullCopies { delay: options.duration("delay").unwrap(), restores, ..FullCopies::default() }
    }
}

impl ReplicaProtocol for FullCopies {
    type Message = Message;
    const TAKES_CHECKPOINTS: bool = true;
    const TRACKS_OUTPUTS: bool = false;
    const LOADS_ON_FAILOVER: bool = false;

    fn on_checkpoint_due(&mut self, replica: &mut Replica) {
        if replica.has_standby() {
            self.number += 1;
            let mut snapshot = replica.snapshot();
            snapshot.outputs = replica.withheld_outputs();
            self.copies.insert(self.number, snapshot.clone());
            replica.send_to_standby(&Message::Copy(self.number, snapshot));
            replica.mark("copy-sent");
        }
    }

    fn on_message(&mut self, replica: &mut Replica, from: NodeId, message: Message) {
        match message {
            Message::Copy(number, snapshot) if replica.follows(from) => {
                replica.save(Scope::Local, number, &snapshot);
                self.copies.insert(number, snapshot);
            }
            Message::Saved(number) if replica.is_primary() => {
                if let Some(snapshot) = self.copies.remove(&number) {
                    self.confirmed = snapshot.covers().clone();
                    replica.fx.timer(TRIM, replica.cx.now + self.delay);
                }
            }
            _ => {}
        }
    }

    fn on_saved(&mut self, replica: &mut Replica, number: u64) {
        if let Some(snapshot) = self.copies.remove(&number) {
            if self.restores {
                replica.restore(snapshot);
            }
            replica.send_to_primary(&Message::Saved(number));
        }
    }

    fn on_save_refused(&mut self, _replica: &mut Replica, number: u64) {
        self.copies.remove(&number);
    }

    fn on_timer(&mut self, replica: &mut Replica, timer: TimerId) {
        if timer == TRIM {
            replica.trim_upstream(&self.confirmed);
        }
    }

    fn on_input(&mut self, replica: &mut Replica, input: &Received) {
        if replica.is_primary() {
            replica.process(input.channel, &input.item);
        }
    }

    fn on_ack_due(&mut self, replica: &mut Replica, edge: EdgeId) {
        replica.acknowledge(edge);
    }

    fn on_takeover(&mut self, replica: &mut Replica) {
        self.copies.clear();
        replica.resume(Resend::From(replica.received().clone()));
        replica.resend_outputs();
    }

    fn on_new_primary(&mut self, _replica: &mut Replica) {
        self.copies.clear();
    }

    fn on_restart(&mut self, _replica: &mut Replica, _stored: &Stored, _from: RestartFrom) {}

    fn on_link(&mut self, _replica: &mut Replica, _from: NodeId, _link: &Link) {}

    fn on_outputs(&mut self, _replica: &mut Replica, _outputs: &[(ChannelId, DeliveryId)]) {}

    fn holds_back(&self, _channel: ChannelId) -> bool {
        false
    }

    fn computes(&self, is_primary: bool) -> bool {
        is_primary
    }

    fn held(&self) -> u64 {
        0
    }

    fn settled(&self) -> bool {
        true
    }
}

impl Strategy for FullCopies {
    fn input_demand(&self) -> Demand {
        Demand::RETAINED
    }

    fn output_demand(&self) -> Demand {
        Demand::NONE
    }

    fn node(&self, plan: &Plan, me: NodeId) -> Box<dyn Node> {
        Box::new(ReplicaNode::new(plan, me, self))
    }

    fn spares_min(&self) -> u16 {
        1
    }

    fn log_survives(&self) -> bool {
        false
    }

    fn trims_follow_saves(&self) -> bool {
        true
    }

    fn claim(&self, situation: &Situation) -> Answer {
        let repair = situation.under_repair;
        if !situation.fault.kills() || situation.fault.is_of_storage() || situation.overtaken {
            return Answer::NotCovered("only the end of a process is covered");
        }
        if repair.own_pair || repair.upstream || repair.downstream || !situation.spare_left {
            return Answer::NotCovered("another repair was under way");
        }
        if situation.class == OperatorClass::Arbitrary || situation.dedup == Dedup::Off {
            return Answer::NotCovered("outputs may come again, with other values");
        }
        Answer::Claim(Claim::PRECISE.join(Claim::repeating(situation)))
    }
}

#[test]
fn full_copies_hold_unless_the_standby_does_not_restore_them() {
    let scenario = Scenario::load(format!("{FOLDER}/strategy.toml"));
    let results = scenario.with(FULL_COPIES).with(NEVER_RESTORES).run();
    let [held, broken] = results.records() else { panic!("there are two strategies") };
    assert_eq!((held.status, broken.status), (Status::Held, Status::Broken), "{held:?}");
    assert!(held.faults[0].point.as_ref().is_some_and(|point| point.contains("copy-sent")));
    assert!(held.overhead.saves > 0 && held.overhead.traffic["state"].messages > 0);
    assert_eq!(held.counts.unique, 400);
}

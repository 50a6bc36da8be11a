//! A strategy that commits its outputs with their positions, and copies its state to a standby.

use super::FOLDER;
use aftermath::strategy::*;
use aftermath::{Record, Results, Scenario, Status};
use serde::{Deserialize, Serialize};
use std::sync::LazyLock;

const POINTS: &[Point] = &[
    Point::of_replicas("confirmed-late", "a confirmation has waited for more than 30 ms"),
    Point::of_replicas("rejoined", "a standby that joined after a failover has got a copy"),
];

const COMMITTING: StrategyEntry = StrategyEntry {
    name: "committing",
    summary: "the primary commits in every interval, and then sends its state to a standby",
    options: &[],
    points: &[Membership::POINTS, PAIR_COMPLETE, POINTS],
    build: |_| Box::new(Committing { uses_hooks: true, ..Committing::default() }),
};

/// The same, with the answers that a strategy gives by default.
const PLAIN: StrategyEntry =
    StrategyEntry { name: "plain", build: |_| Box::new(Committing::default()), ..COMMITTING };

#[derive(Serialize, Deserialize)]
enum Message {
    Copy { number: u64, sent_at: Nanos, state: Snapshot },
    Confirm { sent_at: Nanos },
}

impl ReplicaMessage for Message {
    fn bytes(&self, plan: &Plan) -> Vec<(Cause, u64)> {
        match self {
            Message::Copy { state, .. } => state.bytes(plan),
            Message::Confirm { .. } => vec![(Cause::Ack, plan.settings.ack_bytes)],
        }
    }
}

#[derive(Clone, Default)]
struct Committing {
    uses_hooks: bool,
    /// The primary's last transaction, or the standby's last copy.
    number: u64,
    /// The state at the end of the last transaction, until the sink has prepared that.
    unprepared: Option<Snapshot>,
}

/// The only output channel of a node, and the sink behind it.
fn output(plan: &Plan, me: NodeId) -> (ChannelId, NodeId) {
    let channel = plan.instance(plan.node(me).instance).outputs[0];
    (channel, plan.instance(plan.channel(channel).to).replicas[0])
}

impl ReplicaProtocol for Committing {
    type Message = Message;
    const TAKES_CHECKPOINTS: bool = true;

    fn on_checkpoint_due(&mut self, replica: &mut Replica) {
        let mut state = replica.snapshot();
        state.outputs = replica.withheld_outputs();
        self.unprepared = Some(state);
        self.number += 1;
        replica.send_barrier(self.number);
    }

    fn on_link(&mut self, replica: &mut Replica, sink: NodeId, link: &Link) {
        let &Link::Vote { channel, number, prepared: true } = link else { return };
        replica.fx.link(sink, Link::Commit { channel, number });
        // Only every third state is copied, so a successor computes committed outputs again.
        if number == self.number && number % 3 == 1 && replica.has_standby() {
            let Some(state) = self.unprepared.take() else { return };
            replica.send_to_standby(&Message::Copy { number, sent_at: replica.cx.now, state });
        }
    }

    fn on_message(&mut self, replica: &mut Replica, from: NodeId, message: Message) {
        match message {
            Message::Copy { number, sent_at, state } if replica.follows(from) => {
                self.number = number;
                replica.restore(state);
                replica.send_to_primary(&Message::Confirm { sent_at });
                if replica.joined_in() > 1 {
                    replica.mark("rejoined");
                }
            }
            Message::Confirm { sent_at } if replica.cx.now - sent_at > 30_000_000 => {
                replica.mark("confirmed-late");
            }
            _ => {}
        }
    }

    fn waits_behind_inputs(&self, _cx: &Cx, _message: &[u8]) -> bool {
        self.uses_hooks
    }

    fn on_takeover(&mut self, replica: &mut Replica) {
        let (channel, sink) = output(replica.cx.plan, replica.cx.me);
        let term = replica.term();
        replica.resume(Resend::From(replica.received().clone()));
        replica.fx.link(sink, Link::Resume { channel, term, number: self.number, answers: 1 });
        replica.resend_outputs();
        // A vote on a transaction of the predecessor must not count for a later one.
        self.number = u64::from(term) << 32;
    }
}

impl Strategy for Committing {
    fn input_demand(&self) -> Demand {
        Demand::RETAINED
    }

    fn node(&self, plan: &Plan, me: NodeId) -> Box<dyn Node> {
        let (channel, sink) = output(plan, me);
        assert_eq!(plan.contract(channel).commits_positions, self.uses_hooks);
        assert_eq!(plan.is_fallible_sink(sink), !self.uses_hooks);
        assert!(plan.settings.scale == 1 && !plan.edge(plan.channel(channel).edge).has_watermarks);
        assert_eq!(plan.workload.tuples().count(), 400);
        Box::new(ReplicaNode::new(plan, me, self))
    }

    fn spares_min(&self) -> u16 {
        1
    }

    fn commits_outputs(&self) -> bool {
        true
    }

    fn commits_positions(&self) -> bool {
        self.uses_hooks
    }

    fn checkpoints_are_incremental(&self) -> Option<bool> {
        self.uses_hooks.then_some(false)
    }

    fn claim(&self, situation: &Situation) -> Answer {
        if !situation.fault.kills() || situation.under_repair.own_pair || !situation.spare_left {
            return Answer::NotCovered("only the end of one process is covered");
        }
        // Upstream never trims.
        Answer::Claim(Claim { memory_bounded: false, ..Claim::PRECISE })
    }

    fn claim_with_merged_windows(&self, situation: &Situation) -> Answer {
        if self.uses_hooks {
            Answer::NotCovered("the window merges channels")
        } else {
            self.claim(situation)
        }
    }
}

static RESULTS: LazyLock<Results> = LazyLock::new(|| {
    Scenario::load(format!("{FOLDER}/committing.toml")).with(COMMITTING).with(PLAIN).run()
});

fn record(case: &str, strategy: &str) -> &'static Record {
    let mut records = RESULTS.records().iter();
    records.find(|record| record.run.case == case && record.run.strategy == strategy).unwrap()
}

/// Whether the point at which the last fault of a case starts was reached, with the hooks and without.
fn reached(case: &str) -> [bool; 2] {
    ["committing", "plain"].map(|strategy| record(case, strategy).unreached.is_empty())
}

#[test]
fn committed_positions_keep_recomputed_outputs_out_of_the_sink() {
    let held = record("loss", "committing");
    assert_eq!(
        (held.status, held.counts.unique, held.counts.duplicates),
        (Status::Held, 400, 0),
        "{held:?}"
    );
    let broken = record("loss", "plain");
    assert!(broken.status == Status::Broken && broken.counts.duplicates > 0, "{broken:?}");
}

#[test]
fn a_record_has_its_conditions_and_the_disruption_of_each_fault() {
    let held = record("loss", "committing");
    let conditions = &held.conditions;
    assert_eq!(serde_json::to_string(&conditions.checkpoints).unwrap(), r#"["whole-state"]"#);
    assert!(record("loss", "plain").conditions.checkpoints.is_empty());
    assert!(
        conditions.unbounded_memory && conditions.losses.is_empty() && conditions.scale.is_none()
    );
    assert!(conditions.deduplicating_reader.is_none() && conditions.without_fault.is_none());
    assert!(conditions.checkpoint_timeouts.is_none() && conditions.held_back.is_none());
    assert!(conditions.overload.is_none() && conditions.free_restore.is_empty());
    let overload = record("backlog", "committing").conditions.overload.as_ref().unwrap();
    assert!(
        overload.load_ppm > 1_000_000
            && overload.lag_ns > 0
            && overload.operator.as_deref() == Some("task")
    );

    let recovery = held.faults[0].recovery.unwrap();
    let disruption = recovery.disruption.unwrap();
    assert_eq!(
        (recovery.downtime(), recovery.recovery_time()),
        (disruption.downtime, disruption.recovery_time)
    );
    assert!(
        disruption.downtime.ns() > Some(0) && (1..=disruption.due).contains(&disruption.affected)
    );
}

#[test]
fn a_message_can_wait_behind_the_inputs() {
    assert_eq!(reached("backlog"), [true, false]);
}

#[test]
fn a_standby_knows_the_term_in_which_it_joined() {
    assert_eq!(reached("restart"), [true, true]);
    assert_eq!(reached("no restart"), [false, false]);
}

#[test]
fn a_window_over_several_channels_has_a_claim_of_its_own() {
    assert_eq!(record("one channel", "committing").status, Status::Held);
    assert_eq!(record("two channels", "committing").status, Status::NotCovered);
    assert_ne!(record("two channels", "plain").status, Status::NotCovered);
}

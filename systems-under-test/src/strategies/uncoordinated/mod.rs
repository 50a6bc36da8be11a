//! **Uncoordinated checkpoints** with sender-based message logging.
//!
//! Source: Elnozahy et al., "A Survey of Rollback-Recovery Protocols in Message-Passing Systems",
//! ACM Computing Surveys 2002; Siachamis et al., "CheckMate", ICDE 2024.
//!
//! Idea: every M, on its own timer, each instance saves its state, its input positions and its log
//! of outputs to the shared store. There are no barriers and no coordinator. A sender logs each
//! output until the receiver's durable checkpoint covers it. When an instance fails, its spare, or
//! its restarted process, loads the latest checkpoint, sends the log again and requests the inputs
//! after the checkpoint.
//!
//! This is the variant for deterministic operators: **the recovery line is the latest checkpoint of
//! each failed instance, and no other instance rolls back.** A receiver may have processed outputs
//! that the restored sender has not produced yet (orphans). The sender recomputes them with the
//! same positions, and the receiver drops them. So no checkpoint is useless, and there is no domino
//! effect. CheckMate's variant instead searches a dependency graph for a line without orphans, and
//! rolls all workers back to it.
//!
//! One checkpoint is written at a time: the timer skips those that are due meanwhile.
//!
//! A replaced primary can still write to the store. It must not trim upstream for a checkpoint that
//! its successor has not read, so a primary with a spare trims only after the spare has confirmed
//! that it still follows.
//!
//! Claims: exactly once with deduplication at the receivers, for every deterministic operator, also
//! when neighbours fail together. Without deduplication orphans are processed twice: duplicates,
//! and wrong values in stateful operators downstream. Nothing for arbitrary operators.
//!
//! Costs: the whole state per M; each output that is still in the log at a checkpoint, written
//! once; the log in memory; two messages to the spare, one acknowledgement and one trim per M and
//! hop. Upstream is not trimmed while the spare is down.
//!
//! Cannot survive: a neighbour upstream that has lost what it sent; a store that loses what it
//! reported durable. Nothing is claimed for a second failure of an instance before its spare is
//! back: a successor that restarts forgets that it has led, and may confirm checkpoints of the
//! primary that it replaced.
//!
//! The option `changelog` selects one of the two protocols of Kafka Streams instead: `changelog.rs`
//! has at least once, and `transactional.rs` exactly once.

mod changelog;
mod planted;
pub(super) mod task;
mod transactional;

use crate::built_in::BuiltIn;
use crate::claim::MAY_RECOMPUTE;
use crate::planted_nodes::plant;
use crate::prelude::*;
use task::LoggingTask;

/// The strategy's line in the list.
pub const ENTRY: StrategyEntry = StrategyEntry {
    name: "uncoordinated",
    summary: "each instance checkpoints on its own timer and logs its outputs; only a failed one \
              rolls back",
    options: &[OptionDoc {
        name: "changelog",
        kind: OptionKind::Choice(&["no", "yes", "transactional"]),
        default: "no",
        doc: "whether only changes of the state are saved, as in Kafka Streams: after every input, \
              so that replayed inputs count twice (yes), or with each commit of the outputs \
              (transactional)",
    }],
    points: &[Membership::POINTS, PAIR_COMPLETE, task::POINTS, REFUSED],
    build: |options| match options.choice("changelog") {
        "yes" => Box::new(changelog::Changelog),
        "transactional" => Box::new(transactional::TransactionalChangelog),
        _ => Box::new(Uncoordinated { node, piggyback_bytes: 0 }),
    },
};

fn node(plan: &Plan, me: NodeId) -> Box<dyn Node> {
    plant(plan, ReplicaNode::new(plan, me, &LoggingTask::default()), planted::VARIANTS)
}

/// The demands and claims of all strategies that recover as a [`LoggingTask`] does.
pub(super) struct Uncoordinated {
    /// Starts a process.
    pub(super) node: fn(&Plan, NodeId) -> Box<dyn Node>,
    pub(super) piggyback_bytes: u64,
}

impl Strategy for Uncoordinated {
    fn checkpoints_are_incremental(&self) -> Option<bool> {
        Some(false)
    }

    fn input_demand(&self) -> Demand {
        Demand::RETAINED
    }

    fn output_demand(&self) -> Demand {
        Demand::RETAINED
    }

    fn node(&self, plan: &Plan, me: NodeId) -> Box<dyn Node> {
        (self.node)(plan, me)
    }

    fn log_survives(&self) -> bool {
        true
    }

    fn trims_follow_saves(&self) -> bool {
        true
    }

    fn claim(&self, situation: &Situation) -> Answer {
        not_covered(situation)
            .map_or_else(|| Answer::Claim(Claim::repeating(situation)), Answer::NotCovered)
    }

    fn built_in(&self) -> &dyn BuiltIn {
        self
    }
}

impl BuiltIn for Uncoordinated {
    fn piggyback_bytes(&self) -> u64 {
        self.piggyback_bytes
    }
}

fn not_covered(situation: &Situation) -> Option<&'static str> {
    if situation.fault.loses_saves() {
        Some("the storage had lost what it reported durable")
    } else if situation.under_repair.own_pair {
        Some("redundancy was not yet restored")
    } else if situation.under_repair.upstream {
        Some("the upstream neighbour had lost what it had sent")
    } else if situation.class == OperatorClass::Arbitrary {
        Some(MAY_RECOMPUTE)
    } else {
        None
    }
}

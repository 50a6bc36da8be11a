//! **Passive standby** (process pairs with checkpoints).
//!
//! Source: Hwang et al., ICDE 2005.
//!
//! Idea: every M the primary sends its standby what changed in the operator's state, together
//! with the input positions that the state has absorbed. Only when the standby has confirmed a
//! checkpoint may upstream delete the inputs that it covers. When the primary dies, the standby
//! continues from the last checkpoint and asks upstream to send again from there.
//!
//! One checkpoint is under way at a time. One that is due meanwhile follows the confirmation.
//!
//! A checkpoint whose write fails is dropped: it is neither confirmed nor applied, and the
//! next one is full.
//!
//! With `ship_output_log` the standby also gets all outputs that a receiver may still request.
//! These include acknowledged ones, because a receiver that is rolled back requests them again.
//! With `"once"`, the protocol of the paper, a checkpoint holds those that the standby lacks (see
//! `output_log.rs`); with `"resend"` it holds all of them. With `"no"`, the default, it holds only
//! the outputs that wait for the answer to a handshake.
//!
//! An operator that writes to a transactional sink commits once per M (see `transactions.rs`).
//!
//! Claims: exactly once with deduplication at the receivers or a transactional sink, duplicates
//! with the same values without, for every deterministic operator; nothing for arbitrary ones,
//! whose recomputation may differ.
//!
//! Costs: state bytes per M (every entry that changed), one confirmation, acknowledgement and trim
//! per M and hop; the shipped output log, if any.
//!
//! Cannot survive: a second failure of the pair before a returning standby has been sent a full
//! checkpoint; failures of two neighbouring operators within one repair time, unless the output log
//! is shipped. Without it, two kinds of outputs are lost: those that a neighbour requests again
//! after its own rollback, and those that a slow or partitioned link has not delivered when the
//! standby takes over.

mod output_log;
mod pair;
mod planted;
mod transactions;

use crate::planted_bugs::Bug;
use crate::planted_nodes::plant;
use crate::prelude::*;
use pair::CheckpointedPair;

/// The strategy's line in the list.
pub const ENTRY: StrategyEntry = StrategyEntry {
    name: "passive-standby",
    summary: "the primary sends checkpoints to a standby, which resumes from the last one",
    options: &[
        OptionDoc {
            name: "store_at",
            kind: OptionKind::Choice(&["secondary", "primary"]),
            default: "secondary",
            doc: "which machine's storage a checkpoint must reach: the primary's before it is sent, or the standby's after it arrived",
        },
        OptionDoc {
            name: "ship_output_log",
            kind: OptionKind::Choice(&["no", "resend", "once"]),
            default: "no",
            doc: "whether checkpoints include the outputs that downstream may still request: all \
                  of them each time (resend), or each output once, as published (once)",
        },
        OptionDoc {
            name: "ack_phase",
            kind: OptionKind::Duration,
            default: "",
            doc: "offset of the acknowledgements on this operator's edges from its checkpoints; \
                  random if not set",
        },
    ],
    points: &[Membership::POINTS, PAIR_COMPLETE, CHECKPOINTS, REFUSED],
    build: |options| Box::new(PassiveStandby::new(options)),
};

/// The machine that stores a checkpoint before it counts.
#[derive(Clone, Copy, PartialEq, Eq)]
enum StoreAt {
    Primary,
    Secondary,
}

/// Which of the retained outputs a checkpoint contains.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ShipOutputLog {
    No,
    Once,
    Resend,
}

#[derive(Clone, Copy)]
struct PassiveStandby {
    store_at: StoreAt,
    ship_output_log: ShipOutputLog,
    ack_phase: Option<Nanos>,
}

impl PassiveStandby {
    fn new(options: &Options) -> PassiveStandby {
        let primary = options.choice("store_at") == "primary";
        PassiveStandby {
            store_at: if primary { StoreAt::Primary } else { StoreAt::Secondary },
            ship_output_log: match options.choice("ship_output_log") {
                "once" => ShipOutputLog::Once,
                "resend" => ShipOutputLog::Resend,
                _ => ShipOutputLog::No,
            },
            ack_phase: options.duration("ack_phase"),
        }
    }
}

impl Strategy for PassiveStandby {
    fn checkpoints_are_incremental(&self) -> Option<bool> {
        Some(true)
    }

    fn input_demand(&self) -> Demand {
        Demand { ack_phase: self.ack_phase, ..Demand::RETAINED }
    }

    fn output_demand(&self) -> Demand {
        let demand = if self.log_survives() { Demand::RETAINED } else { Demand::NONE };
        Demand { ack_phase: self.ack_phase, ..demand }
    }

    fn node(&self, plan: &Plan, me: NodeId) -> Box<dyn Node> {
        plant(plan, ReplicaNode::new(plan, me, &CheckpointedPair::new(*self)), planted::VARIANTS)
    }

    fn commits_outputs(&self) -> bool {
        true
    }

    fn commits_positions(&self) -> bool {
        true
    }

    fn spares_min(&self) -> u16 {
        1
    }

    fn trims_follow_saves(&self) -> bool {
        true
    }

    fn log_survives(&self) -> bool {
        self.ship_output_log != ShipOutputLog::No
    }

    fn claim(&self, situation: &Situation) -> Answer {
        if situation.fault.loses_saves() {
            // A restarted replica is sent a full checkpoint. No replica reads a disk.
            return Answer::Claim(Claim::PRECISE);
        }
        let repair = situation.under_repair;
        if repair.own_pair || !situation.spare_left {
            return Answer::NotCovered("redundancy was not yet restored");
        }
        let promised = situation.planted == Some(Bug::UnshippedLogPromised);
        if repair.upstream && !promised {
            return Answer::NotCovered("the upstream neighbour had lost what it had sent");
        }
        if repair.downstream && !self.log_survives() && !promised {
            return Answer::NotCovered("a neighbour was recovering and no output log is shipped");
        }
        if situation.overtaken && !self.log_survives() && !situation.committed {
            return Answer::NotCovered("outputs in flight were lost in the failover");
        }
        if situation.class == OperatorClass::Arbitrary {
            return Answer::NotCovered("a nondeterministic operator may recompute other values");
        }
        Answer::Claim(Claim::repeating(situation))
    }
}

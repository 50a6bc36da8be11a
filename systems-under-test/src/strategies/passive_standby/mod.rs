//! **Passive standby**: only the primary processes inputs, and it sends checkpoints of its state to
//! a standby.
//!
//! Source: Hwang et al., "High-Availability Algorithms for Distributed Stream Processing",
//! ICDE 2005.
//!
//! Idea: in every `timing.interval`, the primary sends its standby a checkpoint. It holds the
//! changes to the operator's state, and the positions of the inputs that this state *covers*, which
//! are those that it has processed. Upstream retains every input until the standby has confirmed a
//! checkpoint that covers it. Only then does the primary send a *trim*, which lets upstream delete
//! the input.
//!
//! ```text
//! upstream            primary                       standby
//!    |-- inputs 1, 2 --->|                             |
//!    |                   |-- checkpoint, covers 1, 2 ->| stores and applies it
//!    |-- input 3 ------->|                             |
//!    |                   |<-- confirm -----------------|
//!    |<-- trim 1, 2 -----|                             |
//! ```
//!
//! On failover, the standby continues from its last checkpoint, and asks upstream to replay the
//! inputs after it. It recomputes the outputs that the primary had sent since that checkpoint.
//!
//! ```text
//! upstream            primary      standby          downstream
//!    |-- input 3 ------->|-- output 3 ----------------->|
//!    |                   X crash      |                 |
//!    |<-- takeover: resend from 3 ----|-- takeover ---->|
//!    |-- inputs 3, 4 ---------------->|- outputs 3, 4 ->|  3 is a duplicate
//! ```
//!
//! Claims: for every deterministic operator, exactly once if the receivers deduplicate or the sink
//! is transactional, and otherwise duplicates with the same values. Nothing is claimed for
//! the failover of an arbitrary (nondeterministic) operator, which may recompute other values.
//!
//! Costs: in every interval, the state entries that have changed and one confirmation, and on each
//! edge an acknowledgement and a trim. Shipping the output log adds its bytes.
//!
//! Cannot survive: a second failure of the pair before a restarted standby has been sent a full
//! checkpoint. The standby never recomputes outputs from before its checkpoint. So unless
//! `ship_output_log` is set, it also cannot supply outputs that a neighbour requests again after
//! its own failure, or that a slow or partitioned link had not delivered at the failover.
//!
//! `pair.rs` has the protocol, `output_log.rs` ships each output once, and `transactions.rs`
//! commits to a transactional sink.

mod output_log;
mod pair;
mod planted;
pub(super) mod transactions;

use crate::planted_bugs::Bug;
use crate::planted_nodes::plant;
use crate::prelude::*;
use pair::CheckpointedPair;

/// The strategy's entry in [`ALL`](super::ALL).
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

/// The machine on whose disk a checkpoint must be durable before it is confirmed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum StoreAt {
    /// The primary stores the checkpoint, and then sends it.
    Primary,
    /// The standby stores the checkpoint, and then applies it.
    Secondary,
}

/// Whether checkpoints contain the output log: the outputs that a receiver may still request. The
/// log includes acknowledged outputs, because a receiver that is rolled back requests them again.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ShipOutputLog {
    /// A checkpoint contains only the outputs that are unsent because a handshake is open.
    No,
    /// A checkpoint contains the part of the log that the standby lacks, as in the paper.
    Once,
    /// Every checkpoint contains the whole log.
    Resend,
}

/// The strategy with its options. [`CheckpointedPair`] is the state of each replica.
#[derive(Clone, Copy)]
struct PassiveStandby {
    store_at: StoreAt,
    ship_output_log: ShipOutputLog,
    ack_phase: Option<Nanos>,
}

impl PassiveStandby {
    fn new(options: &Options) -> PassiveStandby {
        let store_at = match options.choice("store_at") {
            "primary" => StoreAt::Primary,
            _ => StoreAt::Secondary,
        };
        let ship_output_log = match options.choice("ship_output_log") {
            "once" => ShipOutputLog::Once,
            "resend" => ShipOutputLog::Resend,
            _ => ShipOutputLog::No,
        };
        PassiveStandby { store_at, ship_output_log, ack_phase: options.duration("ack_phase") }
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
            // No replica ever reads its disk: a restarted one is sent a full checkpoint.
            return Answer::Claim(Claim::PRECISE);
        }
        let repair = situation.under_repair;
        if repair.own_pair || !situation.spare_left {
            return Answer::NotCovered("redundancy was not yet restored");
        }
        // This planted bug claims to survive the two cases below.
        let overclaims = situation.planted == Some(Bug::UnshippedLogPromised);
        if repair.upstream && !overclaims {
            return Answer::NotCovered("the upstream neighbour had lost what it had sent");
        }
        if repair.downstream && !self.log_survives() && !overclaims {
            return Answer::NotCovered("a neighbour was recovering and no output log is shipped");
        }
        if situation.overtaken && !self.log_survives() && !situation.committed {
            return Answer::NotCovered("outputs in flight were lost in the failover");
        }
        if situation.class == OperatorClass::Arbitrary {
            return Answer::RECOMPUTES;
        }
        Answer::Claim(Claim::repeating(situation))
    }
}

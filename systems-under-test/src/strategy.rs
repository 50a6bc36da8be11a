//! The recovery strategy of an operator: how it survives a failure, and which guarantee it claims.

use crate::built_in::{BuiltIn, Ordinary};
use crate::claim::{Answer, Situation};
use crate::node::Node;
use crate::options::{OptionDoc, Options};
use crate::plan::{Feed, Plan};
use crate::points::Point;
use crate::protocol::{Nanos, NodeId};
use std::fmt;

/// What a strategy requires of its operators' edges. The planner combines the demands of both ends.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Demand {
    /// The replicas of the receiver that must receive the tuples.
    pub feed: Feed,
    /// Whether the sender must retain its tuples, to send them again on request.
    pub retain: bool,
    /// Whether the receiver must acknowledge.
    pub ack: bool,
    /// Offset of the acknowledgement timer from the instance's checkpoint timer, ns; unconstrained
    /// if `None`.
    pub ack_phase: Option<Nanos>,
}

impl Demand {
    /// No requirements: each tuple is sent once, to the primary.
    pub const NONE: Demand =
        Demand { feed: Feed::Primary, retain: false, ack: false, ack_phase: None };

    /// The sender retains its tuples until they are trimmed.
    pub const RETAINED: Demand = Demand { retain: true, ack: true, ..Demand::NONE };
}

/// A recovery strategy: how an operator survives a failure. A
/// [`ReplicaProtocol`](crate::replica::ReplicaProtocol) defines how its replicas cooperate.
///
/// ```
/// # use aftermath_systems::prelude::*;
/// # #[derive(Clone)]
/// # struct Forgetful;
/// # impl ReplicaProtocol for Forgetful {
/// #     type Message = ();
/// #     fn on_takeover(&mut self, replica: &mut Replica) { replica.resume(Resend::Nothing) }
/// # }
/// impl Strategy for Forgetful {
///     fn node(&self, plan: &Plan, me: NodeId) -> Box<dyn Node> {
///         Box::new(ReplicaNode::new(plan, me, self))
///     }
///
///     fn spares_min(&self) -> u16 {
///         1
///     }
///
///     fn claim(&self, situation: &Situation) -> Answer {
///         if !situation.spare_left {
///             return Answer::NotCovered("no spare is left");
///         }
///         let delivery = Delivery::GAP.join(Delivery::DUPLICATES);
///         Answer::Claim(Claim { delivery, value: Value::Any, state_same: false, ..Claim::PRECISE })
///     }
/// }
/// ```
pub trait Strategy {
    /// What the strategy needs of the edges into its operators.
    fn input_demand(&self) -> Demand {
        Demand::NONE
    }

    /// What the strategy needs of the edges out of its operators.
    fn output_demand(&self) -> Demand {
        Demand::NONE
    }

    /// A freshly started process for `node`.
    fn node(&self, plan: &Plan, node: NodeId) -> Box<dyn Node>;

    /// Whether a transactional sink can commit outputs with the checkpoints of the strategy: its
    /// nodes send barriers to such a sink, and take part in the commit.
    fn commits_outputs(&self) -> bool {
        false
    }

    /// Whether each commit also holds the positions of its outputs, as a transaction of Kafka
    /// Streams holds its offsets. The sink then drops committed outputs that a successor computes
    /// again. Such a sink cannot fail, and has no transaction timeout.
    fn commits_positions(&self) -> bool {
        false
    }

    /// Whether a successor has all outputs that downstream neighbours may still request.
    fn log_survives(&self) -> bool {
        false
    }

    /// Whether a checkpoint has only the changes since the previous one, and not the whole state.
    /// `None`: the strategy takes no checkpoints. Reports say so if the strategies of a table differ.
    fn checkpoints_are_incremental(&self) -> Option<bool> {
        None
    }

    /// The smallest number of spares of each instance.
    fn spares_min(&self) -> u16 {
        0
    }

    /// Whether an input may be trimmed only after a durable save covers it. If true, the judge
    /// checks this.
    fn trims_follow_saves(&self) -> bool {
        false
    }

    /// The guarantee that the strategy claims for one fault in one of its operators.
    fn claim(&self, situation: &Situation) -> Answer;

    /// The same for an operator whose state holds outputs back until a later input, as a merge or a
    /// window does. A restored state emits them again, even if no input is replayed.
    fn claim_with_held_outputs(&self, situation: &Situation) -> Answer {
        self.claim(situation)
    }

    /// The same for a window over several channels. The input that closes it gives its results
    /// their ids, so they are the same only if all channels are replayed from the same point. It
    /// is also asked for a hopping or session window whose results are shuffled to several instances.
    fn claim_with_merged_windows(&self, situation: &Situation) -> Answer {
        self.claim_with_held_outputs(situation)
    }

    #[doc(hidden)]
    fn built_in(&self) -> &dyn BuiltIn {
        &Ordinary
    }
}

/// The registration of a strategy.
///
/// ```
/// # use aftermath_systems::prelude::*;
/// # fn forgetful() -> Box<dyn Strategy> { unimplemented!() }
/// const FORGETFUL: StrategyEntry = StrategyEntry {
///     name: "forgetful",
///     summary: "a spare starts with empty state, and continues with the next input",
///     options: &[],
///     points: &[Membership::POINTS, PAIR_COMPLETE],
///     build: |_| forgetful(),
/// };
/// ```
#[derive(Clone, Copy)]
pub struct StrategyEntry {
    /// The strategy's name in scenarios and on the command line.
    pub name: &'static str,
    /// A one-sentence description, shown by `aftermath list`.
    pub summary: &'static str,
    /// The options that the strategy accepts.
    pub options: &'static [OptionDoc],
    /// The protocol points that the strategy's nodes can mark.
    pub points: &'static [&'static [Point]],
    /// Builds the strategy from its options.
    pub build: fn(&Options) -> Box<dyn Strategy>,
}

impl fmt::Debug for StrategyEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}

impl StrategyEntry {
    /// Iterates over the protocol points that the strategy's nodes can mark.
    pub fn points(&self) -> impl Iterator<Item = &'static Point> + Clone + use<> {
        self.points.iter().copied().flatten()
    }
}

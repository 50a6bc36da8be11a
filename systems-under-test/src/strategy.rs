//! The strategy of an operator: how it survives a failure, and what it promises.

use crate::claim::{Answer, Situation};
use crate::node::Node;
use crate::options::{OptionDoc, Options};
use crate::plan::{Feed, Plan};
use crate::points::Point;
use crate::protocol::{Nanos, NodeId};
use std::fmt;

/// What a strategy needs of the edges of its operators. Planning joins the demands of both ends.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Demand {
    /// The replicas of the receiver that must be fed.
    pub feed: Feed,
    /// Whether the sender must retain its tuples, to send them again on request.
    pub retain: bool,
    /// Whether the receiver must acknowledge.
    pub ack: bool,
    /// Offset of the acknowledgement grid from the instance's checkpoint grid, ns; free if `None`.
    pub ack_phase: Option<Nanos>,
}

impl Demand {
    /// Nothing: tuples are sent to the primary once.
    pub const NONE: Demand =
        Demand { feed: Feed::Primary, retain: false, ack: false, ack_phase: None };

    /// The sender retains its tuples until they are trimmed.
    pub const RETAINED: Demand = Demand { retain: true, ack: true, ..Demand::NONE };
}

/// How an operator survives a failure. How its replicas work together is a
/// [`ReplicaProtocol`](crate::replica::ReplicaProtocol).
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

    /// Whether a coordinator checkpoints neighbouring operators together and rolls them back
    /// together. Each maximal connected set of them is a region with its own coordinator.
    fn is_coordinated(&self) -> bool {
        false
    }

    /// How many machines can coordinate a region.
    fn coordinators(&self) -> u16 {
        1
    }

    /// Whether a transactional sink can commit outputs with the checkpoints of the strategy: its
    /// nodes send barriers to such a sink, and take part in the commit.
    fn commits_outputs(&self) -> bool {
        false
    }

    /// Whether an operator can get another parallelism during the run.
    fn rescales(&self) -> bool {
        false
    }

    /// Whether a process that has died answers messages of the strategy by a closed connection, as
    /// the operating system of a living machine does.
    fn hears_refusals(&self) -> bool {
        false
    }

    /// The longest time that a strategy waits before it restarts operators after a failure, ns.
    fn restart_delay_max(&self) -> Nanos {
        0
    }

    /// The number of failures, each marked `suspected`, that a coordinator must recover from before
    /// it may mark `gave-up`. `None`: the judge does not check that number.
    fn restart_limit(&self) -> Option<u64> {
        None
    }

    /// A freshly started process of a region's coordinator.
    fn coordinator(&self, _plan: &Plan, _node: NodeId) -> Option<Box<dyn Node>> {
        None
    }

    /// Whether a successor has all outputs that downstream neighbours may still request.
    fn log_survives(&self) -> bool {
        false
    }

    /// The smallest number of spares of each instance.
    fn spares_min(&self) -> u16 {
        0
    }

    /// Whether an input may only be trimmed after a durable save that covers it. The judge then
    /// checks it.
    fn trims_follow_saves(&self) -> bool {
        false
    }

    /// What the strategy promises for one fault that hits one of its operators.
    fn claim(&self, situation: &Situation) -> Answer;
}

/// A strategy in the list of all strategies.
#[derive(Clone, Copy)]
pub struct StrategyEntry {
    /// Its name in scenarios.
    pub name: &'static str,
    /// One sentence.
    pub summary: &'static str,
    /// Its options.
    pub options: &'static [OptionDoc],
    /// The protocol points that its nodes can mark.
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
    /// The protocol points that its nodes can mark.
    pub fn points(&self) -> impl Iterator<Item = &'static Point> + Clone + use<> {
        self.points.iter().copied().flatten()
    }
}

//! The recovery strategy of an operator: how it survives a failure, and which guarantee it claims.

use crate::claim::{Answer, Situation};
use crate::context::Cx;
use crate::node::Node;
use crate::options::{OptionDoc, Options};
use crate::plan::{Feed, Plan};
use crate::points::Point;
use crate::protocol::{Nanos, NodeId, RestartFrom};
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

    /// Whether a recovery discards all outputs that are not committed, together with the state that
    /// made them. Behind a transactional sink, an operator that depends on time or arrival order
    /// then gets the claim of a deterministic one, and is judged by the inputs that it counts.
    fn rolls_back_outputs(&self) -> bool {
        false
    }

    /// Whether each commit also holds the positions of its outputs, as a transaction of Kafka
    /// Streams holds its offsets. The sink then drops committed outputs that a successor computes
    /// again. Such a sink cannot fail, and has no transaction timeout.
    fn commits_positions(&self) -> bool {
        false
    }

    /// Whether an operator can be rescaled during the run.
    fn rescales(&self) -> bool {
        false
    }

    /// Whether a strategy message to a crashed process is answered with a connection reset, as the
    /// operating system of a live machine would do.
    fn hears_refusals(&self) -> bool {
        false
    }

    /// The restart that takes the place of `restore`, if this encoded message cancels it. A task that
    /// is restoring has no node yet, so the strategy decides. Either way, the message waits until the
    /// process has started, as all others do.
    fn cancels_restore(
        &self,
        _cx: &Cx,
        _restore: RestartFrom,
        _message: &[u8],
    ) -> Option<RestartFrom> {
        None
    }

    /// The longest time that a strategy waits before it restarts operators after a failure, ns.
    fn restart_delay_max(&self) -> Nanos {
        0
    }

    /// The time to start a spare's machine before it can replace a task of a region, ns. It counts
    /// as redirecting in the phases of a recovery, and [`Strategy::restart_delay_max`] must include
    /// it.
    fn replacement_time(&self) -> Nanos {
        0
    }

    /// The number of failures, each marked `suspected`, that a coordinator must recover from before
    /// it may mark `gave-up`. `None`: the judge does not check that number.
    fn restart_limit(&self) -> Option<u64> {
        None
    }

    /// Whether the failure of a task rolls back only its [pipelined
    /// region](Plan::pipelined_region), and not the whole region. `None`: the strategy has no option
    /// `failover` that chooses between the two.
    fn restarts_pipelined_regions(&self) -> Option<bool> {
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

    /// The size of a value that each tuple between two operators with this strategy carries, bytes.
    /// A node sets the value by emitting it as a barrier ahead of the first tuple that has it. Such
    /// a barrier counts as part of that tuple: it is no message, and flushes no buffer.
    fn piggyback_bytes(&self) -> u64 {
        0
    }

    /// Whether a checkpoint has only the changes since the previous one, and not the whole state.
    /// `None`: the strategy takes no checkpoints. Reports say so if the strategies of a table differ.
    fn checkpoints_are_incremental(&self) -> Option<bool> {
        None
    }

    /// Whether a coordinator skips a checkpoint that is due during the previous one, although the
    /// option `overdue_checkpoint` could make it start late. Reports say so if it happens.
    fn skips_overdue_checkpoints(&self) -> bool {
        false
    }

    /// The smallest number of spares of each instance.
    fn spares_min(&self) -> u16 {
        0
    }

    /// Whether each save to the shared store only mirrors a store on the machine's own disk. A
    /// process that restarts on that machine then need not download the save that it wrote last.
    fn keeps_state_on_disk(&self) -> bool {
        false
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
}

/// The registration of a strategy.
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

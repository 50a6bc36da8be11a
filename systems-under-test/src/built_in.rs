//! What the simulator asks a strategy, where only a single built-in one has a special answer.

use crate::context::Cx;
use crate::node::Node;
use crate::plan::Plan;
use crate::protocol::{Nanos, NodeId, RestartFrom};

/// The part of a [`Strategy`](crate::strategy::Strategy) that users do not implement.
pub trait BuiltIn {
    /// Whether a coordinator checkpoints neighbouring operators together and rolls them back
    /// together. Each maximal connected set of them is a region with its own coordinator.
    fn is_coordinated(&self) -> bool {
        false
    }

    /// Whether a task with several channels cuts its checkpoint at the last of their barriers, so
    /// that its sources must send some.
    fn awaits_source_barriers(&self) -> bool {
        false
    }

    /// How many machines can coordinate a region.
    fn coordinators(&self) -> u16 {
        1
    }

    /// Whether a recovery discards all outputs that are not committed, together with the state that
    /// made them. Behind a transactional sink, an operator that depends on time or arrival order
    /// then gets the claim of a deterministic one, and is judged by the inputs that it counts.
    fn rolls_back_outputs(&self) -> bool {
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
    /// as redirecting in the phases of a recovery, and [`BuiltIn::restart_delay_max`] must include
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

    /// The size of a value that each tuple between two operators with this strategy carries, bytes.
    /// A node sets the value by emitting it as a barrier ahead of the first tuple that has it. Such
    /// a barrier counts as part of that tuple: it is no message, and flushes no buffer.
    fn piggyback_bytes(&self) -> u64 {
        0
    }

    /// Whether a coordinator skips a checkpoint that is due during the previous one, although the
    /// option `overdue_checkpoint` could make it start late. Reports say so if it happens.
    fn skips_overdue_checkpoints(&self) -> bool {
        false
    }

    /// Whether each save to the shared store only mirrors a store on the machine's own disk. A
    /// process that restarts on that machine then need not download the save that it wrote last.
    fn keeps_state_on_disk(&self) -> bool {
        false
    }
}

/// A strategy with none of these features.
pub(crate) struct Ordinary;

impl BuiltIn for Ordinary {}

//! What a data type implements to generate its calls, and the parts that several workloads share.

mod draws;
pub(crate) mod transactions;

pub(crate) use draws::Draws;

use crate::history::{Call, Operation};
use std::fmt::Debug;
use std::panic::{RefUnwindSafe, UnwindSafe};

/// Chooses the calls of one data type. All randomness must come from [`Draws`], so that a seed gives
/// the same calls again. The supertraits are those that the public `Generator` has.
pub(crate) trait Workload:
    CloneBoxed + Debug + Send + Sync + UnwindSafe + RefUnwindSafe
{
    /// The next call of the load.
    fn next(&mut self, draws: &mut Draws, turn: Turn) -> Call;

    /// A write that a healthy system acknowledges.
    fn write(&mut self, draws: &mut Draws, client: u64) -> Call;

    /// The write that shows that the system has recovered. The final read follows it, so it must
    /// not overwrite anything: that would hide a loss. [`Draws::RECOVERY_KEY`] is free for it.
    fn recovery_write(&mut self, draws: &mut Draws, client: u64) -> Call;

    /// Takes note of a completed operation, if later calls depend on results.
    fn observe(&mut self, _draws: &Draws, _operation: &Operation) {}
}

/// Always calls this function, without an argument.
#[derive(Clone, Debug)]
pub(crate) struct Only(pub &'static str);

impl Workload for Only {
    fn next(&mut self, draws: &mut Draws, turn: Turn) -> Call {
        self.write(draws, turn.client)
    }

    fn write(&mut self, _: &mut Draws, _: u64) -> Call {
        Call::new(self.0, ())
    }

    fn recovery_write(&mut self, draws: &mut Draws, client: u64) -> Call {
        self.write(draws, client)
    }
}

/// What a workload chooses the next call of the load by.
#[derive(Clone, Copy)]
pub(crate) struct Turn {
    pub client: u64,
    /// A random number below 100. A call that is made if it is below 30 has a share of 30 %.
    pub percent: usize,
    /// Whether the scenario sets `workload.reads`.
    pub reads: bool,
}

/// Lets a boxed workload be cloned. Every workload that derives `Clone` has it.
pub(crate) trait CloneBoxed {
    fn clone_boxed(&self) -> Box<dyn Workload>;
}

impl<W: Workload + Clone + 'static> CloneBoxed for W {
    fn clone_boxed(&self) -> Box<dyn Workload> {
        Box::new(self.clone())
    }
}

impl Clone for Box<dyn Workload> {
    fn clone(&self) -> Box<dyn Workload> {
        (**self).clone_boxed()
    }
}

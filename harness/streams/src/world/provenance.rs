//! Runs a plan with a [journal](aftermath_systems::provenance) of the inputs that each result
//! contains.

use super::Finished;
use crate::plan::RunPlan;
use aftermath_systems::blocks::empty_journal;
use aftermath_systems::provenance::{AdditionId, Aggregate, Journal};
use std::cell::RefCell;
use std::rc::Rc;

/// A first run keeps a journal only up to so many inputs, because its log may be held for long.
const FIRST_RUN_INPUTS_MAX: usize = 100_000;

/// Which inputs the results of one run contain.
pub(crate) struct Provenance {
    pub journal: Journal,
    /// By node, the aggregates in its final state; `None` if it shows no tracked operator.
    pub final_states: Vec<Option<Vec<(Aggregate, AdditionId)>>>,
}

impl Provenance {
    /// Whether the first run of a plan keeps the journal, so that the judge need not repeat it.
    ///
    /// The journal changes the bytes of snapshots, and with them the hash of a run. Amnesia takes
    /// no snapshots, and nearly each of its failures leaves inputs to be counted.
    pub fn is_kept_in_first_run(plan: &RunPlan) -> bool {
        let mut tasks = plan.systems.operators.iter().filter_map(|operator| operator.operator());
        plan.has_only_amnesia
            && plan.systems.workload.inputs.len() <= FIRST_RUN_INPUTS_MAX
            && tasks.any(|task| task.has_aggregates())
    }

    /// Keeps a journal of about `bytes_max` bytes while `simulate` builds and runs a world.
    pub fn record(
        plan: &RunPlan,
        bytes_max: u64,
        simulate: impl FnOnce() -> Finished,
    ) -> (Finished, Provenance) {
        let journal = Rc::new(RefCell::new(empty_journal(&plan.systems, bytes_max)));
        plan.systems.journal.replace(Some(Rc::clone(&journal)));
        let finished = simulate();
        plan.systems.journal.take();
        let final_states = finished.machines.iter().map(|it| it.tracked_aggregates()).collect();
        (finished, Provenance { journal: journal.take(), final_states })
    }
}

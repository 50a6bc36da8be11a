//! The event world and the turmoil world agree exactly: on every event of every machine, every
//! output and its time, all losses, and the end of the run. `matrix`: every strategy with every
//! fault. `random`: random plans. `mutants`: a deliberate difference between the worlds is found.
//!
//! `AFTERMATH_SEEDS=20` tries more seeds of the matrix, `PROPTEST_CASES=1000` more random plans.

mod matrix;
mod mutants;
mod random;

use aftermath_streams::plan::RunPlan;
use aftermath_streams::world::agreement::differences;
use aftermath_streams::world::run::{RunLog, run_in};
use aftermath_streams::world::{World, trace};
use std::rc::Rc;

/// Runs a plan in both worlds.
fn both(plan: &Rc<RunPlan>, traced: bool) -> (RunLog, RunLog) {
    (run_in(World::Events, plan, traced), run_in(World::Turmoil, plan, traced))
}

/// Runs a plan in both worlds. Returns the run in the event world, or the first difference.
fn agreed(plan: &Rc<RunPlan>) -> Result<RunLog, String> {
    let (events, turmoil) = both(plan, false);
    let Some(differs) = differences(&events, &turmoil) else { return Ok(events) };
    let (events, turmoil) = both(plan, true);
    let first = trace::first_difference(&events, &turmoil);
    Err(format!("{differs}{}", first.unwrap_or("every event is the same".to_string())))
}

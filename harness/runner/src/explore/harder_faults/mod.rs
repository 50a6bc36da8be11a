//! Moves the written faults of a case to where they cost most, before `pick` confirms a candidate: to
//! other machines, to the worst instant of its cycle, or late into its stream.

mod application_steps;
mod late;
mod other_machines;
mod worst_instant;

pub use late::delay_faults;
pub use other_machines::{spread_faults, untried_machines};
pub use worst_instant::{Unstepped, seeds_to_step};

use aftermath_record::summary::Row;
use aftermath_scenario::config::Scenario;

/// Steps the fault of a scenario that has one design, whose runs so far are `row`.
///
/// # Errors
/// Why the scenario was left as it is.
pub fn step_fault(scenario: &mut Scenario, row: &Row) -> Result<(), Unstepped> {
    match scenario.services.first_mut() {
        Some(case) => application_steps::step_fault(case, row),
        None => worst_instant::step_fault(scenario, row),
    }
}

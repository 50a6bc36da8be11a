//! `aftermath schema`: what an editor must know to check and complete scenarios.

use super::exit::Exit;
use super::output::print_data;
use aftermath_core::Registry;
use aftermath_scenario as scenario;

/// Prints the JSON schema.
pub fn schema(registry: &Registry) -> Exit {
    print_data(&scenario::schema(registry))
}

//! What the preflight checks of all subjects on a backend have in common.

use aftermath_core::hosts::{Capabilities, Feature, HostFault, RunError};
use aftermath_scenario::config::{Scenario, ServiceCase};

/// Checks that a backend can inject these faults, and start them as they ask.
pub fn require_faults(backend: Capabilities, faults: &[HostFault]) -> Result<(), RunError> {
    for fault in faults {
        for feature in [Feature::fault(&fault.settings)].into_iter().chain(fault.at.feature()) {
            backend.require(feature).map_err(|error| error.to_string())?;
        }
    }
    Ok(())
}

/// Puts the file, the case and the seed before the reason of a failed check.
pub fn located(scenario: &Scenario, case: &ServiceCase, seed: u64, why: &RunError) -> RunError {
    let path = &scenario.path;
    let name = &case.name;
    if case.config.application().is_some() {
        // An application has one variant, and its reference run is the same for every seed.
        return format!("{path}: case \"{name}\": {why}").into();
    }
    let label = case.config.label();
    format!("{path}: case {name} under {label}, seed {seed}: {why}").into()
}

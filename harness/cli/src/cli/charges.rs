//! `--charges`: repeats a run in which computing was charged.

use super::output::{UsageError, harmless, wrong};
use aftermath_core::computing::{CHARGES_FILE, EarlierCharges};
use aftermath_scenario::config::Scenario;
use std::fs;
use std::path::Path;
use std::sync::Arc;

/// What a replay says if its charges did not fit it to the end.
pub const NOT_REPEATED: &str = "note: this run differs from the one that the charges are of, so its \
    CPU time was measured anew from there on\n";

/// Lets the cases of a scenario take their charges from a file.
pub fn apply(file: &Path, scenario: &mut Scenario) -> Result<(), UsageError> {
    let failed = |why: String| wrong(harmless(&format!("--charges {}: {why}", file.display())));
    let mut clusters = scenario.every_case().filter_map(|case| case.cluster());
    if !clusters.any(|spec| spec.deterministic && spec.computing.is_some()) {
        let path = &scenario.path;
        return Err(failed(format!("{path} has no [computing] in virtual time; omit the option")));
    }
    drop(clusters);
    let hint = format!("name the {CHARGES_FILE} in the folder of a run");
    let bytes = fs::read(file).map_err(|error| failed(format!("{error}; {hint}")))?;
    let charges = serde_json::from_slice::<EarlierCharges>(&bytes);
    let charges = charges.map_err(|error| failed(format!("{error}; {hint}")))?;
    if !charges.is_plausible() {
        return Err(failed(format!("no run has such charges; {hint}")));
    }
    let charges = Arc::new(charges);
    for case in &mut scenario.services {
        case.config.charges = Arc::clone(&charges);
    }
    Ok(())
}

//! `--charges`: repeats a run in which computing was charged.

use super::output::{UsageError, harmless, wrong};
use aftermath_core::computing::{CHARGES_FILE, CHARGES_FORMAT_VERSION, EarlierCharges};
use aftermath_scenario::config::Scenario;
use aftermath_tables::files;
use serde::Deserialize;
use std::fmt::Display;
use std::num::NonZeroU64;
use std::path::Path;
use std::sync::Arc;

/// The limit of a file of charges.
const BYTES_MAX: u64 = 256 << 20;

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
    let charges = Arc::new(read(file).map_err(failed)?);
    for case in &mut scenario.services {
        case.config.charges = Arc::clone(&charges);
    }
    Ok(())
}

/// The version of a file. It is read first, because a newer format may have other fields.
#[derive(Deserialize)]
#[serde(expecting = "an object with the charges of a run")]
struct ChargesVersion {
    format_version: Option<NonZeroU64>,
}

fn read(file: &Path) -> Result<EarlierCharges, String> {
    let bytes = files::bytes(file, BYTES_MAX).map_err(with_hint)?;
    // Editors on Windows put a byte order mark in front.
    let json = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes);
    let ChargesVersion { format_version } = serde_json::from_slice(json).map_err(with_hint)?;
    if let Some(version) = format_version
        && version.get() > CHARGES_FORMAT_VERSION
    {
        return Err(format!(
            "the file has format version {version}, but this program reads version \
             {CHARGES_FORMAT_VERSION}; upgrade aftermath to replay this run"
        ));
    }
    let charges: EarlierCharges = serde_json::from_slice(json).map_err(with_hint)?;
    if !charges.is_plausible() {
        return Err(with_hint("no run has such charges"));
    }
    Ok(charges)
}

fn with_hint(error: impl Display) -> String {
    format!("{error}; name the {CHARGES_FILE} in the folder of a run")
}

//! `--baseline` and `--bless` of a sweep.

use super::Request;
use crate::cli::output::{UsageError, wrong};
use crate::known_findings::{BlessedFindings, KnownFindings};
use aftermath_judge::record::{demand_of, quote};
use aftermath_record::record::Record;
use aftermath_record::words::{distinct, list};
use aftermath_systems::options::format_duration;
use std::collections::BTreeSet;

/// The baseline that the user has named, if any.
pub fn read(request: &Request) -> Result<Option<KnownFindings>, UsageError> {
    let Some(path) = &request.args.baseline else { return Ok(None) };
    KnownFindings::read(path, planning_options(request), request.args.bless)
        .map(Some)
        .map_err(wrong)
}

/// Accepts the findings of these records, and returns the lines that say so.
pub fn bless(request: &Request, records: &mut [Record]) -> Result<String, UsageError> {
    // The user may have edited the file during the sweep.
    let (Some(mut known), Some(path)) = (read(request)?, &request.args.baseline) else {
        return Ok(String::new());
    };
    let BlessedFindings { added, worse, removed } = known.bless(records).map_err(wrong)?;
    let mut text = format!("baseline: {}\n", path.display());
    if added.is_empty() && worse.is_empty() && removed.is_empty() {
        text += "  no finding was added or removed\n";
    }
    if !worse.is_empty() {
        text += &format!(
            "  accepted more harm for {}; check the `reason`\n",
            list(distinct(worse.into_iter()))
        );
    }
    if !added.is_empty() {
        text += &format!("  accepted {}; write a `reason` for each\n", list(added));
    }
    if !removed.is_empty() {
        text += &format!("  removed {}\n", list(removed));
    }
    Ok(text)
}

/// The options that decide which findings a whole sweep can have.
fn planning_options(request: &Request) -> String {
    let args = request.args;
    let mut options = BTreeSet::from([format!("--seed {}", request.seed)]);
    options.extend(args.faults.iter().map(|fault| format!("--faults {fault}")));
    options.extend(args.first_faults.iter().map(|fault| format!("--first-faults {fault}")));
    options.extend(args.roles.iter().map(|role| format!("--role {}", quote(role))));
    options.extend(args.steps.iter().map(|step| format!("--step {}", quote(step))));
    for (option, span) in
        [("--for", args.for_ns), ("--first-for", args.first_for_ns), ("--pause", args.pause_ns)]
    {
        options.extend(span.map(|ns| format!("{option} {}", format_duration(ns))));
    }
    for (option, is_given) in [
        ("--second", args.second),
        ("--every-point", args.every_point),
        ("--keep-faults", args.keep_faults),
    ] {
        if is_given {
            options.insert(option.to_string());
        }
    }
    Vec::from_iter(options).join(" ") + &demand_of(request.scenario)
}

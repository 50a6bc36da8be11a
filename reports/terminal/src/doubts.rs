//! The doubts about outputs that no finding shows.
//!
//! A finding has only the first reason of its run. Most reasons end with a line for the scenario, so a user
//! who saw only those would need one sweep for each output.

use aftermath_record::format::record::Status;
use aftermath_record::summary::step_table::StepTable;
use aftermath_record::words::step_run::open_reason;
use std::collections::BTreeSet;

/// One reason for each further output that has made a run inconclusive.
pub fn further(table: &StepTable) -> Vec<String> {
    let findings = table.findings();
    let shown = Vec::from_iter(findings.iter().filter_map(|it| open_reason(&it.example.record)));
    let mut outputs = BTreeSet::from_iter(shown.iter().filter_map(|reason| output_of(reason)));
    let mut notes = Vec::new();
    for outcome in table.cells().flat_map(|cell| &cell.outcomes) {
        if outcome.record.status != Status::Inconclusive || outcome.is_accepted() {
            continue;
        }
        for reason in &outcome.record.reasons {
            if output_of(reason).is_some_and(|output| outputs.insert(output)) {
                let words = Vec::from_iter(reason.split_whitespace());
                notes.push(format!("also inconclusive: {}", words.join(" ")));
            }
        }
    }
    notes
}

/// The output with which a reason begins.
fn output_of(reason: &str) -> Option<&str> {
    Some(reason.strip_prefix("the output `")?.split_once('`')?.0)
}

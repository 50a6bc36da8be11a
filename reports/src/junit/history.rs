//! The texts and properties of a test whose runs are judged by their histories.

use aftermath_record::cells::{claimed, statuses};
use aftermath_record::explain::explain;
use aftermath_record::history_summary::{self as summary, HistoryRuns};
use aftermath_record::record::Check;
use aftermath_record::summary::{Report, Row};
use aftermath_record::words::{self, failed_check, seed_name};

/// Why a test has failed, in one line. A run that is broken as expected is not the reason.
pub(super) fn reason(report: &Report, row: &Row, runs: &HistoryRuns) -> String {
    let unexpected = runs.worst().filter(|record| !summary::is_as_expected(record));
    let of_run = unexpected.and_then(|record| {
        let unmet = record.checks.iter().find(|check| !check.held).map(failed_check);
        let reason = unmet.or_else(|| record.reasons.first().cloned())?;
        Some(format!("{}: {reason}", seed_name((record.run.seed, record.run.stratum))))
    });
    of_run
        .or_else(|| unmet(report, row).next().map(failed_check))
        .unwrap_or_else(|| summary::verdict(row))
}

/// The expectations over all runs that were not met.
fn unmet<'a>(report: &'a Report, row: &Row) -> impl Iterator<Item = &'a Check> {
    report.case_of(row).into_iter().flat_map(|case| &case.checks).filter(|check| !check.held)
}

/// The findings of all runs, and one run with its anomalies, witnesses and replay command.
pub(super) fn evidence(report: &Report, row: &Row, runs: &HistoryRuns) -> String {
    let (checked, observed) = (claimed(row), summary::outcome(row));
    let mut text = format!("{}\nchecked: {checked}\nobserved: {observed}\n", statuses(row));
    text.extend(unmet(report, row).map(|check| failed_check(check) + "\n"));
    let Some(record) = runs.example() else { return text };
    let told = explain(record);
    text += &format!("\n{}: {}\n", told.name, words::happened(record));
    let lines = told.reasons.iter().chain(&told.evidence).chain(&told.faults);
    text.extend(lines.flat_map(|line| line.lines()).map(|line| format!("  {line}\n")));
    let folder = record.history.as_ref().and_then(|history| history.folder.as_ref());
    text.extend(folder.map(|folder| format!("  history and logs: {folder}\n")));
    text + &format!("  replay: {}\n", told.replay)
}

/// The numbers that the runs measured, by name.
pub(super) fn properties(row: &Row) -> Vec<(String, String)> {
    let columns = summary::columns(std::slice::from_ref(row)).into_iter();
    let clock = if row.is_real() { "" } else { "virtual time, " };
    let numbers = columns.map(|(quantity, title)| {
        let clock = if quantity.is_time() { clock } else { "" };
        (format!("{title} ({clock}mean)"), summary::cell(row, quantity))
    });
    [("verdict".to_owned(), summary::verdict(row))].into_iter().chain(numbers).collect()
}

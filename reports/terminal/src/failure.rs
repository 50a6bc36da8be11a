//! The failure of a row of any kind: the broken run that stands for it in every format.

use crate::cells::failure_title;
use crate::history_summary::is_broken_as_expected;
use aftermath_record::format::record::{Record, Status};
use aftermath_record::summary::{Report, Row};
use aftermath_record::words::{self, plural};

pub struct Failure<'a> {
    pub row: &'a Row,
    /// The worst broken run if the row has histories, or else the first.
    pub record: &'a Record,
    /// "Guarantee broken".
    pub title: &'static str,
    /// Whether the scenario expects the runs to break in this way.
    pub is_expected: bool,
    /// The share of broken runs: "3 of 5 runs".
    pub share: String,
}

impl<'a> Failure<'a> {
    /// `None` if no run of the row is broken.
    pub fn of(report: &'a Report, row: &'a Row) -> Option<Failure<'a>> {
        let (record, expected_status) = match &row.history {
            Some(runs) => (runs.worst()?, runs.expected_status.as_deref()),
            None => (report.broken_in(row).next()?, None),
        };
        let is_expected = is_broken_as_expected(row);
        let broke_otherwise = !is_expected
            && expected_status == Some(words::status(Status::Broken))
            && record.checks.iter().any(|check| !check.held);
        let title = if broke_otherwise { "Unmet expectation" } else { failure_title(record) };
        let unmet = row.history.as_ref().filter(|_| broke_otherwise).map(|runs| runs.unmet);
        let share = format!(
            "{} of {}",
            unmet.unwrap_or(row.count(Status::Broken)),
            plural(row.runs, "run")
        );
        Some(Failure { row, record, title, is_expected, share })
    }
}

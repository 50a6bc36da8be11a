//! The worst run beside a mean. A mean of 30 s may stand for nine runs without downtime and one with
//! 300 s, so tables show the worst value of stepped faults, and of any row whose mean hides it.

use crate::cells;
use aftermath_record::format::quantity::Quantity;
use aftermath_record::summary::measure::Extent;
use aftermath_record::summary::{Row, Stepping};

/// A mean hides a time that is this many times as long.
const HIDDEN_TIME: f64 = 1.5;
/// A mean hides a count that is this many times as large. Duplicates grow evenly with the age of the
/// checkpoint, so twice the mean is no surprise.
const HIDDEN_COUNT: f64 = 3.0;

/// Whether tables show the worst value of a quantity beside the mean of this row.
pub fn is_shown(row: &Row, quantity: Quantity) -> bool {
    let Some(extent) = cells::extent(row, quantity) else { return false };
    let factor = if quantity.is_time() { HIDDEN_TIME } else { HIDDEN_COUNT };
    let is_hidden = extent.worst > factor * extent.mean;
    cells::worst(row, quantity).is_some()
        && (row.stepping.is_some() || row.has_several_failures() || is_hidden)
}

/// The name of the worst value of these rows. Stepping finds the worst instant of one fault. It
/// cannot try every combination of several, and says nothing about the rows that are not stepped.
pub fn name(rows: &[Row]) -> &'static str {
    let is_stepped = rows.iter().any(|row| row.stepping.is_some());
    let is_exhaustive = |row: &Row| row.stepping == Some(Stepping::Whole) || row.faults.is_empty();
    if is_stepped && !rows.iter().all(is_exhaustive) { "worst found" } else { "worst" }
}

/// Whether the steps of a row cover only a part of what can happen.
pub fn is_partial(rows: &[Row]) -> bool {
    rows.iter().any(|row| row.stepping == Some(Stepping::Partial))
}

/// "worst downtime", or "worst downtime found".
pub fn downtime_name(rows: &[Row]) -> String {
    name(rows).replace("worst", "worst downtime")
}

/// What the means and ranges of these rows are; `None` if each row has one run.
pub fn legend(rows: &[Row]) -> Option<String> {
    if rows.iter().any(Row::has_several_failures) {
        Some("Numbers are means over all failures. Ranges go from the mildest to the worst.".into())
    } else if rows.iter().any(|row| row.stepping.is_some()) {
        Some(format!(
            "Numbers are means over {}, weighted by time. Ranges go from the best instant of the \
             fault to the {}.",
            if is_partial(rows) { "the instants that were tried" } else { "one cycle of the job" },
            name(rows)
        ))
    } else if rows.iter().any(|row| row.runs > 1) {
        Some("Numbers are means over all runs. Ranges go from the best run to the worst.".into())
    } else {
        None
    }
}

/// The run of a row with the longest downtime.
pub struct WorstRun<'a> {
    pub row: &'a Row,
    pub downtime: Extent,
    pub replay: &'a str,
}

impl<'a> WorstRun<'a> {
    /// `None` unless tables show the worst downtime of the row.
    pub fn of(row: &'a Row) -> Option<WorstRun<'a>> {
        let is_wanted = row.stepping.is_some() || is_shown(row, Quantity::Stopped);
        WorstRun::longest(row).filter(|_| is_wanted || row.has_several_failures())
    }

    /// `None` if no run of the row had any downtime.
    pub fn longest(row: &'a Row) -> Option<WorstRun<'a>> {
        let downtime = Extent::of(row, Quantity::Stopped)?;
        let replay = row.worst_replay(Quantity::Stopped).filter(|replay| !replay.is_empty())?;
        (downtime.worst > 0.0).then_some(WorstRun { row, downtime, replay })
    }
}

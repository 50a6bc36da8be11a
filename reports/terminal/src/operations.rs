//! Which numbers an operator needs beside the downtime: bytes per second and machines for a job
//! that has a size, and the time until the job runs again if the downtime does not tell it.

use aftermath_record::format::quantity::Quantity;
use aftermath_record::summary::Row;
pub use aftermath_record::summary::cost::{has_sizes, overhead};
use aftermath_record::summary::measure::Extent;

/// The time until the job runs again differs from the downtime if one is so many times the other.
const DIFFERENT_FACTOR: f64 = 1.5;
/// Differences below this time are those of a short replay, which the phases show, ns.
const DIFFERENT_NS: f64 = 1e9;

/// Whether the peak source lag has a column. Beside a job with a size, one that recovers several
/// times needs it: its lag can add up from fault to fault, which no downtime shows.
pub fn shows_peak_lag(rows: &[Row]) -> bool {
    let can_add_up =
        |row: &Row| row.recovered_again > 0 && Extent::of(row, Quantity::PeakSourceLag).is_some();
    has_sizes(rows) || rows.iter().any(can_add_up)
}

/// Whether the time until the job runs again stands beside the downtime. A transactional sink shows
/// outputs only at a commit, so its downtime may be zero or a whole interval for the same restart.
pub fn shows_running_again(row: &Row) -> bool {
    let Some(running) = Extent::of(row, Quantity::RunningAgain) else { return false };
    let Some(downtime) = Extent::of(row, Quantity::Stopped) else { return row.commits() };
    let shorter = running.mean.min(downtime.mean);
    let longer = running.mean.max(downtime.mean);
    row.commits() || (longer > DIFFERENT_FACTOR * shorter && longer - shorter > DIFFERENT_NS)
}

//! The words for what the times of real programs in virtual time leave out.

use aftermath_record::format::quantity::Quantity;
use aftermath_record::summary::Row;
use aftermath_record::words::{time, untimed_work};

/// The title of the column that follows the recovery time.
pub const TITLE: &str = "plus CPU time";

pub const INPUT_TOO_SHORT: &str = "the worst recovery is unknown, because the input ends too early; \
    make it last for two checkpoints and a recovery";

/// The most untimed work of any run of a row.
pub fn cell(row: &Row) -> String {
    let work = &row[Quantity::UntimedWork];
    if work.n > 0 { time(work.max as f64) } else { "-".to_owned() }
}

/// Why the real times of a row may be longer than those that it shows.
pub fn notes(row: &Row) -> Vec<String> {
    let mut notes = Vec::new();
    let work = &row[Quantity::UntimedWork];
    if work.n > 0 {
        notes.push(untimed_work(work.max, row.runs > 1));
    }
    if row.conditions.input_too_short {
        notes.push(INPUT_TOO_SHORT.to_owned());
    }
    notes
}

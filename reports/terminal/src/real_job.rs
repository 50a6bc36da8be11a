//! The headline of a scenario that stands for a real job.

use crate::worst;
use aftermath_record::format::quantity::Quantity;
use aftermath_record::format::record::Status;
use aftermath_record::summary::Row;
use aftermath_record::summary::measure::{Certainty, Extent};
use aftermath_record::words::shown_case;

/// The headline of an imported job that kept its guarantees. Its owner knows those, and the news is
/// for how long the output stops. `None` for other scenarios, and if a downtime is not known.
pub(super) fn headline(rows: &[Row]) -> Option<String> {
    // A comparison of strategies has a headline of its own.
    if rows.iter().any(|row| row.label() != rows[0].label()) {
        return None;
    }
    let mut downtimes = Vec::new();
    for row in rows {
        let downtime = Extent::of(row, Quantity::Stopped)?;
        let is_known = !matches!(downtime.certainty, Certainty::LowerBound | Certainty::Never);
        let has_held = row.verdict() == Status::Held && !row.lacks_runs;
        if row.conditions.notes.is_empty() || row.stepping.is_none() || !is_known || !has_held {
            return None;
        }
        downtimes.push((row, downtime));
    }
    let (row, longest) = downtimes.into_iter().max_by(|a, b| a.1.worst.total_cmp(&b.1.worst))?;
    let name = worst::downtime_name(rows);
    Some(format!(
        "The {name} is {}, in the case \"{}\".",
        longest.worst_text(),
        shown_case(&row.case)
    ))
}

//! What the results of a scenario say about the real job that it stands for.

use crate::{remarks, worst};
use aftermath_record::format::quantity::Quantity;
use aftermath_record::format::record::Status;
use aftermath_record::summary::Row;
use aftermath_record::summary::measure::{Certainty, Extent};
use aftermath_record::words::{distinct, shown_case};

/// Each note of the scenario once, after the names of its rows unless all have it.
pub(super) fn notes(rows: &[Row]) -> Vec<String> {
    let mut sentences = Vec::new();
    for note in distinct(rows.iter().flat_map(|row| row.conditions.notes.clone())) {
        let noted: Vec<&Row> =
            rows.iter().filter(|row| row.conditions.notes.contains(&note)).collect();
        sentences.push(remarks::about(&noted, rows, &note));
    }
    sentences
}

/// The headline of an imported job that kept its guarantees. Its owner knows those, and the news is
/// for how long the output stops. `None` for other scenarios, and if a downtime is not known.
pub(super) fn headline(rows: &[Row]) -> Option<String> {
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

//! Adds to the sequence diagram of a run the calls that concern its lost and duplicated rows.
//!
//! Points have no contents, so a call is matched with an input or a row by its time. Wherever that
//! leaves a doubt, the call gets no mark: a wrong one would send the reader to the wrong code.
//!
//! | question | file |
//! |---|---|
//! | Which request was the input of a row, and did its answer come too early? | `requests` |
//! | Which calls made the two copies of a row? | `copies` |

mod copies;
mod requests;
#[cfg(test)]
mod tests;

use aftermath_core::application::Application;
use aftermath_core::points::Point;
use aftermath_core::workload::Recorded;
use aftermath_judge::history::{mark_early_acknowledgement, show_point};
use aftermath_record::history::{History, kind};
use aftermath_record::program_steps::ShownPoint;

/// What is known about one call.
struct Note<'a> {
    point: &'a Point,
    about: String,
    damage: Option<String>,
}

/// Marks the calls that concern the first row of each violation, and adds those that the diagram
/// lacks.
pub fn annotate(history: &mut History, application: &Application, recorded: &Recorded) {
    if history.steps.points.is_empty() {
        return;
    }
    mark_early_acknowledgement(history);
    let mut notes = Vec::new();
    for anomaly in history.violations() {
        let (Some(output), Some(key)) = (&anomaly.output, anomaly.values.first()) else { continue };
        let is_lost = anomaly.kind == kind::LOST;
        let is_duplicated = anomaly.kind == kind::DUPLICATED;
        let faults = &history.steps.faults;
        if is_lost || is_duplicated {
            notes.extend(requests::notes(application, recorded, key, faults, is_lost));
        }
        if is_duplicated {
            notes.extend(copies::notes(application, recorded, output, key, faults));
        }
    }
    for note in notes {
        add(&mut history.steps.points, note);
    }
}

fn add(points: &mut Vec<ShownPoint>, note: Note) {
    let new = show_point(note.point);
    let is_same =
        |it: &ShownPoint| (it.at_ns, &it.node, &it.text) == (new.at_ns, &new.node, &new.text);
    let known = points.iter().position(is_same);
    let at = known.unwrap_or_else(|| points.partition_point(|point| point.at_ns <= new.at_ns));
    if known.is_none() {
        points.insert(at, new);
    }
    let shown = &mut points[at];
    shown.about = Some(note.about);
    shown.damage = note.damage.or(shown.damage.take());
}

/// The columns and values of a key as a record has it: "customer = ann, n = 7". `None` if it has
/// another form.
fn cells(key: &str) -> Option<Vec<(&str, &str)>> {
    key.split(", ").map(|cell| cell.split_once(" = ")).collect()
}

//! Finds the calls that made the first two copies of a duplicated row.
//!
//! Each poll of an output shows the rows that are new since the last one. If as many calls wrote to
//! the output in that time as it has new rows, then each call made one of them.

use super::{Note, cells};
use aftermath_core::application::{Application, Change, Channel, Output, Row, Source};
use aftermath_core::points::{Action, Message, Point};
use aftermath_core::workload::Recorded;
use aftermath_record::program_steps::StepFault;
use aftermath_record::words::step_run::OVERLAP;

/// The verbs that append a record to a stream, a list, a topic or a queue.
const APPENDS: [&str; 5] = ["XADD", "RPUSH", "Produce", "basic.publish", "PUB"];

/// The notes on those calls, as far as they are known.
pub(super) fn notes<'a>(
    application: &Application,
    recorded: &'a Recorded,
    output_name: &str,
    key: &str,
    faults: &[StepFault],
) -> Vec<Note<'a>> {
    let number = application.outputs.iter().position(|output| output.name == output_name);
    let (Some(number), Some(cells)) = (number, cells(key)) else { return Vec::new() };
    let Some(log) = recorded.application.outputs.get(number) else { return Vec::new() };
    let has_key = |row: &Row| {
        cells.iter().all(|(name, value)| row.get(*name).is_some_and(|own| own == value))
    };
    let mut copies = Vec::new();
    for change in &log.changes {
        copies.extend(
            (0..change.rows.len()).filter(|at| has_key(&change.rows[*at])).map(|at| (change, at)),
        );
    }
    // A row that is updated is new in several polls, and a call that is held up takes effect late.
    let was_updated = copies.len() != log.rows.iter().filter(|row| has_key(row)).count();
    // With more than two copies, the reference run may have two as well.
    if was_updated || copies.len() != 2 || faults.iter().any(|fault| fault.fault == OVERLAP) {
        return Vec::new();
    }
    let output = &application.outputs[number];
    let damages = [None, Some(format!("duplicated a row of {output_name}"))];
    let mut notes = Vec::new();
    for ((change, row), damage) in copies.into_iter().zip(damages) {
        let calls = calls_before(change, output, &recorded.points.list);
        let is_of_one_node = calls.iter().all(|call| call.node == calls[0].node);
        let is_clear =
            change.rows.iter().all(has_key) || is_of_one_node && keeps_order(&output.source);
        if calls.len() == change.rows.len() && is_clear {
            notes.push(Note { point: calls[row], about: key.to_owned(), damage });
        }
    }
    notes
}

/// The calls that may have written to an output between a poll and the one before it.
fn calls_before<'a>(change: &Change, output: &Output, points: &'a [Point]) -> Vec<&'a Point> {
    let period = change.at_ns.saturating_sub(change.gap_ns)..=change.at_ns;
    let mut calls = Vec::new();
    for point in points.iter().filter(|point| period.contains(&point.at_ns)) {
        let Action::Send(Message::Named(name)) = &point.action else { continue };
        if !point.peer.as_ref().is_some_and(|peer| output.nodes.contains(&peer.host)) {
            continue;
        }
        if writes(name, &output.source) {
            calls.push(point);
        } else if name.starts_with("COMMIT") && calls.is_empty() {
            // The new rows may be those of calls before the earlier poll.
            break;
        }
    }
    calls
}

/// Whether a request with this name adds rows to a source.
fn writes(name: &str, source: &Source) -> bool {
    let (verb, object) = name.split_once(' ').unwrap_or((name, ""));
    match source {
        Source::Calls(pattern) => match pattern.split_once('*') {
            Some((start, _)) => name.starts_with(start),
            None => name == pattern,
        },
        Source::Channel(
            Channel::Topic(own) | Channel::Stream(own) | Channel::List(own) | Channel::Queue(own),
        ) => APPENDS.contains(&verb) && object == own,
        Source::Mails(_) => name == "DATA",
        Source::Sql(query) => {
            let mut words = query.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
            verb == "INSERT" && !object.is_empty() && words.any(|word| word == object)
        }
        Source::Sqlite { .. }
        | Source::Keys(_)
        | Source::Files(_)
        | Source::Command(_)
        | Source::Http { .. } => false,
    }
}

/// Whether a poll shows the rows of a source in the order of the calls that made them.
fn keeps_order(source: &Source) -> bool {
    matches!(source, Source::Calls(_) | Source::Channel(Channel::Stream(_) | Channel::List(_)))
}

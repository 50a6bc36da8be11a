//! The rows of the heat map: kinds of protocol points in words, grouped by machine. The kinds at
//! which nothing went wrong share one row.

use crate::sweep::{ColumnOf, SweepCell, SweptOutcome, Tally, rows};

/// The kinds of points of one operator in one role, worst first.
pub(super) struct Machine {
    /// "window, leader".
    pub name: String,
    pub rows: Vec<Row>,
}

pub(super) struct Row {
    pub name: String,
    /// One for each column; `None`: the column has no such point.
    pub tallies: Vec<Option<Tally>>,
}

/// The machines, worst first.
pub(super) fn machines(cells: &[SweepCell], columns: &[ColumnOf]) -> Vec<Machine> {
    let mut groups: Vec<(String, Vec<Vec<&SweepCell>>)> = Vec::new();
    for (_, kind) in rows(cells) {
        let name = machine(kind[0]);
        match groups.iter_mut().find(|(known, _)| *known == name) {
            Some((_, kinds)) => kinds.push(kind),
            None => groups.push((name, vec![kind])),
        }
    }
    groups.into_iter().map(|(name, kinds)| Machine { name, rows: folded(kinds, columns) }).collect()
}

/// A row for each kind with a finding, then one for those that held, and one for those without a
/// run that showed anything.
fn folded(kinds: Vec<Vec<&SweepCell>>, columns: &[ColumnOf]) -> Vec<Row> {
    let total = kinds.len();
    let mut found = Vec::new();
    let mut held = Vec::new();
    let mut untested = Vec::new();
    for kind in kinds {
        let tally = Tally::sum(kind.iter().map(|cell| cell.tally));
        if tally.worst() != SweptOutcome::Nothing || tally.broken + tally.not_covered > 0 {
            found.push((vec![kind], ""));
        } else if tally.kept > 0 {
            held.push(kind);
        } else {
            untested.push(kind);
        }
    }
    let row = |(kinds, result): (Vec<Vec<&SweepCell>>, &str)| Row {
        name: match &kinds[..] {
            [only] => point(only[0]),
            all if all.len() == total => format!("all {total} kinds of points"),
            some => format!("{} kinds of points {result}", some.len()),
        },
        tallies: columns.iter().map(|column| tally(&kinds, column)).collect(),
    };
    let folded = [(held, "without harm"), (untested, "without a result")];
    found.into_iter().chain(folded).filter(|(kinds, _)| !kinds.is_empty()).map(row).collect()
}

fn tally(kinds: &[Vec<&SweepCell>], column: &ColumnOf) -> Option<Tally> {
    let mut own = kinds.iter().flatten().filter(|cell| column.has(cell)).peekable();
    own.peek()?;
    Some(Tally::sum(own.map(|cell| cell.tally)))
}

fn machine(cell: &SweepCell) -> String {
    match cell.role.as_str() {
        "leads" => format!("{}, leader", cell.operator),
        "stands by" => format!("{}, standby", cell.operator),
        _ => cell.operator.clone(),
    }
}

/// "on a timer, before sending an acknowledgement".
fn point(cell: &SweepCell) -> String {
    let event = event(&cell.event);
    match cell.place.strip_prefix("before ") {
        Some(next) => format!("on {event}, before {}", effect(next)),
        None => format!("after handling {event}"),
    }
}

fn event(name: &str) -> String {
    match name {
        "started" => "its start".to_owned(),
        "activated" => "its activation".to_owned(),
        "end of stream" => "the end of the stream".to_owned(),
        "saved" => "a finished save".to_owned(),
        "connection lost" => "a lost connection".to_owned(),
        "save rejected" => "a rejected save".to_owned(),
        "leased" => "a granted lease".to_owned(),
        "lease rejected" => "a rejected lease".to_owned(),
        "tuple" | "watermark" | "barrier" | "timer" | "message" | "heartbeat" => {
            format!("a {name}")
        }
        "acknowledgement" => format!("an {name}"),
        _ => format!("a “{name}” message"),
    }
}

fn effect(name: &str) -> String {
    let words = match name {
        "emit" => "emitting a tuple",
        "emit again" => "resending a tuple",
        "emit a copy" => "emitting a copy",
        "emit a barrier" => "emitting a barrier",
        "message" => "sending a message",
        "heartbeat" => "sending a heartbeat",
        "acknowledgement" => "sending an acknowledgement",
        "save" => "saving",
        "set a timer" => "setting a timer",
        "deliver" => "delivering an output",
        "begin heartbeats" => "starting heartbeats",
        "ask for the lease" => "asking for the lease",
        // A step of the protocol, by the name that scenarios and traces use.
        _ => return format!("the step “{name}”"),
    };
    words.to_owned()
}

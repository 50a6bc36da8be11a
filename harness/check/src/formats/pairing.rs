//! Pairs invocations with their completions.

use super::event::{Event, ReadError, Type};
use crate::history::{Call, Operation, Outcome};
use crate::value::Value;
use std::collections::BTreeMap;

/// The operations of a file, and where they are in it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct HistoryFile {
    /// The history. Its times give the order, and are not always those of the file.
    pub operations: Vec<Operation>,
    /// For each operation, the line of its invocation and that of its completion, if it has one.
    pub lines: Vec<(usize, Option<usize>)>,
}

/// Whether the function has no argument, and so is called for its result.
pub(super) fn is_query(f: &str) -> bool {
    matches!(f, "read" | "get" | "final" | "drain" | "dequeue" | "generate")
}

pub(super) fn pair(events: Vec<Event>) -> Result<HistoryFile, ReadError> {
    let times = times(&events)?;
    let end = times.iter().copied().max().unwrap_or(0);
    let clients = clients(&events);
    let mut found: Vec<(Operation, (usize, Option<usize>))> = Vec::new();
    let mut in_flight: BTreeMap<u64, usize> = BTreeMap::new();
    for (event, time) in events.into_iter().zip(times) {
        let Event { line, process, r#type, f, key, value, error, .. } = event;
        let client = clients[&process];
        let invalid = |message: String, help| Err(ReadError::new(line, message, help));
        let is_without_result = value.is_none() && (is_query(&f) || f == "has");
        let outcome = match r#type {
            Type::Invoke => {
                if let Some(open) = in_flight.insert(client, found.len()) {
                    let (_, (open, _)) = found[open];
                    return invalid(
                        format!("process {process} has not completed its operation of line {open}"),
                        "complete that one first, as unknown if need be, or use another process",
                    );
                }
                let call = Call { f, key, value: value.unwrap_or_default() };
                let outcome = Outcome::Unknown("no completion".to_owned());
                let operation =
                    Operation { client, call, invoked_ns: time, completed_ns: end, outcome };
                found.push((operation, (line, None)));
                continue;
            }
            Type::Ok if is_without_result => {
                let help = "put the result in the field `value`, even if it is null";
                return invalid(format!("{f} succeeded without a result"), help);
            }
            Type::Ok => Outcome::Ok(value.unwrap_or_default()),
            Type::Fail => Outcome::Fail(error),
            Type::Unknown => Outcome::Unknown(error),
        };
        let Some(open) = in_flight.remove(&client) else {
            let message =
                format!("process {process} completes an operation that it did not invoke");
            return invalid(message, "put an event of the type invoke before each completion");
        };
        let (operation, (invocation, completion)) = &mut found[open];
        if operation.call.f != f || !(key.is_null() || key == operation.call.key) {
            let message =
                format!("the event does not match {} of line {invocation}", operation.call);
            return invalid(message, "repeat the `f` and the `key` of the invocation");
        }
        if time < operation.invoked_ns {
            let message =
                format!("the operation completes before its invocation in line {invocation}");
            return invalid(message, "take all times from one monotonic clock");
        }
        (operation.completed_ns, operation.outcome, *completion) = (time, outcome, Some(line));
    }
    found.sort_by_key(|(operation, _)| operation.invoked_ns);
    let (operations, lines) = found.into_iter().unzip();
    Ok(HistoryFile { operations, lines })
}

/// The time of each event: its own if all have one, and otherwise its position.
fn times(events: &[Event]) -> Result<Vec<u64>, ReadError> {
    let given: Vec<u64> = events.iter().filter_map(|event| event.time).collect();
    match (events.iter().find(|event| event.time.is_none()), given.is_sorted()) {
        (None, true) => Ok(given),
        // The lines are not in real-time order, so events at equal times count as concurrent.
        (None, false) => {
            let completes = events.iter().map(|event| u64::from(event.r#type != Type::Invoke));
            Ok(given.iter().zip(completes).map(|(time, completes)| 2 * time + completes).collect())
        }
        (Some(_), true) => Ok((0..events.len() as u64).collect()),
        (Some(event), false) => Err(ReadError::new(
            event.line,
            "the event has no time, and the times of the others are not in the order of the lines",
            "give every event a time",
        )),
    }
}

/// A process that is a number keeps it. Others get the numbers after those.
fn clients(events: &[Event]) -> BTreeMap<Value, u64> {
    let number = |process: &Value| process.as_int().and_then(|it| u64::try_from(it).ok());
    let mut free = events.iter().filter_map(|it| number(&it.process)).max().map_or(0, |it| it + 1);
    let mut clients = BTreeMap::new();
    for Event { process, .. } in events {
        clients.entry(process.clone()).or_insert_with(|| {
            number(process).unwrap_or_else(|| {
                free += 1;
                free - 1
            })
        });
    }
    clients
}

//! Pairs invocations with their completions, while a file is read.

use super::event::{Event, ReadError, Type};
use crate::history::{Call, Operation, Outcome};
use crate::memory::Allowance;
use crate::value::Value;
use std::collections::BTreeMap;

/// What an operation takes apart from its values, here and in the checkers, bytes.
const OPERATION_BYTES: usize = 512;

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

struct Process {
    /// The number of processes that appeared before it.
    rank: u64,
    /// The index of its open operation.
    in_flight: Option<usize>,
}

/// A history so far. Until [`Pairing::finish`], the client of an operation is the rank of its
/// process, and its times are the positions of its events.
pub(super) struct Pairing {
    found: Vec<(Operation, (usize, Option<usize>))>,
    processes: BTreeMap<Value, Process>,
    /// The time of each event.
    times: Vec<Option<u64>>,
    /// The line of the first event without a time.
    untimed: Option<usize>,
    allowance: Allowance,
}

impl Pairing {
    pub fn new(memory_bytes: u64) -> Pairing {
        Pairing {
            found: Vec::new(),
            processes: BTreeMap::new(),
            times: Vec::new(),
            untimed: None,
            allowance: Allowance::new(memory_bytes),
        }
    }

    /// The memory for the next event.
    pub fn allowance(&self) -> Allowance {
        self.allowance
    }

    pub fn push(&mut self, event: Event) -> Result<(), ReadError> {
        let (line, time) = (event.line, event.time);
        let kept_bytes = match event.r#type {
            Type::Invoke => self.invoke(event)?,
            _ => self.complete(event)?,
        };
        self.times.push(time);
        self.untimed = self.untimed.or(time.is_none().then_some(line));
        self.allowance.take(kept_bytes).map_err(|exhausted| ReadError::too_large(line, exhausted))
    }

    /// Starts an operation, and returns the memory that this takes.
    fn invoke(&mut self, event: Event) -> Result<usize, ReadError> {
        let Event { line, process, f, key, value, .. } = event;
        let call = Call { f, key, value: value.unwrap_or_default() };
        let mut bytes =
            OPERATION_BYTES + call.f.len() + call.key.memory_bytes() + call.value.memory_bytes();
        let in_flight = Some(self.found.len());
        let client = if let Some(known) = self.processes.get_mut(&process) {
            if let Some(open) = std::mem::replace(&mut known.in_flight, in_flight) {
                let (_, (open, _)) = self.found[open];
                return Err(ReadError::new(
                    line,
                    format!("process {process} has not completed its operation of line {open}"),
                    "complete that one first, as unknown if need be, or use another process",
                ));
            }
            known.rank
        } else {
            let rank = self.processes.len() as u64;
            bytes += process.memory_bytes();
            self.processes.insert(process, Process { rank, in_flight });
            rank
        };
        let invoked_ns = self.times.len() as u64;
        let outcome = Outcome::Unknown("no completion".to_owned());
        let operation = Operation { client, call, invoked_ns, completed_ns: 0, outcome };
        self.found.push((operation, (line, None)));
        Ok(bytes)
    }

    /// Ends an operation, and returns the memory that this takes.
    fn complete(&mut self, event: Event) -> Result<usize, ReadError> {
        let Event { line, process, r#type, f, key, value, error, time } = event;
        let invalid = |message: String, help| Err(ReadError::new(line, message, help));
        let (bytes, outcome) = match r#type {
            Type::Ok if value.is_none() && (is_query(&f) || f == "has") => {
                let help = "put the result in the field `value`, even if it is null";
                return invalid(format!("{f} succeeded without a result"), help);
            }
            Type::Ok => {
                let result = value.unwrap_or_default();
                (result.memory_bytes(), Outcome::Ok(result))
            }
            Type::Fail => (error.len(), Outcome::Fail(error)),
            _ => (error.len(), Outcome::Unknown(error)),
        };
        let Some(open) = self.processes.get_mut(&process).and_then(|it| it.in_flight.take()) else {
            let message =
                format!("process {process} completes an operation that it did not invoke");
            return invalid(message, "put an event of the type invoke before each completion");
        };
        let (operation, (invocation, completion)) = &mut self.found[open];
        if operation.call.f != f || !(key.is_null() || key == operation.call.key) {
            let message =
                format!("the event does not match {} of line {invocation}", operation.call);
            return invalid(message, "repeat the `f` and the `key` of the invocation");
        }
        if time.is_some() && time < self.times[operation.invoked_ns as usize] {
            let message =
                format!("the operation completes before its invocation in line {invocation}");
            return invalid(message, "take all times from one monotonic clock");
        }
        operation.completed_ns = self.times.len() as u64;
        (operation.outcome, *completion) = (outcome, Some(line));
        Ok(bytes)
    }

    /// The history. Each event has its own time if all have one, and otherwise its position.
    pub fn finish(self) -> Result<HistoryFile, ReadError> {
        let Pairing { mut found, processes, times, untimed, .. } = self;
        let is_sorted = times.iter().flatten().is_sorted();
        if let Some(line) = untimed.filter(|_| !is_sorted) {
            return Err(ReadError::new(
                line,
                "the event has no time, and the times of the others are not in the order of the lines",
                "give every event a time",
            ));
        }
        let time = |position: u64, completes: bool| match times[position as usize] {
            Some(time) if untimed.is_none() && is_sorted => time,
            // The lines are not in real-time order, so events at equal times count as concurrent.
            Some(time) if untimed.is_none() => 2 * time + u64::from(completes),
            _ => position,
        };
        let clients = clients(processes);
        let mut end = 0;
        for (operation, (_, completion)) in &mut found {
            operation.client = clients[operation.client as usize];
            operation.invoked_ns = time(operation.invoked_ns, false);
            if completion.is_some() {
                operation.completed_ns = time(operation.completed_ns, true);
            }
            end = end.max(operation.invoked_ns).max(operation.completed_ns);
        }
        for (operation, _) in found.iter_mut().filter(|(_, lines)| lines.1.is_none()) {
            operation.completed_ns = end;
        }
        found.sort_unstable_by_key(|(operation, lines)| (operation.invoked_ns, lines.0));
        let lines = found.iter().map(|(_, lines)| *lines).collect();
        let mut operations: Vec<_> = found.into_iter().map(|(operation, _)| operation).collect();
        operations.shrink_to_fit();
        Ok(HistoryFile { operations, lines })
    }
}

/// The client of each rank. A process that is a number keeps it. Others get the numbers after those.
fn clients(processes: BTreeMap<Value, Process>) -> Vec<u64> {
    let mut numbers = vec![None; processes.len()];
    for (name, Process { rank, .. }) in processes {
        numbers[rank as usize] = name.as_int().and_then(|number| u64::try_from(number).ok());
    }
    let mut free = numbers.iter().flatten().max().map_or(0, |number| number + 1);
    let client = |number: Option<u64>| {
        free += u64::from(number.is_none());
        number.unwrap_or_else(|| free - 1)
    };
    numbers.into_iter().map(client).collect()
}

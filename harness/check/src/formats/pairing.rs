//! Pairs invocations with their completions, while a file is read.

use super::event::{Event, ReadError, Type};
use crate::data_types::{DataType, Model};
use crate::function::Shape;
use crate::history::{Call, Operation, Outcome};
use crate::memory::Allowance;
use crate::transaction::answers;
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
    /// The number of lines of a log that are no events, and the first of them.
    pub skipped: Option<(u64, usize)>,
    /// The number of events of Jepsen's nemesis, which are no operations.
    pub faults: u64,
    /// The processes that the file does not call by a number, by the clients that stand for them.
    names: BTreeMap<u64, Value>,
}

impl HistoryFile {
    /// What the file calls the [client](Operation::client) of an operation: a name, or that number.
    pub fn process(&self, client: u64) -> Value {
        self.names.get(&client).cloned().unwrap_or_else(|| client.into())
    }
}

/// The shape of the function `f`. If `model` does not have it, the user has probably chosen the wrong
/// model. It is then read as by a model that has it, so that the checker can name the mistake.
pub(super) fn shape(model: Model, f: &str) -> Shape {
    let in_model = |model| DataType::of(model).shape(f);
    let in_another = || Model::ALL.into_iter().find_map(in_model);
    in_model(model).or_else(in_another).unwrap_or(Shape::AsWritten)
}

/// Takes the value that an update has only in its completion, as Knossos does. Returns its memory.
fn adopt(call: &mut Call, shape: Shape, completion: &Value) -> usize {
    let late = match (call.value.as_list(), completion.as_list()) {
        (Some([key, Value::Null]), Some([same, value]))
            if key == same && shape != Shape::UpdateWithPair =>
        {
            value
        }
        _ if call.value.is_null() => completion,
        _ => return 0,
    };
    if !shape.is_update() || matches!(late, Value::Null | Value::Bool(_)) {
        return 0;
    }
    call.value = completion.clone();
    call.value.memory_bytes()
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
    model: Model,
    found: Vec<(Operation, (usize, Option<usize>))>,
    processes: BTreeMap<Value, Process>,
    /// The time of each event.
    times: Vec<Option<u64>>,
    /// The line of the first event without a time.
    untimed: Option<usize>,
    allowance: Allowance,
    /// The operations that Jepsen has marked as the last reads.
    finals: Vec<usize>,
    skipped: Option<(u64, usize)>,
    faults: u64,
}

impl Pairing {
    pub fn new(model: Model, memory_bytes: u64) -> Pairing {
        Pairing {
            model,
            finals: Vec::new(),
            skipped: None,
            faults: 0,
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

    /// Counts a line that is no event.
    pub fn skip(&mut self, line: usize) {
        self.skipped.get_or_insert((0, line)).0 += 1;
    }

    /// `None` is an event of the nemesis.
    pub fn push(&mut self, event: Option<Event>) -> Result<(), ReadError> {
        let Some(event) = event else {
            self.faults += 1;
            return Ok(());
        };
        let line = event.line;
        let time = event.time;
        self.finals
            .extend((event.is_final && event.r#type == Type::Invoke).then_some(self.found.len()));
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
        let Event { line, process, r#type, f, key, value, error, time, .. } = event;
        let invalid = |message: String, help| Err(ReadError::new(line, message, help));
        let shape = shape(self.model, &f);
        if r#type == Type::Ok && value.is_none() && matches!(shape, Shape::Query | Shape::Lookup) {
            let help = "put the result in the field `value`, even if it is null";
            return invalid(format!("{f} succeeded without a result"), help);
        }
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
        let value = value.unwrap_or_default();
        let adopted = adopt(&mut operation.call, shape, &value);
        let (mut bytes, outcome) = match r#type {
            Type::Ok => (value.memory_bytes(), Outcome::Ok(value)),
            Type::Fail => (error.len(), Outcome::Fail(error)),
            _ => (error.len(), Outcome::Unknown(error)),
        };
        bytes += adopted;
        // The result of a transaction repeats its request, which would take a third of the memory.
        if let Outcome::Ok(result) = &outcome
            && self.model.has_transactions()
            && answers(result, &operation.call.value)
        {
            bytes = bytes.saturating_sub(std::mem::take(&mut operation.call.value).memory_bytes());
        }
        operation.completed_ns = self.times.len() as u64;
        operation.outcome = outcome;
        *completion = Some(line);
        Ok(bytes)
    }

    /// The history. Each event has its own time if all have one, and otherwise its position.
    pub fn finish(self) -> Result<HistoryFile, ReadError> {
        let Pairing {
            model, mut found, processes, times, untimed, finals, skipped, faults, ..
        } = self;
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
        let clients = clients(&processes);
        let names = names(processes, &clients);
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
        if DataType::of(model).awaits_late_writes() {
            declare_finals(model, &mut found, &finals);
        }
        found.sort_unstable_by_key(|(operation, lines)| (operation.invoked_ns, lines.0));
        let lines = found.iter().map(|(_, lines)| *lines).collect();
        let mut operations: Vec<_> = found.into_iter().map(|(operation, _)| operation).collect();
        operations.shrink_to_fit();
        Ok(HistoryFile { operations, lines, skipped, faults, names })
    }
}

/// Jepsen counts the marked read of every client, so none of these may follow another. They are made
/// to overlap, unless that would let one see a later write.
fn declare_finals<T>(model: Model, found: &mut [(Operation, T)], marked: &[usize]) {
    let mut last = BTreeMap::new();
    for index in marked {
        let (operation, _) = &mut found[*index];
        if !model.is_acknowledged_write(operation) && matches!(&*operation.call.f, "read" | "txn") {
            operation.call.f = "final".to_owned();
            if operation.is_ok() {
                last.insert(operation.client, *index);
            }
        }
    }
    let latest_ns = last.values().map(|index| found[*index].0.invoked_ns).max().unwrap_or(0);
    let writes = found.iter().filter(|(it, _)| !matches!(&*it.call.f, "read" | "final"));
    let written_ns = writes.map(|(write, _)| write.invoked_ns).max();
    for index in last.into_values() {
        let completed_ns = &mut found[index].0.completed_ns;
        if Some(*completed_ns) > written_ns {
            *completed_ns = latest_ns.max(*completed_ns);
        }
    }
}

/// The client of each rank. A process that is a number keeps it. Others get the numbers after those.
fn clients(processes: &BTreeMap<Value, Process>) -> Vec<u64> {
    let mut numbers = vec![None; processes.len()];
    for (name, Process { rank, .. }) in processes {
        numbers[*rank as usize] = own_number(name);
    }
    let mut free = numbers.iter().flatten().max().map_or(0, |number| number + 1);
    let client = |number: Option<u64>| {
        free += u64::from(number.is_none());
        number.unwrap_or_else(|| free - 1)
    };
    numbers.into_iter().map(client).collect()
}

fn own_number(process: &Value) -> Option<u64> {
    process.as_int().and_then(|number| u64::try_from(number).ok())
}

/// The names of the processes that are no numbers, by their clients.
fn names(processes: BTreeMap<Value, Process>, clients: &[u64]) -> BTreeMap<u64, Value> {
    let named = processes.into_iter().filter(|(name, _)| own_number(name).is_none());
    named.map(|(name, process)| (clients[process.rank as usize], name)).collect()
}

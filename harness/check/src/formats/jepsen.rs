//! Translates the conventions of Jepsen's workloads into the functions of our models.

use super::event::ReadError;
use super::pairing::{HistoryFile, shape};
use crate::data_types::{DataType, Model};
use crate::function::Shape;
use crate::history::{Call, Operation, Outcome};
use crate::value::Value;
use std::collections::BTreeMap;
use std::mem::{discriminant, take};

/// Splits the `[key value]` tuples of `jepsen.independent`, if some call shows that they are such.
pub(super) fn split_tuples(model: Model, file: &mut HistoryFile) -> Result<(), ReadError> {
    let shape = |call: &Call| shape(model, &call.f);
    // A pair could also be a plain argument, but not that of a function that has none.
    let is_proof = |Operation { call, .. }: &Operation| match (shape(call), call.value.as_list()) {
        _ if !call.key.is_null() => false,
        (Shape::UpdateWithPair, Some([key, pair])) => {
            key.as_list().is_none() && matches!(pair.as_list(), Some([_, _]))
        }
        (Shape::Query | Shape::Signal, Some([_, Value::Null])) => true,
        _ => false,
    };
    // These have had no effect and no result.
    let is_idle =
        |it: &Operation| it.is_fail() || it.is_unknown() && matches!(&*it.call.f, "read" | "get");
    // The read of a tuple may be invoked without its key.
    let is_tuple = |it: &Operation| {
        let result =
            it.result().filter(|_| it.call.value.is_null() && shape(&it.call) == Shape::Query);
        it.call.key.is_null() && matches!(result.unwrap_or(&it.call.value).as_list(), Some([_, _]))
    };
    let Some(proof) = file.operations.iter().position(is_proof) else { return Ok(()) };
    if let Some(at) = file.operations.iter().position(|it| !is_tuple(it) && !is_idle(it)) {
        // A register may hold both numbers and pairs.
        if shape(&file.operations[proof].call) == Shape::UpdateWithPair {
            return Ok(());
        }
        let operation = &file.operations[at];
        let line = file.lines[proof].0;
        let message = format!("{operation} has no key, but the operation of line {line} has one");
        return Err(ReadError::new(file.lines[at].0, message, "write every value as [key value]"));
    }
    for (operation, lines) in
        file.operations.iter_mut().zip(&file.lines).filter(|(it, _)| is_tuple(it))
    {
        let Operation { call, outcome, .. } = operation;
        let has_key = !call.value.is_null();
        if let Some([key, value]) = items(&mut call.value) {
            call.key = take(key);
            call.value = take(value);
        }
        let Outcome::Ok(result) = outcome else { continue };
        // An update that was invoked without its value must tell it under its key.
        let is_late = shape(call).is_update()
            && call.value.is_null()
            && !matches!(result, Value::Null | Value::Bool(_));
        match items(result) {
            Some([key, value]) if *key == call.key || !has_key => {
                call.key = take(key);
                *result = take(value);
            }
            _ if shape(call) == Shape::Query || is_late => {
                let message = format!("the result of {call} is {result}");
                let help = "write it as [key value], with the key of the invocation";
                return Err(ReadError::new(lines.1.unwrap_or(lines.0), message, help));
            }
            _ => {}
        }
    }
    Ok(())
}

fn items(value: &mut Value) -> Option<&mut [Value]> {
    if let Value::List(items) = value { Some(items) } else { None }
}

/// The names that Jepsen and Maelstrom have for our functions.
pub(super) fn rename(model: Model, operations: &mut [Operation]) {
    for Operation { call, .. } in operations {
        if let Some(alias) = DataType::of(model).alias(&call.f) {
            call.f = alias.f.to_owned();
        }
    }
}

/// In Jepsen, the completion of an update repeats its value, and Knossos trusts that one.
pub(super) fn compare_values(model: Model, file: &HistoryFile) -> Result<(), ReadError> {
    for (operation, (invoked, completed)) in file.operations.iter().zip(&file.lines) {
        let Call { f, value, .. } = &operation.call;
        let differs =
            |result: &&Value| *result != value && discriminant(*result) == discriminant(value);
        let is_update = shape(model, f).is_update();
        if let Some(result) = operation.result().filter(|_| is_update).filter(differs) {
            let message =
                format!("{f} completes with {result}, but line {invoked} invoked it with {value}");
            let help = "repeat the value of the invocation, or invoke it with nil";
            return Err(ReadError::new(completed.unwrap_or(*invoked), message, help));
        }
    }
    Ok(())
}

/// Some of Jepsen's workloads, such as its counter, have no final read. The reads of a key that no
/// later one follows serve as such, if they follow every acknowledged write.
pub(super) fn mark_last_reads(operations: &mut [Operation]) {
    if operations.iter().any(|operation| operation.call.f == "final") {
        return;
    }
    // For each key, the end of the last add and the start of the last read.
    let mut keys: BTreeMap<Value, (u64, u64)> = BTreeMap::new();
    for operation in operations.iter().filter(|operation| operation.is_ok()) {
        let (added_ns, read_ns) = keys.entry(operation.call.key.clone()).or_default();
        if operation.call.f == "read" {
            *read_ns = operation.invoked_ns;
        } else {
            *added_ns = operation.completed_ns.max(*added_ns);
        }
    }
    for read in operations.iter_mut().filter(|it| it.is_ok() && it.call.f == "read") {
        let (added_ns, read_ns) = keys[&read.call.key];
        if read.invoked_ns > added_ns && read.completed_ns >= read_ns {
            read.call.f = "final".to_owned();
        }
    }
}

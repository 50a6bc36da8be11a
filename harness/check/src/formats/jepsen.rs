//! Translates the conventions of Jepsen's workloads into the functions of our models.

use super::event::ReadError;
use super::pairing::{HistoryFile, is_query, is_update};
use crate::data_types::Model;
use crate::history::{Call, Operation, Outcome};
use crate::value::Value;
use std::collections::BTreeMap;
use std::mem::{discriminant, take};

/// Splits the `[key value]` tuples of `jepsen.independent`, if some call shows that they are such.
pub(super) fn split_tuples(file: &mut HistoryFile) -> Result<(), ReadError> {
    // A pair could also be a plain argument, but not that of a function that has none.
    let is_proof = |Operation { call, .. }: &Operation| match (&*call.f, call.value.as_list()) {
        _ if !call.key.is_null() => false,
        ("cas", Some([key, pair])) => {
            key.as_list().is_none() && matches!(pair.as_list(), Some([_, _]))
        }
        (f, Some([_, Value::Null])) => is_query(f) || matches!(f, "acquire" | "release"),
        _ => false,
    };
    // These have had no effect and no result.
    let is_idle =
        |it: &Operation| it.is_fail() || it.is_unknown() && matches!(&*it.call.f, "read" | "get");
    // The read of a tuple may be invoked without its key.
    let is_tuple = |it: &Operation| {
        let result = it.result().filter(|_| it.call.value.is_null() && is_query(&it.call.f));
        it.call.key.is_null() && matches!(result.unwrap_or(&it.call.value).as_list(), Some([_, _]))
    };
    let Some(proof) = file.operations.iter().position(is_proof) else { return Ok(()) };
    if let Some(at) = file.operations.iter().position(|it| !is_tuple(it) && !is_idle(it)) {
        // A register may hold both numbers and pairs.
        if file.operations[proof].call.f == "cas" {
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
        let is_late = is_update(&call.f)
            && call.value.is_null()
            && !matches!(result, Value::Null | Value::Bool(_));
        match items(result) {
            Some([key, value]) if *key == call.key || !has_key => {
                call.key = take(key);
                *result = take(value);
            }
            _ if is_query(&call.f) || is_late => {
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
        let name = match (model, call.f.as_str()) {
            (Model::Set, "broadcast") => "add",
            (Model::Queue, "drain") => "final",
            (Model::Ping, "echo") => "ping",
            (Model::Mutex, "lock") => "acquire",
            (Model::Mutex, "unlock") => "release",
            (Model::ListAppend | Model::RwRegister, "read" | "write") => "txn",
            _ => continue,
        };
        call.f = name.to_owned();
    }
}

/// In Jepsen, the completion of an update repeats its value, and Knossos trusts that one.
pub(super) fn compare_values(model: Model, file: &HistoryFile) -> Result<(), ReadError> {
    if !matches!(model, Model::Set | Model::Queue | Model::CasRegister) {
        return Ok(());
    }
    for (operation, (invoked, completed)) in file.operations.iter().zip(&file.lines) {
        let Call { f, value, .. } = &operation.call;
        let differs =
            |result: &&Value| *result != value && discriminant(*result) == discriminant(value);
        if let Some(result) = operation.result().filter(|_| is_update(f)).filter(differs) {
            let message =
                format!("{f} completes with {result}, but line {invoked} invoked it with {value}");
            let help = "repeat the value of the invocation, or invoke it with nil";
            return Err(ReadError::new(completed.unwrap_or(*invoked), message, help));
        }
    }
    Ok(())
}

/// Jepsen's counter has no final read. The reads of a key that no later one follows serve as such,
/// if they follow every acknowledged add.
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

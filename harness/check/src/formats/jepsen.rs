//! Translates the conventions of Jepsen's workloads into the functions of our models.

use super::event::ReadError;
use super::pairing::{HistoryFile, is_query};
use crate::history::{Call, Operation, Outcome};
use crate::model::Model;
use crate::value::Value;
use std::collections::BTreeMap;
use std::mem::take;

/// Splits the `[key value]` tuples of `jepsen.independent`, if every call has one.
pub(super) fn split_tuples(file: &mut HistoryFile) -> Result<(), ReadError> {
    let calls = file.operations.iter().map(|operation| &operation.call);
    let mut tuples = calls.map(|Call { f, key, value }| match value.as_list() {
        Some([_, inner]) if key.is_null() => Some((f, inner)),
        _ => None,
    });
    // A pair could also be a plain argument, but not that of a function that has none.
    let is_proven = tuples.clone().flatten().any(|(f, inner)| is_query(f) && inner.is_null());
    if !is_proven || !tuples.all(|tuple| tuple.is_some()) {
        return Ok(());
    }
    for (Operation { call, outcome, .. }, lines) in file.operations.iter_mut().zip(&file.lines) {
        if let Some([key, value]) = items(&mut call.value) {
            (call.key, call.value) = (take(key), take(value));
        }
        let Outcome::Ok(result) = outcome else { continue };
        match items(result) {
            Some([key, value]) if *key == call.key => *result = take(value),
            _ if is_query(&call.f) => {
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

/// Jepsen reads a set with `read` and empties a queue with `drain`.
pub(super) fn rename_finals(model: Model, operations: &mut [Operation]) {
    for Operation { call, .. } in operations {
        if matches!((model, call.f.as_str()), (Model::Set, "read") | (Model::Queue, "drain")) {
            call.f = "final".to_owned();
        }
    }
}

/// Jepsen's counter has no final read. The last read of a key serves as one, if it follows every
/// acknowledged add.
pub(super) fn mark_last_reads(operations: &mut [Operation]) {
    if operations.iter().any(|operation| operation.call.f == "final") {
        return;
    }
    let mut keys: BTreeMap<&Value, (u64, Option<usize>)> = BTreeMap::new();
    for (index, operation) in operations.iter().enumerate().filter(|(_, it)| it.is_ok()) {
        let (added_ns, last_read) = keys.entry(&operation.call.key).or_default();
        if operation.call.f == "read" {
            *last_read = Some(index);
        } else {
            *added_ns = operation.completed_ns.max(*added_ns);
        }
    }
    for (added_ns, last_read) in keys.into_values().collect::<Vec<_>>() {
        if let Some(index) = last_read.filter(|index| operations[*index].invoked_ns > added_ns) {
            operations[index].call.f = "final".to_owned();
        }
    }
}

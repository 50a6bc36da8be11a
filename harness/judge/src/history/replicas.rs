//! Names the nodes of a cluster whose final reads differ from those of the others.

use aftermath_core::check::{AnomalyKind, DataType, Model, Operation, Replicas, Value};
use aftermath_core::workload::Recorded;
use aftermath_record::words::list;
use std::collections::{BTreeMap, BTreeSet};

/// The nodes that have an anomaly, as a clause to follow its text; `None` if the nodes agree.
pub fn differing(model: Model, recorded: &Recorded, kind: AnomalyKind) -> Option<String> {
    let is_compared = DataType::of(model).replicas == Replicas::Converge;
    match kind {
        AnomalyKind::Lost => {
            let nodes = name_each(recorded, "lacks", recorded.replicas.iter().copied())?;
            // The losses of transactions are counted node by node, so all may lack one of them.
            let elsewhere = if is_compared { " that others have" } else { "" };
            Some(format!("; the nodes have not converged: {nodes}{elsewhere}"))
        }
        AnomalyKind::Duplicated if is_compared => {
            let nodes = name_each(recorded, "repeats", repeats(model, recorded))?;
            Some(format!("; the nodes differ: {nodes}"))
        }
        _ => None,
    }
}

/// "n2 (read by c2) lacks 2 and n3 (read by c3) lacks 3", for the clients with a count above 0.
fn name_each(
    recorded: &Recorded,
    verb: &str,
    counts: impl IntoIterator<Item = (usize, u64)>,
) -> Option<String> {
    let mut phrases = Vec::new();
    for (client, count) in counts.into_iter().filter(|(_, count)| *count > 0) {
        let client = recorded.clients.get(client)?;
        phrases.push(format!("{} (read by {}) {verb} {count}", client.node.as_ref()?, client.name));
    }
    (!phrases.is_empty()).then(|| list(phrases))
}

/// For each client, the copies in its last final read that no write explains. It is empty if all
/// have the same, as after a retry that reached every node.
fn repeats(model: Model, recorded: &Recorded) -> BTreeMap<usize, u64> {
    let mut writes: BTreeMap<&Value, u64> = BTreeMap::new();
    let mut last_results = BTreeMap::new();
    for operation @ Operation { client, call, .. } in &recorded.history {
        if model.is_write(&call.f) && !operation.is_fail() {
            *writes.entry(&call.value).or_default() += 1;
        } else if call.f == "final"
            && let Some(result) = operation.result()
        {
            last_results.insert(*client as usize, result);
        }
    }
    let mut counts = BTreeMap::new();
    let mut distinct = BTreeSet::new();
    for (client, result) in last_results {
        let surplus = surplus(model, result, &writes);
        counts.insert(client, surplus.values().sum());
        distinct.insert(surplus);
    }
    if distinct.len() > 1 { counts } else { BTreeMap::new() }
}

/// For each value, how many more copies a final read has than were written.
fn surplus<'a>(
    model: Model,
    result: &Value,
    writes: &BTreeMap<&'a Value, u64>,
) -> BTreeMap<&'a Value, u64> {
    let mut copies: BTreeMap<&Value, u64> = BTreeMap::new();
    for value in model.values(result) {
        *copies.entry(value).or_default() += 1;
    }
    // Every add of a counter's workload adds 1, so the sum is the number of its copies.
    let sum = result.as_int().and_then(|sum| u64::try_from(sum).ok());
    let mut surplus = BTreeMap::new();
    for (value, written) in writes {
        let read = sum.or(copies.get(value).copied()).unwrap_or(0);
        if read > *written {
            surplus.insert(*value, read - written);
        }
    }
    surplus
}

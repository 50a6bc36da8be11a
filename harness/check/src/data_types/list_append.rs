//! Transactions that read lists and append to them. A read of a list shows the order of all its
//! appends, which orders the transactions.

use super::declaration::{Alias, Checker, DataType, FinalRead, Jepsen, Keys, Replicas, Settings};
use crate::checkers::transactions::Objects;
use crate::function::Shape;
use crate::history::Operation;
use crate::transaction::{Action, accesses};
use crate::value::Value;
use crate::verdict::AnomalyKind;
use crate::workload::transactions::{FUNCTIONS, Transactions, access, final_reads_of_all_keys};
use std::collections::BTreeMap;

pub(super) static DATA_TYPE: DataType = DataType {
    name: "list-append",
    summary: "txn: a list of [\"append\", key, value] and [\"r\", key, list]",
    functions: FUNCTIONS,
    keys: Keys::Several,
    settings: Settings::NONE,
    initial: None,
    final_read: FinalRead::Calls { f: "final", calls: final_reads_of_all_keys },
    checker: Checker::Transactions { objects: Objects::Lists, other: "rw-register" },
    workload: || Box::new(Transactions { update }),
    jepsen: Jepsen {
        aliases: &[
            Alias { name: "read", f: "txn", shape: Shape::Query },
            Alias { name: "write", f: "txn", shape: Shape::Update },
        ],
        repeats_updates: false,
        ends_with_reads: false,
    },
    anomalies: &[AnomalyKind::Lost],
    lost_writes: Some(lost_writes),
    replicas: Replicas::CatchUp,
    shows_total_loss: true,
};

fn update(key: i64, value: i64) -> Vec<Value> {
    vec![access("append", key, value)]
}

/// The transactions with an append that the last final read of its key lacks.
fn lost_writes<'a>(history: &[Operation], mut writes: Vec<&'a Operation>) -> Vec<&'a Operation> {
    let lists: BTreeMap<&Value, &[Value]> = history
        .iter()
        .filter(|operation| operation.call.f == "final")
        .filter_map(Operation::result)
        .flat_map(accesses)
        .map(|read| (read.key, read.value.as_list().unwrap_or_default()))
        .collect();
    writes.retain(|transaction| {
        let done = transaction.result().into_iter().flat_map(accesses);
        let mut appends = done.filter(|step| step.action == Action::Append);
        appends.any(|append| lists.get(append.key).is_some_and(|list| !list.contains(append.value)))
    });
    writes
}

//! Transactions that read and write registers.

use super::declaration::{
    Alias, Checker, DataType, FinalRead, Initial, Jepsen, Keys, Replicas, Settings,
};
use crate::checkers::transactions::Objects;
use crate::function::Shape;
use crate::value::Value;
use crate::workload::transactions::{FUNCTIONS, Transactions, access, final_reads_of_all_keys};

pub(super) static DATA_TYPE: DataType = DataType {
    name: "rw-register",
    summary: "txn: a list of [\"w\", key, value] and [\"r\", key, value]",
    functions: FUNCTIONS,
    keys: Keys::Several,
    settings: Settings::NONE,
    initial: Some(Initial::Any),
    final_read: FinalRead::Calls { f: "final", calls: final_reads_of_all_keys },
    checker: Checker::Transactions { objects: Objects::Registers, other: "list-append" },
    workload: || Box::new(Transactions { update }),
    jepsen: Jepsen {
        aliases: &[
            Alias { name: "read", f: "txn", shape: Shape::Query },
            Alias { name: "write", f: "txn", shape: Shape::Update },
        ],
        repeats_updates: false,
        ends_with_reads: false,
    },
    // A lost write that is overwritten before a read leaves no trace, so losses are not counted.
    anomalies: &[],
    lost_writes: None,
    replicas: Replicas::CatchUp,
    shows_total_loss: true,
};

/// A register is read before it is written, which gives the order of its versions.
fn update(key: i64, value: i64) -> Vec<Value> {
    vec![access("r", key, ()), access("w", key, value)]
}

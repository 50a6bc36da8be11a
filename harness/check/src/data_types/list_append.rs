//! Transactions that read lists and append to them. A read of a list shows the order of all its
//! appends, which orders the transactions.

use super::declaration::{Alias, Checker, DataType, FinalRead, Jepsen, Keys, Settings};
use crate::checkers::transactions::Objects;
use crate::function::{Argument, Function, Functions, Role, Shape};
use crate::value::Value;
use crate::workload::transactions::{Transactions, access, final_reads_of_all_keys};

pub(super) static DATA_TYPE: DataType = DataType {
    name: "list-append",
    functions: Functions::new(&[
        Function {
            name: "txn",
            role: Role::Transaction,
            argument: Argument::Any,
            shape: Shape::Update,
        },
        Function { name: "final", role: Role::Final, argument: Argument::Any, shape: Shape::Query },
    ]),
    keys: Keys::Several,
    settings: Settings::NONE,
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
};

fn update(key: i64, value: i64) -> Vec<Value> {
    vec![access("append", key, value)]
}

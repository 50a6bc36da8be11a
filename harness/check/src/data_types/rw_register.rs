//! Transactions that read and write registers.

use super::declaration::{Checker, DataType, FinalRead, Keys, Settings};
use crate::checkers::transactions::Objects;
use crate::function::{Argument, Function, Functions, Role};

pub(super) static DATA_TYPE: DataType = DataType {
    name: "rw-register",
    functions: Functions::new(&[
        Function { name: "txn", role: Role::Transaction, argument: Argument::Any },
        Function { name: "final", role: Role::Final, argument: Argument::Any },
    ]),
    keys: Keys::Several,
    settings: Settings::NONE,
    final_read: FinalRead::Calls { f: "final" },
    checker: Checker::Transactions { objects: Objects::Registers, other: "list-append" },
};

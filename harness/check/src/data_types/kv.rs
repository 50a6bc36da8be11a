//! Linearizable strings that can be replaced and appended to, one for each key.

use super::declaration::{Checker, DataType, FinalRead, Keys, Settings};
use crate::checkers::linearizable::{Evidence, Holds, Meaning, Object};
use crate::function::{Argument, Function, Functions, Role};
use crate::history::Operation;

pub(super) static DATA_TYPE: DataType = DataType {
    name: "kv",
    functions: Functions::new(&[
        Function { name: "get", role: Role::Read, argument: Argument::Any },
        Function { name: "put", role: Role::Write, argument: Argument::Text },
        Function { name: "append", role: Role::Write, argument: Argument::Text },
    ]),
    keys: Keys::OnePerCall,
    settings: Settings::NONE,
    final_read: FinalRead::Calls { f: "get" },
    checker: Checker::Linearizable(Object {
        holds: Holds::Text,
        meaning,
        evidence: Evidence::ReadAfterWrite,
        hint: |_| None,
    }),
};

fn meaning(operation: &Operation) -> Option<Meaning<'_>> {
    let argument = &operation.call.value;
    match operation.call.f.as_str() {
        "put" => Some(Meaning::Write(argument)),
        "append" => argument.as_text().map(Meaning::Append),
        _ => operation.result().map(Meaning::Read),
    }
}

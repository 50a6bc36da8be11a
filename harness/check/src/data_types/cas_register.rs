//! Linearizable registers with compare-and-set, one for each key.

use super::declaration::{Checker, DataType, FinalRead, Keys, Settings};
use crate::checkers::linearizable::{Evidence, Holds, Meaning, Object};
use crate::function::{Argument, Function, Functions, Role};
use crate::history::Operation;
use crate::value::Value;

pub(super) static DATA_TYPE: DataType = DataType {
    name: "cas-register",
    functions: Functions::new(&[
        Function { name: "read", role: Role::Read, argument: Argument::Any },
        Function { name: "write", role: Role::Write, argument: Argument::Any },
        Function { name: "cas", role: Role::CompareAndSet, argument: Argument::FromTo },
    ]),
    keys: Keys::OnePerCall,
    settings: Settings::NONE,
    final_read: FinalRead::Calls { f: "read" },
    checker: Checker::Linearizable(Object {
        holds: Holds::Values,
        meaning,
        evidence: Evidence::ReadAfterWrite,
        hint: |_| None,
    }),
};

fn meaning(operation: &Operation) -> Option<Meaning<'_>> {
    let argument = &operation.call.value;
    match (operation.call.f.as_str(), argument.as_list(), operation.result()) {
        ("write", ..) => Some(Meaning::Write(argument)),
        ("cas", Some([from, _]), Some(Value::Bool(false))) => Some(Meaning::Mismatch(from)),
        ("cas", Some([from, to]), _) => Some(Meaning::Cas { from, to }),
        (_, _, result) => result.map(Meaning::Read),
    }
}

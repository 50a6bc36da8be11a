//! A request that stores nothing. Only availability and leaders are judged.

use super::declaration::{Checker, DataType, FinalRead, Keys, Settings};
use crate::checkers::findings::Findings;
use crate::checkers::part::Part;
use crate::function::{Argument, Function, Functions, Role};
use crate::options::CheckOptions;

pub(super) static DATA_TYPE: DataType = DataType {
    name: "ping",
    functions: Functions::new(&[Function {
        name: "ping",
        role: Role::Probe,
        argument: Argument::Any,
    }]),
    keys: Keys::Unused,
    settings: Settings::NONE,
    final_read: FinalRead::None,
    checker: Checker::Own(check),
};

/// Every answer is right. That one ping succeeded is checked for all data types alike.
fn check(_: &Part, _: &CheckOptions, _: &mut Findings) {}

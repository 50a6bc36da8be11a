//! A request that stores nothing. Only availability and leaders are judged.

use super::declaration::{Alias, Checker, DataType, FinalRead, Jepsen, Keys, Replicas, Settings};
use crate::checkers::findings::Findings;
use crate::checkers::part::Part;
use crate::function::{Argument, Function, Functions, Role, Shape};
use crate::options::CheckOptions;
use crate::workload::Only;

pub(super) static DATA_TYPE: DataType = DataType {
    name: "ping",
    summary: "ping",
    functions: Functions::new(&[Function {
        name: "ping",
        role: Role::Probe,
        argument: Argument::Any,
        shape: Shape::AsWritten,
    }]),
    keys: Keys::Unused,
    settings: Settings::NONE,
    initial: None,
    final_read: FinalRead::None,
    checker: Checker::Own(check),
    workload: || Box::new(Only("ping")),
    jepsen: Jepsen {
        aliases: &[Alias { name: "echo", f: "ping", shape: Shape::AsWritten }],
        repeats_updates: false,
        ends_with_reads: false,
    },
    anomalies: &[],
    lost_writes: None,
    replicas: Replicas::ReadOnce,
    shows_total_loss: false,
};

/// Every answer is right. That one ping succeeded is checked for all data types alike.
fn check(_: &Part, _: &CheckOptions, _: &mut Findings) {}

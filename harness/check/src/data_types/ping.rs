//! A request that stores nothing. Only availability and leaders are judged.

use super::declaration::{Alias, Checker, DataType, FinalRead, Jepsen, Keys, Replicas, Settings};
use crate::checkers::findings::Findings;
use crate::checkers::part::Part;
use crate::function::{Argument, Function, Functions, Role, Shape};
use crate::history::Call;
use crate::options::CheckOptions;
use crate::workload::{Draws, Turn, Workload};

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
    workload: || Box::new(Calls),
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

/// Only pings.
#[derive(Clone, Debug)]
struct Calls;

impl Workload for Calls {
    fn next(&mut self, draws: &mut Draws, turn: Turn) -> Call {
        self.write(draws, turn.client)
    }

    fn write(&mut self, _: &mut Draws, _: u64) -> Call {
        Call::new("ping", ())
    }

    fn recovery_write(&mut self, draws: &mut Draws, client: u64) -> Call {
        self.write(draws, client)
    }
}

/// Every answer is right. That one ping succeeded is checked for all data types alike.
fn check(_: &Part, _: &CheckOptions, _: &mut Findings) {}

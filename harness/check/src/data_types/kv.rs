//! Linearizable strings that can be replaced and appended to, one for each key.

use super::declaration::{Checker, DataType, FinalRead, Initial, Jepsen, Keys, Replicas, Settings};
use crate::checkers::linearizable::{Evidence, Holds, Meaning, Object};
use crate::function::{Argument, Function, Functions, Role, Shape};
use crate::history::{Call, Operation};
use crate::verdict::AnomalyKind;
use crate::workload::{Draws, Turn, Workload};

pub(super) static DATA_TYPE: DataType = DataType {
    name: "kv",
    summary: "get, put, append; must be linearizable",
    functions: Functions::new(&[
        Function { name: "get", role: Role::Read, argument: Argument::Any, shape: Shape::Query },
        Function { name: "put", role: Role::Write, argument: Argument::Text, shape: Shape::Update },
        Function {
            name: "append",
            role: Role::Write,
            argument: Argument::Text,
            shape: Shape::Update,
        },
    ]),
    keys: Keys::OnePerCall,
    settings: Settings::NONE,
    initial: Some(Initial::Text),
    final_read: FinalRead::Calls { f: "get", calls: Draws::read_recent_keys },
    checker: Checker::Linearizable(Object {
        holds: Holds::Text,
        meaning,
        evidence: Evidence::ReadAfterWrite,
        hint: |_| None,
    }),
    workload: || Box::new(Calls),
    jepsen: Jepsen { aliases: &[], repeats_updates: false, ends_with_reads: false },
    anomalies: &[AnomalyKind::NotLinearizable],
    lost_writes: None,
    replicas: Replicas::ReadOnce,
    shows_total_loss: true,
};

/// Makes 50 % calls of `get`, 5 % of `put` and 45 % of `append`.
#[derive(Clone, Debug)]
struct Calls;

impl Workload for Calls {
    fn next(&mut self, draws: &mut Draws, turn: Turn) -> Call {
        match turn.percent {
            0..50 => Call::keyed("get", draws.use_key(turn.client), ()),
            50..55 => write_text("put", draws, turn.client),
            _ => self.write(draws, turn.client),
        }
    }

    fn write(&mut self, draws: &mut Draws, client: u64) -> Call {
        write_text("append", draws, client)
    }

    fn recovery_write(&mut self, draws: &mut Draws, client: u64) -> Call {
        Call { key: Draws::RECOVERY_KEY.into(), ..self.write(draws, client) }
    }
}

/// Writes a fresh number in brackets, so that a string splits into its writes in only one way.
fn write_text(f: &str, draws: &mut Draws, client: u64) -> Call {
    Call::keyed(f, draws.use_key(client), format!("({})", draws.fresh()))
}

fn meaning(operation: &Operation) -> Option<Meaning<'_>> {
    let argument = &operation.call.value;
    match operation.call.f.as_str() {
        "put" => Some(Meaning::Write(argument)),
        "append" => argument.as_text().map(Meaning::Append),
        _ => operation.result().map(Meaning::Read),
    }
}

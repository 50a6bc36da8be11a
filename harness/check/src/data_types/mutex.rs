//! Linearizable locks, one for each key. A lock has no owner and no lease.

use super::declaration::{Alias, Checker, DataType, FinalRead, Jepsen, Keys, Replicas, Settings};
use crate::checkers::linearizable::{Evidence, Holds, Meaning, Object};
use crate::checkers::part::Part;
use crate::function::{Argument, Function, Functions, Role, Shape};
use crate::history::{Call, Operation};
use crate::value::Value;
use crate::verdict::AnomalyKind;
use crate::workload::{Draws, Turn, Workload};
use std::collections::BTreeMap;

pub(super) static DATA_TYPE: DataType = DataType {
    name: "mutex",
    summary: "acquire, release; must be linearizable",
    functions: Functions::new(&[
        Function {
            name: "acquire",
            role: Role::ConditionalWrite,
            argument: Argument::Any,
            shape: Shape::Signal,
        },
        Function {
            name: "release",
            role: Role::ConditionalWrite,
            argument: Argument::Any,
            shape: Shape::Signal,
        },
    ]),
    keys: Keys::OnePerCall,
    settings: Settings::NONE,
    initial: None,
    final_read: FinalRead::None,
    checker: Checker::Linearizable(Object {
        holds: Holds::Values,
        meaning,
        evidence: Evidence::Custom {
            is_in: is_contended,
            missing: "no two clients got an answer to `acquire` of the same lock",
        },
        hint,
    }),
    workload: || Box::new(Calls::default()),
    jepsen: Jepsen {
        aliases: &[
            Alias { name: "lock", f: "acquire", shape: Shape::AsWritten },
            Alias { name: "unlock", f: "release", shape: Shape::AsWritten },
        ],
        repeats_updates: false,
        ends_with_reads: false,
    },
    anomalies: &[AnomalyKind::NotLinearizable],
    lost_writes: None,
    replicas: Replicas::ReadOnce,
    shows_total_loss: false,
};

/// Each client tries to acquire a lock, and then to release it until it gets an answer.
#[derive(Clone, Debug, Default)]
struct Calls {
    /// The lock that each client may hold.
    held: BTreeMap<u64, Value>,
}

impl Workload for Calls {
    fn next(&mut self, draws: &mut Draws, turn: Turn) -> Call {
        self.write(draws, turn.client)
    }

    fn write(&mut self, draws: &mut Draws, client: u64) -> Call {
        match self.held.get(&client) {
            Some(key) => Call::keyed("release", key.clone(), ()),
            None => Call::keyed("acquire", draws.use_key(client), ()),
        }
    }

    fn recovery_write(&mut self, draws: &mut Draws, _: u64) -> Call {
        // An earlier attempt may hold its lock, so each attempt takes another.
        Call::keyed("acquire", Draws::RECOVERY_KEY - draws.fresh(), ())
    }

    fn observe(&mut self, _: &Draws, operation: &Operation) {
        let Operation { client, call, .. } = operation;
        let is_granted = DATA_TYPE.functions.is_acknowledged_write(operation);
        if call.f == "acquire" && (is_granted || operation.is_unknown()) {
            self.held.insert(*client, call.key.clone());
        } else if call.f == "release" && operation.is_ok() {
            self.held.remove(client);
        }
    }
}

fn meaning(operation: &Operation) -> Option<Meaning<'_>> {
    match (operation.call.f.as_str(), operation.result()) {
        // A system may turn an attempt down for any reason, so that says nothing about the lock.
        (_, Some(Value::Bool(false))) => None,
        ("acquire", _) => Some(Meaning::Acquire),
        _ => Some(Meaning::Release),
    }
}

/// Whether two clients tried to acquire a lock, and got an answer.
fn is_contended(part: &Part) -> bool {
    let attempts = part
        .operations()
        .filter(|(_, operation)| operation.call.f == "acquire" && operation.is_ok());
    let mut clients = attempts.map(|(_, operation)| operation.client);
    clients.next().is_some_and(|first| clients.any(|client| client != first))
}

fn hint(impossible: &Operation) -> Option<&'static str> {
    match impossible.call.f.as_str() {
        "acquire" => Some("the lock would have two holders"),
        _ => Some("the lock was not held"),
    }
}

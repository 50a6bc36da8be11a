//! Linearizable registers with compare-and-set, one for each key.

use super::declaration::{Checker, DataType, FinalRead, Initial, Jepsen, Keys, Replicas, Settings};
use crate::checkers::linearizable::{Evidence, Holds, Meaning, Object};
use crate::function::{Argument, Function, Functions, Role, Shape};
use crate::history::{Call, Operation};
use crate::value::Value;
use crate::verdict::AnomalyKind;
use crate::workload::{Draws, Turn, Workload};
use std::collections::BTreeMap;

pub(super) static DATA_TYPE: DataType = DataType {
    name: "cas-register",
    summary: "read, write, cas; must be linearizable",
    functions: Functions::new(&[
        Function { name: "read", role: Role::Read, argument: Argument::Any, shape: Shape::Query },
        Function {
            name: "write",
            role: Role::Write,
            argument: Argument::Any,
            shape: Shape::Update,
        },
        Function {
            name: "cas",
            role: Role::CompareAndSet,
            argument: Argument::FromTo,
            shape: Shape::UpdateWithPair,
        },
    ]),
    keys: Keys::OnePerCall,
    settings: Settings::NONE,
    initial: Some(Initial::Any),
    final_read: FinalRead::Calls { f: "read", calls: Draws::read_recent_keys },
    checker: Checker::Linearizable(Object {
        holds: Holds::Values,
        meaning,
        evidence: Evidence::ReadAfterWrite,
        hint: |_| None,
    }),
    workload: || Box::new(Calls::default()),
    jepsen: Jepsen { aliases: &[], repeats_updates: true, ends_with_reads: false },
    anomalies: &[AnomalyKind::NotLinearizable],
    lost_writes: None,
    replicas: Replicas::ReadOnce,
    shows_total_loss: true,
};

/// Makes 50 % reads, 30 % calls of `cas` and 20 % writes.
#[derive(Clone, Debug, Default)]
struct Calls {
    /// The value that each register most likely has. A `cas` expects it, so that many succeed.
    likely: BTreeMap<i64, Value>,
}

impl Workload for Calls {
    fn next(&mut self, draws: &mut Draws, turn: Turn) -> Call {
        match turn.percent {
            0..50 => Call::keyed("read", draws.use_key(turn.client), ()),
            50..80 => {
                let key = draws.use_key(turn.client);
                match self.likely.get(&key) {
                    None | Some(Value::Null) => Call::keyed("write", key, draws.fresh()),
                    Some(from) => Call::keyed("cas", key, vec![from.clone(), draws.fresh().into()]),
                }
            }
            _ => self.write(draws, turn.client),
        }
    }

    fn write(&mut self, draws: &mut Draws, client: u64) -> Call {
        Call::keyed("write", draws.use_key(client), draws.fresh())
    }

    fn recovery_write(&mut self, draws: &mut Draws, client: u64) -> Call {
        Call { key: Draws::RECOVERY_KEY.into(), ..self.write(draws, client) }
    }

    fn observe(&mut self, draws: &Draws, operation: &Operation) {
        let Call { f, key, value } = &operation.call;
        let Some(result) = operation.result() else { return };
        let Some(key) = key.as_int().filter(|key| draws.is_in_use(*key)) else { return };
        let likely = match (f.as_str(), value.as_list()) {
            ("read", _) if result.as_int().is_some() => result,
            ("write", _) => value,
            ("cas", Some([_, to])) if *result != Value::Bool(false) => to,
            _ => return,
        };
        self.likely.insert(key, likely.clone());
    }
}

fn meaning(operation: &Operation) -> Option<Meaning<'_>> {
    let argument = &operation.call.value;
    match (operation.call.f.as_str(), argument.as_list(), operation.result()) {
        ("write", ..) => Some(Meaning::Write(argument)),
        ("cas", Some([from, _]), Some(Value::Bool(false))) => Some(Meaning::Mismatch(from)),
        ("cas", Some([from, to]), _) => Some(Meaning::Cas { from, to }),
        (_, _, result) => result.map(Meaning::Read),
    }
}

//! Registers and strings as a model of porcupine-rs. It shares no code with our checker.

use aftermath_check::{Operation, Outcome, Value};
use porcupine_rs::Model;
use std::collections::BTreeMap;

/// A register with integers, or a string. Each has its own cheapest state, for a fair benchmark.
#[derive(Clone, Debug)]
pub struct Register;

#[derive(Clone, Debug)]
pub enum RegisterStep {
    Read(Option<i64>),
    Write(Option<i64>),
    /// `swapped` is `None` if the outcome is unknown.
    Cas {
        from: Option<i64>,
        to: Option<i64>,
        swapped: Option<bool>,
    },
}

impl Model for Register {
    type State = Option<i64>;
    type Op = RegisterStep;
    type Metadata = ();

    fn init() -> Option<i64> {
        None
    }

    fn step(state: &Option<i64>, step: &RegisterStep) -> (bool, Option<i64>) {
        match *step {
            RegisterStep::Read(seen) => (seen == *state, *state),
            RegisterStep::Write(value) => (true, value),
            RegisterStep::Cas { from, to, swapped } => {
                let matches = from == *state;
                (swapped.is_none_or(|it| it == matches), if matches { to } else { *state })
            }
        }
    }
}

#[derive(Clone, Debug)]
pub struct Kv;

#[derive(Clone, Debug)]
pub enum KvStep {
    Get(String),
    Put(String),
    Append(String),
}

impl Model for Kv {
    type State = String;
    type Op = KvStep;
    type Metadata = ();

    fn init() -> String {
        String::new()
    }

    fn step(state: &String, step: &KvStep) -> (bool, String) {
        match step {
            KvStep::Get(seen) => (seen == state, state.clone()),
            KvStep::Put(text) => (true, text.clone()),
            KvStep::Append(text) => (true, format!("{state}{text}")),
        }
    }
}

/// A history in the form of porcupine-rs, key by key.
pub struct Converted<M: Model>(Vec<Vec<porcupine_rs::Operation<M>>>);

impl<M: Model> Converted<M> {
    pub fn is_linearizable(&self) -> bool {
        self.0.iter().all(|key| porcupine_rs::check_operations(key))
    }
}

pub fn register(history: &[Operation]) -> Converted<Register> {
    convert(history, |Operation { call, outcome, .. }| {
        let result = if let Outcome::Ok(result) = outcome { Some(result) } else { None };
        Some(match (call.f.as_str(), call.value.as_list()) {
            ("cas", Some([from, to])) => {
                let swapped = result.map(|result| *result != Value::Bool(false));
                RegisterStep::Cas { from: from.as_int(), to: to.as_int(), swapped }
            }
            ("write", _) => RegisterStep::Write(call.value.as_int()),
            _ => RegisterStep::Read(result?.as_int()),
        })
    })
}

pub fn kv(history: &[Operation]) -> Converted<Kv> {
    let text = |value: &Value| value.as_text().unwrap_or("").to_owned();
    convert(history, |operation| {
        Some(match operation.call.f.as_str() {
            "put" => KvStep::Put(text(&operation.call.value)),
            "append" => KvStep::Append(text(&operation.call.value)),
            _ => KvStep::Get(text(operation.result()?)),
        })
    })
}

/// An unknown operation never returns. Failed operations and unknown reads are left out.
fn convert<M: Model>(
    history: &[Operation],
    step: impl Fn(&Operation) -> Option<M::Op>,
) -> Converted<M> {
    let mut keys: BTreeMap<&Value, Vec<_>> = BTreeMap::new();
    for operation in history.iter().filter(|operation| !operation.is_fail()) {
        let Some(op) = step(operation) else { continue };
        keys.entry(&operation.call.key).or_default().push(porcupine_rs::Operation {
            client_id: None,
            call_time: operation.invoked_ns as i64,
            return_time: if operation.is_ok() { operation.completed_ns as i64 } else { i64::MAX },
            op,
            metadata: None,
        });
    }
    Converted(keys.into_values().collect())
}

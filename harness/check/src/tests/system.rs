//! A correct system for every model, whose requests sometimes fail, time out or take effect late.

use crate::hash::mix;
use crate::{Call, Generator, Model, Operation, Outcome, Value};
use std::collections::{BTreeMap, VecDeque};

#[derive(Default)]
pub struct Store {
    items: VecDeque<Value>,
    keys: BTreeMap<Value, Value>,
}

impl Store {
    pub fn apply(&mut self, model: Model, Call { f, key, value }: &Call) -> Outcome {
        if model.has_transactions() {
            return Outcome::Ok(run(&mut self.keys, value));
        }
        if model == Model::Bank {
            return Outcome::Ok(self.bank(value.as_list()));
        }
        if model == Model::Log {
            return Outcome::Ok(self.log(f, key, value));
        }
        let stored = self.keys.entry(key.clone()).or_default();
        Outcome::Ok(match (f.as_str(), value.as_list()) {
            ("read" | "final", _) if model == Model::Counter => (self.items.len() as u64).into(),
            ("final", _) => self.items.drain(..).collect(),
            ("acquire" | "release", _) => {
                let is_held = Value::from(f == "acquire");
                let was_held = std::mem::replace(stored, is_held.clone()) == true.into();
                (Value::from(was_held) != is_held).into()
            }
            ("has", _) => self.items.contains(value).into(),
            ("dequeue", _) => self.items.pop_front().into(),
            ("read" | "get", _) => stored.clone(),
            ("cas", Some([from, _])) if from != stored => return Outcome::Fail("mismatch".into()),
            ("write" | "put" | "cas" | "append", pair) => {
                *stored = match (f.as_str(), pair) {
                    ("append", _) => {
                        [&*stored, value].map(|it| it.as_text().unwrap_or("")).concat().into()
                    }
                    (_, Some([_, to])) => to.clone(),
                    _ => value.clone(),
                };
                Value::Null
            }
            _ => {
                self.items.push_back(value.clone());
                (model == Model::UniqueIds).then_some(self.items.len() as u64).into()
            }
        })
    }

    /// The partitions share their offsets, so each has gaps. A poll returns the last records.
    fn log(&mut self, f: &str, partition: &Value, value: &Value) -> Value {
        let length = self.items.len();
        if f != "send" {
            let first = if f == "poll" { length.saturating_sub(5) } else { 0 };
            return self.items.range(first..).cloned().collect();
        }
        let record = Value::List(vec![partition.clone(), (length as u64).into(), value.clone()]);
        self.items.push_back(record.clone());
        record
    }

    /// Makes a transfer, or else reads two accounts.
    fn bank(&mut self, transfer: Option<&[Value]>) -> Value {
        let balance = |account: &Value| self.keys.get(account).and_then(Value::as_int).unwrap_or(9);
        let Some([from, to, Value::Int(amount)]) = transfer else {
            return [0, 1].map(|account| balance(&account.into())).to_vec().into();
        };
        let left = balance(from) - amount;
        let raised = balance(to) + amount;
        if left >= 0 {
            self.keys.extend([(from.clone(), left.into()), (to.clone(), raised.into())]);
        }
        (left >= 0).into()
    }
}

/// Performs a transaction, and returns it with its results.
pub fn run(keys: &mut BTreeMap<Value, Value>, transaction: &Value) -> Value {
    let perform = |access: &Value| {
        let Some([action, key, value]) = access.as_list() else { panic!("{access}") };
        let stored = keys.entry(key.clone()).or_default();
        match action.as_text() {
            Some("r") => return vec![action.clone(), key.clone(), stored.clone()].into(),
            Some("w") => *stored = value.clone(),
            _ => {
                *stored =
                    stored.as_list().unwrap_or_default().iter().chain([value]).cloned().collect()
            }
        }
        access.clone()
    };
    transaction.as_list().expect("a transaction").iter().map(perform).collect()
}

/// A history of five clients and the final reads. One in `timeouts` writes has an unknown outcome.
pub fn history(model: Model, seed: u64, length: usize, timeouts: u64) -> Vec<Operation> {
    let mut generator = Generator::new(model, seed, true, 2);
    let mut store = Store::default();
    let mut history: Vec<Operation> = Vec::new();
    // For each client, its operation and whether that has been processed.
    let mut in_flight: [Option<(usize, bool)>; 5] = [None; 5];
    let mut delayed: VecDeque<Call> = VecDeque::new();
    let mut now = 0;
    while history.len() < length || in_flight.iter().any(Option::is_some) {
        now += 1;
        let draw = |purpose: u64, bound: u64| mix(mix(mix(seed) ^ now) ^ purpose) % bound;
        if draw(0, 50) == 0 {
            delayed.pop_front().map(|call| store.apply(model, &call));
        }
        let client = draw(1, 5);
        let slot = &mut in_flight[client as usize];
        match *slot {
            None if history.len() < length => {
                *slot = Some((history.len(), false));
                let call = generator.next(client);
                let outcome = Outcome::Fail("refused".into());
                history.push(Operation { client, call, invoked_ns: now, completed_ns: 0, outcome });
            }
            None => {}
            Some((index, false)) => {
                *slot = Some((index, true));
                let Operation { call, outcome, .. } = &mut history[index];
                if model.is_write(&call.f) && draw(2, timeouts) == 0 {
                    *outcome = Outcome::Unknown("timeout".into());
                    delayed.extend((draw(3, 2) == 0).then(|| call.clone()));
                } else if draw(4, 20) > 0 {
                    *outcome = store.apply(model, call);
                }
            }
            Some((index, true)) => {
                *slot = None;
                history[index].completed_ns = now;
                generator.observe(&history[index]);
            }
        }
    }
    for call in generator.final_calls() {
        now += 2;
        let outcome = store.apply(model, &call);
        history.push(Operation {
            client: 0,
            call,
            invoked_ns: now - 1,
            completed_ns: now,
            outcome,
        });
    }
    history
}

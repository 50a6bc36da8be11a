//! Each data type notices a store that keeps its data through the loss of everything.

use crate::{Call, LosableStore, Model, Operation, Outcome, Value, survives_total_loss};

/// A store of any data type, which answers from the list of its writes.
struct Store {
    model: Model,
    writes: Vec<Call>,
    keeps_writes: bool,
}

impl Store {
    fn answer(&mut self, call: &Call) -> Value {
        let count = self.writes.len() as i64;
        if self.model.writes(call) {
            let is_free = self.writes.iter().all(|earlier| earlier.key != call.key);
            self.writes.push(call.clone());
            return match self.model {
                Model::UniqueIds => format!("order-{count}").into(),
                Model::Mutex => is_free.into(),
                _ => Value::Null,
            };
        }
        let written = self.writes.iter().map(|write| write.value.clone());
        match self.model {
            Model::Counter => count.into(),
            _ => Value::List(written.collect()),
        }
    }
}

impl LosableStore for Store {
    fn perform(&mut self, client: usize, call: &Call) -> Option<Operation> {
        Some(succeeded(client, call, self.answer(call)))
    }

    fn lose_everything(&mut self) {
        if !self.keeps_writes {
            self.writes.clear();
        }
    }
}

fn succeeded(client: usize, call: &Call, result: Value) -> Operation {
    let outcome = Outcome::Ok(result);
    Operation { client: client as u64, call: call.clone(), invoked_ns: 0, completed_ns: 0, outcome }
}

#[test]
fn only_a_store_that_keeps_its_writes_is_noticed() {
    for model in Model::ALL {
        for keeps_writes in [false, true] {
            let mut store = Store { model, writes: Vec::new(), keeps_writes };
            let is_noticed = survives_total_loss(model, 4, false, &mut store);
            assert_eq!(is_noticed, keeps_writes && model != Model::Ping, "{model:?}");
        }
    }
}

/// A store whose answers depend only on the time.
struct Stateless {
    now: i64,
    answer: fn(i64) -> Value,
}

impl LosableStore for Stateless {
    fn perform(&mut self, client: usize, call: &Call) -> Option<Operation> {
        self.now += 4;
        Some(succeeded(client, call, (self.answer)(self.now)))
    }

    fn lose_everything(&mut self) {
        self.now += 500;
    }
}

#[test]
fn ids_from_a_clock_and_initial_data_have_not_survived() {
    let mut clock = Stateless { now: 0, answer: Value::from };
    assert!(!survives_total_loss(Model::UniqueIds, 1, false, &mut clock));
    let initial = |_| Value::List(vec![Value::Int(-2), Value::Int(-1)]);
    assert!(!survives_total_loss(Model::Set, 1, false, &mut Stateless { now: 0, answer: initial }));
}

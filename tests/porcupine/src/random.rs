//! Random histories of a register or a string that is correct, or that sometimes forgets writes.

use aftermath_check::{Call, Model, Operation, Outcome, Value};

/// A linear congruential generator.
pub struct Random(pub u64);

impl Random {
    pub fn below(&mut self, bound: u64) -> u64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (self.0 >> 33) % bound
    }
}

#[derive(Clone, Copy)]
pub struct Shape {
    pub model: Model,
    pub clients: u64,
    pub operations: u64,
    /// The number of different values. Few values make histories ambiguous.
    pub values: u64,
    pub unknown_percent: u64,
    /// The share of operations that act on an old state.
    pub buggy_percent: u64,
}

impl Shape {
    /// A small history, which is linearizable about half of the time.
    pub fn small(model: Model, random: &mut Random) -> Shape {
        Shape {
            model,
            clients: 1 + random.below(6),
            operations: 5 + random.below(if model == Model::Kv { 20 } else { 45 }),
            values: [2, 3, 5, 1000][random.below(4) as usize],
            unknown_percent: [0, 5, 10, 20][random.below(4) as usize],
            buggy_percent: [0, 15, 30, 50][random.below(4) as usize],
        }
    }
}

/// No two events have the same time. The history starts with a write and a read, as evidence.
pub fn history(shape: Shape, random: &mut Random) -> Vec<Operation> {
    let Shape { model, clients, operations, values, unknown_percent, buggy_percent } = shape;
    let mut free_at = vec![0; clients as usize];
    let mut planned = Vec::new();
    for number in 0..operations {
        let client = random.below(clients) as usize;
        let invoked = if number < 2 { 50 * number } else { free_at[client].max(100) };
        let invoked = invoked + 1 + random.below(5);
        let effect = invoked + 1 + random.below(15);
        let completed = effect + 1 + random.below(15);
        free_at[client] = completed;
        let is_unknown = number >= 2 && random.below(100) < unknown_percent;
        let effect = effect + if is_unknown { random.below(100) } else { 0 };
        planned.push((effect, number, client as u64, invoked, completed, is_unknown));
    }
    planned.sort_unstable();
    let reports_mismatch = random.below(2) == 0;
    let mut states = vec![Value::Null];
    let mut history = Vec::new();
    for (_, number, client, invoked, completed, is_unknown) in planned {
        let age = if random.below(100) < buggy_percent { 1 + random.below(3) } else { 0 };
        let state = states[(states.len() - 1).saturating_sub(age as usize)].clone();
        let fresh = random.below(values);
        let (call, mut outcome, next) = match (model, [0, 1].get(number as usize), random.below(10))
        {
            (Model::Kv, Some(0), _) | (Model::Kv, None, 0..3) => {
                let text = format!("{fresh}");
                (Call::new("put", text.as_str()), Outcome::Ok(Value::Null), Some(text.into()))
            }
            (Model::Kv, None, 3..6) => {
                let text = format!("{}{fresh}", state.as_text().unwrap_or(""));
                (
                    Call::new("append", fresh.to_string()),
                    Outcome::Ok(Value::Null),
                    Some(text.into()),
                )
            }
            (Model::Kv, ..) => (Call::new("get", ()), Outcome::Ok(state), None),
            (_, Some(0), _) | (_, None, 0..3) => {
                (Call::new("write", fresh), Outcome::Ok(Value::Null), Some(fresh.into()))
            }
            (_, None, 3..6) => {
                let from =
                    if random.below(2) == 0 { state.clone() } else { random.below(values).into() };
                let call = Call::new("cas", vec![from.clone(), fresh.into()]);
                match (from == state, reports_mismatch) {
                    (true, _) => (call, Outcome::Ok(true.into()), Some(fresh.into())),
                    (false, true) => (call, Outcome::Ok(false.into()), None),
                    (false, false) => (call, Outcome::Fail("mismatch".into()), None),
                }
            }
            _ => (Call::new("read", ()), Outcome::Ok(state), None),
        };
        states.extend(next.filter(|_| !is_unknown || random.below(2) == 0));
        if is_unknown {
            outcome = Outcome::Unknown("timeout".into());
        }
        let [invoked_ns, completed_ns] =
            [invoked, completed].map(|time| time * operations + number);
        history.push(Operation { client, call, invoked_ns, completed_ns, outcome });
    }
    history.sort_by_key(|operation| operation.invoked_ns);
    history
}

//! The workload of transactions. Its data types differ only in how they write one key.

use super::draws::Draws;
use super::{Turn, Workload};
use crate::function::{Argument, Function, Functions, Role, Shape};
use crate::history::Call;
use crate::value::Value;

pub(crate) const FUNCTIONS: Functions = Functions::new(&[
    Function {
        name: "txn",
        role: Role::Transaction,
        argument: Argument::Any,
        shape: Shape::Update,
    },
    Function { name: "final", role: Role::Final, argument: Argument::Any, shape: Shape::Query },
]);

/// The writes to one key before a fresh key replaces it. A read of a list returns them all.
const WRITES_PER_KEY: u32 = 32;
/// The most steps of a transaction. Each step reads or writes one key.
const STEPS_MAX: usize = 4;
/// The most reads of a final transaction.
const FINAL_READS_MAX: usize = 32;

#[derive(Clone, Debug)]
pub(crate) struct Transactions {
    /// The accesses that write a value to a key.
    pub update: fn(key: i64, value: i64) -> Vec<Value>,
}

impl Transactions {
    fn update_some_key(&self, draws: &mut Draws, client: u64) -> Vec<Value> {
        (self.update)(draws.use_key_up_to(client, WRITES_PER_KEY), draws.fresh())
    }
}

impl Workload for Transactions {
    fn next(&mut self, draws: &mut Draws, Turn { client, .. }: Turn) -> Call {
        let steps = 1 + draws.below(client, STEPS_MAX);
        let mut accesses = Vec::new();
        for _ in 0..steps {
            let is_write = draws.below(client, 2) == 0;
            if is_write {
                accesses.extend(self.update_some_key(draws, client));
            } else {
                accesses.push(access("r", draws.any_key(client), ()));
            }
        }
        Call::new("txn", accesses)
    }

    fn write(&mut self, draws: &mut Draws, client: u64) -> Call {
        Call::new("txn", self.update_some_key(draws, client))
    }

    fn recovery_write(&mut self, draws: &mut Draws, _: u64) -> Call {
        Call::new("txn", (self.update)(Draws::RECOVERY_KEY, draws.fresh()))
    }
}

/// Transactions with the function `f` that together read every key that was written.
pub(crate) fn final_reads_of_all_keys(draws: &Draws, f: &str) -> Vec<Call> {
    let reads: Vec<Value> = draws.used_keys().map(|key| access("r", key, ())).collect();
    reads.chunks(FINAL_READS_MAX).map(|reads| Call::new(f, reads.to_vec())).collect()
}

/// `[action, key, value]`.
pub(crate) fn access(action: &str, key: i64, value: impl Into<Value>) -> Value {
    Value::List(vec![action.into(), key.into(), value.into()])
}

//! The calls that the clients of a workload make.

use crate::data_types::Model;
use crate::data_types::bank::balances;
use crate::hash::mix;
use crate::history::{Call, Operation};
use crate::value::Value;
use std::collections::BTreeMap;

/// The calls on one key before a fresh key replaces it. Short histories are cheap to search.
const CALLS_PER_KEY: u32 = 200;
/// The most replaced keys that the final calls read again.
const RETIRED_KEYS_READ: usize = 16;

/// The writes of transactions to one key before a fresh key replaces it. A read returns them all.
const WRITES_PER_KEY: u32 = 32;
/// The most steps of a transaction, and the most reads of a final one.
const STEPS_MAX: usize = 4;
const FINAL_READS_MAX: usize = 32;
const AMOUNT_MAX: usize = 5;
/// The key of the write that shows recovery. A lock counts down from it, since an attempt may hold it.
const RECOVERY_KEY: i64 = i32::MAX as i64;

/// Chooses calls. The same seed and the same observations give the same calls, and no value is
/// written twice, so every result names the write that it comes from.
#[derive(Clone, Debug)]
pub struct Generator {
    model: Model,
    reads: bool,
    seed: u64,
    /// The state of each client's random numbers.
    streams: BTreeMap<u64, u64>,
    last_value: i64,
    /// The acknowledged values of a set, oldest first.
    acknowledged: Vec<Value>,
    keys: Vec<Key>,
    retired: Vec<i64>,
    /// The lock that each client may hold.
    held: BTreeMap<u64, Value>,
    /// The account with the highest balance in the last read.
    richest: usize,
}

/// A key in use.
#[derive(Clone, Debug)]
struct Key {
    name: i64,
    calls: u32,
    /// The value that the register most likely has.
    value: Value,
}

impl Key {
    fn new(name: i64) -> Key {
        Key { name, calls: 0, value: Value::Null }
    }
}

impl Generator {
    /// With `reads`, sets, logs and counters are also read during the load. `keys` is the number of
    /// keys in use at a time, of a log's partitions, or of a bank's accounts.
    pub fn new(model: Model, seed: u64, reads: bool, keys: u32) -> Generator {
        let keys = match model {
            Model::Bank => keys.max(2),
            Model::Log => keys.max(1),
            _ if model.has_keys() || model.has_transactions() => keys.max(1),
            _ => 0,
        };
        Generator {
            model,
            reads,
            seed,
            streams: BTreeMap::new(),
            last_value: 0,
            acknowledged: Vec::new(),
            keys: (0..keys.into()).map(Key::new).collect(),
            retired: Vec::new(),
            held: BTreeMap::new(),
            richest: 0,
        }
    }

    /// The next call of `client`.
    pub fn next(&mut self, client: u64) -> Call {
        let percent = self.draw(client, 100);
        match self.model {
            Model::Set if self.reads && percent < 50 && !self.acknowledged.is_empty() => {
                // A replica that lags misses the newest value first.
                let count = self.acknowledged.len();
                let position = if percent < 40 { count - 1 } else { self.draw(client, count) };
                Call::new("has", self.acknowledged[position].clone())
            }
            // Fewer dequeues than enqueues, so that a fault finds a backlog.
            Model::Queue if percent < 40 => Call::new("dequeue", ()),
            Model::Log if self.reads && percent < 30 => Call::new("poll", ()),
            Model::Counter if self.reads && percent < 50 => Call::new("read", ()),
            Model::CasRegister if percent < 50 => Call::keyed("read", self.key(client).name, ()),
            Model::CasRegister if percent < 80 => match self.key(client) {
                Key { name, value: Value::Null, .. } => Call::keyed("write", name, self.fresh()),
                Key { name, value, .. } => {
                    Call::keyed("cas", name, vec![value, self.fresh().into()])
                }
            },
            Model::Kv if percent < 50 => Call::keyed("get", self.key(client).name, ()),
            Model::Kv if percent < 55 => self.write_text("put", client),
            Model::ListAppend | Model::RwRegister => {
                let steps = 1 + self.draw(client, STEPS_MAX);
                let mut accesses = Vec::new();
                for _ in 0..steps {
                    let is_write = self.draw(client, 2) == 0;
                    accesses.extend(self.step(client, is_write));
                }
                Call::new("txn", accesses)
            }
            Model::Bank if percent < 50 => Call::new("read", ()),
            Model::Bank => {
                let from = self.draw(client, self.keys.len());
                let amount = self.draw(client, AMOUNT_MAX);
                self.transfer(client, from, 1 + amount)
            }
            _ => self.next_write(client),
        }
    }

    /// The next call of `client`, which is a write that a healthy system acknowledges.
    pub fn next_write(&mut self, client: u64) -> Call {
        match self.model {
            Model::Set => Call::new("add", self.fresh()),
            Model::Queue => Call::new("enqueue", self.fresh()),
            Model::Log => {
                Call::keyed("send", self.draw(client, self.keys.len()) as u64, self.fresh())
            }
            Model::Counter => Call::new("add", 1),
            Model::UniqueIds => Call::new("generate", ()),
            Model::CasRegister => Call::keyed("write", self.key(client).name, self.fresh()),
            Model::Kv => self.write_text("append", client),
            Model::Ping => Call::new("ping", ()),
            Model::Mutex => match self.held.get(&client) {
                Some(key) => Call::keyed("release", key.clone(), ()),
                None => Call::keyed("acquire", self.key(client).name, ()),
            },
            Model::ListAppend | Model::RwRegister => Call::new("txn", self.step(client, true)),
            Model::Bank => self.transfer(client, self.richest, 1),
        }
    }

    /// A write to check that the system has recovered, before the final calls. It goes to a key of
    /// its own, because overwriting a register would hide that the register lost its value.
    pub fn recovery_write(&mut self, client: u64) -> Call {
        match self.model {
            Model::Mutex => Call::keyed("acquire", RECOVERY_KEY - self.fresh(), ()),
            Model::CasRegister | Model::Kv => {
                Call { key: RECOVERY_KEY.into(), ..self.next_write(client) }
            }
            Model::ListAppend | Model::RwRegister => Call::new("txn", self.update(RECOVERY_KEY)),
            _ => self.next_write(client),
        }
    }

    /// Takes note of a completed operation.
    pub fn observe(&mut self, operation: &Operation) {
        let Call { f, key, value } = &operation.call;
        let is_write = self.model.is_acknowledged_write(operation);
        // A client tries to release a lock until it is told that it does not hold it.
        if f == "acquire" && (is_write || operation.is_unknown()) {
            self.held.insert(operation.client, key.clone());
        }
        let Some(result) = operation.result() else { return };
        if f == "release" {
            self.held.remove(&operation.client);
        }
        if let Some(balances) = balances(result).filter(|_| self.model == Model::Bank) {
            let accounts = 0..balances.len().min(self.keys.len());
            self.richest = accounts.max_by_key(|account| balances[*account]).unwrap_or(0);
        }
        if self.model == Model::Set && is_write {
            self.acknowledged.push(value.clone());
        }
        let Some(key) = self.keys.iter_mut().find(|used| Some(used.name) == key.as_int()) else {
            return;
        };
        match (f.as_str(), value.as_list()) {
            ("read", _) if result.as_int().is_some() => key.value = result.clone(),
            ("write", _) => key.value = value.clone(),
            ("cas", Some([_, to])) if is_write => key.value = to.clone(),
            _ => {}
        }
    }

    /// The reads that end a run.
    pub fn final_calls(&self) -> Vec<Call> {
        if self.model.has_final() {
            return vec![Call::new("final", ())];
        }
        let in_use = self.keys.iter().filter(|key| key.calls > 0).map(|key| key.name);
        let f = match self.model {
            Model::Mutex => return Vec::new(),
            Model::Bank => return vec![Call::new("read", ())],
            Model::ListAppend | Model::RwRegister => {
                let keys = self.retired.iter().copied().chain(in_use);
                let reads = Vec::from_iter(keys.map(|key| access("r", key, ())));
                return reads
                    .chunks(FINAL_READS_MAX)
                    .map(|it| Call::new("final", it.to_vec()))
                    .collect();
            }
            Model::Kv => "get",
            _ => "read",
        };
        let retired = self.retired.iter().rev().take(RETIRED_KEYS_READ).copied();
        in_use.chain(retired).map(|name| Call::keyed(f, name, ())).collect()
    }

    fn write_text(&mut self, f: &str, client: u64) -> Call {
        Call::keyed(f, self.key(client).name, format!("({})", self.fresh()))
    }

    /// The accesses of one step of a transaction.
    fn step(&mut self, client: u64, is_write: bool) -> Vec<Value> {
        if is_write {
            let key = self.key(client).name;
            return self.update(key);
        }
        let slot = self.draw(client, self.keys.len());
        vec![access("r", self.keys[slot].name, ())]
    }

    /// A register is read before it is written, which gives the order of its versions.
    fn update(&mut self, key: i64) -> Vec<Value> {
        if self.model == Model::ListAppend {
            vec![access("append", key, self.fresh())]
        } else {
            vec![access("r", key, ()), access("w", key, self.fresh())]
        }
    }

    fn transfer(&mut self, client: u64, from: usize, amount: usize) -> Call {
        let to = (from + 1 + self.draw(client, self.keys.len() - 1)) % self.keys.len();
        Call::new("transfer", [from, to, amount].map(|number| number as u64).to_vec())
    }

    fn fresh(&mut self) -> i64 {
        self.last_value += 1;
        self.last_value
    }

    /// Picks a key for one call.
    fn key(&mut self, client: u64) -> Key {
        let slot = self.draw(client, self.keys.len());
        let most = if self.model.has_transactions() { WRITES_PER_KEY } else { CALLS_PER_KEY };
        if self.keys[slot].calls == most {
            let name = (self.keys.len() + self.retired.len()) as i64;
            self.retired.push(std::mem::replace(&mut self.keys[slot], Key::new(name)).name);
        }
        self.keys[slot].calls += 1;
        self.keys[slot].clone()
    }

    /// A number below `bound` from the client's SplitMix64 stream.
    fn draw(&mut self, client: u64, bound: usize) -> usize {
        let state = self.streams.entry(client).or_insert_with(|| mix(mix(self.seed) ^ client));
        *state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        (mix(*state) % bound as u64) as usize
    }
}

fn access(action: &str, key: i64, value: impl Into<Value>) -> Value {
    Value::List(vec![action.into(), key.into(), value.into()])
}

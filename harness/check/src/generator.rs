//! The calls that the clients of a workload make.

use crate::hash::mix;
use crate::history::{Call, Operation};
use crate::model::Model;
use crate::value::Value;
use std::collections::BTreeMap;

/// The calls on one key before a fresh key replaces it. Short histories are cheap to search.
const CALLS_PER_KEY: u32 = 200;
/// The most replaced keys that the final calls read again.
const RETIRED_KEYS_READ: usize = 16;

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
    /// With `reads`, sets and counters are also read during the load. `keys` is the number of keys
    /// in use at a time, in models that have keys.
    pub fn new(model: Model, seed: u64, reads: bool, keys: u32) -> Generator {
        let keys = if model.has_keys() { keys.max(1) } else { 0 };
        Generator {
            model,
            reads,
            seed,
            streams: BTreeMap::new(),
            last_value: 0,
            acknowledged: Vec::new(),
            keys: (0..keys.into()).map(Key::new).collect(),
            retired: Vec::new(),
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
            _ => self.next_write(client),
        }
    }

    /// The next call of `client`, which is a write that a healthy system acknowledges.
    pub fn next_write(&mut self, client: u64) -> Call {
        match self.model {
            Model::Set => Call::new("add", self.fresh()),
            Model::Queue => Call::new("enqueue", self.fresh()),
            Model::Counter => Call::new("add", 1),
            Model::UniqueIds => Call::new("generate", ()),
            Model::CasRegister => Call::keyed("write", self.key(client).name, self.fresh()),
            Model::Kv => self.write_text("append", client),
            Model::Ping => Call::new("ping", ()),
        }
    }

    /// A write to check that the system has recovered, before the final calls. It goes to a key of
    /// its own, because overwriting a register would hide that the register lost its value.
    pub fn recovery_write(&mut self, client: u64) -> Call {
        let mut call = self.next_write(client);
        if self.model.has_keys() {
            call.key = Value::Int(i32::MAX.into());
        }
        call
    }

    /// Takes note of a completed operation.
    pub fn observe(&mut self, operation: &Operation) {
        let Some(result) = operation.result() else { return };
        let Call { f, key, value } = &operation.call;
        let is_write = self.model.is_acknowledged_write(operation);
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
        let f = if self.model == Model::Kv { "get" } else { "read" };
        let in_use = self.keys.iter().filter(|key| key.calls > 0).map(|key| key.name);
        let retired = self.retired.iter().rev().take(RETIRED_KEYS_READ).copied();
        in_use.chain(retired).map(|name| Call::keyed(f, name, ())).collect()
    }

    fn write_text(&mut self, f: &str, client: u64) -> Call {
        Call::keyed(f, self.key(client).name, format!("({})", self.fresh()))
    }

    fn fresh(&mut self) -> i64 {
        self.last_value += 1;
        self.last_value
    }

    /// Picks a key for one call.
    fn key(&mut self, client: u64) -> Key {
        let slot = self.draw(client, self.keys.len());
        if self.keys[slot].calls == CALLS_PER_KEY {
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

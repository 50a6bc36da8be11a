//! The data types that a history can be checked against.

use crate::history::{Call, Operation};
use crate::transaction::has_write;
use crate::value::Value;
use serde::{Deserialize, Serialize};

/// What the system claims to be. Each model has its functions, its workload and its checker.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Model {
    /// `add(value)`; `has(value)` returns a boolean; `read` and `final` return all values.
    Set,
    /// `enqueue(value)`; `dequeue` returns a value, or null if there is none; `final` dequeues and
    /// returns all remaining values, in order.
    Queue,
    /// `add(amount)`; `read` and `final` return the sum.
    Counter,
    /// `generate` returns an id that no other call gets.
    UniqueIds,
    /// Linearizable registers, one for each key: `read`, `write(value)` and `cas([from, to])`.
    CasRegister,
    /// Linearizable strings, one for each key: `get`, `put(text)` and `append(text)`.
    Kv,
    /// `ping` returns anything. Nothing is stored, so only availability and leaders are judged.
    Ping,
    /// Linearizable locks, one for each key: `acquire` and `release` return whether they did so.
    Mutex,
    /// Transactions on lists. `txn(accesses)` takes `["append", key, value]` and `["r", key, null]`,
    /// and returns them with the lists that it read. `final` is a `txn` that ends a run.
    ListAppend,
    /// The same on registers, with `["w", key, value]`.
    RwRegister,
    /// `transfer([from, to, amount])` returns false if the money is not there; `read` returns all
    /// balances.
    Bank,
    /// A partitioned log, whose keys are the partitions. `send(value)` returns its record,
    /// `[partition, offset, value]`, or null; `poll` returns some records, and `final` all.
    Log,
}

impl Model {
    /// All models.
    pub const ALL: [Model; 12] = [
        Model::Set,
        Model::Queue,
        Model::Counter,
        Model::UniqueIds,
        Model::CasRegister,
        Model::Kv,
        Model::Ping,
        Model::Mutex,
        Model::ListAppend,
        Model::RwRegister,
        Model::Bank,
        Model::Log,
    ];

    /// The name in scenarios and on the command line, such as `cas-register`.
    pub fn name(self) -> &'static str {
        match self {
            Model::Set => "set",
            Model::Queue => "queue",
            Model::Counter => "counter",
            Model::UniqueIds => "unique-ids",
            Model::CasRegister => "cas-register",
            Model::Kv => "kv",
            Model::Ping => "ping",
            Model::Mutex => "mutex",
            Model::ListAppend => "list-append",
            Model::RwRegister => "rw-register",
            Model::Bank => "bank",
            Model::Log => "log",
        }
    }

    /// The model with this name.
    pub fn named(name: &str) -> Option<Model> {
        Model::ALL.into_iter().find(|model| model.name() == name)
    }

    /// The functions of the model.
    pub fn functions(self) -> &'static [&'static str] {
        match self {
            Model::Set => &["add", "has", "read", "final"],
            Model::Queue => &["enqueue", "dequeue", "final"],
            Model::Counter => &["add", "read", "final"],
            Model::UniqueIds => &["generate"],
            Model::CasRegister => &["read", "write", "cas"],
            Model::Kv => &["get", "put", "append"],
            Model::Ping => &["ping"],
            Model::Mutex => &["acquire", "release"],
            Model::ListAppend | Model::RwRegister => &["txn", "final"],
            Model::Bank => &["transfer", "read"],
            Model::Log => &["send", "poll", "final"],
        }
    }

    /// Whether the success of the function `f` shows that the system accepts writes. `generate` and
    /// `ping` count. `dequeue` does not, because it succeeds on an empty queue.
    pub fn is_write(self, f: &str) -> bool {
        self.functions().contains(&f)
            && !matches!(f, "has" | "read" | "get" | "dequeue" | "poll" | "final")
    }

    /// Whether a call tries to write. Unlike [`Model::is_write`], it looks into a transaction.
    pub fn writes(self, call: &Call) -> bool {
        self.is_write(&call.f) && (!self.has_transactions() || has_write(&call.value))
    }

    /// Whether `operation` is a write that succeeded. A `cas`, an `acquire`, a `release` or a
    /// `transfer` that returns false wrote nothing.
    pub fn is_acknowledged_write(self, operation: &Operation) -> bool {
        let f = operation.call.f.as_str();
        let wrote = |result: &Value| match f {
            "cas" | "acquire" | "release" | "transfer" => *result != Value::Bool(false),
            "txn" => has_write(operation.body()),
            _ => true,
        };
        self.is_write(f) && operation.result().is_some_and(wrote)
    }

    /// Whether the model has the function `final`, without which there is no verdict.
    pub fn has_final(self) -> bool {
        matches!(self, Model::Set | Model::Queue | Model::Counter | Model::Log)
    }

    /// The written values in the result of a `final` read; none unless the model stores single values.
    pub fn values(self, result: &Value) -> impl Iterator<Item = &Value> {
        let items = result.as_list().filter(|_| self.stores_values()).unwrap_or_default();
        items.iter().filter_map(move |item| match self {
            Model::Log => item.as_list()?.get(2),
            _ => Some(item),
        })
    }

    /// Whether each write stores its argument, which `final` returns.
    pub fn stores_values(self) -> bool {
        matches!(self, Model::Set | Model::Queue | Model::Log)
    }

    /// Whether all calls have a key.
    pub fn has_keys(self) -> bool {
        matches!(self, Model::CasRegister | Model::Kv | Model::Mutex)
    }

    /// Whether the model is checked against an [`Isolation`](crate::Isolation) level.
    pub fn has_transactions(self) -> bool {
        matches!(self, Model::ListAppend | Model::RwRegister)
    }
}

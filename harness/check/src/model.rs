//! The data types that a history can be checked against.

use crate::history::Operation;
use crate::value::Value;
use serde::{Deserialize, Serialize};

/// What the system claims to be. Each model has its functions, its workload and its checker.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Model {
    /// `add(value)`; `has(value)` returns a boolean; `final` returns all values.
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
}

impl Model {
    /// All models.
    pub const ALL: [Model; 7] = [
        Model::Set,
        Model::Queue,
        Model::Counter,
        Model::UniqueIds,
        Model::CasRegister,
        Model::Kv,
        Model::Ping,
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
        }
    }

    /// The model with this name.
    pub fn named(name: &str) -> Option<Model> {
        Model::ALL.into_iter().find(|model| model.name() == name)
    }

    /// The functions of the model.
    pub fn functions(self) -> &'static [&'static str] {
        match self {
            Model::Set => &["add", "has", "final"],
            Model::Queue => &["enqueue", "dequeue", "final"],
            Model::Counter => &["add", "read", "final"],
            Model::UniqueIds => &["generate"],
            Model::CasRegister => &["read", "write", "cas"],
            Model::Kv => &["get", "put", "append"],
            Model::Ping => &["ping"],
        }
    }

    /// Whether the success of the function `f` shows that the system accepts writes. `generate` and
    /// `ping` count. `dequeue` does not, because it succeeds on an empty queue.
    pub fn is_write(self, f: &str) -> bool {
        self.functions().contains(&f) && !matches!(f, "has" | "read" | "get" | "dequeue" | "final")
    }

    /// Whether `operation` is a write that succeeded. A `cas` that returns false wrote nothing.
    pub fn is_acknowledged_write(self, operation: &Operation) -> bool {
        let f = operation.call.f.as_str();
        self.is_write(f)
            && operation.result().is_some_and(|result| f != "cas" || *result != Value::Bool(false))
    }

    /// Whether the model has the function `final`, without which there is no verdict.
    pub fn has_final(self) -> bool {
        self.functions().contains(&"final")
    }

    /// Whether calls have a key.
    pub fn has_keys(self) -> bool {
        matches!(self, Model::CasRegister | Model::Kv)
    }
}

/// What a set, a queue or a counter may do. By default nothing is allowed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Rules {
    /// Whether acknowledged values may be lost, as under at-most-once delivery.
    pub may_lose: bool,
    /// Whether values may be duplicated, as under at-least-once delivery.
    pub may_duplicate: bool,
    /// Whether a queue may deliver values out of order.
    pub may_reorder: bool,
}

/// The resources of a search. They are counted, not timed, so a verdict is reproducible.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Budget {
    /// The most steps of the search.
    pub steps: u64,
    /// The most memory for visited states, bytes.
    pub memory_bytes: u64,
}

impl Default for Budget {
    fn default() -> Budget {
        Budget { steps: 200_000_000, memory_bytes: 1 << 30 }
    }
}

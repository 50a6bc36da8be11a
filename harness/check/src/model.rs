//! The data types that a history can be checked against.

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

/// What a set or a queue may do. By default nothing is allowed.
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

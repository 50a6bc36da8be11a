//! The list of data types. Each has one file, which declares all that the harness knows about it.
//!
//! ```text
//! Model::Set ─ DataType::of ─▶ set::DATA_TYPE ─▶ generator, checker, history files,
//!                                                scenarios, backends, judge
//! ```
//!
//! To add one, copy the most similar file, and name it here: as a module, in [`Model`], in
//! [`Model::ALL`] and in [`DataType::of`]. The file `declaration` explains each field.

mod bank;
mod cas_register;
mod counter;
mod declaration;
mod kv;
mod list_append;
mod log;
mod mutex;
mod ping;
mod queue;
mod rw_register;
mod set;
mod unique_ids;

pub(crate) use declaration::{Checker, FinalRead};
pub use declaration::{DataType, Initial, Keys, Replicas, Settings};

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
}

impl DataType {
    /// The declaration of a model.
    pub fn of(model: Model) -> &'static DataType {
        match model {
            Model::Set => &set::DATA_TYPE,
            Model::Queue => &queue::DATA_TYPE,
            Model::Counter => &counter::DATA_TYPE,
            Model::UniqueIds => &unique_ids::DATA_TYPE,
            Model::CasRegister => &cas_register::DATA_TYPE,
            Model::Kv => &kv::DATA_TYPE,
            Model::Ping => &ping::DATA_TYPE,
            Model::Mutex => &mutex::DATA_TYPE,
            Model::ListAppend => &list_append::DATA_TYPE,
            Model::RwRegister => &rw_register::DATA_TYPE,
            Model::Bank => &bank::DATA_TYPE,
            Model::Log => &log::DATA_TYPE,
        }
    }

    /// The names of the data types that have a property, for messages and help.
    pub fn names_with(property: fn(&DataType) -> bool) -> Vec<&'static str> {
        let all = Model::ALL.into_iter().map(DataType::of);
        all.filter(|data_type| property(data_type)).map(|data_type| data_type.name).collect()
    }
}

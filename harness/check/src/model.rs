//! What users can ask a [`Model`]. The answers come from its [`DataType`].

use crate::data_types::{DataType, Keys, Model};
use crate::function::Role;
use crate::history::{Call, Operation};
use crate::transaction::has_write;
use crate::value::Value;

impl Model {
    /// The name in scenarios and on the command line, such as `cas-register`.
    pub fn name(self) -> &'static str {
        DataType::of(self).name
    }

    /// The model with this name.
    pub fn named(name: &str) -> Option<Model> {
        Model::ALL.into_iter().find(|model| model.name() == name)
    }

    /// The functions of the model.
    #[doc(hidden)]
    pub fn functions(self) -> &'static [&'static str] {
        DataType::of(self).functions.names()
    }

    /// Whether the success of the function `f` shows that the system accepts writes. `generate` and
    /// `ping` count. `dequeue` does not, because it succeeds on an empty queue.
    pub fn is_write(self, f: &str) -> bool {
        DataType::of(self).functions.is_write(f)
    }

    /// Whether a call tries to write. Unlike [`Model::is_write`], it looks into a transaction.
    pub fn writes(self, call: &Call) -> bool {
        match DataType::of(self).functions.role(&call.f) {
            Some(Role::Transaction) => has_write(&call.value),
            _ => self.is_write(&call.f),
        }
    }

    /// Whether `operation` is a write that succeeded. A `cas`, an `acquire`, a `release` or a
    /// `transfer` that returns false wrote nothing.
    pub fn is_acknowledged_write(self, operation: &Operation) -> bool {
        DataType::of(self).functions.is_acknowledged_write(operation)
    }

    /// Whether the model has the function `final`, without which there is no verdict.
    #[doc(hidden)]
    pub fn has_final(self) -> bool {
        DataType::of(self).whole_read().is_some()
    }

    /// The written values in the result of a `final` read; none unless the model stores single values.
    #[doc(hidden)]
    pub fn values(self, result: &Value) -> impl Iterator<Item = &Value> {
        let written_value = DataType::of(self).whole_read().and_then(|read| read.written_value);
        let items = result.as_list().unwrap_or_default();
        items.iter().filter_map(move |item| written_value?(item))
    }

    /// Whether each write stores its argument, which `final` returns.
    #[doc(hidden)]
    pub fn stores_values(self) -> bool {
        DataType::of(self).whole_read().is_some_and(|read| read.written_value.is_some())
    }

    /// Whether all calls have a key.
    #[doc(hidden)]
    pub fn has_keys(self) -> bool {
        DataType::of(self).keys == Keys::OnePerCall
    }

    /// Whether the model is checked against an [`Isolation`](crate::Isolation) level.
    #[doc(hidden)]
    pub fn has_transactions(self) -> bool {
        DataType::of(self).has_transactions()
    }
}

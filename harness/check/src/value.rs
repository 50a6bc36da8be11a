//! The arguments and results of operations.

use serde::{Deserialize, Serialize};

/// An argument or a result.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub enum Value {
    /// No value: JSON's `null`, EDN's `nil`.
    #[default]
    Null,
    /// A truth value.
    Bool(bool),
    /// An integer.
    Int(i64),
    /// A string.
    Text(String),
    /// A sequence.
    List(Vec<Value>),
}

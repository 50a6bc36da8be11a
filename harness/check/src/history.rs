//! A history is a list of operations, in the order of their invocation.

use crate::value::Value;
use serde::{Deserialize, Serialize};

/// A request of a client. [`Model`](crate::Model) lists the functions.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Call {
    /// The function, such as `add`.
    pub f: String,
    /// The key, in models that have keys; otherwise null.
    pub key: Value,
    /// The argument; null if there is none.
    pub value: Value,
}

/// How an operation ended.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Outcome {
    /// It took effect, with this result.
    Ok(Value),
    /// It certainly had no effect. The text is the error.
    Fail(String),
    /// It may take effect at any time after its invocation, or never. The text is the error.
    Unknown(String),
}

/// A call with its times and its outcome.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Operation {
    /// The client, counted from 0. A client has one operation in flight at a time.
    pub client: u64,
    /// The request.
    pub call: Call,
    /// When the request was made, ns.
    pub invoked_ns: u64,
    /// When the response came or the client gave up, ns.
    pub completed_ns: u64,
    /// The response.
    pub outcome: Outcome,
}

/// A time during which a node was observed to lead, or to hold an address, without interruption.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Tenure {
    /// The node's name.
    pub node: String,
    /// The end of the first probe that found it leading, ns.
    pub from_ns: u64,
    /// The start of the last probe that found it leading, ns; at least `from_ns`.
    pub until_ns: u64,
}

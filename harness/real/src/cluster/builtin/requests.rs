//! What the controller asks of the client of an application, and what it gets back. Both travel as
//! JSON in the `value` of the ordinary client protocol.

use aftermath_core::application::Row;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The longest wait of the client for one connection, reply or command.
pub const TIMEOUT: Duration = Duration::from_secs(10);

/// Each request names the type of its answer. Inputs, messages and outputs are given by their index.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub enum Request {
    /// Checks that the destination of an input can be reached. The answer is `()`.
    Ping { input: usize },
    /// Makes one attempt. The answer is a [`Delivery`].
    Send { message: usize, is_redelivery: bool },
    /// Lets each input try its second node first from now on. The answer is `()`.
    UseOtherNodes,
    /// Compares an output with the last read. The answer is `None` if nothing has changed, and
    /// otherwise [`NewRows`].
    Poll { output: usize },
    /// The answer is the `Reading` of an output.
    Read { output: usize },
    /// The answer is the `Holdings` of all servers.
    Holdings,
    /// The answer is the `Inventory`.
    Stores,
    /// The answer is `()`.
    SkipSequences,
}

/// What a poll has found in an output that has changed.
#[derive(Debug, Serialize, Deserialize)]
pub struct NewRows {
    pub rows: Vec<Row>,
    /// The number of all its rows.
    pub total: usize,
}

/// The outcome of one attempt to send a message.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Delivery {
    Acknowledged,
    NotDelivered(String),
    Rejected(String),
    Conflict(String),
    Unknown(String),
}

//! What the controller asks of the client of an application, and what it gets back. Both travel as
//! JSON in the `value` of the ordinary client protocol.

use aftermath_connectors::SendError;
use aftermath_core::application::{Message, Row};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The longest wait of the client for one connection, reply or command.
pub const TIMEOUT: Duration = Duration::from_secs(10);

/// Each request names the type of its answer. Inputs, messages and outputs are given by their index.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Request {
    /// Checks that the destination of an input can be reached. The answer is `()`.
    Ping { input: usize },
    /// Makes one attempt. The answer is a [`Delivery`] and a `Reply` with only what is judged.
    Send { message: usize, is_redelivery: bool },
    /// The same for a request of a flow or a login, with its blanks filled in. The answer is a
    /// [`Delivery`] and a `Reply`.
    Exchange(Box<Message>),
    /// Lets each input try its second node first from now on. The answer is `()`.
    UseOtherNodes,
    /// Hides the present rows of an output from now on if they are many, except for the `touched` ones.
    /// The answer is whether they are.
    HideSeed { output: usize, touched: Vec<Row> },
    /// The answer is the hidden rows of an output that have one of these values.
    SeedRowsWith { output: usize, values: BTreeSet<String> },
    /// Compares outputs that are read together with their last reads. The answer is a [`Polled`] for
    /// each.
    Poll { outputs: Vec<usize> },
    /// Sets the headers of an `http` output, and then makes a request that reads it.
    WithHeaders { output: usize, headers: BTreeMap<String, String>, request: Box<Request> },
    /// The answer is the `Reading` of an output. It fails if the output `has_seed`, and the client has
    /// been restarted since it hid that.
    Read { output: usize, has_seed: bool },
    /// The answer is the `Holdings` of all servers.
    Holdings,
    /// The answer is the `Inventory`.
    Stores,
    /// The answer is a map from the nodes of databases to such names.
    NamesWithEffects,
    /// The answer is `()`.
    SkipSequences,
}

/// `None` if an output has not changed, or why it cannot be read.
pub type Polled = Result<Option<NewRows>, String>;

/// What a poll has found in an output that has changed.
#[derive(Debug, Serialize, Deserialize)]
pub struct NewRows {
    pub rows: Vec<Row>,
    /// The number of rows that each poll must read.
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

impl Delivery {
    /// Why the message was not acknowledged.
    pub fn error_mut(&mut self) -> Option<&mut String> {
        match self {
            Delivery::Acknowledged => None,
            Delivery::NotDelivered(why)
            | Delivery::Rejected(why)
            | Delivery::Conflict(why)
            | Delivery::Unknown(why) => Some(why),
        }
    }
}

impl From<Result<(), SendError>> for Delivery {
    fn from(outcome: Result<(), SendError>) -> Delivery {
        match outcome {
            Ok(()) => Delivery::Acknowledged,
            Err(SendError::NotDelivered(why)) => Delivery::NotDelivered(why),
            Err(SendError::Rejected(why)) => Delivery::Rejected(why),
            Err(SendError::Conflict(why)) => Delivery::Conflict(why),
            Err(SendError::Unknown(why)) => Delivery::Unknown(why),
        }
    }
}

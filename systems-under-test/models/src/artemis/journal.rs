//! The durable state of the queue. Copies that apply the same commands stay equal.

use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};

/// A session, and a count within it. Unlike the single number of Artemis, a sequence that was
/// claimed and never committed cannot be used again, so it needs no repair by an operator.
pub type Sequence = (u64, u64);

/// A blocking call of a client. Its response is a list of messages.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub enum Command {
    /// Sends a durable message, whose body is also its `_AMQ_DUPL_ID`.
    Send(i64),
    /// Consumes up to `most` messages in one transaction. Transactions have increasing numbers.
    Receive { consumer: usize, transaction: u64, most: usize },
    /// Lists the messages without consuming them.
    Browse,
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Journal {
    queue: VecDeque<i64>,
    /// The circular cache of duplicate ids, oldest first.
    ids: VecDeque<i64>,
    /// The last transaction of each consumer, with its messages. A retry gets the same messages,
    /// so that a duplicate in a history is never the consumer's doing.
    received: BTreeMap<usize, (u64, Vec<i64>)>,
}

impl Journal {
    pub fn apply(&mut self, command: Command, id_cache_size: usize) -> Vec<i64> {
        match command {
            Command::Send(message) => {
                if !self.ids.contains(&message) {
                    self.queue.push_back(message);
                    self.ids.push_back(message);
                    if self.ids.len() > id_cache_size {
                        self.ids.pop_front();
                    }
                }
                Vec::new()
            }
            Command::Receive { consumer, transaction, most } => {
                let (last, messages) = self.received.entry(consumer).or_default();
                if transaction > *last {
                    *last = transaction;
                    *messages = self.queue.drain(..most.min(self.queue.len())).collect();
                }
                messages.clone()
            }
            Command::Browse => self.queue.iter().copied().collect(),
        }
    }
}

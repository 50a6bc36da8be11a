//! The contract of an engine: how its process is started, and how clients speak with it. Promises,
//! faults, the end of a run and the judge are the same for all engines and lie elsewhere.
//!
//! A client connects through a proxy that may break or hold its connection. So each function may
//! fail or never return: callers use [`in_time`], and connect again.

use super::sink::Row;
use crate::error::Result;
use aftermath_core::{OptionDoc, Options};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::io;
use std::path::Path;
use std::process::Command;
use std::time::Duration;
use tokio::time::{Instant, timeout};

/// A consumer has so long to acknowledge a message. Engines that notice the end of its connection
/// give its messages to others at once.
pub const LEASE: Duration = Duration::from_millis(500);

/// A client that finds no message waits so long for one.
pub const PATIENCE: Duration = Duration::from_millis(100);

/// A client that has waited so long for an answer connects again.
pub const ANSWER: Duration = Duration::from_secs(1);
/// The timeout of requests that no fault disturbs.
pub const SLOW_ANSWER: Duration = Duration::from_secs(30);
/// A connection may take so long. Some servers are slow after their start.
const CONNECTION: Duration = Duration::from_secs(5);

/// The answer of an engine, or the error that it has not come in time.
pub async fn in_time<T>(answer: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    timeout(ANSWER, answer).await?
}

/// As [`in_time`], for requests that no fault disturbs: only a busy machine delays them.
pub async fn slowly<T>(answer: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    timeout(SLOW_ANSWER, answer).await?
}

/// A connection, or the error that it has not come about in time.
pub async fn connect<C: Client>(port: u16, options: &Options) -> io::Result<C> {
    timeout(CONNECTION, C::connect(port, options)).await?
}

/// An input of the scenario, which is sent through an engine.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Message {
    pub id: u64,
    pub key: String,
    pub value: String,
}

/// A message as a consumer gets it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Delivery {
    pub message: Message,
    /// By which the engine knows it when it is acknowledged.
    pub handle: String,
}

/// How many messages an engine has.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Count {
    /// That no consumer has.
    pub waiting: u64,
    /// That a consumer has taken and not acknowledged.
    pub taken: u64,
    /// That were acknowledged since the queue was made.
    pub acknowledged: u64,
}

/// What a custom consumer stores in the engine beside the queue, as job libraries do.
#[derive(Default)]
pub struct ConsumerData {
    /// Whether there are, or may be, other keys, tables or queues.
    pub exists: bool,
    /// The names of those that look like job queues and are not empty.
    pub queues: BTreeSet<String>,
}

/// Where the process of an engine lives.
pub struct Site<'a> {
    /// The folder of its data. It outlives the process.
    pub data: &'a Path,
    /// The port on 127.0.0.1 that is kept free for it, by which clients reach it.
    pub port: u16,
    /// Two more, for servers that need them.
    pub more_ports: [u16; 2],
    /// All options of the engine.
    pub options: &'a Options,
}

/// A message queue.
pub trait Engine: 'static {
    /// Its name in scenarios.
    const NAME: &str;
    /// One sentence.
    const SUMMARY: &str;
    /// Those that scenarios can set.
    const OPTIONS: &[OptionDoc] = &[];
    type Client: Client;

    /// The package of Debian that has its programs, if they are not installed.
    fn missing() -> Option<&'static str> {
        None
    }

    /// Its name with its version, as its program says it.
    fn version() -> String {
        concat!("aftermath ", env!("CARGO_PKG_VERSION")).to_string()
    }

    /// Rejects options that the installed version does not support.
    fn check(_options: &Options) -> Result<()> {
        Ok(())
    }

    /// The command that starts it on its data, the first time and after a crash.
    fn command(site: &Site) -> io::Result<Command>;
}

/// A connection to an engine.
pub trait Client: Sized {
    /// Whether this program has the client, or only its place.
    const IS_BUILT_IN: bool = true;

    /// Whether the engine tells how many messages it has.
    const COUNTS: bool = true;

    /// Makes the queue, before the consumer and the source connect for the first time. Most clients
    /// make it whenever they connect.
    async fn make_queue(_port: u16, _options: &Options) -> io::Result<()> {
        Ok(())
    }

    /// Connects, and makes the queue if it is not there. The engine is ready once this succeeds.
    /// Messages that this consumer had taken and not acknowledged come again.
    async fn connect(port: u16, options: &Options) -> io::Result<Self>;

    /// Sends messages. Returns when the engine has promised to have all of them.
    async fn publish(&mut self, messages: &[Message]) -> io::Result<()>;

    /// Takes some messages. Waits a little if there are none.
    async fn take(&mut self, most: usize) -> io::Result<Vec<Delivery>>;

    /// Acknowledges messages. Tells of each whether it was still this client's: the engine may have
    /// given it to another one meanwhile.
    async fn acknowledge(&mut self, messages: &[Delivery]) -> io::Result<Vec<bool>>;

    /// If the engine does not tell its messages, this only asks whether it is there.
    async fn count(&mut self) -> io::Result<Count>;

    /// The id of each message that is not acknowledged. The run is over and its consumers are
    /// dead, so this may consume the messages.
    async fn unacknowledged(&mut self) -> io::Result<Vec<u64>> {
        let mut ids = Vec::new();
        let mut last_batch = Instant::now();
        loop {
            let leases_have_expired = last_batch.elapsed() > 2 * LEASE;
            let batch = slowly(self.take(256)).await?;
            if !batch.is_empty() {
                slowly(self.acknowledge(&batch)).await?;
                ids.extend(batch.iter().map(|delivery| delivery.message.id));
                last_batch = Instant::now();
            } else if leases_have_expired {
                return Ok(ids);
            }
        }
    }

    async fn consumer_data(&mut self) -> io::Result<ConsumerData> {
        Ok(ConsumerData::default())
    }

    /// Whether the consumer writes its outputs into the engine, and not into the sink. What it
    /// writes before it acknowledges a message is committed with the acknowledgement.
    fn keeps_outputs(&self) -> bool {
        false
    }

    /// Writes an output into the engine; with `once`, unless its id is there.
    async fn write(&mut self, _message: &Message, _once: bool) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }

    /// The outputs in the engine, in their order. Those of earlier answers may come again.
    async fn outputs(&mut self) -> io::Result<Vec<Row>> {
        Ok(Vec::new())
    }
}

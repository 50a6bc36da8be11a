//! A core client with `ha=true` and `reconnectAttempts=-1`. Its calls block, and it repeats a call
//! that gets no response on a new connection.
//!
//! A `set` workload only sends, and browses the queue at the end. A `queue` workload also consumes.

use super::broker::{BACKUP, CLIENT_PORT, PRIMARY};
use super::journal::Command;
use super::link::call;
use super::settings::Settings;
use aftermath_sim::history::{Call, ClientError, Value};
use aftermath_sim::net::TcpStream;
use std::cell::Cell;
use std::rc::Rc;
use tokio::time::sleep;

/// What the clients of a run have in common. It outlives a client whose call has timed out.
#[derive(Default)]
pub struct Shared {
    transactions: Cell<u64>,
    /// Both workloads call their last read `final`.
    is_set: Cell<bool>,
}

pub struct Client {
    index: usize,
    settings: Settings,
    shared: Rc<Shared>,
    connection: Option<TcpStream>,
}

impl Client {
    pub fn new(index: usize, settings: Settings, shared: Rc<Shared>) -> Client {
        Client { index, settings, shared, connection: None }
    }

    pub async fn perform(&mut self, call: Call) -> Result<Value, ClientError> {
        Ok(match (call.f.as_str(), call.value.as_int()) {
            ("add" | "enqueue", Some(message)) => {
                self.shared.is_set.set(call.f == "add");
                self.insist(Command::Send(message)).await;
                Value::Null
            }
            ("has", Some(message)) => self.insist(Command::Browse).await.contains(&message).into(),
            ("dequeue", _) => self.receive(1).await.pop().map_or(Value::Null, Value::from),
            ("final", _) if self.shared.is_set.get() => self.insist(Command::Browse).await.into(),
            ("final", _) => self.receive(usize::MAX).await.into(),
            (other, _) => {
                return Err(ClientError::fail(format!(
                    "artemis-model has no call `{other}`; set `workload.kind` to `set` or `queue`"
                )));
            }
        })
    }

    async fn receive(&mut self, most: usize) -> Vec<i64> {
        let transaction = self.shared.transactions.get() + 1;
        self.shared.transactions.set(transaction);
        self.insist(Command::Receive { consumer: self.index, transaction, most }).await
    }

    async fn insist(&mut self, command: Command) -> Vec<i64> {
        loop {
            let mut stream = match self.connection.take() {
                Some(stream) => stream,
                None => self.connect().await,
            };
            if let Ok(messages) = call(&mut stream, &command, self.settings.call_timeout).await {
                self.connection = Some(stream);
                return messages;
            }
        }
    }

    /// Tries both brokers once in each `retry_interval`, and prefers the primary.
    async fn connect(&self) -> TcpStream {
        loop {
            tokio::select! {
                biased;
                Ok(stream) = TcpStream::connect((PRIMARY, CLIENT_PORT)) => return stream,
                Ok(stream) = TcpStream::connect((BACKUP, CLIENT_PORT)) => return stream,
                () = sleep(self.settings.retry_interval) => {}
            }
        }
    }
}

//! The client's side of one session: connecting, the publish loop and Republish (section 6.7).

use super::config::Config;
use super::messages::{DataValue, MonitoringMode, NotificationMessage, Request, Response};
use crate::wire;
use aftermath_sim::net::TcpStream;
use std::io::{Error, Result};
use std::net::SocketAddr;
use tokio::sync::watch::Receiver;
use tokio::time::timeout;

pub struct Session {
    config: Config,
    /// Set once the session has its monitored item.
    id: Option<u64>,
    /// The number of connections so far.
    channels: u64,
    /// Of the last message received; `None` before the first response to a `Publish`.
    last_sequence_number: Option<u64>,
    acknowledgements: Vec<u64>,
}

impl Session {
    pub fn new(config: Config) -> Session {
        let acknowledgements = Vec::new();
        Session { config, id: None, channels: 0, last_sequence_number: None, acknowledgements }
    }

    /// Activates the session on this server. If the server does not know it, creates a new one.
    pub async fn connect(&mut self, server: SocketAddr, mode: MonitoringMode) -> Result<TcpStream> {
        self.channels += 1;
        let channel = self.channels;
        let mut stream = timeout(self.config.timeout, TcpStream::connect(server)).await??;
        self.call(&mut stream, Request::OpenSecureChannel).await?;
        if let Some(session) = self.id
            && let Response::Good =
                self.call(&mut stream, Request::ActivateSession { session, channel }).await?
        {
            return Ok(stream);
        }
        for request in [
            Request::CreateSession { session: channel },
            Request::ActivateSession { session: channel, channel },
            Request::CreateSubscription,
            Request::CreateMonitoredItems(mode),
        ] {
            let Response::Good = self.call(&mut stream, request).await? else {
                return Err(Error::other("the server rejected the new session"));
            };
        }
        *self = Session { id: Some(channel), channels: channel, ..Session::new(self.config) };
        Ok(stream)
    }

    /// Keeps one `Publish` request open and follows `mode`, until the connection fails.
    pub async fn publish(
        &mut self,
        mut stream: TcpStream,
        mode: &mut Receiver<MonitoringMode>,
        deliver: impl Fn(Vec<DataValue>),
    ) -> Result<()> {
        // A session that is activated again may still have an old mode.
        mode.mark_changed();
        loop {
            let acknowledgements = self.acknowledgements.clone();
            wire::send(&mut stream, &Request::Publish { acknowledgements }).await?;
            let message = timeout(self.config.timeout, next_message(&mut stream, mode)).await??;
            self.acknowledgements.clear();
            let expected = self.last_sequence_number.unwrap_or(0) + 1;
            for sequence_number in expected..message.sequence_number {
                let republish = Request::Republish { sequence_number };
                if let Response::Message(missed) = self.call(&mut stream, republish).await? {
                    deliver(self.accept(missed));
                }
            }
            deliver(self.accept(message));
        }
    }

    /// Accepts a message with an old number too: a stale mirror uses numbers again.
    fn accept(&mut self, message: NotificationMessage) -> Vec<DataValue> {
        let NotificationMessage { sequence_number, values } = message;
        let last = if !values.is_empty() {
            self.acknowledgements.push(sequence_number);
            sequence_number
        } else if self.config.has_keep_alive_bug {
            // An initial keep-alive has the number 1. Taken for message 1, it hides the loss of
            // that message: https://github.com/eclipse-milo/milo/pull/1823
            self.last_sequence_number.map_or(sequence_number, |last| last.max(sequence_number - 1))
        } else {
            sequence_number - 1
        };
        self.last_sequence_number = Some(last);
        values
    }

    async fn call(&self, stream: &mut TcpStream, request: Request) -> Result<Response> {
        wire::send(stream, &request).await?;
        timeout(self.config.timeout, wire::receive(stream)).await?
    }
}

/// Waits for the response to a `Publish`, and meanwhile sends each change of the monitoring mode.
async fn next_message(
    stream: &mut TcpStream,
    mode: &mut Receiver<MonitoringMode>,
) -> Result<NotificationMessage> {
    let mut first_byte = [0];
    loop {
        tokio::select! {
            biased;
            Ok(()) = mode.changed() => {
                let request = Request::SetMonitoringMode(*mode.borrow());
                wire::send(stream, &request).await?;
            }
            _ = stream.peek(&mut first_byte) => {
                let Response::Message(message) = wire::receive(stream).await? else {
                    return Err(Error::other("the server has lost the session"));
                };
                return Ok(message);
            }
        }
    }
}

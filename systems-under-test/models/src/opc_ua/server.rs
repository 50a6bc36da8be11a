//! A server for one client. It keeps everything in memory, so a restart loses its session.
//!
//! In HotAndMirrored it copies the session to its peer before each response, and does not wait for
//! the peer. OPC UA says what is mirrored, and leaves the protocol to the vendor.

use super::config::{Config, Mode};
use super::messages::{DataValue, MonitoringMode, PORT, Request, Response, address};
use super::subscription::{Sent, Subscription};
use crate::wire;
use aftermath_sim::Host;
use aftermath_sim::net::{TcpListener, TcpStream, UdpSocket};
use serde::{Deserialize, Serialize};
use std::future::pending;
use std::io::Result;
use std::net::SocketAddr;
use tokio::time::sleep_until;

#[derive(Serialize, Deserialize)]
pub enum Datagram {
    /// From the device.
    Change(DataValue),
    /// From the server that has the client.
    Mirror { session: u64, channel: u64, sent: Sent },
}

struct Session {
    id: u64,
    /// The newest channel that has activated it, on either server.
    channel: u64,
    subscription: Option<Subscription>,
}

/// The client's connection. A new one replaces it.
struct SecureChannel {
    stream: TcpStream,
    is_activated: bool,
    has_publish_request: bool,
}

struct Server {
    host: Host,
    config: Config,
    socket: UdpSocket,
    peer: SocketAddr,
    /// What a read of the device would return.
    current: Option<DataValue>,
    session: Option<Session>,
    channel: Option<SecureChannel>,
}

pub async fn run(host: Host, config: Config, peer: &str) -> Result<()> {
    let listener = TcpListener::bind(("0.0.0.0", PORT)).await?;
    let socket = UdpSocket::bind(("0.0.0.0", PORT)).await?;
    let peer = address(peer).await?;
    let mut server =
        Server { host, config, socket, peer, current: None, session: None, channel: None };
    let mut buffer = vec![0; 1 << 16];
    loop {
        tokio::select! {
            biased;
            length = server.socket.recv(&mut buffer) => match wire::decode(&buffer[..length?])? {
                Datagram::Change(value) => server.change(value),
                Datagram::Mirror { session, channel, sent } => server.adopt(session, channel, sent),
            },
            accepted = listener.accept() => {
                let stream = accepted?.0;
                let is_activated = false;
                let has_publish_request = false;
                server.channel = Some(SecureChannel { stream, is_activated, has_publish_request });
            }
            () = server.request_arrives() => server.receive().await?,
            () = server.publish_is_due() => server.publish().await?,
        }
    }
}

impl Server {
    async fn request_arrives(&self) {
        let Some(channel) = &self.channel else { return pending().await };
        // `receive` finds the error again.
        let _ = channel.stream.peek(&mut [0]).await;
    }

    async fn publish_is_due(&self) {
        let subscription = self.session.as_ref().and_then(|session| session.subscription.as_ref());
        match (&self.channel, subscription) {
            (Some(channel), Some(subscription)) if channel.has_publish_request => {
                sleep_until(subscription.due()).await;
            }
            _ => pending().await,
        }
    }

    fn subscription(&mut self) -> Option<&mut Subscription> {
        self.session.as_mut()?.subscription.as_mut()
    }

    /// The sampling interval is 0: an enabled item gets every change.
    fn change(&mut self, value: DataValue) {
        if self.current.as_ref().is_none_or(|old| old.source_timestamp < value.source_timestamp) {
            self.current = Some(value);
            self.sample();
        }
    }

    fn sample(&mut self) {
        let Some(value) = self.current.clone() else { return };
        let Some(subscription) = self.subscription() else { return };
        if subscription.mode != MonitoringMode::Disabled {
            subscription.sample(value);
            self.host.spend(self.config.sample_cost);
        }
    }

    /// An item that is enabled starts with the current value.
    fn set_mode(&mut self, mode: MonitoringMode) {
        let Some(subscription) = self.subscription() else { return };
        let was_disabled = subscription.mode == MonitoringMode::Disabled;
        subscription.set_mode(mode);
        if was_disabled {
            self.sample();
        }
    }

    async fn receive(&mut self) -> Result<()> {
        let Some(channel) = &mut self.channel else { return Ok(()) };
        let Ok(request) = wire::receive(&mut channel.stream).await else {
            self.channel = None;
            return Ok(());
        };
        match self.handle(request) {
            Some(response) => self.respond(response).await,
            None => Ok(()),
        }
    }

    /// Returns the response, if there is one now.
    fn handle(&mut self, request: Request) -> Option<Response> {
        let own = self.channel.as_mut()?;
        match request {
            Request::OpenSecureChannel => {}
            Request::CreateSession { session: id } => {
                self.host.spend(self.config.session_cost);
                self.session = Some(Session { id, channel: id, subscription: None });
            }
            Request::ActivateSession { session: id, channel } => match &mut self.session {
                Some(session) if session.id == id && session.channel <= channel => {
                    session.channel = channel;
                    own.is_activated = true;
                }
                _ => return Some(Response::BadSessionIdInvalid),
            },
            _ if !own.is_activated => return Some(Response::BadSessionIdInvalid),
            Request::CreateSubscription => {
                self.session.as_mut()?.subscription = Some(Subscription::new(self.config));
            }
            Request::CreateMonitoredItems(mode) => self.set_mode(mode),
            Request::SetMonitoringMode(mode) => {
                self.set_mode(mode);
                return None;
            }
            Request::Publish { acknowledgements } => {
                own.has_publish_request = true;
                let queue = &mut self.subscription()?.sent.retransmission_queue;
                queue.retain(|number, _| !acknowledgements.contains(number));
                return None;
            }
            Request::Republish { sequence_number } => {
                let queue = &self.subscription()?.sent.retransmission_queue;
                let message = queue.get(&sequence_number).cloned();
                return Some(message.map_or(Response::BadMessageNotAvailable, Response::Message));
            }
        }
        Some(Response::Good)
    }

    async fn publish(&mut self) -> Result<()> {
        let Some(channel) = &mut self.channel else { return Ok(()) };
        channel.has_publish_request = false;
        let Some(message) = self.subscription().map(Subscription::publish) else { return Ok(()) };
        let copies = if self.config.mode == Mode::HotAndMirrored { 2 } else { 1 };
        self.host.spend(self.config.notification_cost * copies * message.values.len() as u32);
        self.respond(Response::Message(message)).await
    }

    async fn respond(&mut self, response: Response) -> Result<()> {
        let Some(own) = &mut self.channel else { return Ok(()) };
        if self.config.mode == Mode::HotAndMirrored
            && own.is_activated
            && let Some(Session { id, channel, subscription: Some(subscription) }) = &self.session
        {
            let session = *id;
            let channel = *channel;
            let sent = subscription.sent.clone();
            let copy = wire::encode(&Datagram::Mirror { session, channel, sent });
            self.socket.send_to(&copy, self.peer).await?;
        }
        if wire::send(&mut own.stream, &response).await.is_err() {
            self.channel = None;
        }
        Ok(())
    }

    /// Takes over the peer's copy of the session, unless this server has a newer one.
    fn adopt(&mut self, id: u64, channel: u64, sent: Sent) {
        let known = self.subscription().map_or(0, |subscription| subscription.sent.sequence_number);
        let newest = self.session.as_ref().map(|session| (session.channel, known));
        if newest > Some((channel, sent.sequence_number)) {
            return;
        }
        let new = sent.retransmission_queue.range(known + 1..);
        let values: usize = new.map(|(_, message)| message.values.len()).sum();
        self.host.spend(self.config.notification_cost * values as u32);
        let old = self
            .session
            .take()
            .filter(|session| session.id == id)
            .and_then(|session| session.subscription);
        let mut subscription = old.unwrap_or_else(|| Subscription::new(self.config));
        subscription.mirror(sent);
        self.session = Some(Session { id, channel, subscription: Some(subscription) });
        self.set_mode(MonitoringMode::Reporting);
        // The client has left.
        self.channel.take_if(|channel| channel.is_activated);
    }
}

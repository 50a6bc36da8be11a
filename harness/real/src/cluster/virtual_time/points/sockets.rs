//! Names what a node sends and receives: by its protocol if that is known, and otherwise by size.

use super::stand_ins::StandInConnection;
use crate::cluster::protocols::{self, Conversation, Direction, Meaning};
use aftermath_core::points::{Action, Content, Message, Side};
use aftermath_core::servers::{Protocol, Server};
use aftermath_lockstep::Transfer;
use std::collections::BTreeMap;

/// In an unknown protocol, a receipt that follows another this soon is taken for the rest of the
/// same message, ns. OpenSSL, for one, reads each record in two calls.
const SAME_MESSAGE_NS: i64 = 200_000;

/// The open sockets of all nodes, by their numbers.
#[derive(Default)]
pub struct Sockets(BTreeMap<u64, Socket>);

#[derive(Default)]
struct Socket {
    conversation: Conversation,
    /// It takes the place of `conversation` at some stand-ins.
    stand_in: Option<Box<StandInConnection>>,
    /// The size of the last send in an unknown protocol, until something is received.
    unanswered: Option<u64>,
    /// The time of the last receipt, unless something was sent since.
    received_at_ns: Option<i64>,
}

impl Sockets {
    /// What a transfer does; `None` if it is only a part of a message. `server` is the one that has
    /// accepted the connection, if a recipe has made it.
    pub fn name(
        &mut self,
        transfer: &Transfer,
        server: Option<&Server>,
        now_ns: i64,
    ) -> Option<Action> {
        let socket = self.0.entry(transfer.socket).or_insert_with(|| Socket {
            stand_in: server.and_then(StandInConnection::to).map(Box::new),
            ..Socket::default()
        });
        let is_sent = transfer.is_sent;
        let direction = match (transfer.side, is_sent) {
            (Side::Datagrams, true) => return Some(Action::Send(size_of(transfer))),
            (Side::Datagrams, false) => return Some(Action::Receive(None)),
            (Side::Client, true) | (Side::Server, false) => Direction::ToServer,
            (Side::Client, false) | (Side::Server, true) => Direction::ToClient,
        };
        let meaning = match &mut socket.stand_in {
            Some(connection) => connection.observe(direction, &transfer.bytes),
            None => socket.conversation.observe(direction, &transfer.bytes),
        };
        match meaning {
            Meaning::Partial => None,
            Meaning::Message(name) if is_sent => Some(Action::Send(Message::Named(name))),
            Meaning::Message(name) => Some(Action::Receive(Some(name))),
            Meaning::Reply { request, .. } if is_sent => Some(Action::Answer(request)),
            Meaning::Reply { request, content } => {
                Some(Action::Reply(Message::Named(request), content_of(content)))
            }
            Meaning::Unknown => socket.name_by_size(transfer, now_ns),
        }
    }

    /// The protocol of a socket, if it is that of a database or a broker.
    pub fn server_protocol(&self, socket: u64) -> Option<Protocol> {
        self.0.get(&socket)?.conversation.server_protocol
    }

    pub fn forget(&mut self, socket: u64) {
        self.0.remove(&socket);
    }
}

impl Socket {
    /// In an unknown protocol, the first bytes that a client receives after a send count as the
    /// reply to that send.
    fn name_by_size(&mut self, transfer: &Transfer, now_ns: i64) -> Option<Action> {
        if transfer.is_sent {
            self.received_at_ns = None;
            self.unanswered = Some(transfer.bytes.len() as u64);
            return Some(Action::Send(size_of(transfer)));
        }
        let previous_ns = self.received_at_ns.replace(now_ns);
        match self.unanswered.take() {
            Some(size) if transfer.side == Side::Client => {
                Some(Action::Reply(Message::Sized(size), Content::Data))
            }
            _ if previous_ns.is_some_and(|at| now_ns - at < SAME_MESSAGE_NS) => None,
            _ => Some(Action::Receive(None)),
        }
    }
}

fn size_of(transfer: &Transfer) -> Message {
    Message::Sized(transfer.bytes.len() as u64)
}

fn content_of(content: protocols::Content) -> Content {
    match content {
        protocols::Content::Data => Content::Data,
        protocols::Content::Empty => Content::Empty,
        protocols::Content::Error => Content::Error,
    }
}

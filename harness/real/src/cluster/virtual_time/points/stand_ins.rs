//! Follows a connection to a stand-in for mail or with `hosts`. Its protocol is known beforehand,
//! and its TLS can be read.

use crate::cluster::protocols::{Conversation, Direction, Meaning};
use crate::cluster::sandbox::layout;
use aftermath_connectors::tls::Decryption;
use aftermath_core::servers::{Protocol, Server};

/// The first byte of a handshake of TLS. No command of HTTP or SMTP starts with it.
const HANDSHAKE: u8 = 22;

pub struct StandInConnection {
    conversation: Conversation,
    state: State,
}

enum State {
    /// The client has sent no part of its next message, so that may be a handshake.
    BetweenMessages,
    InMessage,
    Encrypted(Box<Decryption>),
    Unreadable,
}

impl StandInConnection {
    /// A new connection to a server; `None` if that is no such stand-in.
    pub fn to(server: &Server) -> Option<StandInConnection> {
        let conversation = if server.protocol == Some(Protocol::Smtp) {
            Conversation::of_smtp()
        } else if server.stand_in.hosts.is_empty() {
            return None;
        } else {
            Conversation::of_public_api()
        };
        Some(StandInConnection { conversation, state: State::BetweenMessages })
    }

    /// Takes the bytes of one call, and tells what they complete.
    pub fn observe(&mut self, direction: Direction, bytes: &[u8]) -> Meaning {
        let is_from_client = direction == Direction::ToServer;
        if is_from_client && matches!(self.state, State::BetweenMessages) {
            self.state = if bytes.first() == Some(&HANDSHAKE) {
                let folder = layout::outside(layout::TRUST);
                State::Encrypted(Box::new(Decryption::new(folder.as_ref())))
            } else {
                State::InMessage
            };
        }
        match &mut self.state {
            State::Unreadable => Meaning::Unknown,
            State::Encrypted(decryption) => match decryption.plain_text(is_from_client, bytes) {
                Some(text) => self.conversation.observe(direction, &text),
                None => {
                    self.state = State::Unreadable;
                    Meaning::Unknown
                }
            },
            State::BetweenMessages | State::InMessage => {
                let meaning = self.conversation.observe(direction, bytes);
                if matches!(meaning, Meaning::Reply { .. }) {
                    self.state = State::BetweenMessages;
                }
                meaning
            }
        }
    }
}

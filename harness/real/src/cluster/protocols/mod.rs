//! Names for the messages of a TCP connection, such as `XACK orders` or `INSERT payments`.
//!
//! A sweep injects a fault after each step of a program, so it must recognise a step when it comes
//! again. A name therefore has the verb and the first key, table, path or topic of a message, and
//! none of its values. The protocol is recognised from the first bytes, never from the port.
//!
//! | Module | Job |
//! |---|---|
//! | `detect` | recognises the protocol |
//! | `amqp`, `http`, `kafka`, `mysql`, `nats`, `postgres`, `redis`, `smtp` | follow one protocol each |
//! | `postgres_reads` | tells which requests to PostgreSQL only read |
//! | `sql` | names SQL statements |
//! | `protocol` | defines what the protocols have in common |
//! | `exchanges` | turns the messages of one call into one [`Meaning`] |
//! | `input` | buffers bytes and reads fields |
//! | `text` | removes from a name what differs between inputs |

mod amqp;
mod detect;
mod exchanges;
mod http;
mod input;
mod kafka;
mod mysql;
mod nats;
mod postgres;
pub mod postgres_reads;
mod protocol;
mod redis;
mod smtp;
mod sql;
#[cfg(test)]
mod tests;
mod text;

pub use exchanges::{Content, Meaning};
pub use protocol::Direction;
pub use text::generalize;

use exchanges::Exchanges;
use input::{Input, Stop};
use protocol::Protocol;

/// A large call is parsed in pieces of this many bytes, so that it is never copied as a whole.
const PIECE: usize = 64 * 1024;

/// Everything that one end of a connection has sent and received, from the first byte on.
#[derive(Default)]
pub struct Conversation {
    protocol: Option<Box<dyn Protocol>>,
    to_server: Input,
    to_client: Input,
    exchanges: Exchanges,
    unknown: bool,
    /// It is set once the first bytes have shown that of a database or a broker.
    pub server_protocol: Option<aftermath_core::servers::Protocol>,
}

impl Conversation {
    /// A conversation that is known to be SMTP.
    pub fn of_smtp() -> Conversation {
        Conversation { protocol: Some(Box::<smtp::Smtp>::default()), ..Conversation::default() }
    }

    /// One with a third party's HTTP API, whose paths keep their versions, as in `/v1/charges`.
    pub fn of_public_api() -> Conversation {
        let protocol = Box::new(http::Http::keeping_versions());
        Conversation { protocol: Some(protocol), ..Conversation::default() }
    }

    /// Takes the bytes of one call, and tells what they complete.
    pub fn observe(&mut self, direction: Direction, bytes: &[u8]) -> Meaning {
        if self.unknown {
            return Meaning::Unknown;
        }
        for piece in bytes.chunks(PIECE) {
            if self.follow(direction, piece) == Err(Stop::Unknown) {
                // The last message before a change of protocol still has its name.
                let last = self.exchanges.end_call();
                *self = Self {
                    unknown: true,
                    server_protocol: self.server_protocol,
                    ..Self::default()
                };
                return if last == Meaning::Partial { Meaning::Unknown } else { last };
            }
        }
        self.exchanges.end_call()
    }

    /// Parses messages until one is incomplete or makes no sense.
    fn follow(&mut self, direction: Direction, bytes: &[u8]) -> Result<(), Stop> {
        let (input, opposite) = match direction {
            Direction::ToServer => (&mut self.to_server, &self.to_client),
            Direction::ToClient => (&mut self.to_client, &self.to_server),
        };
        input.push(bytes);
        let protocol = match &mut self.protocol {
            Some(protocol) => protocol,
            // The peer answers bytes that were too few for any known protocol.
            None if !opposite.is_empty() => return Err(Stop::Unknown),
            None => {
                let (protocol, of_server) = detect::protocol(direction, input)?;
                self.server_protocol = of_server;
                self.protocol.insert(protocol)
            }
        };
        loop {
            match direction {
                Direction::ToServer => protocol.read_client(input, &mut self.exchanges)?,
                Direction::ToClient => protocol.read_server(input, &mut self.exchanges)?,
            }
        }
    }
}

//! Recognises a protocol from the first bytes of a connection.

use super::amqp::{self, Amqp};
use super::http::{self, Http};
use super::input::{Input, Stop, lossy};
use super::kafka::{self, Kafka};
use super::mysql::{self, Mysql};
use super::nats::Nats;
use super::postgres::{self, Postgres};
use super::protocol::{Direction, Protocol};
use super::redis::{self, Redis};
use aftermath_core::servers::Protocol as OfServer;

/// The reader of a protocol, and the kind of server that speaks it, unless any program may.
type Detected = (Box<dyn Protocol>, Option<OfServer>);

/// Returns the protocol that starts with `input`, of which it consumes nothing.
pub fn protocol(direction: Direction, input: &Input) -> Result<Detected, Stop> {
    if direction == Direction::ToClient {
        return from_greeting(input);
    }
    match input.peek()? {
        [b'*'] => Ok((Box::<Redis>::default(), Some(OfServer::Redis))),
        // Both start with a length in four bytes, and no first message has 16 MiB.
        [0] if postgres::is_first_message(input.peek()?) => {
            Ok((Box::<Postgres>::default(), Some(OfServer::Postgres)))
        }
        [0] if kafka::is_first_request(input.peek()?) => {
            Ok((Box::<Kafka>::default(), Some(OfServer::Kafka)))
        }
        [b'A'] if input.peek()? == *b"AMQP" => match input.peek()? {
            amqp::HEADER => Ok((Box::<Amqp>::default(), Some(OfServer::Amqp))),
            _ => Err(Stop::Unknown),
        },
        [letter] if letter.is_ascii_alphabetic() => from_first_line(input),
        _ => Err(Stop::Unknown),
    }
}

/// Recognises the protocols in which the server speaks first.
fn from_greeting(input: &Input) -> Result<Detected, Stop> {
    let start = input.peek()?;
    if start == *b"INFO {" {
        Ok((Box::<Nats>::default(), Some(OfServer::Nats)))
    } else if mysql::is_greeting(start) {
        Ok((Box::<Mysql>::default(), Some(OfServer::Mysql)))
    } else {
        Err(Stop::Unknown)
    }
}

fn from_first_line(input: &Input) -> Result<Detected, Stop> {
    // A binary protocol may never send a line break, so the first word must be judged without one.
    let after_word = input.unread().iter().find(|byte| !byte.is_ascii_alphabetic());
    if after_word.is_some_and(|byte| !byte.is_ascii_whitespace()) {
        return Err(Stop::Unknown);
    }
    let line = lossy(input.peek_line()?.trim_ascii_end());
    if http::request_line(&line).is_some() {
        Ok((Box::<Http>::default(), None))
    } else if line.starts_with("CONNECT {") {
        Ok((Box::<Nats>::default(), Some(OfServer::Nats)))
    } else if redis::is_inline_command(&line) {
        // Memcached has such commands too, and the libraries of Redis do not send them.
        Ok((Box::<Redis>::default(), None))
    } else {
        Err(Stop::Unknown)
    }
}

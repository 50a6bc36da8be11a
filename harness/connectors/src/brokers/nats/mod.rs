//! The connector to a NATS server with JetStream.
//!
//! It reads a stream by sequence number. A consumer would change which messages a stream keeps, if its
//! retention depends on interest or acknowledgements.

mod jetstream;
mod wire;

use super::binary::malformed;
use super::link::{Address, Link, Session};
use crate::{Connector, Context, SendError, pattern, rows};
use aftermath_core::application::{Channel, Destination, Message, Row, Source, Store};
use aftermath_core::servers::{Holdings, Server};
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use jetstream::{Answer, StoredMessage, Stream};
use std::collections::BTreeMap;
use std::io;
use wire::Connection;

/// The header by which a stream recognises a message that it has already stored.
const MESSAGE_ID: &str = "Nats-Msg-Id";

pub struct Nats {
    link: Link<Broker>,
}

impl Nats {
    pub fn new(host: &str, server: &Server, context: &Context) -> Self {
        Nats { link: Link::new(host, server, context) }
    }
}

impl Connector for Nats {
    fn ping(&mut self) -> io::Result<()> {
        self.link.query(|broker, _| jetstream::ping(&mut broker.connection))
    }

    fn set_up(&mut self) -> io::Result<()> {
        self.link.query(|broker, address| {
            for stream in address.server.topics.keys() {
                jetstream::create_stream(&mut broker.connection, stream)?;
            }
            Ok(())
        })
    }

    fn send(&mut self, destination: &Destination, message: &Message) -> Result<(), SendError> {
        let Destination::Channel(Channel::Stream(subject)) = destination else {
            return Err(SendError::Rejected("NATS takes inputs only with `stream`".to_string()));
        };
        if subject.is_empty() || subject.contains(char::is_whitespace) {
            return Err(SendError::Rejected(format!("`{subject}` is not a subject of NATS")));
        }
        let headers = header_block(message)?;
        // This finds a dead connection, before the message's outcome can become unknown.
        self.ping().map_err(|error| SendError::NotDelivered(error.to_string()))?;
        self.link
            .once(|broker, _| broker.publish(subject, &headers, &message.body))
            .map_err(|error| SendError::Unknown(error.to_string()))?
    }

    fn read(&mut self, source: &Source) -> io::Result<Vec<Row>> {
        let Source::Channel(Channel::Stream(stream)) = source else {
            return Err(io::Error::other("NATS has outputs only with `stream`"));
        };
        self.link.query(|broker, _| broker.rows(stream))
    }

    fn stores(&mut self) -> io::Result<Vec<Store>> {
        let streams = self.link.query(|broker, _| jetstream::streams(&mut broker.connection))?;
        let store_of = |Stream { config, state, .. }| {
            let source = Source::Channel(Channel::Stream(config.name.clone()));
            let store = Store::of_size(&config.name, source, state.messages);
            Store { is_transit: state.consumer_count > 0, ..store }
        };
        Ok(streams.into_iter().map(store_of).collect())
    }

    fn holdings(&mut self, outputs: &[&Source]) -> io::Result<Holdings> {
        self.link.query(|broker, address| broker.holdings(outputs, &address.server.not_pending))
    }
}

/// The headers of a message as they are sent. The scenario's own `Nats-Msg-Id` replaces the default.
fn header_block(message: &Message) -> Result<String, SendError> {
    let mut headers = message.headers.clone();
    headers.entry(MESSAGE_ID.to_string()).or_insert_with(|| message.id.clone());
    let mut block = "NATS/1.0\r\n".to_string();
    for (name, value) in headers {
        if name.contains([':', '\r', '\n']) || value.contains(['\r', '\n']) {
            return Err(SendError::Rejected(format!(
                "NATS cannot send the header {name:?}, which has a line break or a colon in its name \
                 or a line break in its value"
            )));
        }
        block += &format!("{name}: {value}\r\n");
    }
    Ok(block + "\r\n")
}

/// A connection, and the streams that have been read through it.
struct Broker {
    connection: Connection,
    streams: BTreeMap<String, StreamCopy>,
}

#[derive(Default)]
struct StreamCopy {
    /// When the stream was created, which tells it from an earlier one of the same name.
    created: String,
    last_sequence: u64,
    rows: Vec<Row>,
}

impl Session for Broker {
    fn open(address: &Address) -> io::Result<Self> {
        let connection = Connection::open(address.connect(address.server.port)?, &address.server)?;
        Ok(Broker { connection, streams: BTreeMap::new() })
    }
}

impl Broker {
    /// The outer error is that of the connection, and the inner one is the server's answer.
    fn publish(
        &mut self,
        subject: &str,
        headers: &str,
        body: &str,
    ) -> io::Result<Result<(), SendError>> {
        let max_payload = self.connection.max_payload;
        if headers.len() + body.len() > max_payload {
            let text = format!("the message is larger than `max_payload`, {max_payload} bytes");
            return Ok(Err(SendError::Rejected(text)));
        }
        let Some(answer) = self.connection.request(subject, headers, body, is_from_stream)? else {
            return Ok(Err(SendError::NotDelivered(format!(
                "no stream of NATS has the subject `{subject}`; add one to `streams` of the server"
            ))));
        };
        let Answer { error: Some(error), .. } = jetstream::parse(&answer)? else {
            return Ok(Ok(()));
        };
        let text = format!("the stream of `{subject}` answered \"{}\"", error.description);
        Ok(Err(if error.code < 500 { SendError::Rejected(text) } else { SendError::Unknown(text) }))
    }

    fn rows(&mut self, name: &str) -> io::Result<Vec<Row>> {
        let stream = jetstream::stream(&mut self.connection, name)?;
        let copy = self.streams.entry(name.to_string()).or_default();
        copy.catch_up(&mut self.connection, &stream)?;
        // A stream can delete any of its messages, and only its count shows that.
        if copy.created != stream.created || copy.rows.len() as u64 != stream.state.messages {
            *copy = StreamCopy::default();
            copy.catch_up(&mut self.connection, &stream)?;
        }
        Ok(copy.rows.clone())
    }

    fn holdings(&mut self, outputs: &[&Source], not_pending: &[String]) -> io::Result<Holdings> {
        let mut backlog = BTreeMap::new();
        for stream in jetstream::streams(&mut self.connection)? {
            let name = &stream.config.name;
            if pattern::matches_any(not_pending, name) {
                continue;
            }
            if stream.state.consumer_count > 0 {
                for consumer in jetstream::consumers(&mut self.connection, name)? {
                    if !pattern::matches_any(not_pending, &consumer.name) {
                        let what = format!(
                            "messages of `{name}` that the consumer `{}` has not acknowledged",
                            consumer.name
                        );
                        backlog.insert(what, consumer.num_pending + consumer.num_ack_pending);
                    }
                }
            } else if stream.config.retention == "workqueue"
                && !outputs.contains(&&Source::Channel(Channel::Stream(name.clone())))
            {
                let what = format!("messages of the work queue `{name}`, which has no consumer");
                backlog.insert(what, stream.state.messages);
            }
        }
        backlog.retain(|_, count| *count > 0);
        Ok(Holdings { backlog, ..Holdings::default() })
    }
}

/// Whether a reply is a stream's acknowledgement. An ordinary subscriber may reply as well.
fn is_from_stream(reply: &[u8]) -> bool {
    let answer: io::Result<Answer> = jetstream::parse(reply);
    answer.is_ok_and(|answer| answer.stream.is_some() || answer.error.is_some())
}

impl StreamCopy {
    /// Adds the messages that the stream had when it was described.
    fn catch_up(&mut self, connection: &mut Connection, stream: &Stream) -> io::Result<()> {
        if self.rows.is_empty() {
            *self = StreamCopy { created: stream.created.clone(), ..StreamCopy::default() };
        }
        let name = &stream.config.name;
        while self.last_sequence < stream.state.last_seq {
            match jetstream::message_from(connection, name, self.last_sequence + 1)? {
                Some(message) if message.seq <= stream.state.last_seq => {
                    self.last_sequence = message.seq;
                    self.rows.push(row_of(message)?);
                }
                _ => self.last_sequence = stream.state.last_seq,
            }
        }
        Ok(())
    }
}

fn row_of(message: StoredMessage) -> io::Result<Row> {
    let body = BASE64_STANDARD.decode(message.data).map_err(|_| malformed())?;
    let mut row = rows::from_text(&body);
    let column = if row.contains_key("subject") { "record_subject" } else { "subject" };
    rows::add_column(&mut row, column, message.subject);
    Ok(row)
}

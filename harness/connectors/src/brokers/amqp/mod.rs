//! The connector to a broker that speaks AMQP 0-9-1, such as RabbitMQ.
//!
//! A queue cannot be read without taking its messages. The connector takes those of an output and
//! never acknowledges them. When its connection ends, the broker puts them back and the connector
//! forgets them, so the next connection reads each once more and none counts twice.

mod counts;
mod wire;

use super::binary::{Decoder, Encoder, malformed};
use super::link::{Address, Link, Session};
use crate::{Connector, Context, SendError, pattern, rows};
use aftermath_core::application::{Channel, Destination, Message, Row, Source, Store};
use aftermath_core::servers::{Holdings, Server};
use counts::QueueCounts;
use serde::de::IgnoredAny;
use std::collections::BTreeMap;
use std::io;
use wire::{Connection, Method, SHORT_STRING_MAX};

const QUEUE_DECLARE: Method = (50, 10);
const BASIC_QOS: Method = (60, 10);
const BASIC_PUBLISH: Method = (60, 40);
const BASIC_RETURN: Method = (60, 50);
const BASIC_GET: Method = (60, 70);
const BASIC_GET_OK: Method = (60, 71);
const BASIC_GET_EMPTY: Method = (60, 72);
const BASIC_ACK: Method = (60, 80);
const BASIC_NACK: Method = (60, 120);

pub struct Amqp {
    link: Link<Broker>,
}

impl Amqp {
    pub fn new(host: &str, server: &Server, context: &Context) -> Self {
        Amqp { link: Link::new(host, server, context) }
    }
}

impl Connector for Amqp {
    fn ping(&mut self) -> io::Result<()> {
        self.link.query(|broker, _| broker.ping())
    }

    fn set_up(&mut self) -> io::Result<()> {
        self.link.query(|broker, address| {
            for queue in address.server.topics.keys() {
                broker.declare(queue, Declaration::Durable)?;
            }
            Ok(())
        })
    }

    fn send(&mut self, destination: &Destination, message: &Message) -> Result<(), SendError> {
        let Destination::Channel(Channel::Queue(queue)) = destination else {
            return Err(SendError::Rejected("RabbitMQ takes inputs only with `queue`".to_string()));
        };
        for name in [queue, &message.id].into_iter().chain(message.headers.keys()) {
            check_length(name).map_err(|error| SendError::Rejected(error.to_string()))?;
        }
        // This finds a dead connection, before the message's outcome can become unknown.
        self.ping().map_err(|error| SendError::NotDelivered(error.to_string()))?;
        let confirmation = self
            .link
            .once(|broker, _| broker.publish(queue, message))
            .map_err(|error| SendError::Unknown(error.to_string()))?;
        match confirmation {
            Confirmation::Accepted => Ok(()),
            // The application may still declare the queue.
            Confirmation::Unroutable => Err(SendError::NotDelivered(format!(
                "the broker has no queue `{queue}`; add it to `queues` of the server"
            ))),
            Confirmation::Failed => {
                Err(SendError::Unknown(format!("the queue `{queue}` answered with `basic.nack`")))
            }
        }
    }

    fn read(&mut self, source: &Source) -> io::Result<Vec<Row>> {
        let Source::Channel(Channel::Queue(queue)) = source else {
            return Err(io::Error::other("RabbitMQ has outputs only with `queue`"));
        };
        self.link.query(|broker, address| broker.rows(queue, address))
    }

    /// A queue that has a consumer is empty in the end, and so needs no mark as transit.
    fn stores(&mut self) -> io::Result<Vec<Store>> {
        let counts = self.link.query(|broker, address| broker.counts(address))?;
        let store_of = |QueueCounts { queue, ready, unacknowledged }| {
            let source = Source::Channel(Channel::Queue(queue.clone()));
            Store::of_size(&queue, source, ready + unacknowledged)
        };
        Ok(counts.into_iter().map(store_of).collect())
    }

    fn holdings(&mut self, outputs: &[&Source]) -> io::Result<Holdings> {
        self.link.query(|broker, address| {
            let mut holdings = Holdings::default();
            for QueueCounts { queue, ready, unacknowledged } in broker.counts(address)? {
                let is_output = outputs.contains(&&Source::Channel(Channel::Queue(queue.clone())));
                let is_work =
                    !is_output && !pattern::matches_any(&address.server.not_pending, &queue);
                if is_work && ready + unacknowledged > 0 {
                    let what = format!("messages in `{queue}` that no consumer has acknowledged");
                    *holdings.backlog.entry(what).or_default() += ready + unacknowledged;
                }
            }
            Ok(holdings)
        })
    }
}

fn check_length(name: &str) -> io::Result<()> {
    if name.len() > SHORT_STRING_MAX {
        let text = format!("`{name}` is longer than the {SHORT_STRING_MAX} bytes that AMQP allows");
        return Err(io::Error::other(text));
    }
    Ok(())
}

/// The flags of `queue.declare`.
enum Declaration {
    /// The queue is only looked at.
    Passive = 1,
    Durable = 2,
}

struct QueueState {
    ready: u64,
    consumers: u64,
}

enum Confirmation {
    Accepted,
    Unroutable,
    Failed,
}

/// A connection, and the messages that it has taken from each queue.
struct Broker {
    connection: Connection,
    taken: BTreeMap<String, Vec<Row>>,
}

impl Session for Broker {
    fn open(address: &Address) -> io::Result<Self> {
        let connection = Connection::open(address.connect(address.server.port)?, &address.server)?;
        Ok(Broker { connection, taken: BTreeMap::new() })
    }
}

impl Broker {
    /// AMQP has no ping, so this sets the channel's prefetch limit to its default.
    fn ping(&mut self) -> io::Result<()> {
        self.connection.call(BASIC_QOS, Encoder::default().i32(0).i16(0).u8(0)).map(drop)
    }

    fn declare(&mut self, queue: &str, declaration: Declaration) -> io::Result<QueueState> {
        check_length(queue)?;
        let mut arguments = Encoder::default();
        arguments.i16(0).short_string(queue).u8(declaration as u8).bytes(&[]);
        let reply = self.connection.call(QUEUE_DECLARE, &arguments)?;
        let mut reply = Decoder::new(&reply);
        let _name = reply.short_string()?;
        Ok(QueueState { ready: reply.i32()? as u64, consumers: reply.i32()? as u64 })
    }

    /// Publishes through the default exchange, which routes to the queue that the key names.
    fn publish(&mut self, queue: &str, message: &Message) -> io::Result<Confirmation> {
        const MANDATORY: u8 = 1;
        let mut arguments = Encoder::default();
        arguments.i16(0).short_string("").short_string(queue).u8(MANDATORY);
        let body = message.body.as_bytes();
        self.connection.send_content(BASIC_PUBLISH, &arguments, &properties(message), body)?;
        // The broker returns an unroutable message first, and then confirms it like any other.
        let mut confirmation = Confirmation::Accepted;
        loop {
            match self.connection.receive()?.method {
                BASIC_RETURN => {
                    self.connection.receive_body()?;
                    confirmation = Confirmation::Unroutable;
                }
                BASIC_ACK => return Ok(confirmation),
                BASIC_NACK => return Ok(Confirmation::Failed),
                _ => return Err(malformed()),
            }
        }
    }

    fn rows(&mut self, queue: &str, address: &Address) -> io::Result<Vec<Row>> {
        let state = self.declare(queue, Declaration::Passive)?;
        if state.consumers > 0 {
            return Err(io::Error::other(format!(
                "the queue `{queue}` has a consumer, from which aftermath would take messages; make \
                 what that consumer writes the output, or bind a second queue to the exchange"
            )));
        }
        let is_first_read = !self.taken.contains_key(queue);
        if is_first_read {
            self.check_none_taken(queue, address)?;
        }
        let mut rows = self.taken.remove(queue).unwrap_or_default();
        if is_first_read || state.ready > 0 {
            while let Some(body) = self.get(queue)? {
                rows.push(rows::from_text(&body));
            }
        }
        self.taken.insert(queue.to_string(), rows.clone());
        Ok(rows)
    }

    /// After a partition, the broker may not yet know that the previous connection has ended. The
    /// messages that it keeps for that connection would look lost.
    fn check_none_taken(&mut self, queue: &str, address: &Address) -> io::Result<()> {
        let Some(port) = self.connection.counts_port else { return Ok(()) };
        let counts = counts::read(address.connect(port)?)?;
        if counts.iter().any(|counts| counts.queue == queue && counts.unacknowledged > 0) {
            let text = format!("another connection holds messages of the queue `{queue}`");
            return Err(io::Error::other(text));
        }
        Ok(())
    }

    /// Takes the next message of a queue, without acknowledging it.
    fn get(&mut self, queue: &str) -> io::Result<Option<Vec<u8>>> {
        self.connection.request(BASIC_GET, Encoder::default().i16(0).short_string(queue).u8(0))?;
        match self.connection.receive()?.method {
            BASIC_GET_OK => self.connection.receive_body().map(Some),
            BASIC_GET_EMPTY => Ok(None),
            _ => Err(malformed()),
        }
    }

    /// The counts of all queues. A broker without a port for them shows only the ready messages of
    /// the queues that the scenario has declared.
    fn counts(&mut self, address: &Address) -> io::Result<Vec<QueueCounts>> {
        if let Some(port) = self.connection.counts_port {
            // A broker that restarts serves that port before it has recovered its queues.
            self.ping()?;
            return counts::read(address.connect(port)?);
        }
        let mut counts = Vec::new();
        for queue in address.server.topics.keys() {
            let ready = self.declare(queue, Declaration::Passive)?.ready;
            counts.push(QueueCounts { queue: queue.clone(), ready, unacknowledged: 0 });
        }
        Ok(counts)
    }
}

/// The properties of a persistent message.
fn properties(message: &Message) -> Encoder {
    // The flags announce `content-type`, `headers`, `delivery-mode` and `message-id`.
    const FLAGS: u16 = 0x8000 | 0x2000 | 0x1000 | 0x0080;
    const PERSISTENT: u8 = 2;
    let is_json = message.body.trim_start().starts_with(['{', '['])
        && serde_json::from_str::<IgnoredAny>(&message.body).is_ok();
    let mut headers = Encoder::default();
    for (name, value) in &message.headers {
        headers.short_string(name).u8(b'S').bytes(value.as_bytes());
    }
    let mut properties = Encoder::default();
    properties.raw(&FLAGS.to_be_bytes());
    properties.short_string(if is_json { "application/json" } else { "text/plain" });
    properties.bytes(headers.written()).u8(PERSISTENT).short_string(&message.id);
    properties
}

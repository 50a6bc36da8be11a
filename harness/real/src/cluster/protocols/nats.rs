//! The client protocol of NATS, with requests through inboxes and JetStream.
//!
//! `HPUB` and `HMSG` are named `PUB` and `MSG`, because headers do not make a different step.

use std::collections::VecDeque;

use super::exchanges::{Content, Exchanges, Name, Ticket, Weight};
use super::input::{Input, Stop, decimal, find};
use super::protocol::{Protocol, enqueue};
use super::text::generalize;

/// A request may never be answered, so only this many of the latest are remembered.
const MAX_REQUESTS: usize = 1024;

/// A publication or a delivery.
struct Message<'a> {
    subject: String,
    reply_to: Option<String>,
    headers: &'a [u8],
    body: &'a [u8],
}

impl Message<'_> {
    /// Returns the status that the server puts into the first line of the headers.
    fn status(&self) -> Option<&[u8]> {
        self.headers.strip_prefix(b"NATS/1.0 ")?.get(..3)
    }
}

/// One operation of the protocol.
enum Operation<'a> {
    Message(Message<'a>),
    Other { verb: String, subject: String },
}

enum Request {
    Plain(Ticket),
    /// JetStream answers a pull with ordinary deliveries, and uses the inbox only for a status.
    Pull(Name),
}

#[derive(Default)]
pub struct Nats {
    /// The requests that wait for a reply, with their inboxes.
    requests: VecDeque<(String, Request)>,
    pings: VecDeque<Ticket>,
}

impl Protocol for Nats {
    fn read_client(&mut self, input: &mut Input, exchanges: &mut Exchanges) -> Result<(), Stop> {
        match operation(input, "PUB")? {
            Operation::Message(message) => self.publish(message, exchanges),
            Operation::Other { verb, subject } => match verb.as_str() {
                "CONNECT" => exchanges.message(Name::connect()),
                "SUB" => exchanges.message(Name::new(Weight::Setup, "SUB").on(general(&subject))),
                "UNSUB" => exchanges.message(Name::new(Weight::Setup, "UNSUB")),
                "PONG" => exchanges.message(Name::new(Weight::Heartbeat, "PONG")),
                "PING" => {
                    let ticket = exchanges.request(Name::new(Weight::Heartbeat, "PING"));
                    enqueue(&mut self.pings, ticket)?;
                }
                _ => return Err(Stop::Unknown),
            },
        }
        Ok(())
    }

    fn read_server(&mut self, input: &mut Input, exchanges: &mut Exchanges) -> Result<(), Stop> {
        match operation(input, "MSG")? {
            Operation::Message(message) => self.deliver(&message, exchanges),
            Operation::Other { verb, .. } => match verb.as_str() {
                "INFO" => exchanges.message(Name::new(Weight::Heartbeat, "INFO")),
                "PING" => exchanges.message(Name::new(Weight::Heartbeat, "PING")),
                "PONG" => exchanges.reply(self.pings.pop_front().ok_or(Stop::Unknown)?, None),
                "-ERR" => exchanges.message(Name::work("error")),
                "+OK" => {}
                _ => return Err(Stop::Unknown),
            },
        }
        Ok(())
    }
}

impl Nats {
    fn publish(&mut self, message: Message, exchanges: &mut Exchanges) {
        let name = publication_name(&message);
        let Some(inbox) = message.reply_to else {
            exchanges.message(name);
            return;
        };
        let request = if message.subject.contains(".CONSUMER.MSG.NEXT.") {
            exchanges.message(name.clone());
            Request::Pull(name)
        } else {
            Request::Plain(exchanges.request(name))
        };
        self.requests.retain(|(earlier, _)| *earlier != inbox);
        if self.requests.len() == MAX_REQUESTS {
            self.requests.pop_front();
        }
        self.requests.push_back((inbox, request));
    }

    fn deliver(&mut self, message: &Message, exchanges: &mut Exchanges) {
        let content = match message.status() {
            Some(b"100") => {
                exchanges.message(Name::new(Weight::Heartbeat, "heartbeat"));
                return;
            }
            // There is no message, the pull has expired, or it has reached a limit.
            Some(b"404" | b"408" | b"409") => Content::Empty,
            Some([b'4' | b'5', ..]) => Content::Error,
            _ if is_jetstream_error(message.body) => Content::Error,
            _ => Content::Data,
        };
        let Some(index) = self.requests.iter().position(|(inbox, _)| *inbox == message.subject)
        else {
            exchanges.message(Name::work("MSG").on(general(&message.subject)));
            return;
        };
        match &self.requests[index].1 {
            // The inbox stays, because several pulls may share it.
            Request::Pull(name) => exchanges.reply_by_name(name, content),
            Request::Plain(ticket) => {
                exchanges.reply(*ticket, content);
                self.requests.remove(index);
            }
        }
    }
}

/// Consumes an operation. In this direction, `carrier` is the verb of those with a payload.
fn operation<'a>(input: &'a mut Input, carrier: &str) -> Result<Operation<'a>, Stop> {
    let line = input.peek_line()?;
    let line_length = line.len();
    let line = String::from_utf8_lossy(line).into_owned();
    let words: Vec<&str> = line.split_ascii_whitespace().collect();
    let verb = words.first().ok_or(Stop::Unknown)?.to_ascii_uppercase();
    let subject = words.get(1).copied().unwrap_or_default().to_owned();
    let has_headers = verb.strip_prefix('H') == Some(carrier);
    if verb != carrier && !has_headers {
        input.frame(line_length)?;
        return Ok(Operation::Other { verb, subject });
    }
    // A delivery has the id of its subscription after the subject.
    let rest = words.get(if carrier == "MSG" { 3 } else { 2 }..).unwrap_or_default();
    let (reply_to, sizes) = match (rest, has_headers) {
        ([size], false) => (None, ["0", size]),
        ([reply_to, size], false) => (Some(reply_to), ["0", size]),
        ([headers, size], true) => (None, [*headers, size]),
        ([reply_to, headers, size], true) => (Some(reply_to), [*headers, size]),
        _ => return Err(Stop::Unknown),
    };
    let size = decimal(sizes[1])?;
    let headers_size = decimal(sizes[0])?;
    let payload = &input.frame(line_length + size + 2)?[line_length..];
    if payload.get(size).is_some_and(|&byte| byte != b'\r') {
        return Err(Stop::Unknown);
    }
    let payload = payload.get(..size).unwrap_or(payload);
    let (headers, body) = payload.split_at(headers_size.min(payload.len()));
    let reply_to = reply_to.map(|&inbox| inbox.to_owned());
    Ok(Operation::Message(Message { subject, reply_to, headers, body }))
}

fn publication_name(message: &Message) -> Name {
    let tokens: Vec<&str> = message.subject.split('.').collect();
    match tokens[..] {
        ["$JS", "ACK", ..] => {
            let verb = match message.body {
                [b'-', b'N', b'A', b'K', ..] => "NAK",
                [b'+', b'T', b'E', b'R', b'M', ..] => "TERM",
                b"+WPI" => "WPI",
                _ => "ACK",
            };
            // The newer form of the subject has a domain and an account before the stream.
            let stream = tokens.get(if tokens.len() >= 11 { 4 } else { 2 });
            Name::work(verb).on(stream.unwrap_or(&""))
        }
        ["$JS", "FC", ..] => Name::new(Weight::Heartbeat, "flow control"),
        ["$JS", "API", ref call @ ..] | ["$JS", _, "API", ref call @ ..] => {
            // The name of a consumer follows that of the stream, and is often random.
            let length = match call {
                [_, "MSG" | "DURABLE" | "LEADER" | "PEER", ..] => 3,
                _ => 2,
            };
            let (verb, rest) = call.split_at(length.min(call.len()));
            Name::work(&generalize(&verb.join("."))).on(rest.first().unwrap_or(&""))
        }
        _ => Name::work("PUB").on(general(&message.subject)),
    }
}

/// Removes the random part of an inbox.
fn general(subject: &str) -> &str {
    match subject.split_once('.') {
        Some((prefix @ ("_INBOX" | "_R_"), _)) => prefix,
        _ => subject,
    }
}

/// JetStream's errors are JSON objects, with the error either first or after the type.
fn is_jetstream_error(body: &[u8]) -> bool {
    let start = body.get(..128).unwrap_or(body);
    start.starts_with(br#"{"error":{"#)
        || (start.starts_with(br#"{"type":"io.nats."#) && find(start, br#","error":{"#).is_some())
}

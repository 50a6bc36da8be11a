//! AMQP 0-9-1, which RabbitMQ speaks. A publisher's confirmation is the reply to its publication.

use std::collections::{BTreeMap, VecDeque};

use super::exchanges::{Content, Exchanges, Name, Ticket, Weight};
use super::input::{Fields, Input, Stop, lossy};
use super::protocol::{Protocol, enqueue};

/// The first bytes from a client.
pub const HEADER: [u8; 8] = *b"AMQP\x00\x00\x09\x01";
const FRAME_END: u8 = 0xce;

/// Returns the name of a method. All that only confirm another method are called `ok`.
fn method_name(class: u16, method: u16) -> Result<&'static str, Stop> {
    Ok(match (class, method) {
        (10, 10 | 20 | 30 | 41 | 51 | 71)
        | (20, 11 | 21 | 41)
        | (40, 11 | 21 | 31 | 51)
        | (50, 11 | 21 | 31 | 41 | 51)
        | (60, 11 | 21 | 31 | 111)
        | (85, 11)
        | (90, 11 | 21 | 31) => "ok",
        (10, 11 | 21 | 40) => "connect",
        (10, 31) => "connection.tune-ok",
        (10, 50) => "connection.close",
        (10, 60) => "connection.blocked",
        (10, 61) => "connection.unblocked",
        (10, 70) => "connection.update-secret",
        (20, 10) => "channel.open",
        (20, 20) => "channel.flow",
        (20, 40) => "channel.close",
        (40, 10) => "exchange.declare",
        (40, 20) => "exchange.delete",
        (40, 30) => "exchange.bind",
        (40, 40) => "exchange.unbind",
        (50, 10) => "queue.declare",
        (50, 20) => "queue.bind",
        (50, 30) => "queue.purge",
        (50, 40) => "queue.delete",
        (50, 50) => "queue.unbind",
        (60, 10) => "basic.qos",
        (60, 20) => "basic.consume",
        (60, 30) => "basic.cancel",
        (60, 40) => "basic.publish",
        (60, 50) => "basic.return",
        (60, 60) => "basic.deliver",
        (60, 70) => "basic.get",
        (60, 71) => "basic.get-ok",
        (60, 72) => "basic.get-empty",
        (60, 80) => "basic.ack",
        (60, 90) => "basic.reject",
        (60, 100) => "basic.recover-async",
        (60, 110) => "basic.recover",
        (60, 120) => "basic.nack",
        (85, 10) => "confirm.select",
        (90, 10) => "tx.select",
        (90, 20) => "tx.commit",
        (90, 30) => "tx.rollback",
        _ => return Err(Stop::Unknown),
    })
}

/// A method whose content is arriving.
struct Incomplete {
    name: Name,
    /// Number of bytes of the body that are missing, once the content's header has told it.
    missing: Option<u64>,
}

/// What a frame completes.
enum Frame<'a> {
    Nothing,
    Heartbeat,
    Method { channel: u16, method: &'static str, arguments: Fields<'a> },
    Content { channel: u16, name: Name },
}

/// Joins the frames of one direction. Those of different channels may be interleaved.
#[derive(Default)]
struct Frames {
    incomplete: BTreeMap<u16, Incomplete>,
}

impl Frames {
    fn read<'a>(&mut self, input: &'a mut Input) -> Result<Frame<'a>, Stop> {
        let [kind, high, low, size @ ..] = input.peek::<7>()?;
        let channel = u16::from_be_bytes([high, low]);
        let size = u32::from_be_bytes(size);
        if !matches!(kind, 1 | 2 | 3 | 8) {
            return Err(Stop::Unknown);
        }
        let mut fields = Fields(&input.frame(8 + size as usize)?[7..]);
        if fields.0.get(size as usize).is_some_and(|&end| end != FRAME_END) {
            return Err(Stop::Unknown);
        }
        if kind == 8 {
            return Ok(Frame::Heartbeat);
        }
        if kind == 1 {
            let method = method_name(fields.u16()?, fields.u16()?)?;
            let name = match method {
                "basic.publish" => Name::work(method).on(&destination(fields)?),
                "basic.deliver" | "basic.return" | "basic.get-ok" => Name::work(method),
                _ => return Ok(Frame::Method { channel, method, arguments: fields }),
            };
            self.incomplete.insert(channel, Incomplete { name, missing: None });
            return Ok(Frame::Nothing);
        }
        let Incomplete { name, missing } = self.incomplete.remove(&channel).ok_or(Stop::Unknown)?;
        let missing = match (kind, missing) {
            (2, None) => {
                // The class and a reserved field precede the size of the body.
                fields.u32()?;
                fields.u64()?
            }
            (3, Some(missing)) => missing.checked_sub(size.into()).ok_or(Stop::Unknown)?,
            _ => return Err(Stop::Unknown),
        };
        if missing == 0 {
            return Ok(Frame::Content { channel, name });
        }
        self.incomplete.insert(channel, Incomplete { name, missing: Some(missing) });
        Ok(Frame::Nothing)
    }
}

#[derive(Default)]
pub struct Amqp {
    has_header: bool,
    from_client: Frames,
    from_server: Frames,
    /// For each channel with `confirm.select`, the number of publications since then.
    published: BTreeMap<u16, u64>,
    waiting: VecDeque<Request>,
}

/// A method that waits for its reply, or a publication that waits for its confirmation.
struct Request {
    channel: u16,
    /// The number of the publication within its channel.
    publication: Option<u64>,
    ticket: Ticket,
}

impl Protocol for Amqp {
    fn read_client(&mut self, input: &mut Input, exchanges: &mut Exchanges) -> Result<(), Stop> {
        if !self.has_header {
            input.frame(HEADER.len())?;
            self.has_header = true;
            return self.request(0, Name::connect(), exchanges);
        }
        match self.from_client.read(input)? {
            Frame::Nothing => {}
            Frame::Heartbeat => exchanges.message(Name::new(Weight::Heartbeat, "heartbeat")),
            Frame::Content { channel, name } => match self.published.get_mut(&channel) {
                Some(published) => {
                    *published += 1;
                    let publication = Some(*published);
                    let ticket = exchanges.request(name);
                    enqueue(&mut self.waiting, Request { channel, publication, ticket })?;
                }
                None => exchanges.message(name),
            },
            Frame::Method { channel, method, arguments } => {
                self.client_method(channel, method, arguments, exchanges)?;
            }
        }
        Ok(())
    }

    fn read_server(&mut self, input: &mut Input, exchanges: &mut Exchanges) -> Result<(), Stop> {
        match self.from_server.read(input)? {
            Frame::Nothing => {}
            Frame::Heartbeat => exchanges.message(Name::new(Weight::Heartbeat, "heartbeat")),
            Frame::Content { channel, name } if name.command() == "basic.get-ok" => {
                self.reply(channel, Content::Data, exchanges);
            }
            Frame::Content { name, .. } => exchanges.message(name),
            Frame::Method { channel, method, mut arguments } => match method {
                "ok" => self.reply(channel, Content::Data, exchanges),
                "basic.get-empty" => self.reply(channel, Content::Empty, exchanges),
                "basic.ack" | "basic.nack" => {
                    let last = arguments.u64()?;
                    let first = if arguments.u8()? & 1 == 1 { 0 } else { last };
                    let content =
                        if method == "basic.ack" { Content::Data } else { Content::Error };
                    self.reply_to_all(content, exchanges, |request| {
                        request.channel == channel
                            && request
                                .publication
                                .is_some_and(|number| (first..=last).contains(&number))
                    });
                }
                "channel.close" | "connection.close" => {
                    // Channel 0 stands for the whole connection.
                    self.reply_to_all(Content::Error, exchanges, |request| {
                        channel == 0 || request.channel == channel
                    });
                    exchanges.message(Name::new(Weight::Setup, method));
                }
                _ => exchanges.message(Name::new(Weight::Setup, method)),
            },
        }
        Ok(())
    }
}

impl Amqp {
    fn request(&mut self, channel: u16, name: Name, exchanges: &mut Exchanges) -> Result<(), Stop> {
        let ticket = exchanges.request(name);
        enqueue(&mut self.waiting, Request { channel, publication: None, ticket })
    }

    fn client_method(
        &mut self,
        channel: u16,
        method: &str,
        arguments: Fields,
        exchanges: &mut Exchanges,
    ) -> Result<(), Stop> {
        let name = match method {
            "ok" => return Ok(()),
            "connection.tune-ok" => {
                exchanges.message(Name::connect());
                return Ok(());
            }
            "basic.ack" | "basic.nack" | "basic.reject" | "basic.recover-async" => {
                exchanges.message(Name::work(method));
                return Ok(());
            }
            "basic.get" | "queue.purge" | "queue.delete" => {
                Name::work(method).on(&first_name(arguments)?)
            }
            "tx.commit" | "tx.rollback" | "basic.recover" => Name::work(method),
            _ if method == "basic.consume"
                || method.starts_with("queue.")
                || method.starts_with("exchange.") =>
            {
                Name::new(Weight::Setup, method).on(&first_name(arguments)?)
            }
            _ => Name::new(Weight::Setup, method),
        };
        if method == "channel.open" {
            self.published.remove(&channel);
            self.waiting.retain(|request| request.channel != channel);
        } else if method == "confirm.select" {
            self.published.entry(channel).or_default();
        }
        if has_no_wait(method, arguments)? {
            exchanges.message(name);
            return Ok(());
        }
        self.request(channel, name, exchanges)
    }

    /// Answers the oldest method of a channel, because a channel's replies come in order.
    fn reply(&mut self, channel: u16, content: Content, exchanges: &mut Exchanges) {
        let oldest = self
            .waiting
            .iter()
            .position(|request| request.channel == channel && request.publication.is_none());
        if let Some(request) = oldest.and_then(|index| self.waiting.remove(index)) {
            exchanges.reply(request.ticket, content);
        }
    }

    fn reply_to_all(
        &mut self,
        content: Content,
        exchanges: &mut Exchanges,
        is_meant: impl Fn(&Request) -> bool,
    ) {
        for request in self.waiting.iter().filter(|request| is_meant(request)) {
            exchanges.reply(request.ticket, content);
        }
        self.waiting.retain(|request| !is_meant(request));
    }
}

fn short_string(fields: &mut Fields) -> Result<String, Stop> {
    let length = fields.u8()?;
    fields.bytes(length.into()).map(lossy)
}

/// Reads the name of a queue or an exchange, without the random part of one that the server chose.
fn entity(fields: &mut Fields) -> Result<String, Stop> {
    let name = short_string(fields)?;
    let generated = ["amq.gen", "amq.rabbitmq.reply-to"];
    Ok(generated.into_iter().find(|prefix| name.starts_with(prefix)).map_or(name, str::to_owned))
}

/// Returns the queue or exchange that follows the reserved first argument of a method.
fn first_name(mut arguments: Fields) -> Result<String, Stop> {
    arguments.u16()?;
    entity(&mut arguments)
}

/// Returns the exchange and the routing key of a publication, as far as it has them.
fn destination(mut arguments: Fields) -> Result<String, Stop> {
    arguments.u16()?;
    let mut parts = vec![entity(&mut arguments)?, entity(&mut arguments)?];
    parts.retain(|part| !part.is_empty());
    parts.dedup();
    Ok(parts.join("/"))
}

/// Tells whether a method has the flag `no-wait`, with which it gets no reply.
fn has_no_wait(method: &str, mut arguments: Fields) -> Result<bool, Stop> {
    let (strings_before, bit) = match method {
        "confirm.select" => (0, 0),
        "basic.cancel" | "queue.purge" => (1, 0),
        "exchange.delete" => (1, 1),
        "queue.delete" => (1, 2),
        "queue.declare" => (1, 4),
        "basic.consume" => (2, 3),
        "exchange.declare" => (2, 4),
        "exchange.bind" | "exchange.unbind" | "queue.bind" => (3, 0),
        _ => return Ok(false),
    };
    if !matches!(method, "confirm.select" | "basic.cancel") {
        arguments.u16()?;
    }
    for _ in 0..strings_before {
        short_string(&mut arguments)?;
    }
    Ok(arguments.u8()? & (1 << bit) != 0)
}

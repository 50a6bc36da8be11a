//! PostgreSQL: the login, simple and extended queries, `COPY` and notifications.
//!
//! An extended query consists of several messages. Everything up to a `Sync` or a `Flush` counts as
//! one request, because only then does the client expect an answer.

use std::collections::{BTreeMap, VecDeque};
use std::mem;

use super::exchanges::{Content, Exchanges, Name, Ticket, Weight, push_folded};
use super::input::{Fields, Input, Stop};
use super::protocol::{MAX_IN_FLIGHT, Protocol, enqueue};
use super::sql::{self, Dialect};

const CANCEL_REQUEST: u32 = 80_877_102;
const SSL_REQUEST: u32 = 80_877_103;
const GSS_REQUEST: u32 = 80_877_104;
/// The server compares only this many bytes of the name of a statement or portal.
const MAX_IDENTIFIER: usize = 63;

/// Tells whether these bytes start a login, a request for encryption or a cancellation.
pub fn is_first_message(start: [u8; 8]) -> bool {
    let [.., a, b, c, d] = start;
    matches!(start, [0, 0, _, _, 0, 3, 0, _])
        || (CANCEL_REQUEST..=GSS_REQUEST).contains(&u32::from_be_bytes([a, b, c, d]))
}

#[derive(Default)]
enum Phase {
    /// The client's next message has no type byte.
    #[default]
    Start,
    /// The server answers a request for encryption with one byte.
    Encryption(Ticket),
    Session,
}

/// What ends the reply to a request.
#[derive(PartialEq, Eq)]
enum End {
    /// `ReadyForQuery` ends the reply to a login, a simple query or a `Sync`.
    Ready,
    /// After a `Flush`, each of this many messages gets its own answer.
    Answers(usize),
}

struct Request {
    ticket: Ticket,
    end: End,
    /// Whether a `Sync` ended the request.
    synced: bool,
    content: Option<Content>,
}

/// The messages of an extended query since the last `Sync` or `Flush`.
#[derive(Default)]
struct Extended {
    prepared: Vec<Name>,
    executed: Vec<Name>,
    messages: usize,
}

#[derive(Default)]
pub struct Postgres {
    phase: Phase,
    statements: BTreeMap<Vec<u8>, Name>,
    portals: BTreeMap<Vec<u8>, Name>,
    extended: Extended,
    waiting: VecDeque<Request>,
    /// The server ignores a `Sync` during `COPY`, so the client's next one takes its place.
    repeats_sync: bool,
    /// After an error, the server ignores extended queries up to the next `Sync`.
    skipping: bool,
}

impl Protocol for Postgres {
    fn read_client(&mut self, input: &mut Input, exchanges: &mut Exchanges) -> Result<(), Stop> {
        if !matches!(self.phase, Phase::Session) {
            return self.read_start(input, exchanges);
        }
        let (kind, mut fields) = message(input, b"BCDEFHPQSXcdfp")?;
        match kind {
            b'Q' => {
                let mut names = mem::take(&mut self.extended).executed;
                names.extend(sql::names(&fields.c_string(), Dialect::Postgres));
                self.request(names, End::Ready, false, exchanges)?;
            }
            b'p' => self.request(vec![Name::connect()], End::Ready, false, exchanges)?,
            b'F' => {
                self.request(vec![Name::work("function call")], End::Ready, false, exchanges)?
            }
            b'X' => exchanges.message(Name::disconnect()),
            b'c' | b'f' => exchanges.message(Name::work("end COPY")),
            b'd' => {}
            b'S' if self.repeats_sync => self.repeats_sync = false,
            b'S' | b'H' => self.end_extended(kind == b'S', exchanges)?,
            _ => self.extend(kind, fields)?,
        }
        Ok(())
    }

    fn read_server(&mut self, input: &mut Input, exchanges: &mut Exchanges) -> Result<(), Stop> {
        if let Phase::Encryption(ticket) = self.phase {
            let answer = input.frame(1)?[0];
            exchanges.reply(ticket, Content::Data);
            self.phase = Phase::Start;
            return if answer == b'N' { Ok(()) } else { Err(Stop::Unknown) };
        }
        let (kind, mut fields) = message(input, b"123ACDEGHIKNRSTVWZcdnstv")?;
        match kind {
            b'A' => {
                fields.u32()?;
                exchanges.message(Name::work("notification").on(&fields.c_string()));
            }
            // These kinds of authentication message need no answer from the client.
            b'R' if matches!(fields.u32()?, 0 | 12) => {}
            b'R' | b'Z' => self.end_reply(exchanges),
            b'G' => {
                self.repeats_sync = self.waiting.front().is_some_and(|request| request.synced);
                // The client has sent further requests, of which the server may ignore some.
                if self.repeats_sync && self.waiting.len() > 1 {
                    return Err(Stop::Unknown);
                }
            }
            // Replication streams its log in both directions, without messages of interest.
            b'W' => return Err(Stop::Unknown),
            b'E' => self.error(fields, exchanges),
            b'C' => {
                if let Some(content) = content(&fields.c_string()) {
                    self.add_content(content);
                }
                self.count_answer(exchanges);
            }
            b'D' => self.add_content(Content::Data),
            b'1' | b'2' | b'3' | b'I' | b'T' | b'n' | b's' => self.count_answer(exchanges),
            _ => {}
        }
        Ok(())
    }
}

impl Postgres {
    fn read_start(&mut self, input: &mut Input, exchanges: &mut Exchanges) -> Result<(), Stop> {
        if !is_first_message(input.peek()?) {
            return Err(Stop::Unknown);
        }
        let length = u32::from_be_bytes(input.peek()?);
        let mut fields = Fields(input.frame(length as usize)?);
        fields.u32()?;
        match fields.u32()? {
            CANCEL_REQUEST => exchanges.message(Name::work("cancel")),
            SSL_REQUEST | GSS_REQUEST => {
                self.phase = Phase::Encryption(exchanges.request(Name::connect()));
            }
            _ => {
                self.phase = Phase::Session;
                self.request(vec![Name::connect()], End::Ready, false, exchanges)?;
            }
        }
        Ok(())
    }

    /// Follows a `Parse`, `Bind`, `Describe`, `Execute` or `Close`.
    fn extend(&mut self, kind: u8, mut fields: Fields) -> Result<(), Stop> {
        self.extended.messages += 1;
        match kind {
            b'P' => {
                let statement = identifier(&mut fields);
                let name = sql::first_name(&fields.c_string(), Dialect::Postgres);
                push_folded(&mut self.extended.prepared, name.prepare());
                self.statements.insert(statement, name);
            }
            b'B' => {
                let portal = identifier(&mut fields);
                let name = self.statements.get(&identifier(&mut fields));
                let name = name.cloned().unwrap_or_else(|| Name::work("EXECUTE"));
                self.portals.insert(portal, name);
            }
            b'E' => {
                let name = self.portals.get(&identifier(&mut fields));
                let name = name.cloned().unwrap_or_else(|| Name::work("FETCH"));
                push_folded(&mut self.extended.executed, name);
            }
            b'C' => {
                let known =
                    if fields.u8()? == b'S' { &mut self.statements } else { &mut self.portals };
                known.remove(&identifier(&mut fields));
            }
            _ => {}
        }
        if self.statements.len() + self.portals.len() > MAX_IN_FLIGHT {
            return Err(Stop::Unknown);
        }
        Ok(())
    }

    fn end_extended(&mut self, synced: bool, exchanges: &mut Exchanges) -> Result<(), Stop> {
        let Extended { prepared, executed, messages } = mem::take(&mut self.extended);
        let mut names = if executed.is_empty() { prepared } else { executed };
        if names.is_empty() {
            names.push(Name::new(Weight::Heartbeat, "sync"));
        }
        if synced {
            self.request(names, End::Ready, true, exchanges)?;
            if mem::take(&mut self.skipping) {
                self.add_content(Content::Error);
            }
        } else if messages > 0 && !self.skipping {
            self.request(names, End::Answers(messages), false, exchanges)?;
        }
        Ok(())
    }

    /// Reports statements that get one reply together.
    fn request(
        &mut self,
        names: Vec<Name>,
        end: End,
        synced: bool,
        exchanges: &mut Exchanges,
    ) -> Result<(), Stop> {
        let ticket = exchanges.request_of(names);
        enqueue(&mut self.waiting, Request { ticket, end, synced, content: None })
    }

    fn add_content(&mut self, content: Content) {
        if let Some(request) = self.waiting.front_mut() {
            content.add_to(&mut request.content);
        }
    }

    fn count_answer(&mut self, exchanges: &mut Exchanges) {
        if let Some(Request { end: End::Answers(missing), .. }) = self.waiting.front_mut() {
            *missing -= 1;
            if *missing == 0 {
                self.end_reply(exchanges);
            }
        }
    }

    fn end_reply(&mut self, exchanges: &mut Exchanges) {
        if let Some(request) = self.waiting.pop_front() {
            exchanges.reply(request.ticket, request.content);
        }
    }

    fn error(&mut self, mut fields: Fields, exchanges: &mut Exchanges) {
        if self.waiting.is_empty() {
            exchanges.message(Name::work("error"));
            return;
        }
        self.add_content(Content::Error);
        // The server closes the connection after a fatal error. The first field has the severity in
        // the server's language, and the second has it in English.
        let severities = [fields.c_string(), fields.c_string()];
        if severities.iter().any(|field| field.ends_with("FATAL") || field.ends_with("PANIC")) {
            while !self.waiting.is_empty() {
                self.end_reply(exchanges);
            }
            return;
        }
        while self.waiting.front().is_some_and(|request| request.end != End::Ready) {
            self.end_reply(exchanges);
            self.add_content(Content::Error);
        }
        self.skipping = self.waiting.is_empty();
    }
}

/// Consumes a message, which must have one of the `kinds`, and returns its kind and body.
fn message<'a>(input: &'a mut Input, kinds: &[u8]) -> Result<(u8, Fields<'a>), Stop> {
    let [kind, length @ ..] = input.peek::<5>()?;
    let length = u32::from_be_bytes(length) as usize;
    if !kinds.contains(&kind) || !(4..1 << 30).contains(&length) {
        return Err(Stop::Unknown);
    }
    Ok((kind, Fields(&input.frame(1 + length)?[5..])))
}

fn identifier(fields: &mut Fields) -> Vec<u8> {
    fields.c_string().bytes().take(MAX_IDENTIFIER).collect()
}

/// Judges a statement by its tag, such as `SELECT 0`, which ends with the number of rows.
fn content(tag: &str) -> Option<Content> {
    match tag.split_once(' ')? {
        ("SELECT" | "FETCH" | "UPDATE" | "DELETE", "0") => Some(Content::Empty),
        (_, rows) if rows.ends_with(|last: char| last.is_ascii_digit()) => Some(Content::Data),
        _ => None,
    }
}

//! MySQL and MariaDB: the login, queries, prepared statements and their result sets.

use std::collections::{BTreeMap, VecDeque};
use std::mem;

use super::exchanges::{Content, Exchanges, Name, Ticket, Weight};
use super::input::{Fields, Input, Stop, lossy};
use super::protocol::{MAX_IN_FLIGHT, Protocol, enqueue};
use super::sql::{self, Dialect};

// Capabilities.
const COMPRESS: u32 = 1 << 5;
const SSL: u32 = 1 << 11;
const DEPRECATE_EOF: u32 = 1 << 24;
const ZSTD: u32 = 1 << 26;
const QUERY_ATTRIBUTES: u32 = 1 << 27;

// Flags of the server's status.
const MORE_RESULTS: u16 = 0x08;
const CURSOR_EXISTS: u16 = 0x40;

// Commands.
const QUIT: u8 = 0x01;
const INIT_DB: u8 = 0x02;
const QUERY: u8 = 0x03;
const FIELD_LIST: u8 = 0x04;
const STATISTICS: u8 = 0x09;
const PING: u8 = 0x0e;
const CHANGE_USER: u8 = 0x11;
const STMT_PREPARE: u8 = 0x16;
const STMT_EXECUTE: u8 = 0x17;
const STMT_SEND_LONG_DATA: u8 = 0x18;
const STMT_CLOSE: u8 = 0x19;
const STMT_RESET: u8 = 0x1a;
const SET_OPTION: u8 = 0x1b;
const STMT_FETCH: u8 = 0x1c;
const RESET_CONNECTION: u8 = 0x1f;
const STMT_BULK_EXECUTE: u8 = 0xfa;

/// A packet of this length is continued by the next one.
const MAX_PACKET: usize = 0xff_ffff;
/// With this id, a client of MariaDB executes the statement that it prepared last.
const LATEST_STATEMENT: [u8; 4] = [0xff; 4];

/// Tells whether these bytes start the first packet of version 10, whose text begins with a digit.
pub fn is_greeting(start: [u8; 6]) -> bool {
    matches!(start, [_, 0, 0, 0, 10, b'0'..=b'9'])
}

/// The packet that comes next in a reply.
enum Next {
    /// The verdict on a login, or a further challenge.
    Login,
    /// `OK`, an error or the number of columns.
    Result,
    /// One of this many definitions of columns.
    Columns(u64),
    /// The `EOF` between columns and rows.
    EndOfColumns,
    Row,
    /// The id of the statement with this name.
    Prepared(Name),
    /// One of this many packets that end the reply, whatever they hold.
    Last(u32),
}

struct Request {
    ticket: Ticket,
    next: Next,
    /// Whether the reply is empty if no row was changed, as for `UPDATE`.
    searches: bool,
    content: Option<Content>,
}

struct Packet<'a> {
    sequence: u8,
    length: usize,
    body: &'a [u8],
}

/// Joins the packets of one direction.
#[derive(Default)]
struct Packets {
    /// The sequence number and the kept bytes of a long packet whose end has not come.
    unfinished: Option<(u8, Vec<u8>)>,
    finished: Vec<u8>,
}

impl Packets {
    fn read(&mut self, input: &mut Input) -> Result<Option<Packet<'_>>, Stop> {
        let [low, middle, high, sequence] = input.peek()?;
        let length = u32::from_le_bytes([low, middle, high, 0]) as usize;
        let body = &input.frame(4 + length)?[4..];
        let total = if self.unfinished.is_some() { MAX_PACKET } else { length };
        let (sequence, body) = self.unfinished.take().unwrap_or_else(|| (sequence, body.to_vec()));
        if length == MAX_PACKET {
            self.unfinished = Some((sequence, body));
            return Ok(None);
        }
        self.finished = body;
        Ok(Some(Packet { sequence, length: total, body: &self.finished }))
    }
}

#[derive(Default)]
pub struct Mysql {
    from_client: Packets,
    from_server: Packets,
    session: Session,
}

impl Protocol for Mysql {
    fn read_client(&mut self, input: &mut Input, exchanges: &mut Exchanges) -> Result<(), Stop> {
        let Some(packet) = self.from_client.read(input)? else { return Ok(()) };
        self.session.client_packet(&packet, exchanges)
    }

    fn read_server(&mut self, input: &mut Input, exchanges: &mut Exchanges) -> Result<(), Stop> {
        let Some(packet) = self.from_server.read(input)? else { return Ok(()) };
        self.session.server_packet(&packet, exchanges)
    }
}

#[derive(Default, PartialEq, Eq)]
enum Phase {
    #[default]
    Greeting,
    /// The client states its capabilities next.
    Capabilities,
    Login,
    Commands,
    /// The client sends a file for `LOAD DATA LOCAL`, up to an empty packet.
    File,
}

#[derive(Default)]
struct Session {
    phase: Phase,
    /// The capabilities of the server, and later those of both ends.
    capabilities: u32,
    statements: BTreeMap<[u8; 4], Name>,
    waiting: VecDeque<Request>,
}

impl Session {
    fn client_packet(&mut self, packet: &Packet, exchanges: &mut Exchanges) -> Result<(), Stop> {
        let mut fields = Fields(packet.body);
        match self.phase {
            Phase::Capabilities => {
                self.capabilities &= u32::from_le_bytes(fields.array()?);
                self.phase = Phase::Login;
                self.request(vec![Name::connect()], Next::Login, exchanges)?;
                if self.capabilities & (SSL | COMPRESS | ZSTD) != 0 {
                    return Err(Stop::Unknown);
                }
                Ok(())
            }
            Phase::Login => self.request(vec![Name::connect()], Next::Login, exchanges),
            Phase::File if packet.length > 0 => Ok(()),
            Phase::File => {
                self.phase = Phase::Commands;
                self.request(vec![Name::work("end LOAD")], Next::Result, exchanges)
            }
            Phase::Commands if packet.sequence == 0 => self.command(fields, exchanges),
            Phase::Greeting | Phase::Commands => Err(Stop::Unknown),
        }
    }

    fn command(&mut self, mut fields: Fields, exchanges: &mut Exchanges) -> Result<(), Stop> {
        let (name, next) = match fields.u8()? {
            QUERY => {
                if self.capabilities & QUERY_ATTRIBUTES != 0 {
                    skip_attributes(&mut fields)?;
                }
                let names = sql::names(&lossy(fields.0), Dialect::Mysql);
                return self.request(names, Next::Result, exchanges);
            }
            STMT_PREPARE => {
                let name = sql::first_name(&lossy(fields.0), Dialect::Mysql);
                self.statements.insert(LATEST_STATEMENT, name.clone());
                (name.prepare(), Next::Prepared(name))
            }
            STMT_EXECUTE | STMT_BULK_EXECUTE => (self.statement(fields.array()?), Next::Result),
            STMT_FETCH => (self.statement(fields.array()?).with_prefix("fetch"), Next::Row),
            STMT_CLOSE => {
                self.statements.remove(&fields.array::<4>()?);
                return Ok(());
            }
            STMT_SEND_LONG_DATA => return Ok(()),
            QUIT => {
                exchanges.message(Name::disconnect());
                return Ok(());
            }
            CHANGE_USER => {
                self.phase = Phase::Login;
                (Name::connect(), Next::Login)
            }
            PING => (Name::new(Weight::Heartbeat, "ping"), Next::Last(1)),
            INIT_DB => (Name::new(Weight::Setup, "USE"), Next::Last(1)),
            SET_OPTION => (Name::new(Weight::Setup, "SET"), Next::Last(1)),
            STMT_RESET | RESET_CONNECTION => (Name::new(Weight::Setup, "reset"), Next::Last(1)),
            STATISTICS => (Name::work("statistics"), Next::Last(1)),
            FIELD_LIST => (Name::new(Weight::Setup, "list fields"), Next::Row),
            _ => return Err(Stop::Unknown),
        };
        self.request(vec![name], next, exchanges)
    }

    fn statement(&self, id: [u8; 4]) -> Name {
        self.statements.get(&id).cloned().unwrap_or_else(|| Name::work("EXECUTE"))
    }

    fn request(
        &mut self,
        names: Vec<Name>,
        next: Next,
        exchanges: &mut Exchanges,
    ) -> Result<(), Stop> {
        let searches = names.iter().any(|name| matches!(name.command(), "UPDATE" | "DELETE"));
        let ticket = exchanges.request_of(names);
        enqueue(&mut self.waiting, Request { ticket, next, searches, content: None })
    }

    fn server_packet(&mut self, packet: &Packet, exchanges: &mut Exchanges) -> Result<(), Stop> {
        let mut fields = Fields(packet.body);
        if self.phase == Phase::Greeting {
            // The version, the id of the connection and the start of the challenge come first.
            fields.c_string();
            fields.bytes(13)?;
            let [a, b, _, _, _, c, d] = fields.array()?;
            self.capabilities = u32::from_le_bytes([a, b, c, d]);
            self.phase = Phase::Capabilities;
            exchanges.message(Name::new(Weight::Setup, "greeting"));
            return Ok(());
        }
        // MariaDB reports progress as an error with the code 65535.
        if packet.body.starts_with(&[0xff; 3]) {
            return Ok(());
        }
        let is_error = packet.body.starts_with(&[0xff]);
        let Some(mut request) = self.waiting.pop_front() else {
            if !is_error {
                return Err(Stop::Unknown);
            }
            exchanges.message(Name::work("error"));
            return Ok(());
        };
        if is_error {
            exchanges.reply(request.ticket, Content::Error);
        } else if let Some(next) = self.advance(&mut request, packet)? {
            self.waiting.push_front(Request { next, ..request });
        } else {
            exchanges.reply(request.ticket, request.content);
        }
        Ok(())
    }

    /// Follows a packet of a reply, and returns what comes next, unless the reply is complete.
    fn advance(&mut self, request: &mut Request, packet: &Packet) -> Result<Option<Next>, Stop> {
        let has_eof = self.capabilities & DEPRECATE_EOF == 0;
        let after_columns = if has_eof { Next::EndOfColumns } else { Next::Row };
        let mut fields = Fields(packet.body);
        Ok(match (mem::replace(&mut request.next, Next::Result), packet.body) {
            (Next::Login, [0, ..]) => {
                self.phase = Phase::Commands;
                None
            }
            // The password was found in the server's cache, and `OK` follows at once.
            (Next::Login, [1, 3]) => Some(Next::Login),
            (Next::Login, _) | (Next::Last(..=1), _) => None,
            (Next::Last(missing), _) => Some(Next::Last(missing - 1)),
            (Next::Result, [0, affected_rows, ..]) => {
                if *affected_rows > 0 {
                    Content::Data.add_to(&mut request.content);
                } else if request.searches {
                    Content::Empty.add_to(&mut request.content);
                }
                next_result(status_of_ok(fields)?)
            }
            (Next::Result, [0xfb, ..]) => {
                self.phase = Phase::File;
                None
            }
            (Next::Result, _) => {
                let columns = integer(&mut fields)?;
                // A further byte of zero says that the client knows the columns already.
                Some(if fields.0 == [0] { after_columns } else { Next::Columns(columns) })
            }
            (Next::Columns(..=1), _) => Some(after_columns),
            (Next::Columns(missing), _) => Some(Next::Columns(missing - 1)),
            (Next::EndOfColumns, _) => {
                (status_of_eof(fields)? & CURSOR_EXISTS == 0).then_some(Next::Row)
            }
            // A row starts with this byte only if its first value fills a whole packet.
            (Next::Row, [0xfe, ..]) if packet.length < MAX_PACKET => {
                let status = if has_eof { status_of_eof(fields)? } else { status_of_ok(fields)? };
                if status & CURSOR_EXISTS == 0 {
                    Content::Empty.add_to(&mut request.content);
                }
                next_result(status)
            }
            (Next::Row, _) => {
                Content::Data.add_to(&mut request.content);
                Some(Next::Row)
            }
            (Next::Prepared(name), _) => {
                if fields.u8()? != 0 || self.statements.len() > MAX_IN_FLIGHT {
                    return Err(Stop::Unknown);
                }
                self.statements.insert(fields.array()?, name);
                // The definitions of the columns and of the parameters follow.
                let mut packets = 0;
                for count in [fields.array()?, fields.array()?].map(u16::from_le_bytes) {
                    packets += u32::from(count) + u32::from(has_eof && count > 0);
                }
                (packets > 0).then_some(Next::Last(packets))
            }
        })
    }
}

fn next_result(status: u16) -> Option<Next> {
    (status & MORE_RESULTS != 0).then_some(Next::Result)
}

fn status_of_ok(mut fields: Fields) -> Result<u16, Stop> {
    // The header, the number of affected rows and the last inserted id come first.
    fields.u8()?;
    integer(&mut fields)?;
    integer(&mut fields)?;
    fields.array().map(u16::from_le_bytes)
}

fn status_of_eof(mut fields: Fields) -> Result<u16, Stop> {
    match fields.array()? {
        [0xfe, _, _, low, high] => Ok(u16::from_le_bytes([low, high])),
        _ => Err(Stop::Unknown),
    }
}

/// Reads an integer whose first byte tells its length.
fn integer(fields: &mut Fields) -> Result<u64, Stop> {
    let length = match fields.u8()? {
        0xfc => 2,
        0xfd => 3,
        0xfe => 8,
        small => return Ok(u64::from(small)),
    };
    let mut bytes = [0; 8];
    bytes[..length].copy_from_slice(fields.bytes(length)?);
    Ok(u64::from_le_bytes(bytes))
}

fn skip_string(fields: &mut Fields) -> Result<(), Stop> {
    let length = integer(fields)?;
    fields.bytes(length as usize).map(drop)
}

/// Skips the named values, such as the id of a trace, that MySQL 8 allows before a query.
fn skip_attributes(fields: &mut Fields) -> Result<(), Stop> {
    let count = integer(fields)? as usize;
    // The number of sets of attributes is always 1.
    integer(fields)?;
    if count == 0 {
        return Ok(());
    }
    let nulls = fields.bytes(count.div_ceil(8))?;
    fields.u8()?;
    let mut types = Vec::new();
    for index in 0..count {
        let [kind, _] = fields.array()?;
        skip_string(fields)?;
        if nulls[index / 8] & (1 << (index % 8)) == 0 {
            types.push(kind);
        }
    }
    for kind in types {
        // Numbers have a fixed size, and all other values start with their length.
        let size = match kind {
            1 => 1,
            2 | 13 => 2,
            3 | 4 | 9 => 4,
            5 | 8 => 8,
            _ => integer(fields)? as usize,
        };
        fields.bytes(size)?;
    }
    Ok(())
}

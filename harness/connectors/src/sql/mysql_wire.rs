//! The text protocol of MySQL and MariaDB.

use super::{Table, blames_statement, left_open};
use crate::connector::SendError;
use crate::limits::{MESSAGE, RecordTally};
use crate::session::Connection;
use crate::{login, net, rows};
use std::io::{self, Read, Write};

/// A packet of this length is continued by the next one.
const PACKET_MAX: usize = 0xff_ffff;

// The first byte of a packet from the server.
pub const OK: u8 = 0x00;
const NULL: u8 = 0xfb;
pub const END_OR_SWITCH: u8 = 0xfe;
const ERROR: u8 = 0xff;

// The first byte of a command.
const QUIT: u8 = 0x01;
const QUERY: u8 = 0x03;

// The status of the server after a statement.
const IN_TRANSACTION: u16 = 1;
const MORE_RESULTS: u16 = 1 << 3;

/// The errors that blame a statement although their SQLSTATE is the general one: a column without a
/// default, a value of the wrong type, and a failed check.
const BLAMING_CODES: &[u16] = &[1364, 1366, 3819];

/// The errors for a wrong user or password.
const ACCESS_DENIED: &[u16] = &[1045, 1698];

/// Ends a session, so that the server logs no aborted connection.
pub fn log_out(mut connection: Connection) {
    // If the server is gone, there is no session to end.
    let _ = write(&mut connection, 0, &[QUIT]);
}

/// Runs statements, and returns the results of those that are queries.
pub fn execute(connection: &mut Connection, statements: &str) -> Result<Vec<Table>, SendError> {
    write(connection, 0, &[&[QUERY], statements.as_bytes()].concat())?;
    let mut tables = Vec::new();
    loop {
        let first = read(connection)?.body;
        let status = if first.first() == Some(&OK) {
            status_of_ok(&first).ok_or_else(malformed)?
        } else {
            let (table, status) = read_table(connection)?;
            tables.push(table);
            status
        };
        if status & MORE_RESULTS == 0 {
            return if status & IN_TRANSACTION == 0 { Ok(tables) } else { Err(left_open()) };
        }
    }
}

/// Reads the columns and the records of a result, and the status that follows them.
fn read_table(connection: &mut Connection) -> Result<(Table, u16), SendError> {
    let mut table = Table::default();
    loop {
        let definition = read(connection)?.body;
        if status_of_end(&definition).is_some() {
            break;
        }
        table.columns.push(column_name(&definition).ok_or_else(malformed)?);
    }
    let mut tally = RecordTally::default();
    loop {
        let record = read(connection)?.body;
        if let Some(status) = status_of_end(&record) {
            return Ok((table, status));
        }
        let cells = cells(&record).ok_or_else(malformed)?;
        tally.add(&cells)?;
        table.records.push(cells);
    }
}

fn column_name(mut definition: &[u8]) -> Option<String> {
    // The catalog, the schema and two names of the table come first.
    for _ in 0..4 {
        take_text(&mut definition)?;
    }
    take_text(&mut definition)
}

fn cells(mut record: &[u8]) -> Option<Vec<Option<String>>> {
    let mut cells = Vec::new();
    while !record.is_empty() {
        if let Some(rest) = record.strip_prefix(&[NULL]) {
            record = rest;
            cells.push(None);
        } else {
            cells.push(Some(take_text(&mut record)?));
        }
    }
    Some(cells)
}

fn status_of_ok(packet: &[u8]) -> Option<u16> {
    // The number of changed rows and the last generated id come first.
    let mut rest = packet.get(1..)?;
    take_number(&mut rest)?;
    take_number(&mut rest)?;
    Some(u16::from_le_bytes(*rest.first_chunk()?))
}

fn status_of_end(packet: &[u8]) -> Option<u16> {
    match *packet {
        [END_OR_SWITCH, _, _, low, high] => Some(u16::from_le_bytes([low, high])),
        _ => None,
    }
}

fn take_number(rest: &mut &[u8]) -> Option<usize> {
    let width = match *rest.split_off_first()? {
        0xfc => 2,
        0xfd => 3,
        0xfe => 8,
        small => return Some(small.into()),
    };
    let mut bytes = [0; 8];
    bytes[..width].copy_from_slice(rest.split_off(..width)?);
    u64::from_le_bytes(bytes).try_into().ok()
}

fn take_text(rest: &mut &[u8]) -> Option<String> {
    let length = take_number(rest)?;
    rest.split_off(..length).map(rows::text_of)
}

pub struct Packet {
    pub sequence: u8,
    pub body: Vec<u8>,
}

/// Reads the next packet. One that reports an error becomes that error.
pub fn read(connection: &mut Connection) -> Result<Packet, SendError> {
    let mut body = Vec::new();
    loop {
        let mut header = [0; 4];
        connection.read_exact(&mut header)?;
        let [low, middle, high, sequence] = header;
        let length = u32::from_le_bytes([low, middle, high, 0]);
        body.append(&mut net::read_bytes(connection, length.into())?);
        MESSAGE.check(body.len())?;
        if length as usize == PACKET_MAX {
            continue;
        }
        return match &body[..] {
            [ERROR, low, high, rest @ ..] => {
                Err(server_error(u16::from_le_bytes([*low, *high]), rest))
            }
            _ => Ok(Packet { sequence, body }),
        };
    }
}

pub fn write(connection: &mut Connection, mut sequence: u8, mut body: &[u8]) -> io::Result<()> {
    loop {
        let (part, rest) = body.split_at(body.len().min(PACKET_MAX));
        let [low, middle, high, _] = (part.len() as u32).to_le_bytes();
        connection.get_mut().write_all(&[&[low, middle, high, sequence], part].concat())?;
        if part.len() < PACKET_MAX {
            return Ok(());
        }
        sequence = sequence.wrapping_add(1);
        body = rest;
    }
}

fn server_error(code: u16, description: &[u8]) -> SendError {
    // An error that comes in place of the greeting has no SQLSTATE.
    let with_sqlstate = description.strip_prefix(b"#").and_then(|rest| rest.split_at_checked(5));
    let (sqlstate, message) = with_sqlstate.unwrap_or((b"", description));
    let text = format!("{} (error {code})", rows::text_of(message));
    if ACCESS_DENIED.contains(&code) {
        SendError::Rejected(login::refused(text))
    } else if blames_statement(&rows::text_of(sqlstate)) || BLAMING_CODES.contains(&code) {
        SendError::Rejected(text)
    } else {
        SendError::Unknown(text)
    }
}

pub fn malformed() -> SendError {
    net::malformed("MySQL's protocol").into()
}

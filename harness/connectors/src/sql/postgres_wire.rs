//! PostgreSQL's protocol 3.0, as far as simple queries need it.

use super::{Table, blames_statement, left_open};
use crate::connector::SendError;
use crate::limits::RecordTally;
use crate::session::Connection;
use crate::{net, rows};
use bytes::BytesMut;
use fallible_iterator::FallibleIterator;
use postgres_protocol::message::backend::{DataRowBody, ErrorResponseBody, Message};
use postgres_protocol::message::frontend;
use std::io::{self, Read, Write};

/// Runs statements, and returns the results of those that are queries.
pub fn execute(connection: &mut Connection, statements: &str) -> Result<Vec<Table>, SendError> {
    if statements.contains('\0') {
        return Err(SendError::Rejected("PostgreSQL takes no text with a zero byte".to_string()));
    }
    write(connection, |out| frontend::query(statements, out))?;
    let mut tables: Vec<Table> = Vec::new();
    let mut tally = RecordTally::default();
    loop {
        match read(connection)? {
            Message::RowDescription(description) => {
                let names = description.fields().map(|field| Ok(field.name().to_string()));
                let columns = names.collect().map_err(|_| malformed())?;
                tables.push(Table { columns, records: Vec::new() });
            }
            Message::DataRow(record) => {
                let cells = cells(&record).map_err(|_| malformed())?;
                tally.add(&cells)?;
                tables.last_mut().ok_or_else(malformed)?.records.push(cells);
            }
            Message::CopyInResponse(_) => {
                let advice = "COPY FROM STDIN works only in psql: write INSERT statements";
                return Err(SendError::Rejected(advice.to_string()));
            }
            Message::ErrorResponse(fields) => return Err(server_error(&fields, statements)),
            Message::ReadyForQuery(ready) if ready.status() == b'I' => return Ok(tables),
            Message::ReadyForQuery(_) => return Err(left_open()),
            _ => {}
        }
    }
}

/// Sends the message that `encode` writes.
pub fn write(
    connection: &mut Connection,
    encode: impl FnOnce(&mut BytesMut) -> io::Result<()>,
) -> io::Result<()> {
    let mut message = BytesMut::new();
    encode(&mut message)?;
    connection.get_mut().write_all(&message)
}

pub fn read(connection: &mut Connection) -> io::Result<Message> {
    let mut header = [0; 5];
    connection.read_exact(&mut header)?;
    let [_tag, length @ ..] = header;
    let length = u32::from_be_bytes(length).checked_sub(4).ok_or_else(malformed)?;
    let mut message = BytesMut::from(&header[..]);
    message.extend_from_slice(&net::read_bytes(connection, length.into())?);
    Message::parse(&mut message).ok().flatten().ok_or_else(malformed)
}

pub fn malformed() -> io::Error {
    net::malformed("PostgreSQL's protocol")
}

fn cells(record: &DataRowBody) -> io::Result<Vec<Option<String>>> {
    let text = |range| rows::text_of(&record.buffer()[range]);
    record.ranges().map(|range| Ok(range.map(text))).collect()
}

/// The server's message with its detail and hint, and the line if the statements have several.
pub fn server_error(fields: &ErrorResponseBody, statements: &str) -> SendError {
    let mut text = error_field(fields, b'M').unwrap_or_default();
    if let Some(position) = error_field(fields, b'P').and_then(|text| text.parse().ok())
        && statements.trim().contains('\n')
    {
        let line_ends = statements.chars().take(position).filter(|letter| *letter == '\n').count();
        text.push_str(&format!(" on line {}", line_ends + 1));
    }
    for addition in "DH".bytes().filter_map(|tag| error_field(fields, tag)) {
        text.push_str(&format!(". {}", addition.trim_end_matches('.')));
    }
    if error_field(fields, b'C').is_some_and(|sqlstate| blames_statement(&sqlstate)) {
        SendError::Rejected(text)
    } else {
        SendError::Unknown(text)
    }
}

pub fn error_field(error: &ErrorResponseBody, tag: u8) -> Option<String> {
    let field = error.fields().find(|field| Ok(field.type_() == tag)).ok()??;
    Some(rows::text_of(field.value_bytes()))
}

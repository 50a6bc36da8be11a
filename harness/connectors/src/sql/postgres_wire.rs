//! PostgreSQL's protocol 3.0, as far as simple queries need it.

use super::{Table, blames_statement, left_open};
use crate::connector::SendError;
use crate::limits::RecordTally;
use crate::session::Connection;
use crate::{net, rows};
use std::io::{self, Read, Write};

pub const PROTOCOL: &str = "PostgreSQL's protocol";

/// Runs statements, and returns the results of those that are queries.
pub fn execute(connection: &mut Connection, statements: &str) -> Result<Vec<Table>, SendError> {
    if statements.contains('\0') {
        return Err(SendError::Rejected("PostgreSQL takes no text with a zero byte".to_string()));
    }
    write(connection, b"Q", format!("{statements}\0").as_bytes())?;
    let mut tables: Vec<Table> = Vec::new();
    let mut tally = RecordTally::default();
    loop {
        match read(connection)? {
            (b'T', body) => {
                let columns = column_names(&body).ok_or_else(|| net::malformed(PROTOCOL))?;
                tables.push(Table { columns, records: Vec::new() });
            }
            (b'D', body) => match (tables.last_mut(), cells(&body)) {
                (Some(table), Some(cells)) => {
                    tally.add(&cells)?;
                    table.records.push(cells);
                }
                _ => return Err(net::malformed(PROTOCOL).into()),
            },
            (b'G', _) => {
                let advice = "COPY FROM STDIN works only in psql: write INSERT statements";
                return Err(SendError::Rejected(advice.to_string()));
            }
            (b'E', fields) => return Err(server_error(&fields, statements)),
            (b'Z', status) if status == b"I" => return Ok(tables),
            (b'Z', _) => return Err(left_open()),
            _ => {}
        }
    }
}

pub fn write(connection: &mut Connection, tag: &[u8], body: &[u8]) -> io::Result<()> {
    let length = u32::try_from(body.len() + 4).map_err(io::Error::other)?;
    connection.get_mut().write_all(&[tag, &length.to_be_bytes(), body].concat())
}

/// The tag and the body of the next message.
pub fn read(connection: &mut Connection) -> io::Result<(u8, Vec<u8>)> {
    let mut header = [0; 5];
    connection.read_exact(&mut header)?;
    let [tag, length @ ..] = header;
    let length = u32::from_be_bytes(length).checked_sub(4);
    let length = length.ok_or_else(|| net::malformed(PROTOCOL))?;
    Ok((tag, net::read_bytes(connection, length.into())?))
}

fn column_names(description: &[u8]) -> Option<Vec<String>> {
    /// The bytes after each name, which describe the origin and the type of the column.
    const DETAILS: usize = 18;
    let (count, mut rest) = description.split_first_chunk()?;
    let mut names = Vec::new();
    for _ in 0..u16::from_be_bytes(*count) {
        let end = rest.iter().position(|byte| *byte == 0)?;
        names.push(rows::text_of(&rest[..end]));
        rest = rest.get(end + 1 + DETAILS..)?;
    }
    Some(names)
}

fn cells(record: &[u8]) -> Option<Vec<Option<String>>> {
    let (count, mut rest) = record.split_first_chunk()?;
    let mut cells = Vec::new();
    for _ in 0..u16::from_be_bytes(*count) {
        let (length, after_length) = rest.split_first_chunk()?;
        rest = after_length;
        // NULL has the length -1.
        match usize::try_from(i32::from_be_bytes(*length)) {
            Ok(length) => cells.push(Some(rows::text_of(rest.split_off(..length)?))),
            Err(_) => cells.push(None),
        }
    }
    Some(cells)
}

/// The server's message with its detail and hint, and the line if the statements have several.
pub fn server_error(fields: &[u8], statements: &str) -> SendError {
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

pub fn error_field(fields: &[u8], tag: u8) -> Option<String> {
    let mut fields = fields.split(|byte| *byte == 0);
    fields.find_map(|field| field.strip_prefix(&[tag])).map(rows::text_of)
}

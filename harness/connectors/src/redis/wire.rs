//! The protocol of Redis and Valkey, RESP2.

use crate::connector::SendError;
use crate::limits::HEAD;
use crate::session::Connection;
use crate::{login, net, rows};
use aftermath_core::servers::Server;
use std::io::{self, ErrorKind, Write};

/// The deepest nesting of arrays in a reply, which bounds the recursion.
const DEPTH_MAX: u32 = 32;

const PROTOCOL: &str = "the protocol of Redis";

/// The errors with which a server turns a command away for now, without having run it.
const TEMPORARY_ERRORS: &[&str] = &[
    "BUSY",
    "CLUSTERDOWN",
    "LOADING",
    "MASTERDOWN",
    "MISCONF",
    "NOREPLICAS",
    "OOM",
    "READONLY",
    "TRYAGAIN",
];

/// How the errors for a wrong, a missing and a needless password start.
const LOGIN_ERRORS: &[&str] = &["WRONGPASS ", "NOAUTH ", "ERR AUTH "];

/// A command's name and its arguments.
pub type Command = Vec<Vec<u8>>;

pub enum Reply {
    Nil,
    Integer(i64),
    Text(Vec<u8>),
    Array(Vec<Reply>),
    Error(String),
}

impl Reply {
    /// The items of an array. Any other reply has none.
    pub fn items(&self) -> &[Reply] {
        match self {
            Reply::Array(items) => items,
            _ => &[],
        }
    }

    /// The bytes of a text. Any other reply has none.
    pub fn bytes(&self) -> &[u8] {
        match self {
            Reply::Text(bytes) => bytes,
            _ => &[],
        }
    }

    pub fn text(&self) -> String {
        rows::text_of(self.bytes())
    }

    /// The reply as a count, if it is one. Nil counts as 0.
    pub fn count(&self) -> Option<u64> {
        match self {
            Reply::Nil => Some(0),
            Reply::Integer(number) => (*number).try_into().ok(),
            _ => self.text().parse().ok(),
        }
    }

    /// The value after a name, in an array of names and values.
    pub fn field(&self, name: &str) -> &Reply {
        let (pairs, _) = self.items().as_chunks();
        let pair = pairs.iter().find(|[key, _]| key.bytes() == name.as_bytes());
        pair.map_or(&Reply::Nil, |[_, value]| value)
    }
}

pub fn command(words: &[&[u8]]) -> Command {
    words.iter().map(|word| word.to_vec()).collect()
}

/// The number of the database in which inputs and outputs are.
pub fn database_of(server: &Server) -> &str {
    if server.database.is_empty() { "0" } else { &server.database }
}

/// Starts a session on a new connection.
pub fn log_in(connection: &mut Connection, server: &Server) -> Result<(), SendError> {
    if !server.password.is_empty() {
        let mut words = command(&[b"AUTH", server.user.as_bytes(), server.password.as_bytes()]);
        words.retain(|word| !word.is_empty());
        call(connection, words)?;
    }
    if database_of(server) != "0" {
        call(connection, command(&[b"SELECT", server.database.as_bytes()]))?;
    }
    Ok(())
}

/// Runs one command.
pub fn call(connection: &mut Connection, command: Command) -> Result<Reply, SendError> {
    write(connection, &[command])?;
    checked(read(connection)?)
}

/// Runs commands in one round trip.
pub fn call_all(
    connection: &mut Connection,
    commands: &[Command],
) -> Result<Vec<Reply>, SendError> {
    write(connection, commands)?;
    commands.iter().map(|_| checked(read(connection)?)).collect()
}

/// Turns a reply that is an error, or the reply of EXEC that has one, into that error.
fn checked(reply: Reply) -> Result<Reply, SendError> {
    for part in std::iter::once(&reply).chain(reply.items()) {
        if let Reply::Error(text) = part {
            let code = text.split(' ').next().unwrap_or_default();
            if TEMPORARY_ERRORS.contains(&code) {
                return Err(SendError::NotDelivered(text.clone()));
            }
            if LOGIN_ERRORS.iter().any(|start| text.starts_with(start)) {
                return Err(SendError::Rejected(login::refused(text)));
            }
            return Err(SendError::Rejected(text.clone()));
        }
    }
    Ok(reply)
}

fn write(connection: &mut Connection, commands: &[Command]) -> io::Result<()> {
    let mut bytes = Vec::new();
    for command in commands {
        write!(bytes, "*{}\r\n", command.len())?;
        for word in command {
            write!(bytes, "${}\r\n", word.len())?;
            bytes.extend_from_slice(word);
            bytes.extend_from_slice(b"\r\n");
        }
    }
    connection.get_mut().write_all(&bytes)
}

fn read(connection: &mut Connection) -> io::Result<Reply> {
    read_nested(connection, DEPTH_MAX)
}

fn read_nested(connection: &mut Connection, depth_left: u32) -> io::Result<Reply> {
    let line = HEAD.read_line(connection)?;
    let line = line.strip_suffix(b"\r\n").ok_or(ErrorKind::UnexpectedEof)?;
    match line {
        [b'+', text @ ..] => Ok(Reply::Text(text.to_vec())),
        [b'-', text @ ..] => Ok(Reply::Error(rows::text_of(text))),
        [b':', digits @ ..] => Ok(Reply::Integer(number(digits)?)),
        b"$-1" | b"*-1" => Ok(Reply::Nil),
        [b'$', digits @ ..] => {
            let length: u32 = number(digits)?;
            let mut bytes = net::read_bytes(connection, u64::from(length) + 2)?;
            bytes.truncate(length as usize);
            Ok(Reply::Text(bytes))
        }
        [b'*', digits @ ..] if depth_left > 0 => {
            let items =
                (0..number::<u32>(digits)?).map(|_| read_nested(connection, depth_left - 1));
            Ok(Reply::Array(items.collect::<io::Result<_>>()?))
        }
        _ => Err(net::malformed(PROTOCOL)),
    }
}

fn number<T: std::str::FromStr>(digits: &[u8]) -> io::Result<T> {
    String::from_utf8_lossy(digits).parse().map_err(|_| net::malformed(PROTOCOL))
}

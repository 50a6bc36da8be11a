//! The pair's protocol: one JSON value a line over TCP, and one response to each request.

use serde::{Deserialize, Serialize};
use std::io::{self, BufRead, BufReader, ErrorKind, Write};
use std::net::{TcpStream, ToSocketAddrs};
use std::time::Duration;

pub const PORT: u16 = 7000;

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Request {
    Add(i64),
    Has(i64),
    List,
    Status,
    /// From the primary: its log, from the index `from` to its end.
    Replicate {
        epoch: u64,
        from: usize,
        values: Vec<i64>,
    },
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Response {
    /// The result of a client's request.
    Ok(serde_json::Value),
    /// The request had no effect.
    NotPrimary,
    /// The backup did not confirm in time. A value may still be added.
    NotReplicated,
    /// The response to `Status` and `Replicate`.
    Status(Status),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Status {
    pub is_primary: bool,
    pub epoch: u64,
    /// The number of values in the log.
    pub length: usize,
}

pub struct Connection(BufReader<TcpStream>);

impl Connection {
    /// Connects to a node. The timeout also applies to each later read and write.
    pub fn open(node: &str, timeout: Duration) -> io::Result<Connection> {
        let address = (node, PORT).to_socket_addrs()?.next().ok_or(ErrorKind::NotFound)?;
        let stream = TcpStream::connect_timeout(&address, timeout)?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(timeout))?;
        stream.set_write_timeout(Some(timeout))?;
        Ok(Connection(BufReader::new(stream)))
    }

    /// Drop the connection after an error: its response may still arrive.
    pub fn ask(&mut self, request: &Request) -> io::Result<Response> {
        send(self.0.get_mut(), request)?;
        let mut line = String::new();
        match self.0.read_line(&mut line) {
            Ok(0) => Err(ErrorKind::UnexpectedEof.into()),
            Ok(_) => Ok(serde_json::from_str(&line)?),
            Err(error) if error.kind() == ErrorKind::WouldBlock => Err(ErrorKind::TimedOut.into()),
            Err(error) => Err(error),
        }
    }

    pub fn ask_status(&mut self, request: &Request) -> io::Result<Status> {
        match self.ask(request)? {
            Response::Status(status) => Ok(status),
            other => Err(io::Error::other(format!("expected a status, got {other:?}"))),
        }
    }
}

/// Writes a message as one line, with one system call.
pub fn send(to: &mut impl Write, message: &impl Serialize) -> io::Result<()> {
    let mut line = serde_json::to_vec(message)?;
    line.push(b'\n');
    to.write_all(&line)
}

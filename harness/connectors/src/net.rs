//! TCP connections whose every wait has a timeout.

use crate::limits::MESSAGE;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::net::sockopt;
use std::cell::RefCell;
use std::collections::btree_map::{BTreeMap, Entry};
use std::io::{self, BufReader, ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream, ToSocketAddrs};
use std::time::Duration;

/// The time between the probes of a silent connection. Linux allows none that is shorter.
const PROBE_PERIOD: Duration = Duration::from_secs(1);

/// The most unanswered probes that Linux allows, so that a connection outlasts a partition.
const PROBES_MAX: u32 = 127;

/// A connection with or without TLS.
pub trait Stream: Read + Write {}

impl<T: Read + Write> Stream for T {}

/// Connects to a port of a host. The timeout also applies to each later read and write.
pub fn connect(host: &str, port: u16, timeout: Duration) -> io::Result<TcpStream> {
    open(host, port, timeout).map_err(|error| {
        io::Error::new(error.kind(), format!("cannot connect to {host}:{port}: {error}"))
    })
}

fn open(host: &str, port: u16, timeout: Duration) -> io::Result<TcpStream> {
    let mut last_error = io::Error::new(ErrorKind::NotFound, "the name has no address");
    for address in addresses_of(host, port)? {
        match TcpStream::connect_timeout(&address, timeout) {
            Ok(stream) => {
                stream.set_read_timeout(Some(timeout))?;
                stream.set_write_timeout(Some(timeout))?;
                stream.set_nodelay(true)?;
                keep_alive(&stream)?;
                return Ok(stream);
            }
            Err(error) => last_error = error,
        }
    }
    Err(last_error)
}

/// Looks a name up once. The hosts of a run keep their addresses, and a look-up takes more system
/// calls than the request that follows it.
fn addresses_of(host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
    thread_local! {
        static KNOWN: RefCell<BTreeMap<(String, u16), Vec<SocketAddr>>> = RefCell::default();
    }
    KNOWN.with_borrow_mut(|known| match known.entry((host.to_string(), port)) {
        Entry::Occupied(entry) => Ok(entry.get().clone()),
        Entry::Vacant(entry) => Ok(entry.insert((host, port).to_socket_addrs()?.collect()).clone()),
    })
}

/// A machine that loses power resets no connection. Without probes, a request in flight would wait for
/// its whole timeout, and that wait would be measured as downtime of the application.
fn keep_alive(stream: &TcpStream) -> rustix::io::Result<()> {
    sockopt::set_tcp_keepidle(stream, PROBE_PERIOD)?;
    sockopt::set_tcp_keepintvl(stream, PROBE_PERIOD)?;
    sockopt::set_tcp_keepcnt(stream, PROBES_MAX)?;
    sockopt::set_socket_keepalive(stream, true)
}

/// Rewords the errors of a socket that say little, such as "Resource temporarily unavailable" for a
/// timeout.
pub fn explained(error: io::Error) -> io::Error {
    match error.kind() {
        ErrorKind::WouldBlock => io::Error::new(ErrorKind::TimedOut, "no reply came in time"),
        ErrorKind::UnexpectedEof => {
            io::Error::new(ErrorKind::UnexpectedEof, "the connection was closed before the reply")
        }
        _ => error,
    }
}

/// Whether an idle connection has been closed, or has data that nobody asked for.
///
/// A request on such a connection would have an unknown outcome, although no server has seen it.
pub fn is_stale(connection: &BufReader<TcpStream>) -> bool {
    let mut sockets = [PollFd::new(connection.get_ref(), PollFlags::IN)];
    !connection.buffer().is_empty() || poll(&mut sockets, Some(&Timespec::default())) != Ok(0)
}

/// Reads a number of bytes that the other side has announced. Memory is taken only as they arrive.
pub fn read_bytes(reader: &mut impl Read, length: u64) -> io::Result<Vec<u8>> {
    MESSAGE.check(usize::try_from(length).unwrap_or(usize::MAX))?;
    let mut bytes = Vec::new();
    reader.take(length).read_to_end(&mut bytes)?;
    if (bytes.len() as u64) < length {
        return Err(ErrorKind::UnexpectedEof.into());
    }
    Ok(bytes)
}

/// The error for data that does not follow a protocol.
pub fn malformed(protocol: &str) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, format!("the other side does not speak {protocol}"))
}

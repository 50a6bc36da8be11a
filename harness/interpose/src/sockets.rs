//! The interface to simulated sockets, pipes, eventfds, timers and epoll instances.
//!
//! The system calls on them are decoded into calls of [`Sockets`]. Flags, option names and event
//! masks keep Linux's numbers. An error is an OS error, or has a kind that stands for one.

use std::io::{IoSlice, IoSliceMut, Result};
use std::net::{IpAddr, SocketAddr};
use std::ops::Range;
use std::sync::OnceLock;
use std::time::Duration;

/// A file descriptor.
pub type Fd = i32;

/// The descriptors that [`Sockets`] may return. The kernel knows none this high.
pub const DESCRIPTORS: Range<Fd> = 1 << 20..1 << 24;

/// The advice for a call that is not simulated. The caller may be a library that the user cannot change.
pub const LEAVE_OUT: &str = "It is not simulated. Leave it out in tests. If a library makes the \
    call, turn off the setting that asks for it, or test the program as a real process: see \
    docs/clusters.md";

/// The advice for a service that needs a server outside the simulation.
pub const REAL_SERVERS: &str = "A simulated run cannot use a real server, such as a database in a \
    container. Add a mock of it as a host, or test the service as an application on real servers: \
    run `aftermath init app`, and see docs/applications.md and the example \
    scenarios/applications/rust-postgres";

pub(crate) static INSTALLED: OnceLock<&'static dyn Sockets> = OnceLock::new();

/// Sets the implementation for this program. Only the first call has an effect.
pub fn install(sockets: &'static dyn Sockets) {
    INSTALLED.get_or_init(|| sockets);
}

/// The number of an error.
#[cfg(all(target_os = "linux", target_env = "gnu"))]
pub fn errno(error: &std::io::Error) -> i32 {
    use std::io::ErrorKind;
    error.raw_os_error().unwrap_or(match error.kind() {
        ErrorKind::WouldBlock => libc::EAGAIN,
        ErrorKind::AddrInUse => libc::EADDRINUSE,
        ErrorKind::AddrNotAvailable => libc::EADDRNOTAVAIL,
        ErrorKind::BrokenPipe => libc::EPIPE,
        ErrorKind::ConnectionAborted => libc::ECONNABORTED,
        ErrorKind::ConnectionRefused => libc::ECONNREFUSED,
        ErrorKind::ConnectionReset => libc::ECONNRESET,
        ErrorKind::InvalidInput => libc::EINVAL,
        ErrorKind::NotConnected => libc::ENOTCONN,
        ErrorKind::TimedOut => libc::ETIMEDOUT,
        ErrorKind::Unsupported => libc::EOPNOTSUPP,
        _ => libc::EIO,
    })
}

/// The pid, user and group of the calling process.
#[cfg(all(target_os = "linux", target_env = "gnu"))]
pub fn credentials() -> [u32; 3] {
    // SAFETY: these calls have no preconditions.
    unsafe { [std::process::id(), libc::geteuid(), libc::getegid()] }
}

/// An `itimerspec`.
#[derive(Clone, Copy, Debug)]
pub struct Setting {
    /// The first expiry; zero if the timer is disarmed.
    pub value: Duration,
    /// The period; zero if the timer expires once.
    pub interval: Duration,
}

/// A timer that sends a signal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Alarm {
    /// One of `setitimer`.
    Interval(i32),
    /// One of `timer_create`.
    Posix(i32),
}

/// A `sockaddr`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Address {
    /// `AF_UNSPEC`, or a family that is not simulated.
    None,
    /// `AF_INET` or `AF_INET6`.
    Ip(SocketAddr),
    /// `AF_UNIX`: a path, or a zero and an abstract name. Empty if the socket has no name.
    Unix(Vec<u8>),
}

/// The bytes of a `sockaddr_in`, `sockaddr_in6` or `sockaddr_un`.
#[cfg(all(target_os = "linux", target_env = "gnu"))]
pub fn encode(address: &Address) -> Vec<u8> {
    let family = |family: i32| (family as u16).to_ne_bytes();
    match address {
        Address::None => Vec::new(),
        Address::Unix(name) => {
            let end: &[u8] = if matches!(name[..], [1..=255, ..]) { &[0] } else { &[] };
            [&family(libc::AF_UNIX), &name[..], end].concat()
        }
        Address::Ip(SocketAddr::V4(address)) => {
            let port = address.port().to_be_bytes();
            let ip = address.ip().octets();
            [&family(libc::AF_INET)[..], &port, &ip, &[0; 8]].concat()
        }
        Address::Ip(SocketAddr::V6(address)) => {
            let port = address.port().to_be_bytes();
            let ip = address.ip().octets();
            [&family(libc::AF_INET6)[..], &port, &[0; 4], &ip, &[0; 4]].concat()
        }
    }
}

/// `None` if the bytes are too few for their family.
#[cfg(all(target_os = "linux", target_env = "gnu"))]
pub fn decode(bytes: &[u8]) -> Option<Address> {
    let (family, rest) = bytes.split_first_chunk()?;
    let port = rest.first_chunk().copied().map(u16::from_be_bytes);
    Some(match i32::from(u16::from_ne_bytes(*family)) {
        libc::AF_INET => Address::Ip((*rest.get(2..)?.first_chunk::<4>()?, port?).into()),
        libc::AF_INET6 => {
            let ip = *rest.get(6..)?.first_chunk::<16>()?;
            Address::Ip((ip, port?).into())
        }
        libc::AF_UNIX if rest.starts_with(&[0]) => Address::Unix(rest.into()),
        libc::AF_UNIX => Address::Unix(rest.split(|byte| *byte == 0).next()?.into()),
        _ => Address::None,
    })
}

/// The result of [`Sockets::receive`].
#[derive(Debug, Default)]
pub struct Received {
    /// The bytes that were copied.
    pub count: usize,
    /// The bytes of a datagram that did not fit.
    pub truncated: usize,
    /// The sender of a datagram.
    pub from: Option<Address>,
    /// The control messages that the socket has asked for.
    pub controls: Vec<Control>,
}

/// A control message of `sendmsg` or `recvmsg`.
#[derive(Debug)]
pub struct Control {
    /// `cmsg_level`.
    pub level: i32,
    /// `cmsg_type`.
    pub kind: i32,
    /// The bytes after the header, without padding.
    pub data: Vec<u8>,
}

/// An `epoll_event`.
#[derive(Clone, Copy, Debug, Default)]
pub struct Event {
    /// `EPOLLIN` and its relatives.
    pub mask: u32,
    /// The caller's token.
    pub data: u64,
}

/// The properties of an open descriptor.
#[derive(Clone, Copy, Debug)]
pub struct Status {
    /// The result of `F_GETFL`.
    pub flags: i32,
    /// The `st_mode` of `fstat`.
    pub mode: u32,
    /// The result of `FIONREAD`.
    pub unread: usize,
}

/// A pipe or a `SOCK_SEQPACKET` pair that nobody has waited for yet.
#[derive(Debug, Default)]
pub struct Inheritable {
    /// The descriptors of each end. A pipe's first end reads.
    pub ends: [Vec<Fd>; 2],
    /// The bytes in it, if it is a pipe.
    pub piped: Option<Vec<u8>>,
}

/// The system calls of a simulated host. A method does what the call of the same name does.
pub trait Sockets: Sync {
    /// The host whose code this thread runs, if any. Only a host can create descriptors.
    fn host_name(&self) -> Option<String>;
    /// The addresses of a host name; none if it is unknown.
    fn resolve(&self, name: &str) -> Vec<IpAddr>;
    /// Whether the calling process has started threads.
    fn has_threads(&self) -> bool;
    /// What the calling process may have opened for a child.
    fn inheritable(&self) -> Vec<Inheritable>;

    fn socket(&self, domain: i32, kind: i32, protocol: i32) -> Result<Fd>;
    fn socket_pair(&self, domain: i32, kind: i32) -> Result<[Fd; 2]>;
    fn pipe(&self, flags: i32) -> Result<[Fd; 2]>;
    fn event_fd(&self, value: u32, flags: i32) -> Result<Fd>;
    fn epoll_create(&self) -> Result<Fd>;
    /// Opens a descriptor that fails the run when it is used.
    fn unsupported(&self, refusal: crate::Refusal) -> Fd;

    /// `timerfd_create`.
    fn timer_create(&self, clock: i32, flags: i32) -> Result<Fd>;
    /// `timerfd_settime`, while `CLOCK_MONOTONIC` shows `uptime`. Returns the old setting.
    fn timer_set(&self, fd: Fd, flags: i32, new: Setting, uptime: Duration) -> Result<Setting>;
    /// `timerfd_gettime`.
    fn timer_get(&self, fd: Fd) -> Result<Setting>;
    /// Arms an alarm, or disarms it with zero. Returns the time that it had left.
    fn set_alarm(&self, alarm: Alarm, time: Duration) -> Result<Duration>;

    fn duplicate(&self, fd: Fd) -> Result<Fd>;
    fn close(&self, fd: Fd) -> Result<()>;
    fn status(&self, fd: Fd) -> Result<Status>;
    fn set_nonblocking(&self, fd: Fd, on: bool) -> Result<()>;

    fn bind(&self, fd: Fd, address: Address) -> Result<()>;
    fn listen(&self, fd: Fd, backlog: i32) -> Result<()>;
    fn accept(&self, fd: Fd, flags: i32) -> Result<(Fd, Address)>;
    fn connect(&self, fd: Fd, address: Address) -> Result<()>;
    fn shutdown(&self, fd: Fd, how: i32) -> Result<()>;
    fn local_address(&self, fd: Fd) -> Result<Address>;
    fn peer_address(&self, fd: Fd) -> Result<Address>;
    fn option(&self, fd: Fd, level: i32, name: i32) -> Result<Vec<u8>>;
    fn set_option(&self, fd: Fd, level: i32, name: i32, value: &[u8]) -> Result<()>;

    /// `write`, `send` and their relatives.
    fn send(&self, fd: Fd, parts: &mut [IoSlice], to: Option<Address>, flags: i32)
    -> Result<usize>;
    /// `sendmsg` with at least one control message.
    fn send_with_controls(
        &self,
        fd: Fd,
        parts: &[IoSlice],
        to: Option<Address>,
        controls: &[Control],
    ) -> Result<usize>;
    /// `read`, `recv` and their relatives.
    fn receive(&self, fd: Fd, parts: &mut [IoSliceMut], flags: i32) -> Result<Received>;

    fn epoll_control(&self, epoll: Fd, operation: i32, fd: Fd, event: Event) -> Result<()>;
    /// Reports up to `most` events, and returns their number.
    fn epoll_wait(
        &self,
        epoll: Fd,
        most: usize,
        timeout: Option<Duration>,
        report: &mut dyn FnMut(Event),
    ) -> Result<usize>;
    /// Takes descriptors with the events of interest, and returns the events of each.
    fn poll(&self, fds: &[(Fd, u32)], timeout: Option<Duration>) -> Result<Vec<u32>>;
}

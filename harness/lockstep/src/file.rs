//! What a descriptor stands for. A simulated object has a real one of its kind in the process, which
//! is never used. So the kernel still numbers descriptors, and closes them on `exec`.

use crate::procfs::Volatile;
use crate::socket::Socket;
use crate::stream::Stream;
use crate::watchers::Watchers;
use aftermath_service::network::{Epoll, Watched};
use libc::{EPOLLIN, EPOLLOUT, EPOLLRDNORM, EPOLLWRNORM, MSG_DONTWAIT, O_NONBLOCK};
use rustix::net::sockopt::{Timeout, socket_timeout};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::task::Waker;

pub const READABLE: u32 = EPOLLIN as u32;
pub const WRITABLE: u32 = EPOLLOUT as u32;

/// A device and an inode number.
pub type Inode = (u64, u64);

/// An open file description.
pub struct File {
    pub kind: Kind,
    /// Only for simulated objects.
    pub is_nonblocking: AtomicBool,
}

/// A simulated socket that has been sent through a Unix socket, and not yet used by the receiver.
pub struct PassedSocket {
    /// The inode of its real socket, by which it is recognised when it arrives.
    pub inode: Inode,
    pub file: Arc<File>,
    /// The host of the sender.
    pub host: Option<usize>,
}

pub enum Kind {
    /// A regular file or a folder.
    Disk(Inode),
    /// Anything else that never blocks, such as /dev/null.
    Plain,
    Random,
    Volatile(Volatile),
    Stream(Stream),
    Socket(Socket),
    Epoll(Epoll, Arc<Watchers>),
    /// A timerfd, with the number of its timer and the expiries that have not been read.
    Timer(u64, Arc<Level>),
    /// A signalfd, with the signals that it takes and those of them that are pending.
    Signals(AtomicU64, Level),
}

/// A number that makes its descriptor readable unless it is 0.
#[derive(Default)]
pub struct Level(AtomicU64, Watchers);

impl Level {
    pub fn get(&self) -> u64 {
        self.0.load(Relaxed)
    }

    pub fn set(&self, value: u64) {
        if self.0.swap(value, Relaxed) != value && value != 0 {
            self.1.wake_all();
        }
    }

    fn events(&self, waker: Option<&Waker>) -> u32 {
        self.1.add(waker);
        if self.get() == 0 { 0 } else { READABLE }
    }
}

impl File {
    /// `flags` may have `O_NONBLOCK`, which equals `SOCK_NONBLOCK` and its relatives.
    pub fn new(kind: Kind, flags: i32) -> Arc<File> {
        Arc::new(File { kind, is_nonblocking: (flags & O_NONBLOCK != 0).into() })
    }

    pub fn can_block(&self) -> bool {
        !matches!(self.kind, Kind::Disk(_) | Kind::Plain | Kind::Random | Kind::Volatile(_))
    }

    /// Whether a call with these `MSG_` flags waits.
    pub fn blocks(&self, flags: i32) -> bool {
        match &self.kind {
            _ if flags & MSG_DONTWAIT != 0 => false,
            Kind::Stream(stream) => stream.blocks(),
            _ => !self.is_nonblocking.load(Relaxed),
        }
    }

    /// How long a call waits at most, ns.
    pub fn timeout(&self, direction: Timeout) -> Option<i64> {
        let timeout = match &self.kind {
            Kind::Socket(socket) if direction == Timeout::Recv => {
                socket.ip.timeout(libc::SO_RCVTIMEO)
            }
            Kind::Socket(socket) => socket.ip.timeout(libc::SO_SNDTIMEO),
            Kind::Stream(stream) => socket_timeout(&stream.fd, direction).ok()?,
            _ => None,
        };
        timeout?.as_nanos().try_into().ok()
    }
}

impl Watched for File {
    fn events(&self, waker: Option<&Waker>) -> u32 {
        let events = match &self.kind {
            Kind::Disk(_) | Kind::Plain | Kind::Random | Kind::Volatile(_) => READABLE | WRITABLE,
            Kind::Stream(stream) => stream.events(waker),
            Kind::Socket(socket) => socket.events(waker),
            Kind::Timer(_, level) => level.events(waker),
            Kind::Signals(_, level) => level.events(waker),
            Kind::Epoll(epoll, watchers) => {
                watchers.add(waker);
                if epoll.has_events() { READABLE } else { 0 }
            }
        };
        let alias = |event, alias| if events & event == 0 { 0 } else { alias as u32 };
        events | alias(READABLE, EPOLLRDNORM) | alias(WRITABLE, EPOLLWRNORM)
    }
}

//! The descriptor table of a run, and the open objects that its entries share.

use super::epoll::{Epoll, Watched};
use super::ip::IpSocket;
use super::options::Options;
use super::pipe::{Counter, End};
use super::{CLOSED, WRITABLE, error, lock, unix_socket, when};
use aftermath_interpose::sockets::{Address, DESCRIPTORS, Fd, Received, Status};
use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::io::{IoSlice, IoSliceMut, Result};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::Waker;

static TABLE: Mutex<Table> = Mutex::new(Table { entries: Vec::new(), free: BinaryHeap::new() });

struct Table {
    entries: Vec<Option<Arc<Open>>>,
    /// The indices of the empty entries.
    free: BinaryHeap<Reverse<usize>>,
}

/// An open file description. It is closed with its last descriptor.
pub(super) struct Open {
    pub object: Object,
    nonblocking: AtomicBool,
}

pub(super) enum Object {
    Ip(IpSocket),
    /// A Unix socket before `bind` or `connect`, which tell its path.
    Unix,
    End(End),
    Counter(Counter),
    Epoll(Epoll),
}

/// `flags` may have `O_NONBLOCK`, which equals `SOCK_NONBLOCK` and `EFD_NONBLOCK`.
pub(super) fn open(object: Object, flags: i32) -> Fd {
    insert(Arc::new(Open { object, nonblocking: AtomicBool::new(flags & libc::O_NONBLOCK != 0) }))
}

pub(super) fn insert(open: Arc<Open>) -> Fd {
    let Table { entries, free } = &mut *lock(&TABLE);
    let index = free.pop().map_or(entries.len(), |Reverse(index)| index);
    if index == entries.len() {
        entries.push(None);
    }
    entries[index] = Some(open);
    DESCRIPTORS.start + index as Fd
}

pub(super) fn get(fd: Fd) -> Result<Arc<Open>> {
    let open = lock(&TABLE).entries.get(index(fd)).cloned().flatten();
    open.map_or_else(|| error(libc::EBADF), Ok)
}

pub(super) fn remove(fd: Fd) -> Result<Arc<Open>> {
    let Table { entries, free } = &mut *lock(&TABLE);
    let Some(open) = entries.get_mut(index(fd)).and_then(Option::take) else {
        return error(libc::EBADF);
    };
    free.push(Reverse(index(fd)));
    Ok(open)
}

fn index(fd: Fd) -> usize {
    fd.wrapping_sub(DESCRIPTORS.start) as usize
}

impl Open {
    pub fn set_nonblocking(&self, on: bool) {
        self.nonblocking.store(on, Relaxed);
    }

    /// Whether a call with these `MSG_` flags waits.
    pub fn blocks(&self, flags: i32) -> bool {
        !self.nonblocking.load(Relaxed) && flags & libc::MSG_DONTWAIT == 0
    }

    pub fn status(&self) -> Status {
        let (access, kind, unread) = match &self.object {
            Object::Ip(socket) => (libc::O_RDWR, libc::S_IFSOCK, socket.unread()),
            Object::Unix => (libc::O_RDWR, libc::S_IFSOCK, 0),
            Object::End(end) if end.is_socket() => (libc::O_RDWR, libc::S_IFSOCK, end.unread()),
            Object::End(end) => (end.access(), libc::S_IFIFO, end.unread()),
            Object::Counter(_) | Object::Epoll(_) => (libc::O_RDWR, 0, 0),
        };
        let flags = access | when(!self.blocks(0), libc::O_NONBLOCK as u32) as i32;
        Status { flags, mode: kind | 0o600, unread }
    }

    pub fn is_unix(&self) -> bool {
        matches!(&self.object, Object::Unix)
            || matches!(&self.object, Object::End(end) if end.is_socket())
    }

    /// The TCP or UDP socket, for a call of its process.
    pub fn ip(&self) -> Result<&IpSocket> {
        match &self.object {
            Object::Ip(socket) => socket.check_caller().map(|()| socket),
            _ => error(if self.is_unix() { libc::EINVAL } else { libc::ENOTSOCK }),
        }
    }

    pub fn epoll(&self) -> Result<&Epoll> {
        if let Object::Epoll(epoll) = &self.object { Ok(epoll) } else { error(libc::EINVAL) }
    }

    pub fn options(&self) -> Result<MutexGuard<'_, Options>> {
        match &self.object {
            Object::Ip(socket) => Ok(lock(&socket.options)),
            Object::End(end) if end.is_socket() => Ok(lock(&end.options)),
            Object::Unix => unix_socket(None),
            _ => error(libc::ENOTSOCK),
        }
    }

    pub fn send(&self, parts: &[IoSlice], to: Option<&Address>) -> Result<usize> {
        match &self.object {
            Object::Ip(_) => self.ip()?.send(parts, to),
            Object::Unix => unix_socket(to),
            Object::End(end) => end.send(parts),
            Object::Counter(counter) => counter.add(parts),
            Object::Epoll(_) => error(libc::EINVAL),
        }
    }

    pub fn receive(&self, parts: &mut [IoSliceMut], peek: bool) -> Result<Received> {
        let count = match &self.object {
            Object::Ip(_) => return self.ip()?.receive(parts, peek),
            Object::End(end) => end.receive(parts, peek)?,
            Object::Counter(counter) => counter.take(parts)?,
            Object::Unix | Object::Epoll(_) => return error(libc::EINVAL),
        };
        Ok(Received { count, ..Received::default() })
    }
}

impl Watched for Open {
    fn events(&self, waker: Option<&Waker>) -> u32 {
        match &self.object {
            Object::Ip(socket) => socket.events(waker),
            Object::Unix => WRITABLE | CLOSED,
            Object::End(end) => end.events(waker),
            Object::Counter(counter) => counter.events(waker),
            Object::Epoll(_) => 0,
        }
    }
}

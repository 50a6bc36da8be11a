//! The descriptor table of a run, and the open objects that its entries share.

use super::epoll::{Epoll, Watched};
use super::ip::IpSocket;
use super::options::Options;
use super::pipe::{Counter, End};
use super::timer::Timer;
use super::unix::UnixSocket;
use super::{SEQPACKET, error, lock, unsupported, when};
use crate::process::Process;
use aftermath_interpose::Refusal;
use aftermath_interpose::sockets::{Address, DESCRIPTORS, Fd, Inheritable, Received, Status};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};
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
    /// The id of the process that opened it.
    opener: Option<u64>,
}

pub(super) enum Object {
    Ip(IpSocket),
    Unix(UnixSocket),
    End(End),
    Counter(Counter),
    Timer(Timer),
    Epoll(Epoll),
    /// It fails the run when it is used.
    Unsupported(Arc<Refusal>),
}

pub(super) fn refuse<T>(refusal: &Refusal) -> Result<T> {
    unsupported(refusal.what, refusal.hint)
}

/// `flags` may have `O_NONBLOCK`, which equals `SOCK_NONBLOCK` and `EFD_NONBLOCK`.
pub(super) fn open(object: Object, flags: i32) -> Fd {
    let nonblocking = AtomicBool::new(flags & libc::O_NONBLOCK != 0);
    insert(Arc::new(Open { object, nonblocking, opener: caller() }))
}

fn caller() -> Option<u64> {
    Process::here().as_ref().map(Process::id)
}

/// The blocking pipes and `SOCK_SEQPACKET` pairs of the calling process that nobody has waited for.
pub(super) fn inheritable() -> Vec<Inheritable> {
    let mut pairs = BTreeMap::<usize, Inheritable>::new();
    let mut nonblocking = Vec::new();
    for (open, fd) in lock(&TABLE).entries.iter().zip(DESCRIPTORS) {
        let Some(open) = open.as_ref().filter(|open| open.opener == caller()) else { continue };
        let (id, is_second, piped) = match &open.object {
            Object::End(end) => {
                let Some((id, bytes)) = end.unwatched() else { continue };
                (id, end.access() == libc::O_WRONLY, Some(bytes))
            }
            Object::Unsupported(pair) if **pair == SEQPACKET => {
                let id = Arc::as_ptr(pair).addr();
                (id, pairs.contains_key(&id), None)
            }
            _ => continue,
        };
        nonblocking.extend((!open.blocks(0)).then_some(id));
        let pair = pairs.entry(id).or_insert(Inheritable { piped, ..Inheritable::default() });
        pair.ends[usize::from(is_second)].push(fd);
    }
    pairs.retain(|id, _| !nonblocking.contains(id));
    pairs.into_values().collect()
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
            Object::Unix(socket) => (libc::O_RDWR, libc::S_IFSOCK, socket.unread()),
            Object::End(end) => (end.access(), libc::S_IFIFO, end.unread()),
            _ => (libc::O_RDWR, 0, 0),
        };
        let flags = access | when(!self.blocks(0), libc::O_NONBLOCK as u32) as i32;
        Status { flags, mode: kind | 0o600, unread }
    }

    /// The Unix socket, if it is one, for a call of its process.
    pub fn unix(&self) -> Result<Option<&UnixSocket>> {
        if let Object::Unix(socket) = &self.object { socket.checked().map(Some) } else { Ok(None) }
    }

    /// The TCP or UDP socket, for a call of its process.
    pub fn ip(&self) -> Result<&IpSocket> {
        match &self.object {
            Object::Ip(socket) => socket.check_caller().map(|()| socket),
            Object::Unsupported(refusal) => refuse(refusal),
            _ => error(libc::ENOTSOCK),
        }
    }

    pub fn epoll(&self) -> Result<&Epoll> {
        if let Object::Epoll(epoll) = &self.object { Ok(epoll) } else { error(libc::EINVAL) }
    }

    pub fn options(&self) -> Result<MutexGuard<'_, Options>> {
        match &self.object {
            Object::Ip(socket) => Ok(lock(&socket.options)),
            Object::Unix(socket) => Ok(lock(&socket.options)),
            Object::Unsupported(refusal) => refuse(refusal),
            _ => error(libc::ENOTSOCK),
        }
    }

    pub fn send(&self, parts: &[IoSlice], to: Option<&Address>) -> Result<usize> {
        match &self.object {
            Object::Ip(_) => self.ip()?.send(parts, to),
            Object::Unix(socket) => socket.checked()?.send(parts, to),
            Object::End(end) => end.send(parts),
            Object::Counter(counter) => counter.add(parts),
            Object::Timer(_) | Object::Epoll(_) => error(libc::EINVAL),
            Object::Unsupported(refusal) => refuse(refusal),
        }
    }

    pub fn receive(&self, parts: &mut [IoSliceMut], flags: i32) -> Result<Received> {
        let peek = flags & libc::MSG_PEEK != 0;
        let count = match &self.object {
            Object::Ip(_) => return self.ip()?.receive(parts, peek),
            Object::End(end) => end.receive(parts, peek)?,
            Object::Counter(counter) => counter.take(parts)?,
            Object::Unix(socket) => {
                return socket.checked()?.receive(parts, peek, self.blocks(flags));
            }
            Object::Timer(timer) => timer.take(parts)?,
            Object::Unsupported(refusal) => return refuse(refusal),
            Object::Epoll(_) => return error(libc::EINVAL),
        };
        Ok(Received { count, ..Received::default() })
    }
}

impl Watched for Open {
    fn events(&self, waker: Option<&Waker>) -> u32 {
        match &self.object {
            Object::Ip(socket) => socket.events(waker),
            Object::Unix(socket) => socket.events(waker),
            Object::End(end) => end.events(waker),
            Object::Counter(counter) => counter.events(waker),
            Object::Timer(timer) => timer.events(waker),
            Object::Epoll(_) | Object::Unsupported(_) => 0,
        }
    }

    fn timer(&self) -> Option<&Timer> {
        if let Object::Timer(timer) = &self.object { Some(timer) } else { None }
    }
}

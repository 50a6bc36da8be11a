//! Unix sockets. They connect the tasks and threads of one process, so no network fault affects
//! them.

mod datagram;
mod names;
mod stream;

use super::options::Options;
use super::pipe::End;
use super::{CLOSED, READ_CLOSED, READABLE, WRITABLE, check_owner, error, lock, when};
use crate::kernel::Waiting;
use crate::process::Process;
use aftermath_interpose::sockets::{Address, Received};
use std::collections::VecDeque;
use std::io::{IoSlice, IoSliceMut, Result};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, Weak};
use std::task::Waker;

pub(super) struct UnixSocket {
    owner: Process,
    /// Any process may use an end of a pair: tokio keeps one in a `static`.
    is_paired: bool,
    pub options: Mutex<Options>,
    inbox: Arc<Inbox>,
    /// The connection of a stream socket.
    stream: OnceLock<End>,
}

/// The part of a socket that other sockets reach.
struct Inbox {
    /// `SOCK_STREAM` or `SOCK_DGRAM`.
    kind: i32,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    name: Vec<u8>,
    peer: Option<Peer>,
    /// Set once it listens.
    backlog: Option<usize>,
    unaccepted: VecDeque<UnixSocket>,
    datagrams: datagram::Queue,
    /// The receiver of its last datagram, or the listener that had no room for it.
    awaited: Weak<Inbox>,
    is_read_closed: bool,
    is_write_closed: bool,
    watchers: Waiting,
    /// Those who wait for room in this socket.
    senders: Waiting,
}

#[derive(Clone)]
struct Peer {
    name: Vec<u8>,
    inbox: Weak<Inbox>,
}

impl Peer {
    fn of(inbox: &Arc<Inbox>) -> Peer {
        Peer { name: lock(&inbox.state).name.clone(), inbox: Arc::downgrade(inbox) }
    }
}

impl Drop for State {
    fn drop(&mut self) {
        self.unaccepted.iter().filter_map(|socket| socket.stream.get()).for_each(End::reset);
        self.senders.wake();
    }
}

impl Drop for UnixSocket {
    fn drop(&mut self) {
        if let Some(end) = self.stream.get().filter(|end| !self.is_paired && end.unread() > 0) {
            end.reset();
        }
    }
}

fn name_of(address: &Address) -> Result<&[u8]> {
    if let Address::Unix(name) = address { Ok(name) } else { error(libc::EINVAL) }
}

impl UnixSocket {
    pub fn new(owner: Process, kind: i32) -> UnixSocket {
        let inbox = Arc::new(Inbox { kind, state: Mutex::default() });
        let (options, stream) = Default::default();
        UnixSocket { owner, is_paired: false, options, inbox, stream }
    }

    pub fn pair(owner: &Process, kind: i32) -> [UnixSocket; 2] {
        let [mut first, mut second] = [(); 2].map(|()| UnixSocket::new(owner.clone(), kind));
        first.is_paired = true;
        second.is_paired = true;
        first.join(&second);
        [first, second]
    }

    /// Connects two sockets to each other.
    fn join(&self, other: &UnixSocket) {
        for ((from, to), end) in [(self, other), (other, self)].into_iter().zip(End::socket_pair())
        {
            if from.is_stream() {
                from.stream.get_or_init(|| end);
            }
            from.state().peer = Some(Peer::of(&to.inbox));
            from.state().watchers.wake();
        }
    }

    /// The socket, for a call of its process.
    pub fn checked(&self) -> Result<&UnixSocket> {
        if self.is_paired { Ok(self) } else { check_owner(&self.owner, "socket").map(|()| self) }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        lock(&self.inbox.state)
    }

    fn is_stream(&self) -> bool {
        self.inbox.kind == libc::SOCK_STREAM
    }

    fn find(&self, address: &Address) -> Result<Arc<Inbox>> {
        names::find(&self.owner, name_of(address)?, self.inbox.kind)
    }

    pub fn bind(&self, address: &Address) -> Result<()> {
        if !self.state().name.is_empty() {
            return error(libc::EINVAL);
        }
        let name = names::bind(&self.owner, name_of(address)?.to_vec(), &self.inbox)?;
        self.state().name = name;
        Ok(())
    }

    pub fn connect(&self, address: &Address) -> Result<()> {
        if self.is_stream() { self.connect_stream(address) } else { self.set_peer(address) }
    }

    /// Whether a `connect` or a send that found no room may be repeated.
    pub fn has_room(&self, waker: Option<&Waker>) -> bool {
        let Some(awaited) = self.state().awaited.upgrade() else { return true };
        let mut awaited = lock(&awaited.state);
        waker.inspect(|waker| awaited.senders.add(waker));
        awaited.is_read_closed || !(awaited.datagrams.is_full() || awaited.is_backlog_full())
    }

    pub fn shut_down(&self, reads: bool, writes: bool) {
        if let Some(end) = self.stream.get() {
            return end.shut_down(reads, writes);
        }
        let mut state = self.state();
        state.is_read_closed |= reads;
        state.is_write_closed |= writes;
        state.watchers.wake();
        state.senders.wake();
    }

    pub fn local_address(&self) -> Address {
        Address::Unix(self.state().name.clone())
    }

    pub fn peer_address(&self) -> Result<Address> {
        let peer = self.state().peer.clone();
        peer.map_or_else(|| error(libc::ENOTCONN), |peer| Ok(Address::Unix(peer.name)))
    }

    pub fn option(&self, level: i32, name: i32) -> Result<Vec<u8>> {
        let is_listening = self.state().backlog.is_some();
        let number = match name {
            _ if level != libc::SOL_SOCKET => return lock(&self.options).get(level, name),
            libc::SO_ERROR if self.stream.get().is_some_and(End::take_reset) => libc::ECONNRESET,
            libc::SO_ERROR | libc::SO_PROTOCOL => 0,
            libc::SO_TYPE => self.inbox.kind,
            libc::SO_DOMAIN => libc::AF_UNIX,
            libc::SO_ACCEPTCONN => is_listening.into(),
            libc::SO_PEERCRED => {
                let ids = if is_listening || self.is_paired || self.stream.get().is_some() {
                    aftermath_interpose::sockets::credentials()
                } else {
                    [0, u32::MAX, u32::MAX]
                };
                return Ok(ids.map(u32::to_ne_bytes).concat());
            }
            _ => return lock(&self.options).get(level, name),
        };
        Ok(number.to_ne_bytes().into())
    }

    /// `FIONREAD`.
    pub fn unread(&self) -> usize {
        self.stream.get().map_or_else(|| self.state().datagrams.next_len(), End::unread)
    }

    pub fn send(&self, parts: &[IoSlice], to: Option<&Address>) -> Result<usize> {
        match (self.stream.get(), to) {
            _ if !self.is_stream() => self.send_datagram(parts, to),
            (Some(end), None) => end.send(parts),
            (Some(_), Some(_)) => error(libc::EISCONN),
            (None, Some(_)) => error(libc::EOPNOTSUPP),
            (None, None) => error(libc::ENOTCONN),
        }
    }

    pub fn receive(&self, parts: &mut [IoSliceMut], peek: bool, blocks: bool) -> Result<Received> {
        match self.stream.get() {
            Some(end) => Ok(Received { count: end.receive(parts, peek)?, ..Received::default() }),
            None if self.is_stream() => error(libc::EINVAL),
            None => self.receive_datagram(parts, peek, blocks),
        }
    }

    pub fn events(&self, waker: Option<&Waker>) -> u32 {
        if let Some(end) = self.stream.get() {
            return end.events(waker);
        }
        let has_room = self.has_room(waker);
        let mut state = self.state();
        waker.inspect(|waker| state.watchers.add(waker));
        let events = match state.backlog {
            Some(_) => when(!state.unaccepted.is_empty(), READABLE),
            None if self.is_stream() => WRITABLE | CLOSED,
            None => when(has_room, WRITABLE) | when(!state.datagrams.is_empty(), READABLE),
        };
        events
            | when(state.is_read_closed, READABLE | READ_CLOSED)
            | when(state.is_read_closed && state.is_write_closed, CLOSED)
    }
}

//! The ports of one protocol on one host, and the sockets that are bound to them.

use super::waiting::Waiting;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io::{ErrorKind, Result};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::ops::RangeInclusive;
use std::task::{Context, Poll, Waker};

/// Stands for `[::1]`, the only IPv6 address of a host.
pub(crate) const IPV6_LOOPBACK: Ipv4Addr = Ipv4Addr::new(127, 255, 255, 6);

const EPHEMERAL: RangeInclusive<u16> = 49152..=65535;

/// A listener with its new connections, or a UDP socket with its datagrams.
pub(crate) struct Bound<T> {
    pub(super) queue: VecDeque<T>,
    /// The only sender that a connected UDP socket hears.
    pub peer: Option<SocketAddrV4>,
    /// The longest queue at which a TCP socket still answers a SYN; `None` unless it listens.
    pub backlog: Option<usize>,
    /// Whether its unspecified address includes `[::1]`.
    dual_stack: bool,
    readers: Waiting,
}

impl<T> Bound<T> {
    pub(super) fn push(&mut self, item: T) {
        self.queue.push_back(item);
        self.readers.wake();
    }

    pub fn poll_next(&mut self, cx: &Context) -> Poll<T> {
        self.queue.pop_front().map_or_else(|| self.readers.wait(cx), Poll::Ready)
    }

    pub fn peek(&self) -> Option<&T> {
        self.queue.front()
    }

    pub fn take(&mut self) -> Option<T> {
        self.queue.pop_front()
    }

    /// Whether it has an item. The waker is woken when the next one arrives.
    pub fn watch(&mut self, waker: Option<&Waker>) -> bool {
        waker.inspect(|waker| self.readers.add(waker));
        !self.queue.is_empty()
    }
}

pub(crate) struct Ports<T> {
    bound: BTreeMap<SocketAddrV4, Bound<T>>,
    /// The ports of connections that this host has opened.
    reserved: BTreeSet<u16>,
    next: u16,
}

impl<T> Default for Ports<T> {
    fn default() -> Ports<T> {
        Ports { bound: BTreeMap::new(), reserved: BTreeSet::new(), next: *EPHEMERAL.start() }
    }
}

/// Docker redirects this address, so it keeps no program of a container from the port.
const DOCKER_RESOLVER: SocketAddrV4 = SocketAddrV4::new(std::net::Ipv4Addr::new(127, 0, 0, 11), 53);

/// Whether a socket that is bound to `own` gets the packets for `to`.
fn covers(own: SocketAddrV4, dual_stack: bool, to: SocketAddrV4) -> bool {
    let is_wildcard = own.ip().is_unspecified() && (dual_stack || *to.ip() != IPV6_LOOPBACK);
    own.port() == to.port() && (is_wildcard || own.ip() == to.ip())
}

impl<T> Ports<T> {
    /// Port 0 stands for a free one. Open connections do not keep a port, since tokio sets
    /// `SO_REUSEADDR`.
    pub fn bind(&mut self, mut address: SocketAddrV4, dual_stack: bool) -> Result<SocketAddrV4> {
        if address.port() == 0 {
            address.set_port(self.free().ok_or(ErrorKind::AddrInUse)?);
        }
        let mut others = self.bound.keys().filter(|other| **other != DOCKER_RESOLVER);
        let hides_another = others.any(|other| covers(address, dual_stack, *other));
        if hides_another || self.receiver(address).is_some() {
            return Err(ErrorKind::AddrInUse.into());
        }
        let (queue, readers) = Default::default();
        let socket = Bound { queue, peer: None, backlog: None, dual_stack, readers };
        self.bound.insert(address, socket);
        Ok(address)
    }

    /// Returns the items that the process has not taken.
    pub fn unbind(&mut self, address: SocketAddrV4) -> VecDeque<T> {
        self.bound.remove(&address).expect("it is bound once and closed once").queue
    }

    pub(super) fn unbind_all(&mut self) -> Vec<T> {
        std::mem::take(&mut self.bound).into_values().flat_map(|socket| socket.queue).collect()
    }

    pub fn socket(&mut self, address: SocketAddrV4) -> &mut Bound<T> {
        self.bound.get_mut(&address).expect("it stays until its process closes it")
    }

    /// The socket that gets the packets for this address.
    pub(super) fn receiver(&mut self, to: SocketAddrV4) -> Option<&mut Bound<T>> {
        // A socket for all addresses comes first, and must not hide the resolver.
        let found = self
            .bound
            .iter_mut()
            .rfind(|(address, socket)| covers(**address, socket.dual_stack, to));
        found.map(|(_, socket)| socket)
    }

    pub(super) fn reserve(&mut self) -> Result<u16> {
        let port = self.free().ok_or(ErrorKind::AddrNotAvailable)?;
        self.reserved.insert(port);
        Ok(port)
    }

    pub(super) fn release(&mut self, port: u16) {
        self.reserved.remove(&port);
    }

    fn free(&mut self) -> Option<u16> {
        if self.reserved.len() == EPHEMERAL.len() {
            return None;
        }
        let mut ports = (self.next..=*EPHEMERAL.end()).chain(*EPHEMERAL.start()..self.next);
        let port = ports.find(|port| {
            !self.reserved.contains(port) && self.bound.keys().all(|bound| bound.port() != *port)
        })?;
        self.next = port.checked_add(1).unwrap_or(*EPHEMERAL.start());
        Some(port)
    }
}

//! The ports of one protocol on one host, and the sockets that are bound to them.

use super::waiting::Waiting;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io::{ErrorKind, Result};
use std::net::SocketAddrV4;
use std::ops::RangeInclusive;
use std::task::{Context, Poll};

const EPHEMERAL: RangeInclusive<u16> = 49152..=65535;

/// A listener with its new connections, or a UDP socket with its datagrams.
pub(crate) struct Bound<T> {
    pub(super) queue: VecDeque<T>,
    /// The only sender that a connected UDP socket hears.
    pub peer: Option<SocketAddrV4>,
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

/// Whether a packet can be meant for both addresses.
fn overlap(a: SocketAddrV4, b: SocketAddrV4) -> bool {
    a.port() == b.port() && (a.ip() == b.ip() || a.ip().is_unspecified() || b.ip().is_unspecified())
}

impl<T> Ports<T> {
    /// Port 0 stands for a free one. Open connections do not keep a port, since tokio sets
    /// `SO_REUSEADDR`.
    pub fn bind(&mut self, mut address: SocketAddrV4) -> Result<SocketAddrV4> {
        if address.port() == 0 {
            address.set_port(self.free().ok_or(ErrorKind::AddrInUse)?);
        }
        if self.receiver(address).is_some() {
            return Err(ErrorKind::AddrInUse.into());
        }
        let socket = Bound { queue: VecDeque::new(), peer: None, readers: Waiting::default() };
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
        self.bound.iter_mut().find(|(bound, _)| overlap(**bound, to)).map(|(_, socket)| socket)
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

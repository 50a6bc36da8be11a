//! Copies what simulated sockets send and receive, so that the supervisor can name it. Many calls
//! move data, and all of them end at the socket, so that is where it is copied.

use crate::watchers::lock;
use aftermath_core::points::Side;
use aftermath_interpose::sockets::Address;
use aftermath_service::network::IpSocket;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, OnceLock};

/// What has happened to sockets since the scheduler last looked.
pub type Traffic = Arc<Mutex<Vec<SocketEvent>>>;

pub enum SocketEvent {
    Moved(Transfer),
    /// The socket with this number is gone.
    Closed(u64),
}

/// Bytes that a call has sent or received.
pub struct Transfer {
    /// A number that no other socket of the run has.
    pub socket: u64,
    /// The part that the socket's own host plays.
    pub side: Side,
    pub local: SocketAddr,
    pub peer: SocketAddr,
    pub is_sent: bool,
    pub bytes: Vec<u8>,
}

/// The tap of one socket.
pub struct Tap {
    socket: u64,
    side: Side,
    traffic: Traffic,
    /// The peer of a connection. It is kept because a connection that was reset no longer has one,
    /// and its last bytes can still be read.
    peer: OnceLock<SocketAddr>,
}

impl Tap {
    pub fn new(socket: u64, side: Side, traffic: &Traffic) -> Tap {
        Tap { socket, side, traffic: Arc::clone(traffic), peer: OnceLock::new() }
    }

    /// Notes bytes that went to or came from `named`, or else the peer of the socket.
    pub fn note(&self, socket: &IpSocket, named: Option<&Address>, is_sent: bool, bytes: &[u8]) {
        let peer = if self.side == Side::Datagrams {
            named.cloned().or(socket.peer_address().ok()).and_then(canonical)
        } else {
            self.peer_of_connection(socket)
        };
        let local = socket.local_address().ok().and_then(canonical);
        if let (Some(local), Some(peer), false) = (local, peer, bytes.is_empty()) {
            let Tap { socket, side, .. } = *self;
            let transfer = Transfer { socket, side, local, peer, is_sent, bytes: bytes.to_vec() };
            lock(&self.traffic).push(SocketEvent::Moved(transfer));
        }
    }

    fn peer_of_connection(&self, socket: &IpSocket) -> Option<SocketAddr> {
        if let Some(peer) = self.peer.get() {
            return Some(*peer);
        }
        let peer = canonical(socket.peer_address().ok()?)?;
        Some(*self.peer.get_or_init(|| peer))
    }
}

impl Drop for Tap {
    fn drop(&mut self) {
        lock(&self.traffic).push(SocketEvent::Closed(self.socket));
    }
}

/// An IP address in its IPv4 form, which a socket of IPv6 reports as a mapped address.
fn canonical(address: Address) -> Option<SocketAddr> {
    let Address::Ip(address) = address else { return None };
    Some(SocketAddr::new(address.ip().to_canonical(), address.port()))
}

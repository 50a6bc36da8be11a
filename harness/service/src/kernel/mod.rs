//! The network stack of a simulated machine: TCP and UDP as a process on Linux sees them. The
//! process makes its calls through `net` or `linux`, and `run` carries the packets.
//!
//! The crate `turmoil-net` is made for this job, but its version 0.1.0 differs from Linux where
//! faults lead: a write to a crashed process never fails, and a handshake that a client gave up
//! keeps the port from the restarted server. `tests/runs/tcp/` has these cases and more.
//!
//! `docs/simulated-network.md` has the main differences from Linux. These are the minor ones:
//!
//! - An unanswered `connect` times out after 120 s, and on Linux after about 135 s.
//! - Handshakes that have begun complete even if the accept queue is full. The facade queues 1,024.
//! - On the facade, `peer_addr` succeeds after a reset.
//! - `recvmmsg` on a blocking socket ignores its timeout.
//! - If a reset interrupts a blocking `send` or `MSG_WAITALL` that has transferred bytes, the next
//!   call gives `BrokenPipe` or the end of the stream. Linux reports the reset.
//! - Unread Unix datagrams are limited to 208 KiB for each receiver, and not for each sender.
//! - If an end of a `socketpair` closes with unread bytes, its peer gets the end of the stream.
//!   Linux gives `ECONNRESET`.

// Some calls are made only by simulated system calls.
#![cfg_attr(not(all(target_os = "linux", target_env = "gnu")), allow(dead_code, unused_imports))]

mod connection;
mod halves;
mod names;
mod options;
mod packet;
mod ports;
mod tcp;
mod waiting;

pub(crate) use connection::{Connection, PROBE_AFTER};
pub(crate) use names::Names;
pub(crate) use options::{KeepAlive, TcpOptions};
pub(crate) use packet::{EndId, Packet};
pub(crate) use ports::IPV6_LOOPBACK;
pub(crate) use waiting::Waiting;

use bytes::Bytes;
use ports::Ports;
use std::io::{Error, ErrorKind, Result};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::{Arc, Mutex, MutexGuard};
use tcp::Tcp;

pub(crate) const DATAGRAM_BYTES_MAX: usize = 65_507;

/// Any interface and a free port.
pub(crate) const ANY_ADDRESS: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, 0);

/// The access of one process to the stack of its machine. Each socket has a clone.
#[derive(Clone)]
pub(crate) struct Kernel {
    stack: Arc<Mutex<Stack>>,
    process: u64,
}

impl Kernel {
    pub fn new(host: usize, names: Arc<Names>) -> Kernel {
        let stack = Stack {
            host,
            address: names.address(host),
            names,
            tcp: Tcp::default(),
            udp: Ports::default(),
            leaving: Vec::new(),
            connections_opened: 0,
            process: 0,
        };
        Kernel { stack: Arc::new(Mutex::new(stack)), process: 0 }
    }

    pub fn stack(&self) -> MutexGuard<'_, Stack> {
        self.stack.lock().expect("no panic while it was locked")
    }

    /// The stack, for a call on a socket.
    ///
    /// # Errors
    /// When the socket has outlived its process, for example in a `static`.
    pub fn call(&self) -> Result<MutexGuard<'_, Stack>> {
        let stack = self.stack();
        if stack.process != self.process {
            let why = "the process that opened this socket has ended: open a new one";
            return Err(Error::new(ErrorKind::NotConnected, why));
        }
        Ok(stack)
    }

    /// Closes the sockets of the process, also those that it has not dropped.
    pub fn end_process(&mut self) {
        self.process += 1;
        let mut stack = self.stack();
        stack.process = self.process;
        stack.tcp.close_all();
        stack.udp.unbind_all();
    }

    /// Forgets all sockets, and tells no peer.
    pub fn lose_power(&mut self) {
        self.end_process();
        let mut stack = self.stack();
        stack.tcp.clear();
        stack.leaving.clear();
    }
}

pub(crate) struct Stack {
    host: usize,
    address: Ipv4Addr,
    pub names: Arc<Names>,
    pub tcp: Tcp,
    pub udp: Ports<Packet>,
    leaving: Vec<Packet>,
    connections_opened: u64,
    /// The number of the process that runs, or will run next.
    process: u64,
}

impl Stack {
    /// # Errors
    /// When no socket of this host can be bound to the address.
    pub fn check_own(&self, address: SocketAddrV4) -> Result<()> {
        let is_own = address.ip().is_unspecified() || is_local(self.address, address);
        if is_own { Ok(()) } else { Err(ErrorKind::AddrNotAvailable.into()) }
    }

    /// The source address for a destination, and the destination. 0.0.0.0 stands for this host.
    pub fn route(&self, mut to: SocketAddrV4) -> (Ipv4Addr, SocketAddrV4) {
        if to.ip().is_unspecified() {
            to.set_ip(Ipv4Addr::LOCALHOST);
        }
        match *to.ip() {
            IPV6_LOOPBACK => (IPV6_LOOPBACK, to),
            ip if ip.is_loopback() => (Ipv4Addr::LOCALHOST, to),
            _ => (self.address, to),
        }
    }

    /// The source and the destination of the packets of a socket that is bound to `from`.
    fn route_from(&self, mut from: SocketAddrV4, to: SocketAddrV4) -> Result<[SocketAddrV4; 2]> {
        let (source, to) = self.route(to);
        if from.ip().is_unspecified() {
            from.set_ip(source);
        } else if from.ip().is_loopback() && !is_local(self.address, to) {
            let why = format!("a socket on {from} cannot reach {to}: bind it to 0.0.0.0");
            return Err(Error::new(ErrorKind::InvalidInput, why));
        }
        Ok([from, to])
    }

    /// `from` is the address of the socket, if it is bound.
    pub fn connect(&mut self, from: Option<SocketAddrV4>, to: SocketAddrV4) -> Result<EndId> {
        let [from, to] = self.route_from(from.unwrap_or(ANY_ADDRESS), to)?;
        self.connections_opened += 1;
        let id = EndId::client(self.host, self.connections_opened);
        self.tcp.connect(id, from, to).map(|()| id)
    }

    pub fn send_datagram(
        &mut self,
        from: SocketAddrV4,
        to: SocketAddrV4,
        tos: u8,
        bytes: &[u8],
    ) -> Result<()> {
        if bytes.len() > DATAGRAM_BYTES_MAX {
            let why = format!("a datagram has at most {DATAGRAM_BYTES_MAX} bytes");
            return Err(Error::new(ErrorKind::InvalidInput, why));
        }
        let [from, to] = self.route_from(from, to)?;
        let payload = Bytes::copy_from_slice(bytes);
        self.leaving.push(Packet { from, to, tcp: None, tos, payload });
        Ok(())
    }

    /// Whether this is an address of the host on which no UDP socket is bound.
    pub fn refuses_datagrams(&mut self, to: SocketAddrV4) -> bool {
        is_local(self.address, to) && self.udp.receiver(to).is_none()
    }

    pub fn receive(&mut self, packet: Packet) {
        if let Some(header) = packet.tcp {
            if let Some(reset) = self.tcp.receive(header, &packet) {
                self.leaving.push(reset);
            }
        } else if let Some(socket) = self.udp.receiver(packet.to)
            && socket.peer.is_none_or(|peer| peer == packet.from)
        {
            socket.push(packet);
        }
    }

    /// Hands on each packet for another host. Packets for this host arrive at once.
    pub fn send(&mut self, now: u64, mut each: impl FnMut(Packet)) {
        loop {
            self.tcp.send(now, &mut self.leaving);
            let mut local = Vec::new();
            for packet in self.leaving.drain(..) {
                if is_local(self.address, packet.to) { local.push(packet) } else { each(packet) }
            }
            if local.is_empty() {
                return;
            }
            local.into_iter().for_each(|packet| self.receive(packet));
        }
    }
}

fn is_local(own: Ipv4Addr, address: SocketAddrV4) -> bool {
    *address.ip() == own || address.ip().is_loopback()
}

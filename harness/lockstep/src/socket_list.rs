//! The lists of sockets in /proc/net, from which `ss`, `netstat` and `lsof` learn who listens. The
//! kernel's lists lack the simulated sockets, so the tracer writes them.
//!
//! A socket is listed while a process has a descriptor for it. Its user, its timers and its queue
//! of unsent bytes are 0.

use crate::file::Kind;
use crate::procfs::SocketList;
use crate::socket::Socket;
use crate::world::World;
use aftermath_interpose::sockets::Address;
use libc::{AF_INET6, EPOLLRDHUP, SO_ACCEPTCONN, SOL_SOCKET};
use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::unix::fs::MetadataExt;

/// States of a socket, with the kernel's numbers. UDP without a peer is `CLOSE`.
const ESTABLISHED: u8 = 1;
const CLOSE: u8 = 7;
const CLOSE_WAIT: u8 = 8;
const LISTEN: u8 = 10;

impl World {
    /// The lines of a list for a host, without the heading.
    pub fn list_sockets(&self, host: Option<usize>, list: SocketList) -> String {
        let mut lines = Vec::new();
        let mut listed = BTreeSet::new();
        for (id, process) in self.processes.iter().filter(|(_, process)| process.host == host) {
            for (fd, file) in &process.files {
                if let Kind::Socket(socket) = &file.kind
                    && socket.ip.is_tcp() == list.is_tcp
                    && (socket.ip.domain == AF_INET6) == list.is_ipv6
                    && let Some(columns) = describe(socket)
                    // Tools find the owner of a socket by the inode of the unused real one.
                    && let Ok(real_socket) = std::fs::metadata(id.file(&format!("fd/{fd}")))
                    && listed.insert(real_socket.ino())
                {
                    // Inode numbers differ between runs, so they must not change the length.
                    let inode = real_socket.ino();
                    lines.push(format!(
                        "{:4}: {columns} 00:00000000 00000000     0        0 {inode:10} 1 \
                         0000000000000000\n",
                        lines.len()
                    ));
                }
            }
        }
        lines.concat()
    }
}

/// The two addresses of a socket, its state and its queues, or `None` if it is not in use.
fn describe(socket: &Socket) -> Option<String> {
    let Ok(Address::Ip(local)) = socket.ip.local_address() else { return None };
    let is_listening = socket.ip.option(SOL_SOCKET, SO_ACCEPTCONN).ok()? != [0; 4];
    let has_peer_closed = socket.events(None) & EPOLLRDHUP as u32 != 0;
    let nobody = match local {
        SocketAddr::V4(_) => SocketAddr::from((Ipv4Addr::UNSPECIFIED, 0)),
        SocketAddr::V6(_) => SocketAddr::from((Ipv6Addr::UNSPECIFIED, 0)),
    };
    let (peer, state) = match socket.ip.peer_address() {
        Ok(Address::Ip(peer)) if has_peer_closed => (peer, CLOSE_WAIT),
        Ok(Address::Ip(peer)) => (peer, ESTABLISHED),
        _ if is_listening => (nobody, LISTEN),
        _ if !socket.ip.is_tcp() && local.port() != 0 => (nobody, CLOSE),
        _ => return None,
    };
    let unread = socket.ip.unread();
    Some(format!("{} {} {state:02X} 00000000:{unread:08X}", hexadecimal(local), hexadecimal(peer)))
}

/// Writes an address as the kernel does, in words of the machine: 127.0.0.1:80 is `0100007F:0050`.
fn hexadecimal(address: SocketAddr) -> String {
    let octets = match address.ip() {
        IpAddr::V4(ip) => ip.octets().to_vec(),
        IpAddr::V6(ip) => ip.octets().to_vec(),
    };
    let (words, _) = octets.as_chunks();
    let digits: Vec<String> =
        words.iter().map(|word| format!("{:08X}", u32::from_ne_bytes(*word))).collect();
    format!("{}:{:04X}", digits.concat(), address.port())
}

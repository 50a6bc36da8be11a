//! The few route netlink requests that build the network. See rtnetlink(7).

use nix::libc;
use nix::sys::socket::{
    AddressFamily, MsgFlags, SockFlag, SockProtocol, SockType, recv, send, socket,
};
use std::fs::File;
use std::io;
use std::net::Ipv4Addr;
use std::os::fd::{AsRawFd, OwnedFd};

const VETH_INFO_PEER: u16 = 1;
const HEADER_LEN: usize = 16;

/// A netlink socket in the network namespace of the thread that opened it.
pub struct Netlink(OwnedFd);

/// The far end of a veth pair.
pub struct Peer<'a> {
    pub name: &'a str,
    pub index: u32,
    pub namespace: &'a File,
}

impl Netlink {
    pub fn open() -> io::Result<Netlink> {
        let family = AddressFamily::Netlink;
        let protocol = SockProtocol::NetlinkRoute;
        Ok(Netlink(socket(family, SockType::Raw, SockFlag::SOCK_CLOEXEC, protocol)?))
    }

    /// Creates a veth pair. This end sends no frame that is larger than the MTU.
    pub fn add_veth(&self, name: &str, index: u32, mac: [u8; 6], peer: &Peer) -> io::Result<()> {
        let peer = [
            link(peer.index, 0),
            name_attribute(peer.name),
            attribute(libc::IFLA_NET_NS_FD, &peer.namespace.as_raw_fd().to_ne_bytes()),
        ];
        let info = [
            attribute(libc::IFLA_INFO_KIND, b"veth"),
            attribute(libc::IFLA_INFO_DATA, &attribute(VETH_INFO_PEER, &peer.concat())),
        ];
        let body = [
            link(index, 0),
            name_attribute(name),
            attribute(libc::IFLA_ADDRESS, &mac),
            attribute(libc::IFLA_GSO_MAX_SEGS, &1u32.to_ne_bytes()),
            attribute(libc::IFLA_LINKINFO, &info.concat()),
        ];
        self.request(libc::RTM_NEWLINK, libc::NLM_F_CREATE | libc::NLM_F_EXCL, &body.concat())
    }

    pub fn set_up(&self, index: u32) -> io::Result<()> {
        self.request(libc::RTM_NEWLINK, 0, &link(index, libc::IFF_UP as u32))
    }

    pub fn add_address(&self, index: u32, address: Ipv4Addr, prefix_len: u8) -> io::Result<()> {
        let broadcast = Ipv4Addr::from(u32::from(address) | u32::MAX >> prefix_len);
        let body = [
            vec![libc::AF_INET as u8, prefix_len, 0, 0],
            index.to_ne_bytes().to_vec(),
            attribute(libc::IFA_LOCAL, &address.octets()),
            attribute(libc::IFA_BROADCAST, &broadcast.octets()),
        ];
        self.request(libc::RTM_NEWADDR, libc::NLM_F_CREATE | libc::NLM_F_EXCL, &body.concat())
    }

    fn request(&self, kind: u16, flags: i32, body: &[u8]) -> io::Result<()> {
        let length = (HEADER_LEN + body.len()) as u32;
        let flags = (flags | libc::NLM_F_REQUEST | libc::NLM_F_ACK) as u16;
        let parts = [&length.to_ne_bytes()[..], &kind.to_ne_bytes(), &flags.to_ne_bytes(), &[0; 8]];
        send(self.0.as_raw_fd(), &[&parts.concat(), body].concat(), MsgFlags::empty())?;
        // The acknowledgement starts with a negated error number.
        let mut reply = [0; HEADER_LEN + 4];
        recv(self.0.as_raw_fd(), &mut reply, MsgFlags::empty())?;
        let [.., a, b, c, d] = reply;
        match i32::from_ne_bytes([a, b, c, d]) {
            0 => Ok(()),
            error => Err(io::Error::from_raw_os_error(-error)),
        }
    }
}

/// A `struct ifinfomsg` that sets these flags.
fn link(index: u32, flags: u32) -> Vec<u8> {
    [0, index, flags, flags].into_iter().flat_map(u32::to_ne_bytes).collect()
}

fn name_attribute(name: &str) -> Vec<u8> {
    attribute(libc::IFLA_IFNAME, &[name.as_bytes(), &[0]].concat())
}

fn attribute(kind: u16, value: &[u8]) -> Vec<u8> {
    let length = 4 + value.len() as u16;
    let mut bytes = [&length.to_ne_bytes(), &kind.to_ne_bytes(), value].concat();
    bytes.resize(bytes.len().next_multiple_of(4), 0);
    bytes
}

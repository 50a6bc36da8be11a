//! The control messages of TCP and UDP sockets, which accompany the data of `sendmsg` and `recvmsg`.
//!
//! DNS and QUIC servers use them to learn at which address a datagram has arrived, and to answer
//! from that address. The simulated network carries no other fields of IP: every datagram arrives
//! with a time to live of 64 and a type of service of 0.

use super::message::{Control, Message};
use crate::call::{Call, Result, refuse};
use crate::socket::Socket;
use aftermath_interpose::sockets::Address;
use libc::*;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

const TIME_TO_LIVE: c_int = 64;

/// The numbers of a host's two interfaces, `lo` and `eth0`.
const LOOPBACK_INDEX: u32 = 1;
const ETHERNET_INDEX: u32 = 50;

/// The control messages that a socket has asked for with its next datagram, in Linux's order.
/// `host` is the address of its host.
pub fn of_next_datagram(socket: &Socket, host: Ipv4Addr) -> Vec<Control> {
    if socket.ip.is_tcp() || !socket.follows_options() {
        return Vec::new();
    }
    let next = socket.ip.receive(&mut [], true);
    let Some(Address::Ip(sender)) = next.ok().and_then(|next| next.from) else { return Vec::new() };
    let local = local_ip(socket, host, sender.ip());
    let index = if local.is_loopback() { LOOPBACK_INDEX } else { ETHERNET_INDEX }.to_ne_bytes();
    let mut controls = Vec::new();
    let mut offer = |level: c_int, option: c_int, kind: c_int, data: &[u8]| {
        if socket.has_option(level, option) {
            controls.push(Control { level, kind, data: data.to_vec() });
        }
    };
    match local {
        IpAddr::V4(ip) => {
            let mapped = [&ip.to_ipv6_mapped().octets()[..], &index].concat();
            offer(IPPROTO_IPV6, IPV6_RECVPKTINFO, IPV6_PKTINFO, &mapped);
            offer(IPPROTO_IP, IP_PKTINFO, IP_PKTINFO, &[index, ip.octets(), ip.octets()].concat());
            offer(IPPROTO_IP, IP_RECVTTL, IP_TTL, &TIME_TO_LIVE.to_ne_bytes());
            offer(IPPROTO_IP, IP_RECVTOS, IP_TOS, &[0]);
        }
        IpAddr::V6(ip) => {
            let info = [&ip.octets()[..], &index].concat();
            offer(IPPROTO_IPV6, IPV6_RECVPKTINFO, IPV6_PKTINFO, &info);
            offer(IPPROTO_IPV6, IPV6_RECVHOPLIMIT, IPV6_HOPLIMIT, &TIME_TO_LIVE.to_ne_bytes());
            offer(IPPROTO_IPV6, IPV6_RECVTCLASS, IPV6_TCLASS, &[0; 4]);
        }
    }
    controls
}

/// Ends the run if a control message that is sent would change the data or its source address.
pub fn check_sent(
    call: &Call,
    message: &Message,
    socket: &Socket,
    host: Ipv4Addr,
    to: Option<&Address>,
) -> Result<()> {
    for Control { level, kind, data } in message.controls(call)? {
        // These are `ipi_spec_dst` of `in_pktinfo` and `ipi6_addr` of `in6_pktinfo`.
        let source = match (level, kind) {
            (IPPROTO_IP, IP_PKTINFO) => {
                data.get(4..).and_then(<[u8]>::first_chunk::<4>).map(|ip| IpAddr::from(*ip))
            }
            (IPPROTO_IPV6, IPV6_PKTINFO) => data.first_chunk::<16>().map(|ip| IpAddr::from(*ip)),
            (SOL_SOCKET, SO_MARK | SO_PRIORITY | SCM_RIGHTS | SCM_CREDENTIALS)
            | (IPPROTO_IP, IP_TOS | IP_TTL)
            | (IPPROTO_IPV6, IPV6_TCLASS | IPV6_HOPLIMIT | IPV6_DONTFRAG) => None,
            _ => return refuse(&format!("the control message {kind} of level {level}")),
        };
        let chosen = source.map(|ip| ip.to_canonical()).filter(|ip| !ip.is_unspecified());
        if let Some(chosen) = chosen
            && let Some(Address::Ip(peer)) = to.cloned().or_else(|| socket.ip.peer_address().ok())
            && chosen != local_ip(socket, host, peer.ip())
        {
            return refuse("a control message that chooses another source address");
        }
    }
    Ok(())
}

/// The address of a socket in its exchanges with `peer`.
fn local_ip(socket: &Socket, host: Ipv4Addr, peer: IpAddr) -> IpAddr {
    if let Ok(Address::Ip(bound)) = socket.ip.local_address()
        && !bound.ip().is_unspecified()
    {
        return bound.ip().to_canonical();
    }
    match peer.to_canonical() {
        IpAddr::V4(ip) if ip.is_loopback() || ip.is_unspecified() => Ipv4Addr::LOCALHOST.into(),
        IpAddr::V4(_) => host.into(),
        IpAddr::V6(_) => Ipv6Addr::LOCALHOST.into(),
    }
}

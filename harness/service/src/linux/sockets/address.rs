//! The addresses of `AF_INET6` sockets on hosts that have IPv4 only.
//!
//! `[::]` is dual-stack, `[::ffff:a.b.c.d]` is the IPv4 address, and `[::1]` is a second loopback.

use super::{error, unsupported};
use crate::kernel::IPV6_LOOPBACK;
use aftermath_interpose::sockets::Address;
use std::io::Result;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV4};

/// The address that the network stack uses for one that a socket of this domain was given.
pub(super) fn to_stack(domain: i32, address: &Address) -> Result<SocketAddrV4> {
    let address = match address {
        Address::Ip(address) if address.is_ipv4() || domain == libc::AF_INET6 => address,
        _ => return error(libc::EAFNOSUPPORT),
    };
    let ip = match address.ip().to_canonical() {
        IpAddr::V4(ip) if ip.is_multicast() || ip.is_broadcast() => {
            let what = format!("the multicast or broadcast address {address}");
            return unsupported(&what, "It is not simulated. Send to each host");
        }
        IpAddr::V4(ip) => ip,
        IpAddr::V6(Ipv6Addr::UNSPECIFIED) => Ipv4Addr::UNSPECIFIED,
        IpAddr::V6(Ipv6Addr::LOCALHOST) => IPV6_LOOPBACK,
        IpAddr::V6(_) => {
            let hint = "Simulated hosts reach each other over IPv4. Use a host name";
            return unsupported(&format!("the IPv6 address {address}"), hint);
        }
    };
    Ok(SocketAddrV4::new(ip, address.port()))
}

/// An address of the network stack as a socket of this domain reports it.
pub(super) fn from_stack(domain: i32, address: SocketAddrV4) -> SocketAddr {
    let ip: IpAddr = match *address.ip() {
        ip if domain == libc::AF_INET => ip.into(),
        Ipv4Addr::UNSPECIFIED => Ipv6Addr::UNSPECIFIED.into(),
        IPV6_LOOPBACK => Ipv6Addr::LOCALHOST.into(),
        ip => ip.to_ipv6_mapped().into(),
    };
    SocketAddr::new(ip, address.port())
}

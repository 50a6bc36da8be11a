//! The control messages of UDP sockets, and the options that stand in for them.
//!
//! QUIC libraries use them to mark datagrams for ECN, to answer from the address at which a request
//! arrived, and to hand over several datagrams in one call.

use super::options::Options;
use super::{error, unsupported};
use crate::kernel::{IPV6_LOOPBACK, Packet};
use aftermath_interpose::sockets::{Control, LEAVE_OUT};
use libc::{IPPROTO_IP as IP, IPPROTO_IPV6 as IPV6, IPPROTO_UDP as UDP, SOL_SOCKET as SOCKET};
use std::io::{Error, Result};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddrV4};

/// The numbers of a host's two interfaces.
const LOOPBACK_INDEX: u32 = 1;
const ETHERNET_INDEX: u32 = 2;

/// `UDP_MAX_SEGMENTS` of Linux.
const SEGMENTS_MAX: usize = 128;

/// How the datagrams of one call are sent.
pub(super) struct Sending {
    /// The source address that the caller has chosen, as the network stack knows it.
    pub source: Option<Ipv4Addr>,
    /// The type of service, or the traffic class of IPv6.
    pub tos: u8,
    /// The size of each datagram but the last, or 0 for a single one.
    segment_bytes: usize,
}

impl Sending {
    /// A control message overrides the option. Those of the other IP version are ignored, as on Linux.
    pub fn new(options: &Options, controls: &[Control], to: SocketAddrV4) -> Result<Sending> {
        let is_ipv6 = *to.ip() == IPV6_LOOPBACK;
        let tos = if is_ipv6 { (IPV6, libc::IPV6_TCLASS) } else { (IP, libc::IP_TOS) };
        let mut sending = Sending {
            source: None,
            tos: options.number(tos.0, tos.1).max(0) as u8,
            segment_bytes: options.number(UDP, libc::UDP_SEGMENT) as usize,
        };
        for control in controls {
            let data = &control.data[..];
            match (control.level, control.kind) {
                // The field `ipi_spec_dst` follows the number of the interface.
                (IP, libc::IP_PKTINFO) if !is_ipv6 => {
                    sending.source = Some(Ipv4Addr::from(field::<4>(data, 4)?));
                }
                (IPV6, libc::IPV6_PKTINFO) => {
                    sending.source = Some(ipv6_source(field::<16>(data, 0)?.into())?);
                }
                (UDP, libc::UDP_SEGMENT) => {
                    sending.segment_bytes = u16::from_ne_bytes(field(data, 0)?).into();
                }
                kind if kind == tos => {
                    sending.tos = match data {
                        [byte] => *byte,
                        _ => i32::from_ne_bytes(field(data, 0)?).max(0) as u8,
                    };
                }
                (IP, libc::IP_PKTINFO | libc::IP_TOS | libc::IP_TTL)
                | (IPV6, libc::IPV6_TCLASS | libc::IPV6_HOPLIMIT | libc::IPV6_DONTFRAG) => {}
                _ => return refuse(control),
            }
        }
        sending.source.take_if(|source| source.is_unspecified());
        Ok(sending)
    }

    /// Splits the bytes of a call into its datagrams.
    pub fn datagrams<'a>(&self, bytes: &'a [u8]) -> Result<Vec<&'a [u8]>> {
        if self.segment_bytes == 0 || bytes.is_empty() {
            return Ok(vec![bytes]);
        }
        if bytes.len() > SEGMENTS_MAX * self.segment_bytes {
            return error(libc::EINVAL);
        }
        Ok(bytes.chunks(self.segment_bytes).collect())
    }
}

/// The bytes of a field that starts at this offset.
fn field<const BYTES: usize>(data: &[u8], offset: usize) -> Result<[u8; BYTES]> {
    let field = data.get(offset..).and_then(<[u8]>::first_chunk);
    field.copied().ok_or(Error::from_raw_os_error(libc::EINVAL))
}

fn ipv6_source(ip: Ipv6Addr) -> Result<Ipv4Addr> {
    match ip {
        Ipv6Addr::UNSPECIFIED => Ok(Ipv4Addr::UNSPECIFIED),
        Ipv6Addr::LOCALHOST => Ok(IPV6_LOOPBACK),
        _ => ip.to_ipv4_mapped().ok_or(Error::from_raw_os_error(libc::EINVAL)),
    }
}

/// Fails the run because of a control message that is not simulated.
pub(super) fn refuse<T>(control: &Control) -> Result<T> {
    let name = match (control.level, control.kind) {
        (SOCKET, libc::SCM_RIGHTS) => "`SCM_RIGHTS`".to_string(),
        (SOCKET, libc::SCM_CREDENTIALS) => "`SCM_CREDENTIALS`".to_string(),
        (level, kind) => format!("the control message {kind} of level {level}"),
    };
    unsupported(&format!("`sendmsg` with {name}"), LEAVE_OUT)
}

/// The control messages that a socket has asked to get with a datagram, in Linux's order.
pub(super) fn of_datagram(options: &Options, datagram: &Packet) -> Vec<Control> {
    let ip = *datagram.to.ip();
    let is_ipv6 = ip == IPV6_LOOPBACK;
    let index = if ip.is_loopback() { LOOPBACK_INDEX } else { ETHERNET_INDEX }.to_ne_bytes();
    let mut controls = Vec::new();
    if options.is_on(IPV6, libc::IPV6_RECVPKTINFO) {
        let address = if is_ipv6 { Ipv6Addr::LOCALHOST } else { ip.to_ipv6_mapped() };
        let data = [&address.octets()[..], &index].concat();
        controls.push(Control { level: IPV6, kind: libc::IPV6_PKTINFO, data });
    }
    if is_ipv6 && options.is_on(IPV6, libc::IPV6_RECVTCLASS) {
        let data = i32::from(datagram.tos).to_ne_bytes().into();
        controls.push(Control { level: IPV6, kind: libc::IPV6_TCLASS, data });
    }
    if !is_ipv6 && options.is_on(IP, libc::IP_PKTINFO) {
        let data = [index, ip.octets(), ip.octets()].concat();
        controls.push(Control { level: IP, kind: libc::IP_PKTINFO, data });
    }
    if !is_ipv6 && options.is_on(IP, libc::IP_RECVTOS) {
        controls.push(Control { level: IP, kind: libc::IP_TOS, data: vec![datagram.tos] });
    }
    controls
}

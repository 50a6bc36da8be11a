//! The calls on TCP and UDP sockets, which the network model of services answers.

use super::message::Message;
use crate::call::{Call, Failure, Outcome, Result, fail, refuse};
use crate::file::{File, Kind, WRITABLE};
use crate::socket::Socket;
use crate::world::World;
use aftermath_interpose::sockets::{Address, decode, encode};
use libc::*;
use rustix::net::sockopt::Timeout;
use std::io::ErrorKind;
use std::mem::offset_of;
use std::net::IpAddr;

const TYPE_MASK: c_int = 0xf;
const TCP_ESTABLISHED: u8 = 1;

/// Options that the model lacks, and that change nothing on its network.
fn is_harmless(level: c_int, name: c_int) -> bool {
    matches!(
        (level, name),
        (SOL_SOCKET, SO_OOBINLINE | SO_RCVBUFFORCE | SO_SNDBUFFORCE | SO_BUSY_POLL)
            | (IPPROTO_TCP, TCP_CONGESTION | TCP_SYNCNT | TCP_LINGER2 | TCP_FASTOPEN_CONNECT)
            | (IPPROTO_IP, IP_RECVERR | IP_MULTICAST_ALL | IP_MULTICAST_TTL | IP_MULTICAST_LOOP)
            | (IPPROTO_IPV6, IPV6_RECVERR | IPV6_MULTICAST_ALL | IPV6_MULTICAST_HOPS)
    )
}

impl World {
    pub(super) fn open_socket(&mut self, call: &Call) -> Result {
        let Some(host) = call.host else { return Ok(Outcome::Pass) };
        let domain = call.int(0);
        let kind = call.int(1) & TYPE_MASK;
        match (domain, kind, call.int(2)) {
            (AF_INET | AF_INET6, SOCK_STREAM, 0 | IPPROTO_TCP)
            | (AF_INET | AF_INET6, SOCK_DGRAM, 0 | IPPROTO_UDP) => {
                let socket = Socket::new(self.network.socket(host, domain, kind));
                self.open_simulated(call, Kind::Socket(socket), call.int(1))
            }
            (AF_UNIX, ..) | (AF_NETLINK, _, NETLINK_ROUTE | NETLINK_AUDIT) => Ok(Outcome::Pass),
            // Go tries it first.
            (_, _, IPPROTO_MPTCP) => fail(EPROTONOSUPPORT),
            (AF_NETLINK, _, protocol) => {
                refuse(&format!("a netlink socket of protocol {protocol}"))
            }
            (AF_PACKET, ..) | (_, SOCK_RAW, _) => refuse("a raw socket"),
            (.., protocol) => {
                refuse(&format!("a socket of family {domain}, type {kind} and protocol {protocol}"))
            }
        }
    }

    pub(super) fn answer_socket(&mut self, call: &Call) -> Result {
        let file = self.held_file(call, call.int(0))?;
        let [_, b, c, ..] = call.args;
        let socket = match &file.kind {
            Kind::Socket(socket) => socket,
            Kind::Stream(stream) => return self.answer_local_socket(call, &file, stream),
            _ => return fail(ENOTSOCK),
        };
        match call.number {
            SYS_bind => socket.ip.bind(self.address(call, b, c as usize, EADDRNOTAVAIL)?)?,
            SYS_listen => socket.ip.listen(call.int(1))?,
            SYS_connect => return self.connect(call, &file, socket),
            SYS_accept => return self.accept(call, &file, socket, 0),
            SYS_accept4 => return self.accept(call, &file, socket, call.int(3)),
            SYS_shutdown => match call.int(1) {
                how @ SHUT_RD..=SHUT_RDWR => socket.ip.shut_down(how != SHUT_WR, how != SHUT_RD)?,
                _ => return fail(EINVAL),
            },
            SYS_getsockname => call.write_sized(b, c, &encode(&socket.ip.local_address()?))?,
            SYS_getpeername => call.write_sized(b, c, &encode(&socket.ip.peer_address()?))?,
            SYS_setsockopt if is_harmless(call.int(1), call.int(2)) => return Ok(Outcome::Pass),
            SYS_setsockopt => {
                let value = call.read_bytes(call.args[3], call.int(4) as usize)?;
                socket.ip.set_option(call.int(1), call.int(2), &value)?;
            }
            SYS_getsockopt => return self.read_option(call, socket),
            SYS_sendmmsg | SYS_recvmmsg => return self.exchange_many(call, &file),
            _ => return self.exchange(call, &file, &Message::of(call)?),
        }
        Ok(Outcome::Done(0))
    }

    /// Reads an address. One outside the network of the hosts fails with `error`.
    fn address(&self, call: &Call, at: u64, length: usize, error: c_int) -> Result<Address> {
        let Some(address) = decode(&call.read_bytes(at, length as u32 as usize)?) else {
            return fail(EINVAL);
        };
        let Address::Ip(ip) = &address else { return Ok(address) };
        match ip.ip().to_canonical() {
            ip if ip.is_loopback() || ip.is_unspecified() || ip.is_multicast() => Ok(address),
            IpAddr::V4(ip) if ip.octets()[3] == u8::MAX => refuse("a broadcast address"),
            IpAddr::V4(ip)
                if self.hosts.iter().any(|it| it.address.octets()[..3] == ip.octets()[..3]) =>
            {
                Ok(address)
            }
            _ => fail(error),
        }
    }

    fn connect(&mut self, call: &Call, file: &File, socket: &Socket) -> Result {
        if !self.thread(call.thread).is_blocked {
            let address = self.address(call, call.args[1], call.args[2] as usize, ENETUNREACH)?;
            match socket.ip.connect(address).map_err(Failure::from) {
                Err(Failure::Errno(EINPROGRESS | EALREADY)) if file.blocks(0) => {}
                connected => return connected.map(|()| Outcome::Done(0)),
            }
        }
        if socket.events(None) & WRITABLE == 0 {
            return self.block_on(call, file, Timeout::Send, 0).or(fail(EINPROGRESS));
        }
        socket.ip.take_error()?;
        Ok(Outcome::Done(0))
    }

    fn accept(&mut self, call: &Call, file: &File, socket: &Socket, flags: c_int) -> Result {
        let (accepted, peer) = match socket.ip.accept() {
            Err(error) if error.kind() == ErrorKind::WouldBlock => {
                return self.block_on(call, file, Timeout::Recv, 0);
            }
            accepted => accepted?,
        };
        call.write_sized(call.args[1], call.args[2], &encode(&peer))?;
        let real = call
            .replaced_by(SYS_socket, &[accepted.domain as u64, (SOCK_STREAM | flags) as u64, 0]);
        self.open_simulated(&real, Kind::Socket(Socket::new(accepted)), flags)
    }

    /// The unused real socket has the defaults of the options that the model lacks.
    fn read_option(&mut self, call: &Call, socket: &Socket) -> Result {
        let option = (call.int(1), call.int(2));
        let [.., at, length_at, _] = call.args;
        let room = call.read_int(length_at)? as usize;
        let value = if option == (SOL_SOCKET, SO_ERROR) && socket.take_refusal().is_err() {
            ECONNREFUSED.to_ne_bytes().into()
        } else if option == (IPPROTO_TCP, TCP_INFO) && socket.ip.peer_address().is_ok() {
            [&[TCP_ESTABLISHED][..], &[0; size_of::<tcp_info>() - 1]].concat()
        } else if let Ok(value) = socket.ip.option(option.0, option.1) {
            value
        } else {
            return Ok(Outcome::Pass);
        };
        call.write_sized(at, length_at, &value[..room.min(value.len())]).map(|()| Outcome::Done(0))
    }

    fn exchange(&mut self, call: &Call, file: &File, message: &Message) -> Result {
        if message.flags & (MSG_OOB | MSG_FASTOPEN) != 0 {
            return refuse("`MSG_OOB` or `MSG_FASTOPEN`");
        }
        if matches!(call.number, SYS_recvfrom | SYS_recvmsg | SYS_recvmmsg) {
            let wants_errors = message.flags & MSG_ERRQUEUE != 0;
            return if wants_errors { fail(EAGAIN) } else { self.receive(call, file, message) };
        }
        if !message.controls(call)?.is_empty() {
            return refuse("a control message on a TCP or UDP socket");
        }
        let has_name = message.name_at != 0 && message.name_length != 0;
        let to =
            has_name.then(|| self.address(call, message.name_at, message.name_length, ENETUNREACH));
        self.send(call, file, message, to.transpose()?.as_ref())
    }

    /// `sendmmsg` and `recvmmsg`, which wait for the first message only.
    fn exchange_many(&mut self, call: &Call, file: &File) -> Result {
        let count = call.int(2).clamp(0, UIO_MAXIOV) as u64;
        for nth in 0..count {
            let at = call.args[1] + nth * size_of::<mmsghdr>() as u64;
            let flags = call.int(3) | if nth > 0 { MSG_DONTWAIT } else { 0 };
            match self.exchange(call, file, &Message::from_header(call, at, flags)?) {
                Ok(Outcome::Done(length)) => {
                    call.write_int(at + offset_of!(mmsghdr, msg_len) as u64, length as c_int)?
                }
                Err(Failure::Errno(_)) if nth > 0 => return Ok(Outcome::Done(nth as i64)),
                other => return other,
            }
            self.wait_state(call).moved = 0;
        }
        Ok(Outcome::Done(count as i64))
    }
}

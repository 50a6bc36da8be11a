//! The calls on TCP and UDP sockets, which the network model of services answers.

use super::ancillary;
use super::message::Message;
use crate::call::{Call, Failure, Outcome, Result, fail, refuse};
use crate::file::{File, Kind, WRITABLE};
use crate::socket::Socket;
use crate::supervisor::Host;
use crate::world::World;
use aftermath_core::points::Side;
use aftermath_interpose::sockets::{Address, decode, encode};
use libc::*;
use rustix::net::sockopt::Timeout;
use std::io::ErrorKind;
use std::mem::offset_of;
use std::net::{IpAddr, Ipv4Addr};

/// The bits of a socket's type that are not flags, such as `SOCK_NONBLOCK`.
const TYPE_MASK: c_int = 0xf;

impl World {
    /// Creates a socket. TCP and UDP are simulated, and sockets that stay within the host are the
    /// kernel's. Any other could bypass the simulated network. Every kernel has raw sockets, so they
    /// end the run, and the rest fail as on a kernel that was built without them.
    ///
    /// ```c
    /// int socket(int domain, int type, int protocol);
    /// ```
    pub(super) fn sys_socket(&mut self, call: &Call) -> Result {
        let domain = call.int(0);
        let type_and_flags = call.int(1);
        let protocol = call.int(2);

        let Some(host) = call.host else { return Ok(Outcome::Pass) };
        let kind = type_and_flags & TYPE_MASK;
        match (domain, kind, protocol) {
            (AF_INET | AF_INET6, SOCK_STREAM, 0 | IPPROTO_TCP)
            | (AF_INET | AF_INET6, SOCK_DGRAM, 0 | IPPROTO_UDP) => {
                let socket = self.new_socket(self.network.socket(host, domain, kind), Side::Client);
                self.open_simulated(call, Kind::Socket(socket), type_and_flags)
            }
            (AF_UNIX, ..) | (AF_NETLINK, _, NETLINK_ROUTE | NETLINK_AUDIT) => Ok(Outcome::Pass),
            // Go tries multipath TCP first, and falls back to TCP after this error.
            (_, _, IPPROTO_MPTCP) => fail(EPROTONOSUPPORT),
            // `ss` then reads the same facts from /proc/net.
            (AF_NETLINK, _, NETLINK_SOCK_DIAG) => fail(EPROTONOSUPPORT),
            // This is how a firewall is changed.
            (AF_NETLINK, _, NETLINK_NETFILTER) => refuse("a netlink socket for netfilter"),
            (AF_PACKET, ..) | (AF_INET | AF_INET6, SOCK_RAW, _) => refuse("a raw socket"),
            (AF_INET | AF_INET6 | AF_NETLINK, ..) => {
                let what = format!("a socket of family {domain} and protocol {protocol}");
                self.lack(call, &what, EPROTONOSUPPORT)
            }
            _ => self.lack(call, &format!("a socket of family {domain}"), EAFNOSUPPORT),
        }
    }

    /// Looks up the socket that a call names in its first argument, and chooses the handler.
    pub(super) fn answer_socket(&mut self, call: &Call) -> Result {
        let sockfd = call.int(0);

        let file = self.held_file(call, sockfd)?;
        let socket = match &file.kind {
            Kind::Socket(socket) => socket,
            Kind::Stream(stream) => return self.answer_local_socket(call, &file, stream),
            _ => return fail(ENOTSOCK),
        };
        match call.number {
            SYS_bind => self.sys_bind(call, socket),
            SYS_listen => sys_listen(call, socket),
            SYS_connect => self.sys_connect(call, &file, socket),
            SYS_accept | SYS_accept4 => self.sys_accept(call, &file, socket),
            SYS_shutdown => sys_shutdown(call, socket),
            SYS_getsockname | SYS_getpeername => sys_getsockname(call, socket),
            SYS_setsockopt => self.sys_setsockopt(call, socket),
            SYS_getsockopt => self.sys_getsockopt(call, socket),
            SYS_sendmmsg | SYS_recvmmsg => self.sys_sendmmsg_or_recvmmsg(call, &file, socket),
            // These are `sendto`, `sendmsg`, `recvfrom` and `recvmsg`.
            _ => self.send_or_receive(call, &file, socket, &Message::of(call)?),
        }
    }

    /// Gives a socket its local address.
    ///
    /// ```c
    /// int bind(int sockfd, const struct sockaddr *addr, socklen_t addrlen);
    /// ```
    fn sys_bind(&self, call: &Call, socket: &Socket) -> Result {
        let addr = call.pointer(1);
        let addrlen = call.uint(2) as usize;

        let address = self.read_address(call, addr, addrlen, EADDRNOTAVAIL);
        let binds_freely = socket.has_option(IPPROTO_IP, IP_FREEBIND)
            || socket.has_option(IPPROTO_IPV6, IPV6_FREEBIND);
        match address.and_then(|address| Ok(socket.ip.bind(address)?)) {
            Err(Failure::Errno(EADDRNOTAVAIL)) if binds_freely => {
                refuse("`IP_FREEBIND` for an address that its host does not have")
            }
            bound => bound.map(|()| Outcome::Done(0)),
        }
    }

    /// Connects a socket to `addr`. The first attempt starts the handshake of TCP. A blocking call
    /// then waits until the socket is writable, which it becomes on success and on failure.
    ///
    /// ```c
    /// int connect(int sockfd, const struct sockaddr *addr, socklen_t addrlen);
    /// ```
    fn sys_connect(&mut self, call: &Call, file: &File, socket: &Socket) -> Result {
        let addr = call.pointer(1);
        let addrlen = call.uint(2) as usize;

        let is_first_attempt = !self.thread(call.thread).is_blocked;
        if is_first_attempt {
            let peer = self.read_address(call, addr, addrlen, ENETUNREACH)?;
            match socket.ip.connect(peer).map_err(Failure::from) {
                Ok(()) => return Ok(Outcome::Done(0)),
                Err(Failure::Errno(EINPROGRESS | EALREADY)) if file.blocks(0) => {}
                Err(failure) => return Err(failure),
            }
        }
        if socket.events(None) & WRITABLE == 0 {
            // If the socket's timeout passes, the handshake goes on without the call.
            return self.block_on(call, file, Timeout::Send, 0).or(fail(EINPROGRESS));
        }
        socket.ip.take_error()?;
        Ok(Outcome::Done(0))
    }

    /// Waits for a connection to a listening socket, stores the peer's address in `addr`, and
    /// returns a descriptor for the connection.
    ///
    /// ```c
    /// int accept(int sockfd, struct sockaddr *addr, socklen_t *addrlen);
    /// int accept4(int sockfd, struct sockaddr *addr, socklen_t *addrlen, int flags);
    /// ```
    fn sys_accept(&mut self, call: &Call, file: &File, listener: &Socket) -> Result {
        let addr = call.pointer(1);
        let addrlen = call.pointer(2);
        let flags = if call.number == SYS_accept4 { call.int(3) } else { 0 };

        let (connection, peer) = match listener.ip.accept() {
            Err(error) if error.kind() == ErrorKind::WouldBlock => {
                return self.block_on(call, file, Timeout::Recv, 0);
            }
            accepted => accepted?,
        };
        call.write_sized(addr, addrlen, &encode(&peer))?;
        // The kernel knows of no connection, so the descriptor is that of a new, unused socket.
        let arguments = [connection.domain as u64, (SOCK_STREAM | flags) as u64, 0];
        let placeholder = call.replaced_by(SYS_socket, &arguments);
        let socket = self.new_socket(connection, Side::Server);
        self.open_simulated(&placeholder, Kind::Socket(socket), flags)
    }

    /// Sends or receives up to `vlen` messages, stores the length of each in its `msg_len`, and
    /// returns their number. It waits for the first message only, and `timeout` has no effect.
    ///
    /// ```c
    /// int sendmmsg(int sockfd, struct mmsghdr *msgvec, unsigned int vlen, int flags);
    /// int recvmmsg(int sockfd, struct mmsghdr *msgvec, unsigned int vlen, int flags,
    ///              struct timespec *timeout);
    /// struct mmsghdr { struct msghdr msg_hdr; unsigned int msg_len; };
    /// ```
    fn sys_sendmmsg_or_recvmmsg(&mut self, call: &Call, file: &File, socket: &Socket) -> Result {
        let msgvec = call.pointer(1);
        let vlen = call.int(2).clamp(0, UIO_MAXIOV) as u64;
        let flags = call.int(3);

        for index in 0..vlen {
            let entry = msgvec + index * size_of::<mmsghdr>() as u64;
            let entry_flags = if index == 0 { flags } else { flags | MSG_DONTWAIT };
            let message = Message::from_header(call, entry, entry_flags)?;
            match self.send_or_receive(call, file, socket, &message) {
                Ok(Outcome::Done(length)) => {
                    call.write_int(entry + offset_of!(mmsghdr, msg_len) as u64, length as c_int)?;
                }
                // After the first message, an error only ends the batch.
                Err(Failure::Errno(_)) if index > 0 => return Ok(Outcome::Done(index as i64)),
                blocked_or_failed => return blocked_or_failed,
            }
            self.wait_state(call).moved = 0;
        }
        Ok(Outcome::Done(vlen as i64))
    }

    /// Sends or receives one message, unless it asks for something that the model lacks.
    fn send_or_receive(
        &mut self,
        call: &Call,
        file: &File,
        socket: &Socket,
        message: &Message,
    ) -> Result {
        let host = call.host.map_or(Ipv4Addr::LOCALHOST, |host| self.hosts[host].address);
        if matches!(call.number, SYS_recvfrom | SYS_recvmsg | SYS_recvmmsg) {
            // The queue of errors is always empty.
            if message.has(MSG_ERRQUEUE) {
                return fail(EAGAIN);
            }
            // Nobody can have sent urgent data.
            if message.has(MSG_OOB) && socket.ip.is_tcp() {
                return fail(EINVAL);
            }
            let controls = ancillary::of_next_datagram(socket, host);
            let outcome = self.receive(call, file, message)?;
            if matches!(outcome, Outcome::Done(_)) {
                message.write_controls(call, &controls)?;
            }
            return Ok(outcome);
        }
        if message.has(MSG_OOB) {
            return refuse("urgent data (`MSG_OOB`)");
        }
        if message.has(MSG_FASTOPEN) && socket.ip.is_tcp() {
            return self.lack(call, "TCP Fast Open (`MSG_FASTOPEN`)", EOPNOTSUPP);
        }
        let mut to = None;
        if message.name_at != 0 && message.name_length != 0 {
            to =
                Some(self.read_address(call, message.name_at, message.name_length, ENETUNREACH)?);
        }
        ancillary::check_sent(call, message, socket, host, to.as_ref())?;
        self.send(call, file, message, to.as_ref())
    }

    /// Reads a `sockaddr`. An address outside the network of the hosts fails with `if_outside`.
    fn read_address(
        &self,
        call: &Call,
        at: u64,
        length: usize,
        if_outside: c_int,
    ) -> Result<Address> {
        let Some(address) = decode(&call.read_bytes(at, length)?) else { return fail(EINVAL) };
        let Address::Ip(ip_and_port) = &address else { return Ok(address) };
        match ip_and_port.ip().to_canonical() {
            ip if ip.is_loopback() || ip.is_unspecified() || ip.is_multicast() => Ok(address),
            IpAddr::V4(ip) if ip.octets()[3] == u8::MAX => refuse("a broadcast address"),
            IpAddr::V4(ip) if self.hosts.iter().any(|host| is_in_subnet(host, ip)) => Ok(address),
            _ => fail(if_outside),
        }
    }
}

/// Whether an address is in the /24 network of a host.
fn is_in_subnet(host: &Host, ip: Ipv4Addr) -> bool {
    host.address.octets()[..3] == ip.octets()[..3]
}

/// Lets a socket accept connections, of which `backlog` may wait at a time.
///
/// ```c
/// int listen(int sockfd, int backlog);
/// ```
fn sys_listen(call: &Call, socket: &Socket) -> Result {
    let backlog = call.int(1);

    socket.ip.listen(backlog)?;
    Ok(Outcome::Done(0))
}

/// Closes one direction of a connection, or both.
///
/// ```c
/// int shutdown(int sockfd, int how);
/// ```
fn sys_shutdown(call: &Call, socket: &Socket) -> Result {
    let how = call.int(1);

    let ends_reads = matches!(how, SHUT_RD | SHUT_RDWR);
    let ends_writes = matches!(how, SHUT_WR | SHUT_RDWR);
    if !ends_reads && !ends_writes {
        return fail(EINVAL);
    }
    socket.ip.shut_down(ends_reads, ends_writes)?;
    Ok(Outcome::Done(0))
}

/// Stores the address of a socket in `addr`, or that of its peer.
///
/// ```c
/// int getsockname(int sockfd, struct sockaddr *addr, socklen_t *addrlen);
/// int getpeername(int sockfd, struct sockaddr *addr, socklen_t *addrlen);
/// ```
fn sys_getsockname(call: &Call, socket: &Socket) -> Result {
    let addr = call.pointer(1);
    let addrlen = call.pointer(2);

    let address = match call.number {
        SYS_getsockname => socket.ip.local_address()?,
        _ => socket.ip.peer_address()?,
    };
    call.write_sized(addr, addrlen, &encode(&address))?;
    Ok(Outcome::Done(0))
}

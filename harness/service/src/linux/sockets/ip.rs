//! A TCP or UDP socket on the network stack of its host.

use super::address::{from_stack, to_stack};
use super::control::{self, Sending};
use super::options::Options;
use super::{BACKLOG_MAX, CLOSED, FAILED, READ_CLOSED, READABLE, WRITABLE};
use super::{check_owner, error, lock, scatter, unsupported, when};
use crate::kernel::{
    ANY_ADDRESS, DATAGRAM_BYTES_MAX, EndId, IPV6_LOOPBACK, Kernel, Stack, Waiting,
};
use crate::net::record_send;
use crate::process::Process;
use crate::unavailable;
use aftermath_interpose::sockets::{Address, Control, Received, errno};
use std::io::{ErrorKind, IoSlice, IoSliceMut, Result};
use std::net::SocketAddrV4;
use std::sync::{Mutex, MutexGuard};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

#[derive(Clone)]
pub(crate) enum Owner {
    Process(Process),
    /// The real processes of a host, whose tracer closes their sockets.
    Host(Kernel),
}

pub struct IpSocket {
    owner: Owner,
    /// `AF_INET` or `AF_INET6`.
    pub domain: i32,
    /// `SOCK_STREAM` or `SOCK_DGRAM`.
    pub kind: i32,
    pub(super) options: Mutex<Options>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The address that it holds among the ports of the stack.
    bound: Option<SocketAddrV4>,
    is_listening: bool,
    connection: Option<EndId>,
    /// Woken when one of the above changes, since its events then come from elsewhere.
    watchers: Waiting,
}

impl IpSocket {
    pub(crate) fn new(owner: Owner, domain: i32, kind: i32) -> IpSocket {
        IpSocket { owner, domain, kind, options: Mutex::default(), state: Mutex::default() }
    }

    /// The state and the stack. Every call of a dead process would block.
    fn lock(&self) -> Result<(MutexGuard<'_, State>, MutexGuard<'_, Stack>)> {
        let state = lock(&self.state);
        let stack = match &self.owner {
            Owner::Process(process) => process.kernel().call().ok().filter(|_| !process.is_dead()),
            Owner::Host(kernel) => kernel.call().ok(),
        };
        Ok((state, stack.ok_or(ErrorKind::WouldBlock)?))
    }

    pub(super) fn check_caller(&self) -> Result<()> {
        let Owner::Process(owner) = &self.owner else { return Ok(()) };
        check_owner(owner, "socket")
    }

    pub fn is_tcp(&self) -> bool {
        self.kind == libc::SOCK_STREAM
    }

    fn protocol(&self) -> i32 {
        if self.is_tcp() { libc::IPPROTO_TCP } else { libc::IPPROTO_UDP }
    }

    fn is_listening(&self) -> bool {
        lock(&self.state).is_listening
    }

    pub fn bind(&self, address: Address) -> Result<()> {
        let address = to_stack(self.domain, &address)?;
        let Ok((mut state, mut stack)) = self.lock() else { return Ok(()) };
        if state.bound.is_some() || state.connection.is_some() {
            return error(libc::EINVAL);
        }
        stack.check_own(address)?;
        let bound = self.take_port(&mut state, &mut stack, address);
        drop((state, stack));
        if bound.is_err() && lock(&self.options).is_on(libc::SOL_SOCKET, libc::SO_REUSEPORT) {
            let what = format!("`SO_REUSEPORT` for a second socket on {address}");
            return unsupported(&what, "It is not simulated. Bind one socket");
        }
        bound.map(drop)
    }

    /// The address of the socket, which is bound to `wanted` unless it has one.
    fn take_port(
        &self,
        state: &mut State,
        stack: &mut Stack,
        mut wanted: SocketAddrV4,
    ) -> Result<SocketAddrV4> {
        if let Some(bound) = state.bound {
            return Ok(bound);
        }
        let is_ipv6 = self.domain == libc::AF_INET6;
        if is_ipv6 && lock(&self.options).is_on(libc::IPPROTO_IPV6, libc::IPV6_V6ONLY) {
            wanted.set_ip(IPV6_LOOPBACK);
        }
        let bound = if self.is_tcp() {
            stack.tcp.listeners.bind(wanted, is_ipv6)?
        } else {
            stack.udp.bind(wanted, is_ipv6)?
        };
        state.bound = Some(bound);
        state.watchers.wake();
        Ok(bound)
    }

    pub fn listen(&self, backlog: i32) -> Result<()> {
        let Ok((mut state, mut stack)) = self.lock() else { return Ok(()) };
        if !self.is_tcp() || state.connection.is_some() {
            return error(if self.is_tcp() { libc::EINVAL } else { libc::EOPNOTSUPP });
        }
        let bound = self.take_port(&mut state, &mut stack, ANY_ADDRESS)?;
        stack.tcp.listeners.socket(bound).backlog = Some(BACKLOG_MAX.min(backlog as u32) as usize);
        if let Owner::Process(owner) = &self.owner {
            unavailable::note_listen(owner, bound.port());
        }
        state.is_listening = true;
        state.watchers.wake();
        Ok(())
    }

    pub fn accept(&self) -> Result<(IpSocket, Address)> {
        let (state, mut stack) = self.lock()?;
        let Some(bound) = state.bound.filter(|_| state.is_listening) else {
            return error(libc::EINVAL);
        };
        let id = stack.tcp.listeners.socket(bound).take().ok_or(ErrorKind::WouldBlock)?;
        let connection = stack.tcp.connection(id);
        let options = lock(&self.options).clone();
        connection.set_options(options.for_connection());
        let accepted = IpSocket::new(self.owner.clone(), self.domain, self.kind);
        *lock(&accepted.options) = options;
        lock(&accepted.state).connection = Some(id);
        Ok((accepted, self.reported(connection.peer)))
    }

    /// A TCP socket fails with `EINPROGRESS`, and becomes writable when the handshake has ended.
    pub fn connect(&self, address: Address) -> Result<()> {
        let disconnects = address == Address::None && !self.is_tcp();
        let to = (!disconnects).then(|| to_stack(self.domain, &address)).transpose()?;
        if self.is_tcp()
            && let Some(to) = to
            && let Owner::Process(owner) = &self.owner
        {
            unavailable::note_connect(owner, to);
        }
        let Ok((mut state, mut stack)) = self.lock() else {
            return if self.is_tcp() { error(libc::EINPROGRESS) } else { Ok(()) };
        };
        let Some(to) = to.filter(|_| self.is_tcp()) else {
            let bound = self.take_port(&mut state, &mut stack, ANY_ADDRESS)?;
            stack.udp.socket(bound).peer = to.map(|to| stack.route(to).1);
            return Ok(());
        };
        if let Some(connection) = state.connection.map(|id| stack.tcp.connection(id)) {
            connection.take_error()?;
            if !connection.has_failed_to_connect() {
                let is_connecting = connection.is_connecting();
                return error(if is_connecting { libc::EALREADY } else { libc::EISCONN });
            }
            connection.close();
            state.connection = None;
        }
        if state.is_listening {
            return error(libc::EISCONN);
        }
        let id = stack.connect(state.bound, to)?;
        stack.tcp.connection(id).set_options(lock(&self.options).for_connection());
        state.connection = Some(id);
        state.watchers.wake();
        error(libc::EINPROGRESS)
    }

    /// `SO_ERROR`.
    pub fn take_error(&self) -> Result<()> {
        let Ok((state, mut stack)) = self.lock() else { return Ok(()) };
        state.connection.map_or(Ok(()), |id| stack.tcp.connection(id).take_error())
    }

    pub fn option(&self, level: i32, name: i32) -> Result<Vec<u8>> {
        let number = match (level, name) {
            (libc::SOL_SOCKET, libc::SO_ERROR) => {
                self.take_error().err().map_or(0, |it| errno(&it))
            }
            (libc::SOL_SOCKET, libc::SO_TYPE) => self.kind,
            (libc::SOL_SOCKET, libc::SO_DOMAIN) => self.domain,
            (libc::SOL_SOCKET, libc::SO_PROTOCOL) => self.protocol(),
            (libc::SOL_SOCKET, libc::SO_ACCEPTCONN) => self.is_listening().into(),
            _ => return lock(&self.options).get(level, name),
        };
        Ok(number.to_ne_bytes().into())
    }

    /// `SO_RCVTIMEO` or `SO_SNDTIMEO`.
    pub fn timeout(&self, name: i32) -> Option<Duration> {
        lock(&self.options).timeout(name)
    }

    /// Whether it is a UDP socket that is connected to a closed port of its own host.
    pub fn is_refused(&self) -> bool {
        let Ok((state, mut stack)) = self.lock() else { return false };
        !self.is_tcp()
            && self.peer(&state, &mut stack).is_some_and(|to| stack.refuses_datagrams(to))
    }

    pub fn set_option(&self, level: i32, name: i32, value: &[u8]) -> Result<()> {
        lock(&self.options).set(level, name, value)?;
        if let Ok((state, mut stack)) = self.lock()
            && let Some(id) = state.connection
        {
            stack.tcp.connection(id).set_options(lock(&self.options).for_connection());
        }
        Ok(())
    }

    pub fn shut_down(&self, reads: bool, writes: bool) -> Result<()> {
        let Ok((mut state, mut stack)) = self.lock() else { return Ok(()) };
        if state.is_listening {
            if let Some(bound) = state.bound.take_if(|_| reads) {
                stack.tcp.close_listener(bound);
                state.is_listening = false;
                state.watchers.wake();
            }
            return Ok(());
        }
        let connection = state.connection.map(|id| stack.tcp.connection(id));
        let connection = connection.filter(|connection| !connection.is_broken());
        let connection = connection.ok_or(ErrorKind::NotConnected)?;
        if reads {
            connection.shut_down_reads();
        }
        if writes {
            connection.shut_down();
        }
        Ok(())
    }

    /// Resets both ends of the socket's connection, if it has one, and drops what it has not read.
    pub fn reset(&self) {
        if let Ok((state, mut stack)) = self.lock()
            && let Some(id) = state.connection
        {
            stack.tcp.connection(id).reset();
        }
    }

    /// The same, but its next call reports the error.
    pub fn reset_unnoticed(&self) {
        if let Ok((state, mut stack)) = self.lock()
            && let Some(id) = state.connection
        {
            stack.tcp.connection(id).reset_unnoticed();
        }
    }

    fn reported(&self, address: SocketAddrV4) -> Address {
        Address::Ip(from_stack(self.domain, address))
    }

    pub fn local_address(&self) -> Result<Address> {
        let Ok((state, mut stack)) = self.lock() else { return Ok(self.reported(ANY_ADDRESS)) };
        let mut local = state.bound.unwrap_or(ANY_ADDRESS);
        if let Some(id) = state.connection {
            local = stack.tcp.connection(id).local;
        } else if let Some(peer) = self.peer(&state, &mut stack)
            && local.ip().is_unspecified()
        {
            local.set_ip(stack.route(peer).0);
        }
        Ok(self.reported(local))
    }

    pub fn peer_address(&self) -> Result<Address> {
        let Ok((state, mut stack)) = self.lock() else { return Ok(self.reported(ANY_ADDRESS)) };
        Ok(self.reported(self.peer(&state, &mut stack).ok_or(ErrorKind::NotConnected)?))
    }

    fn peer(&self, state: &State, stack: &mut Stack) -> Option<SocketAddrV4> {
        if !self.is_tcp() {
            return stack.udp.socket(state.bound?).peer;
        }
        let connection = stack.tcp.connection(state.connection?);
        (!connection.is_connecting() && !connection.is_broken()).then_some(connection.peer)
    }

    /// `FIONREAD`.
    pub fn unread(&self) -> usize {
        let Ok((state, mut stack)) = self.lock() else { return 0 };
        match (state.connection, state.bound) {
            (Some(id), _) => stack.tcp.connection(id).unread().len(),
            (None, Some(bound)) if !self.is_tcp() => {
                stack.udp.socket(bound).peek().map_or(0, |datagram| datagram.payload.len())
            }
            _ => 0,
        }
    }

    pub fn send(&self, parts: &[IoSlice], to: Option<&Address>) -> Result<usize> {
        self.send_with_controls(parts, to, &[])
    }

    /// Only a UDP socket takes control messages.
    pub(super) fn send_with_controls(
        &self,
        parts: &[IoSlice],
        to: Option<&Address>,
        controls: &[Control],
    ) -> Result<usize> {
        let (count, to) = if self.is_tcp() {
            self.send_stream(parts)?
        } else {
            self.send_datagram(parts, to, controls)?
        };
        if (count > 0 || !self.is_tcp())
            && let Owner::Process(owner) = &self.owner
            && record_send(owner, count, to).is_pending()
        {
            return error(libc::EAGAIN);
        }
        Ok(count)
    }

    fn send_stream(&self, parts: &[IoSlice]) -> Result<(usize, SocketAddrV4)> {
        let (state, mut stack) = self.lock()?;
        let connection = stack.tcp.connection(state.connection.ok_or(ErrorKind::BrokenPipe)?);
        let mut count = 0;
        for part in parts {
            match connection.poll_write(&Context::from_waker(Waker::noop()), part) {
                Poll::Ready(written) => count += written?,
                Poll::Pending if count == 0 => return error(libc::EAGAIN),
                Poll::Pending => break,
            }
        }
        Ok((count, connection.peer))
    }

    fn send_datagram(
        &self,
        parts: &[IoSlice],
        to: Option<&Address>,
        controls: &[Control],
    ) -> Result<(usize, SocketAddrV4)> {
        let to = to.map(|to| to_stack(self.domain, to)).transpose()?;
        let bytes: Vec<u8> = parts.iter().flat_map(|part| part.iter().copied()).collect();
        if bytes.len() > DATAGRAM_BYTES_MAX {
            return error(libc::EMSGSIZE);
        }
        let (mut state, mut stack) = self.lock()?;
        let Some(to) = to.or_else(|| self.peer(&state, &mut stack)) else {
            return error(libc::EDESTADDRREQ);
        };
        let sending = Sending::new(&lock(&self.options), controls, to)?;
        let mut from = self.take_port(&mut state, &mut stack, ANY_ADDRESS)?;
        if let Some(source) = sending.source {
            from.set_ip(source);
            stack.check_own(from).or_else(|_| error(libc::ENETUNREACH))?;
        }
        for datagram in sending.datagrams(&bytes)? {
            stack.send_datagram(from, to, sending.tos, datagram)?;
        }
        Ok((bytes.len(), to))
    }

    pub fn receive(&self, parts: &mut [IoSliceMut], peek: bool) -> Result<Received> {
        let (state, mut stack) = self.lock()?;
        if !self.is_tcp() {
            let socket = stack.udp.socket(state.bound.ok_or(ErrorKind::WouldBlock)?);
            let datagram = if peek { socket.peek().cloned() } else { socket.take() };
            let datagram = datagram.ok_or(ErrorKind::WouldBlock)?;
            let count = scatter(&datagram.payload, parts);
            let from = Some(self.reported(datagram.from));
            let truncated = datagram.payload.len() - count;
            let controls = control::of_datagram(&lock(&self.options), &datagram);
            return Ok(Received { count, truncated, from, controls });
        }
        let connection = stack.tcp.connection(state.connection.ok_or(ErrorKind::NotConnected)?);
        if !connection.readiness().readable {
            return error(libc::EAGAIN);
        }
        let count = scatter(connection.read()?, parts);
        if !peek {
            connection.consume(count);
        }
        Ok(Received { count, ..Received::default() })
    }

    pub fn events(&self, waker: Option<&Waker>) -> u32 {
        let Ok((mut state, mut stack)) = self.lock() else { return 0 };
        if let Some(connection) = state.connection.map(|id| stack.tcp.connection(id)) {
            waker.inspect(|waker| connection.watch(waker));
            let ready = connection.readiness();
            return when(ready.readable, READABLE)
                | when(ready.writable, WRITABLE)
                | when(ready.read_closed, READ_CLOSED)
                | when(ready.read_closed && ready.write_closed, CLOSED)
                | when(ready.has_error, FAILED);
        }
        waker.inspect(|waker| state.watchers.add(waker));
        match state.bound {
            Some(bound) if state.is_listening => {
                when(stack.tcp.listeners.socket(bound).watch(waker), READABLE)
            }
            _ if self.is_tcp() => WRITABLE | CLOSED,
            Some(bound) => WRITABLE | when(stack.udp.socket(bound).watch(waker), READABLE),
            None => WRITABLE,
        }
    }
}

impl Drop for IpSocket {
    /// The sockets of a dead process are closed by its kernel.
    fn drop(&mut self) {
        let Ok((state, mut stack)) = self.lock() else { return };
        if let Some(id) = state.connection {
            stack.tcp.connection(id).close();
        }
        match state.bound {
            Some(bound) if self.is_tcp() => stack.tcp.close_listener(bound),
            Some(bound) => drop(stack.udp.unbind(bound)),
            None => {}
        }
    }
}

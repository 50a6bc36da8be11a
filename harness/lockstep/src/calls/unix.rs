//! The calls on Unix and netlink sockets, which stay the kernel's.
//!
//! Paths, credentials and passed descriptors depend on the caller, so the tracer cannot make these
//! calls on a copy of the descriptor. The thread makes them itself, with the socket nonblocking.

use super::descriptors::copy_fd;
use super::message::Message;
use crate::call::{Call, OnSignal, Outcome, Result, refuse};
use crate::file::{File, Kind, PassedSocket, WRITABLE};
use crate::stream::Stream;
use crate::world::World;
use aftermath_interpose::trace::path_of;
use libc::*;
use rustix::net::sockopt::{Timeout, socket_domain, socket_protocol, socket_type};
use rustix::net::{AddressFamily, SocketType};
use std::ffi::OsStr;
use std::mem::offset_of;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;
use std::sync::Arc;

impl World {
    /// Chooses the handler for a call on a real socket. The kernel answers those that never wait.
    pub(super) fn answer_local_socket(
        &mut self,
        call: &Call,
        file: &File,
        stream: &Stream,
    ) -> Result {
        match call.number {
            SYS_connect => self.connect_locally(call, file, stream),
            SYS_accept | SYS_accept4 => self.accept_locally(call, file, stream),
            SYS_sendto | SYS_sendmsg | SYS_sendmmsg => self.send_locally(call, file, stream),
            SYS_recvfrom | SYS_recvmsg | SYS_recvmmsg => self.receive_locally(call, file, stream),
            _ => Ok(Outcome::Pass),
        }
    }

    /// Lets the kernel make a call on a socket. Where that would wait, the result is `-EAGAIN`.
    fn try_in_kernel(&mut self, call: &Call, stream: &Stream) -> Result<i64> {
        stream.without_blocking(|| self.run_in_kernel(call))?
    }

    /// Connects. A blocking call waits while the backlog of the listener is full. No event tells
    /// when that ends, so it tries again and again.
    fn connect_locally(&mut self, call: &Call, file: &File, stream: &Stream) -> Result {
        let result = self.try_in_kernel(call, stream)?;
        if call.host.is_some()
            && let Some(path) = socket_path(call)
        {
            let is_refused = [ECONNREFUSED, ENOENT].iter().any(|error| result == i64::from(-error));
            self.supervisor.note_unix_connection(path, !is_refused);
        }
        if file.blocks(0) {
            Ok(self.retry_if_busy(call, result, OnSignal::Restarts))
        } else {
            Ok(Outcome::Done(result))
        }
    }

    /// Accepts a connection, or waits for one.
    fn accept_locally(&mut self, call: &Call, file: &File, stream: &Stream) -> Result {
        let result = self.try_in_kernel(call, stream)?;
        if result == i64::from(-EAGAIN) {
            return self.block_on(call, file, Timeout::Recv, 0);
        }
        // A thread that has accepted a connection is at work, and not busy waiting.
        if result > 0 {
            self.thread(call.thread).idle_calls = 0;
        }
        Ok(Outcome::Done(result))
    }

    /// Sends a message. The thread sends its first bytes, with any address and descriptors. If a
    /// stream takes only a part, the rest is plain data, which the tracer sends as for a pipe.
    fn send_locally(&mut self, call: &Call, file: &File, stream: &Stream) -> Result {
        let message = Message::of(call)?;
        if self.wait_state(call).moved > 0 {
            return self.send(call, file, &message, None);
        }
        if call.host.is_some() && changes_network(call, stream, &message)? {
            return refuse("a change to its addresses, routes or links");
        }
        let result = self.try_in_kernel(call, stream)?;
        if result == i64::from(-EAGAIN) {
            // If the full receiver is not the socket's peer, the socket stays writable. No event
            // will then tell of new room, so the call must try again by itself.
            if stream.events(None) & WRITABLE != 0
                && file.blocks(message.flags)
                && !self.has_timed_out(call, file.timeout(Timeout::Send))
            {
                return Ok(self.retry_if_busy(call, result, OnSignal::Restarts));
            }
            return self.block_on(call, file, Timeout::Send, message.flags);
        }
        if result < 0 {
            return Ok(Outcome::Done(result));
        }
        for fd in passed_descriptors(call, &message)? {
            self.keep_while_passed(call, fd)?;
        }
        let moved = self.count_moved(call, result as usize);
        if is_partial(call, stream, &message, moved)? {
            self.send(call, file, &message, None)
        } else {
            Ok(Outcome::Done(result))
        }
    }

    /// Receives a message. The thread receives its first bytes, with any address and descriptors.
    /// If `MSG_WAITALL` asks for more than a stream had, the tracer reads the rest as for a pipe.
    fn receive_locally(&mut self, call: &Call, file: &File, stream: &Stream) -> Result {
        let message = Message::of(call)?;
        if self.wait_state(call).moved > 0 {
            return self.receive(call, file, &message);
        }
        let result = self.try_in_kernel(call, stream)?;
        if result == i64::from(-EAGAIN) {
            return self.block_on(call, file, Timeout::Recv, message.flags);
        }
        if result < 0 {
            return Ok(Outcome::Done(result));
        }
        // Looking a descriptor up enters it in the table, which claims a simulated socket.
        for fd in passed_descriptors(call, &message)? {
            self.passable_file(call, fd)?;
        }
        let moved = self.count_moved(call, result as usize);
        let wants_all = message.has(MSG_WAITALL) && !message.has(MSG_PEEK);
        if wants_all && is_partial(call, stream, &message, moved)? {
            self.receive(call, file, &message)
        } else {
            Ok(Outcome::Done(result))
        }
    }

    /// Keeps a simulated socket open while its real one travels to another process, because the
    /// sender may close its descriptor before the receiver has one.
    fn keep_while_passed(&mut self, call: &Call, fd: c_int) -> Result<()> {
        let file = self.passable_file(call, fd)?;
        if matches!(file.kind, Kind::Socket(_)) {
            let status = rustix::fs::fstat(copy_fd(call, fd)?)?;
            let inode = (status.st_dev, status.st_ino);
            self.passed.push(PassedSocket { inode, file, host: call.host });
        }
        Ok(())
    }

    /// The file of a passed descriptor. Simulated objects other than sockets have no inode of their
    /// own by which the receiver could recognise them, so they end the run.
    fn passable_file(&mut self, call: &Call, fd: c_int) -> Result<Arc<File>> {
        let file = self.file(call, fd)?;
        if matches!(file.kind, Kind::Epoll(..) | Kind::Timer(..) | Kind::Signals(..)) {
            return refuse("`SCM_RIGHTS` for an epoll instance, a timerfd or a signalfd");
        }
        Ok(file)
    }

    /// Closes the sockets that were on their way when their host went down.
    pub fn drop_passed_sockets(&mut self) {
        self.passed
            .retain(|passed| self.processes.values().any(|process| process.host == passed.host));
    }
}

/// The absolute path to which a call connects; `None` for an abstract address or another family.
fn socket_path(call: &Call) -> Option<PathBuf> {
    let address = call
        .read_bytes(call.pointer(1), (call.uint(2) as usize).min(size_of::<sockaddr_un>()))
        .ok()?;
    let name = address.strip_prefix(&(AF_UNIX as sa_family_t).to_ne_bytes())?;
    let name = name.split(|byte| *byte == 0).next().filter(|name| !name.is_empty())?;
    Some(path_of(call.thread, AT_FDCWD).unwrap_or_default().join(OsStr::from_bytes(name)))
}

/// The descriptors that a finished call has sent or received with `SCM_RIGHTS`.
fn passed_descriptors(call: &Call, message: &Message) -> Result<Vec<c_int>> {
    let mut descriptors = Vec::new();
    if message.header_at == 0 {
        return Ok(descriptors);
    }
    // The header is read again, because receiving has changed the length of its control messages.
    for control in Message::of(call)?.controls(call)? {
        if control.level == SOL_SOCKET && control.kind == SCM_RIGHTS {
            let (numbers, _) = control.data.as_chunks();
            descriptors.extend(numbers.iter().copied().map(c_int::from_ne_bytes));
        }
    }
    Ok(descriptors)
}

/// Whether a call on a stream socket has `moved` only a part of its message. The result of
/// `sendmmsg` and `recvmmsg` counts messages and not bytes, so they are always complete.
fn is_partial(call: &Call, stream: &Stream, message: &Message, moved: usize) -> Result<bool> {
    let counts_bytes = !matches!(call.number, SYS_sendmmsg | SYS_recvmmsg);
    Ok(counts_bytes
        && (1..message.length()).contains(&moved)
        && socket_type(&stream.fd)? == SocketType::STREAM)
}

/// Whether a message asks the kernel to change addresses, routes or links.
fn changes_network(call: &Call, stream: &Stream, message: &Message) -> Result<bool> {
    // `NETLINK_ROUTE` is protocol 0, which rustix reports as none.
    let is_routing = socket_domain(&stream.fd)? == AddressFamily::NETLINK
        && socket_protocol(&stream.fd)?.is_none();
    if !is_routing {
        return Ok(false);
    }
    // The types of routing requests are numbered in fours: new, delete, get and set.
    const GET: u8 = 2;
    let type_byte = message.gather(call, offset_of!(nlmsghdr, nlmsg_type), 1)?;
    Ok(type_byte.first().is_some_and(|request| request % 4 != GET))
}

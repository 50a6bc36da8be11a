//! The calls that read and write, and the sending and receiving that sockets share with them.
//!
//! A blocking call may move its data in several attempts. It counts the bytes that it has moved in
//! its [`Wait`](crate::thread::Wait), and each attempt goes on after them.

use super::descriptors::{copy_fd, proc_path};
use super::disk::WriteMode;
use super::message::Message;
use crate::call::{Call, Failure, OnSignal, Outcome, Result, SECOND, fail};
use crate::file::{File, Kind, Level};
use crate::procfs::Volatile;
use crate::world::World;
use aftermath_interpose::sockets::{Address, Received, encode};
use aftermath_service::network::Watched;
use libc::*;
use rustix::fs::{SeekFrom, seek, tell};
use rustix::net::sockopt::Timeout;
use std::mem::offset_of;

/// The most bytes that are copied at a time. It is more than any datagram has.
pub const CHUNK: usize = 256 << 10;

impl World {
    /// Reads from a descriptor of any kind. The kernel reads ordinary files, and the others are
    /// answered here. [`Message::of`] decodes the buffers.
    ///
    /// ```c
    /// ssize_t read(int fd, void *buf, size_t count);
    /// ssize_t readv(int fd, const struct iovec *iov, int iovcnt);
    /// ssize_t pread64(int fd, void *buf, size_t count, off_t offset);
    /// ssize_t preadv(int fd, const struct iovec *iov, int iovcnt, off_t offset);
    /// ssize_t preadv2(int fd, const struct iovec *iov, int iovcnt, off_t offset,
    ///                 long unused, int flags);
    /// ```
    pub(super) fn sys_read(&mut self, call: &Call) -> Result {
        let fd = call.int(0);
        let offset = offset_argument(call);

        let file = self.held_file(call, fd)?;
        if matches!(file.kind, Kind::Disk(_) | Kind::Plain | Kind::Epoll(..)) {
            // A thread that reads files is at work, and not busy waiting.
            self.thread(call.thread).idle_calls = 0;
            return Ok(Outcome::Pass);
        }
        let message = Message::of(call)?;
        match &file.kind {
            Kind::Random => {
                let bytes = self.random_bytes(message.length());
                Ok(Outcome::Done(message.scatter(call, 0, &bytes)?))
            }
            Kind::Volatile(volatile) => self.read_volatile(call, fd, offset, *volatile, &message),
            // The remaining kinds have no positions.
            _ if offset.is_some() => fail(ESPIPE),
            Kind::Timer(_, expiries) => self.read_timerfd(call, &file, expiries, &message),
            Kind::Signals(_, pending) => self.read_signalfd(call, &file, pending),
            _ if message.length() == 0 => Ok(Outcome::Done(0)),
            _ => self.receive(call, &file, &message),
        }
    }

    /// Reads a file of /proc or /sys, with fixed numbers in place of those that differ between
    /// runs. The real descriptor keeps the position in that text.
    fn read_volatile(
        &mut self,
        call: &Call,
        fd: c_int,
        offset: Option<u64>,
        volatile: Volatile,
        message: &Message,
    ) -> Result {
        let Ok(real) = std::fs::read(proc_path(call, fd)) else { return fail(ESRCH) };
        let real = String::from_utf8_lossy(&real);
        let uptime_s = self.time.monotonic(call.host) / SECOND;
        let mut text =
            volatile.text(&real, uptime_s, self.visible_cores(call.process), &mut self.randomness);
        if let Volatile::Sockets(list) = volatile {
            text += &self.list_sockets(call.host, list);
        }
        let own_fd = copy_fd(call, fd)?;
        let start = match offset {
            Some(offset) => offset,
            None => tell(&own_fd)?,
        };
        let rest = text.as_bytes().get(start as usize..).unwrap_or_default();
        let count = message.scatter(call, 0, rest)?;
        if offset.is_none() {
            seek(&own_fd, SeekFrom::Start(start + count as u64))?;
        }
        Ok(Outcome::Unscheduled(count))
    }

    /// Waits until a timer has expired, and takes the number of its expiries as a `uint64_t`.
    fn read_timerfd(
        &mut self,
        call: &Call,
        file: &File,
        expiries: &Level,
        message: &Message,
    ) -> Result {
        if message.length() < size_of::<u64>() {
            return fail(EINVAL);
        }
        if expiries.get() == 0 {
            return self.block_on(call, file, Timeout::Recv, 0);
        }
        let count = message.scatter(call, 0, &expiries.get().to_ne_bytes())?;
        expiries.set(0);
        Ok(Outcome::Done(count))
    }

    /// Waits until a signalfd has a pending signal. The kernel can then read it without blocking.
    fn read_signalfd(&mut self, call: &Call, file: &File, pending: &Level) -> Result {
        self.update_signalfds(call)?;
        if pending.get() == 0 {
            return self.block_on(call, file, Timeout::Recv, 0);
        }
        let result = self.run_in_kernel(call)?;
        pending.set(0);
        Ok(Outcome::Done(result))
    }

    /// Writes to a descriptor of any kind. Sockets and pipes may block, so the data is sent from
    /// here. The kernel writes to all others. [`Message::of`] decodes the buffers.
    ///
    /// ```c
    /// ssize_t write(int fd, const void *buf, size_t count);
    /// ssize_t writev(int fd, const struct iovec *iov, int iovcnt);
    /// ssize_t pwrite64(int fd, const void *buf, size_t count, off_t offset);
    /// ssize_t pwritev(int fd, const struct iovec *iov, int iovcnt, off_t offset);
    /// ssize_t pwritev2(int fd, const struct iovec *iov, int iovcnt, off_t offset,
    ///                  long unused, int flags);
    /// ```
    pub(super) fn sys_write(&mut self, call: &Call) -> Result {
        let fd = call.int(0);
        let offset = offset_argument(call);
        let flags = if call.number == SYS_pwritev2 { call.int(5) } else { 0 };

        let file = self.held_file(call, fd)?;
        if matches!(file.kind, Kind::Socket(_) | Kind::Stream(_)) && offset.is_none() {
            self.send(call, &file, &Message::of(call)?, None)
        } else if flags & (RWF_SYNC | RWF_DSYNC) != 0 {
            self.change_contents(call, fd, WriteMode::Synchronous)
        } else {
            self.change_contents(call, fd, WriteMode::Buffered)
        }
    }

    /// Sends what is left of a message, to `to` or else to the connected peer. When the receiver
    /// has no more room, the call blocks.
    pub(super) fn send(
        &mut self,
        call: &Call,
        file: &File,
        message: &Message,
        to: Option<&Address>,
    ) -> Result {
        loop {
            let bytes = message.gather(call, self.wait_state(call).moved, CHUNK)?;
            let moved = match send_some(file, &bytes, to) {
                Ok(count) => self.count_moved(call, count),
                Err(failure) => return self.fail_to_send(call, file, message.flags, failure),
            };
            if moved >= message.length() {
                return Ok(Outcome::Done(moved as i64));
            }
        }
    }

    /// Decides what becomes of a call with these `MSG_` flags that could not send. It waits if the
    /// receiver is only full. If the receiver is gone, the thread gets `SIGPIPE` as on Linux.
    pub(super) fn fail_to_send(
        &mut self,
        call: &Call,
        file: &File,
        flags: c_int,
        failure: Failure,
    ) -> Result {
        let Failure::Errno(error) = failure else { return Err(failure) };
        if error == EAGAIN {
            return self.block_on(call, file, Timeout::Send, flags);
        }
        if error == EPIPE && flags & MSG_NOSIGNAL == 0 && self.wait_state(call).moved == 0 {
            call.thread.signal(call.process, SIGPIPE)?;
        }
        self.end_early(call, error)
    }

    /// Receives what has arrived into the buffers of a message, and blocks if nothing has.
    ///
    /// With `MSG_WAITALL`, it goes on until the buffers are full or the stream ends. With
    /// `MSG_PEEK`, the data stays for the next call. With `MSG_TRUNC`, the result is the whole
    /// length of a datagram, even if only a part of it fits.
    pub(super) fn receive(&mut self, call: &Call, file: &File, message: &Message) -> Result {
        let peeks = message.has(MSG_PEEK);
        loop {
            let moved_before = self.wait_state(call).moved;
            let room = message.length().saturating_sub(moved_before);
            let (bytes, received) = match receive_some(file, room, peeks) {
                Ok(arrival) => arrival,
                Err(Failure::Errno(EAGAIN)) => {
                    return self.block_on(call, file, Timeout::Recv, message.flags);
                }
                Err(Failure::Errno(error)) => return self.end_early(call, error),
                Err(failure) => return Err(failure),
            };
            message.scatter(call, moved_before, &bytes[..received.count])?;
            if moved_before == 0 {
                report_sender(call, message, &received)?;
            }
            // Only a datagram names its sender, and a count of 0 is the end of a stream.
            let is_partial = received.from.is_none() && (1..room).contains(&received.count);
            let wants_more = message.has(MSG_WAITALL) && is_partial;
            // A peek takes nothing, so it starts over when more has arrived. After the peer has
            // closed its end, nothing more will.
            if wants_more
                && peeks
                && file.blocks(message.flags)
                && file.events(None) & EPOLLRDHUP as u32 == 0
            {
                return self.block_on(call, file, Timeout::Recv, message.flags);
            }
            let moved = self.count_moved(call, received.count);
            if !wants_more || peeks {
                let cut_off = if message.has(MSG_TRUNC) { received.truncated } else { 0 };
                return Ok(Outcome::Done((moved + cut_off) as i64));
            }
        }
    }

    /// Blocks a call with these `MSG_` flags until its file has a new event. It ends with `EAGAIN`
    /// instead if it is nonblocking, or if the socket's timeout for this direction has passed.
    pub(super) fn block_on(
        &mut self,
        call: &Call,
        file: &File,
        direction: Timeout,
        flags: c_int,
    ) -> Result {
        if !file.blocks(flags) {
            return self.end_early(call, EAGAIN);
        }
        let timeout_ns = file.timeout(direction);
        if self.has_timed_out(call, timeout_ns) {
            return self.end_early(call, EAGAIN);
        }
        // Asking for the events registers the waker.
        file.events(Some(&self.thread(call.thread).waker));
        // Linux never restarts a call that has a timeout.
        match timeout_ns {
            Some(_) => Ok(Outcome::Blocked(OnSignal::FailsWithEintr)),
            None => Ok(Outcome::Blocked(OnSignal::Restarts)),
        }
    }

    /// Ends a call with an error, or with the number of bytes if it has already moved some.
    fn end_early(&mut self, call: &Call, error: c_int) -> Result {
        match self.wait_state(call).moved {
            0 => fail(error),
            moved => Ok(Outcome::Done(moved as i64)),
        }
    }

    /// Adds to the bytes that a call has moved, and returns their total. A thread that moves data
    /// is at work, and not busy waiting.
    pub(super) fn count_moved(&mut self, call: &Call, count: usize) -> usize {
        let thread = self.thread(call.thread);
        if count > 0 {
            thread.idle_calls = 0;
        }
        thread.wait.moved += count;
        thread.wait.moved
    }
}

/// The argument `offset` of a read or a write. It is `None` if the call uses the position of the
/// file, because it has no such argument or passes -1.
fn offset_argument(call: &Call) -> Option<u64> {
    let offset = call.long(3);

    let has_offset = !matches!(call.number, SYS_read | SYS_readv | SYS_write | SYS_writev);
    (has_offset && offset != -1).then_some(offset as u64)
}

/// Tells a receiving call who sent the data. If the call has a `msghdr`, it also learns that there
/// are no control messages, and whether a datagram was cut off.
fn report_sender(call: &Call, message: &Message, received: &Received) -> Result<()> {
    let sender = encode(received.from.as_ref().unwrap_or(&Address::None));
    call.write_sized(message.name_at, message.name_length_at, &sender)?;
    if message.header_at != 0 {
        let msg_controllen = 0;
        let msg_flags = if received.truncated > 0 { MSG_TRUNC } else { 0 };
        let at = message.header_at + offset_of!(msghdr, msg_controllen) as u64;
        call.write_words(at, &[msg_controllen, msg_flags.into()])?;
    }
    Ok(())
}

/// Sends as many of the bytes as a socket or pipe takes without blocking, and returns their number.
pub fn send_some(file: &File, bytes: &[u8], to: Option<&Address>) -> Result<usize> {
    match &file.kind {
        Kind::Socket(socket) => Ok(socket.send(bytes, to)?),
        Kind::Stream(stream) => {
            Ok(stream.without_blocking(|| rustix::io::write(&stream.fd, bytes))??)
        }
        _ => fail(EINVAL),
    }
}

/// Takes up to `room` bytes from a socket or pipe without blocking. Only the first
/// [`Received::count`] of the returned bytes are data. Only a simulated socket can `peek`.
pub fn receive_some(file: &File, room: usize, peek: bool) -> Result<(Vec<u8>, Received)> {
    match &file.kind {
        Kind::Socket(socket) => {
            let mut bytes = vec![0; room.min(socket.ip.unread())];
            let received = socket.receive(&mut bytes, peek)?;
            Ok((bytes, received))
        }
        Kind::Stream(stream) => {
            let mut bytes = vec![0; room.min(CHUNK)];
            let count =
                stream.without_blocking(|| rustix::io::read(&stream.fd, &mut bytes[..]))??;
            Ok((bytes, Received { count, ..Received::default() }))
        }
        _ => fail(EAGAIN),
    }
}

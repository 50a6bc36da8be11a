//! Pipes, Unix streams and eventfds. They connect tasks and threads, so no fault affects them.

use super::{CLOSED, FAILED, READ_CLOSED, READABLE, WRITABLE, error, lock, scatter, when};
use crate::kernel::Waiting;
use bytes::{Buf, BytesMut};
use std::io::{IoSlice, IoSliceMut, Result};
use std::sync::{Arc, Mutex};
use std::task::Waker;

const PIPE_BYTES: usize = 64 << 10;
pub(super) const SOCKET_BYTES: usize = 208 << 10;

/// One direction of a pipe or Unix stream.
#[derive(Default)]
struct Channel {
    bytes: BytesMut,
    /// Whether either end has closed it.
    is_closed: bool,
    /// Whether the reader has yet to learn that its own bytes were discarded.
    is_reset: bool,
    /// Whether anybody has asked for its events.
    is_watched: bool,
    reader: Waiting,
    writer: Waiting,
}

type Shared = Arc<Mutex<Channel>>;

/// An end of a pipe, which has one channel, or of a Unix stream, which has both.
pub(super) struct End {
    incoming: Option<Shared>,
    outgoing: Option<Shared>,
}

impl End {
    fn new(incoming: Option<&Shared>, outgoing: Option<&Shared>) -> End {
        End { incoming: incoming.cloned(), outgoing: outgoing.cloned() }
    }

    pub fn pipe() -> [End; 2] {
        let channel = Shared::default();
        [End::new(Some(&channel), None), End::new(None, Some(&channel))]
    }

    pub fn socket_pair() -> [End; 2] {
        let there = Shared::default();
        let back = Shared::default();
        [End::new(Some(&back), Some(&there)), End::new(Some(&there), Some(&back))]
    }

    /// `O_RDONLY`, `O_WRONLY` or `O_RDWR`.
    pub fn access(&self) -> i32 {
        match (&self.incoming, &self.outgoing) {
            (Some(_), Some(_)) => libc::O_RDWR,
            (Some(_), None) => libc::O_RDONLY,
            (None, _) => libc::O_WRONLY,
        }
    }

    fn is_socket(&self) -> bool {
        self.access() == libc::O_RDWR
    }

    /// The identity and the bytes of a pipe that nobody has waited for.
    pub fn unwatched(&self) -> Option<(usize, Vec<u8>)> {
        let shared = self.incoming.as_ref().or(self.outgoing.as_ref())?;
        let channel = lock(shared);
        (!channel.is_watched).then(|| (Arc::as_ptr(shared).addr(), channel.bytes.to_vec()))
    }

    pub fn unread(&self) -> usize {
        self.incoming.as_ref().map_or(0, |channel| lock(channel).bytes.len())
    }

    /// The bytes that a write may add. A short write is atomic, so less than `PIPE_BUF` is none.
    fn room(&self, channel: &Channel) -> usize {
        let room = if self.is_socket() { SOCKET_BYTES } else { PIPE_BYTES } - channel.bytes.len();
        if room < libc::PIPE_BUF { 0 } else { room }
    }

    pub fn send(&self, parts: &[IoSlice]) -> Result<usize> {
        let Some(mut channel) = self.outgoing.as_deref().map(lock) else {
            return error(libc::EBADF);
        };
        let room = self.room(&channel);
        let mut count = 0;
        if channel.is_closed || room == 0 {
            return error(if channel.is_closed { libc::EPIPE } else { libc::EAGAIN });
        }
        for part in parts {
            let fits = &part[..part.len().min(room - count)];
            channel.bytes.extend_from_slice(fits);
            count += fits.len();
        }
        channel.reader.wake();
        Ok(count)
    }

    pub fn receive(&self, parts: &mut [IoSliceMut], peek: bool) -> Result<usize> {
        let Some(mut channel) = self.incoming.as_deref().map(lock) else {
            return error(libc::EBADF);
        };
        if channel.bytes.is_empty() && std::mem::take(&mut channel.is_reset) {
            return error(libc::ECONNRESET);
        }
        if channel.bytes.is_empty() && !channel.is_closed {
            return error(libc::EAGAIN);
        }
        let count = scatter(&channel.bytes, parts);
        if !peek {
            channel.bytes.advance(count);
            channel.writer.wake();
        }
        Ok(count)
    }

    /// Gives the other end `ECONNRESET`.
    pub fn reset(&self) {
        self.outgoing.iter().for_each(|channel| lock(channel).is_reset = true);
    }

    pub fn take_reset(&self) -> bool {
        self.incoming.iter().any(|channel| std::mem::take(&mut lock(channel).is_reset))
    }

    pub fn shut_down(&self, reads: bool, writes: bool) {
        let closed =
            [self.incoming.as_ref().filter(|_| reads), self.outgoing.as_ref().filter(|_| writes)];
        for mut channel in closed.into_iter().flatten().map(|channel| lock(channel)) {
            channel.is_closed = true;
            channel.reader.wake();
            channel.writer.wake();
        }
    }

    pub fn events(&self, waker: Option<&Waker>) -> u32 {
        let mut events = 0;
        let mut read_closed = false;
        let mut write_closed = false;
        if let Some(mut channel) = self.incoming.as_deref().map(lock) {
            channel.is_watched = true;
            waker.inspect(|waker| channel.reader.add(waker));
            events = when(!channel.bytes.is_empty(), READABLE);
            read_closed = channel.is_closed;
            events |= when(channel.is_reset, FAILED);
        }
        if let Some(mut channel) = self.outgoing.as_deref().map(lock) {
            channel.is_watched = true;
            waker.inspect(|waker| channel.writer.add(waker));
            write_closed = channel.is_closed;
            events |= when(write_closed || self.room(&channel) > 0, WRITABLE);
        }
        if self.is_socket() {
            events
                | when(read_closed, READABLE | READ_CLOSED)
                | when(read_closed && write_closed, CLOSED)
        } else {
            events | when(read_closed, CLOSED) | when(write_closed, FAILED)
        }
    }
}

impl Drop for End {
    fn drop(&mut self) {
        self.shut_down(true, true);
    }
}

/// An eventfd.
pub(super) struct Counter {
    state: Mutex<(u64, Waiting)>,
    is_semaphore: bool,
}

impl Counter {
    pub fn new(value: u64, is_semaphore: bool) -> Counter {
        Counter { state: Mutex::new((value, Waiting::default())), is_semaphore }
    }

    pub fn add(&self, parts: &[IoSlice]) -> Result<usize> {
        let added = parts
            .first()
            .and_then(|part| part.first_chunk())
            .map(|bytes| u64::from_ne_bytes(*bytes));
        let Some(added) = added.filter(|added| *added < u64::MAX) else {
            return error(libc::EINVAL);
        };
        let (value, waiting) = &mut *lock(&self.state);
        if value.saturating_add(added) == u64::MAX {
            return error(libc::EAGAIN);
        }
        *value += added;
        waiting.wake();
        Ok(size_of::<u64>())
    }

    pub fn take(&self, parts: &mut [IoSliceMut]) -> Result<usize> {
        if parts.iter().map(|part| part.len()).sum::<usize>() < size_of::<u64>() {
            return error(libc::EINVAL);
        }
        let (value, waiting) = &mut *lock(&self.state);
        if *value == 0 {
            return error(libc::EAGAIN);
        }
        let taken = if self.is_semaphore { 1 } else { *value };
        *value -= taken;
        waiting.wake();
        Ok(scatter(&taken.to_ne_bytes(), parts))
    }

    pub fn events(&self, waker: Option<&Waker>) -> u32 {
        let (value, waiting) = &mut *lock(&self.state);
        waker.inspect(|waker| waiting.add(waker));
        when(*value > 0, READABLE) | when(*value < u64::MAX - 1, WRITABLE)
    }
}

//! Reading and writing.

use super::descriptors::{copy_fd, proc_path};
use super::disk::WriteMode;
use super::message::Message;
use crate::call::{Call, Failure, OnSignal, Outcome, Result, SECOND, fail, refuse};
use crate::file::{File, Kind};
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

/// The offset that a call names, if it does not use the file's own.
fn position(call: &Call) -> Option<u64> {
    let has_none = matches!(call.number, SYS_read | SYS_readv | SYS_write | SYS_writev);
    Some(call.args[3]).filter(|at| !has_none && *at != u64::MAX)
}

impl World {
    pub(super) fn read(&mut self, call: &Call) -> Result {
        let file = self.held_file(call, call.int(0))?;
        if matches!(file.kind, Kind::Disk(_) | Kind::Plain | Kind::Epoll(..)) {
            self.thread(call.thread).idle_calls = 0;
            return Ok(Outcome::Pass);
        }
        let message = Message::of(call)?;
        match &file.kind {
            Kind::Random => {
                message.scatter(call, 0, &self.random_bytes(message.length())).map(Outcome::Done)
            }
            Kind::Volatile(volatile) => self.read_volatile(call, *volatile, &message),
            _ if position(call).is_some() => fail(ESPIPE),
            Kind::Timer(..) if message.length() < size_of::<u64>() => fail(EINVAL),
            Kind::Timer(_, level) if level.get() > 0 => {
                let count = message.scatter(call, 0, &level.get().to_ne_bytes())?;
                level.set(0);
                Ok(Outcome::Done(count))
            }
            Kind::Signals(_, level) => {
                self.update_signalfds(call)?;
                if level.get() == 0 {
                    return self.block_on(call, &file, Timeout::Recv, 0);
                }
                let result = self.run_in_kernel(call)?;
                level.set(0);
                Ok(Outcome::Done(result))
            }
            _ if message.length() == 0 => Ok(Outcome::Done(0)),
            _ => self.receive(call, &file, &message),
        }
    }

    /// The real file keeps the offset.
    fn read_volatile(&mut self, call: &Call, volatile: Volatile, message: &Message) -> Result {
        let Ok(real) = std::fs::read(proc_path(call, call.int(0))) else { return fail(ESRCH) };
        let uptime_s = self.time.shown(call.host, false) / SECOND;
        let Some(text) =
            volatile.text(&String::from_utf8_lossy(&real), uptime_s, &mut self.randomness)
        else {
            return refuse("the list of sockets in /proc/net");
        };
        let file = copy_fd(call, call.int(0))?;
        let at = position(call).map_or_else(|| tell(&file), Ok)?;
        let count =
            message.scatter(call, 0, text.as_bytes().get(at as usize..).unwrap_or_default())?;
        if position(call).is_none() {
            seek(&file, SeekFrom::Start(at + count as u64))?;
        }
        Ok(Outcome::Unscheduled(count))
    }

    pub(super) fn write(&mut self, call: &Call) -> Result {
        let file = self.held_file(call, call.int(0))?;
        match file.kind {
            Kind::Socket(_) | Kind::Stream(_) if position(call).is_none() => {
                self.send(call, &file, &Message::of(call)?, None)
            }
            _ if call.number == SYS_pwritev2 && call.int(5) & (RWF_SYNC | RWF_DSYNC) != 0 => {
                self.change_contents(call, call.int(0), WriteMode::Synchronous)
            }
            _ => self.change_contents(call, call.int(0), WriteMode::Buffered),
        }
    }

    /// Lets a call wait for its file, unless that is nonblocking or its timeout has passed.
    pub(super) fn block_on(
        &mut self,
        call: &Call,
        file: &File,
        direction: Timeout,
        flags: c_int,
    ) -> Result {
        if file.blocks(flags) {
            let timeout = file.timeout(direction);
            if !self.has_timed_out(call, timeout) {
                file.events(Some(&self.thread(call.thread).waker));
                return Ok(Outcome::Blocked(
                    timeout.map_or(OnSignal::Restarts, |_| OnSignal::FailsWithEintr),
                ));
            }
        }
        self.end_early(call, EAGAIN)
    }

    /// An error counts only if the call has moved nothing.
    fn end_early(&mut self, call: &Call, error: c_int) -> Result {
        match self.wait_state(call).moved {
            0 => fail(error),
            moved => Ok(Outcome::Done(moved as i64)),
        }
    }

    /// Returns all that the call has moved.
    pub(super) fn count_moved(&mut self, call: &Call, count: usize) -> usize {
        let thread = self.thread(call.thread);
        thread.idle_calls *= i64::from(count == 0);
        thread.wait.moved += count;
        thread.wait.moved
    }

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

    pub(super) fn receive(&mut self, call: &Call, file: &File, message: &Message) -> Result {
        let has = |flag| message.flags & flag != 0;
        loop {
            let before = self.wait_state(call).moved;
            let room = message.length().saturating_sub(before);
            let (bytes, Received { count, truncated, from }) =
                match receive_some(file, room, has(MSG_PEEK)) {
                    Err(Failure::Errno(EAGAIN)) => {
                        return self.block_on(call, file, Timeout::Recv, message.flags);
                    }
                    Err(Failure::Errno(error)) => return self.end_early(call, error),
                    received => received?,
                };
            message.scatter(call, before, &bytes[..count])?;
            if before == 0 {
                let name = encode(from.as_ref().unwrap_or(&Address::None));
                call.write_sized(message.name_at, message.name_length_at, &name)?;
            }
            if before == 0 && message.header_at != 0 {
                let flags = if truncated > 0 { MSG_TRUNC } else { 0 };
                call.write_words(
                    message.header_at + offset_of!(msghdr, msg_controllen) as u64,
                    &[0, flags.into()],
                )?;
            }
            let wants_more = has(MSG_WAITALL) && from.is_none() && (1..room).contains(&count);
            if wants_more
                && has(MSG_PEEK)
                && file.blocks(message.flags)
                && file.events(None) & EPOLLRDHUP as u32 == 0
            {
                return self.block_on(call, file, Timeout::Recv, message.flags);
            }
            let moved = self.count_moved(call, count);
            if !wants_more || has(MSG_PEEK) {
                return Ok(Outcome::Done(
                    (moved + if has(MSG_TRUNC) { truncated } else { 0 }) as i64,
                ));
            }
        }
    }
}

pub fn send_some(file: &File, bytes: &[u8], to: Option<&Address>) -> Result<usize> {
    match &file.kind {
        Kind::Socket(socket) => Ok(socket.send(bytes, to)?),
        Kind::Stream(it) => Ok(it.without_blocking(|| rustix::io::write(&it.fd, bytes))??),
        _ => fail(EINVAL),
    }
}

pub fn receive_some(file: &File, room: usize, peek: bool) -> Result<(Vec<u8>, Received)> {
    match &file.kind {
        Kind::Socket(socket) => {
            let mut bytes = vec![0; room.min(socket.ip.unread())];
            let received = socket.receive(&mut bytes, peek)?;
            Ok((bytes, received))
        }
        Kind::Stream(it) => {
            let mut bytes = vec![0; room.min(CHUNK)];
            let count = it.without_blocking(|| rustix::io::read(&it.fd, &mut bytes[..]))??;
            Ok((bytes, Received { count, ..Received::default() }))
        }
        _ => fail(EAGAIN),
    }
}

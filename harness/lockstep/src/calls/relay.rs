//! The calls that move data from one descriptor to another: `sendfile` and `splice`. The kernel
//! cannot do that for a simulated socket, so the tracer copies the bytes.

use super::descriptors::copy_fd;
use super::disk::WriteMode;
use super::transfer::{CHUNK, receive_some, send_some};
use crate::call::{Call, Failure, Outcome, Result, fail};
use crate::file::{File, Kind, WRITABLE};
use crate::world::World;
use aftermath_service::network::Watched;
use libc::*;
use rustix::fs::{SeekFrom, seek, tell};
use rustix::net::sockopt::Timeout;
use rustix::pipe::{SpliceFlags, pipe, tee};

impl World {
    /// Copies `count` bytes from the file `in_fd` to `out_fd`. It reads at `*offset` and advances
    /// that, or uses the position of the file if `offset` is null.
    ///
    /// ```c
    /// ssize_t sendfile(int out_fd, int in_fd, off_t *offset, size_t count);
    /// ```
    pub(super) fn sys_sendfile(&mut self, call: &Call) -> Result {
        let out_fd = call.int(0);
        let in_fd = call.int(1);
        let offset = call.pointer(2);
        let count = call.size(3);

        let target = self.held_file(call, out_fd)?;
        if !matches!(self.file(call, in_fd)?.kind, Kind::Disk(_)) {
            return fail(EINVAL);
        }
        if !target.can_block() {
            return self.change_contents(call, out_fd, WriteMode::Buffered);
        }
        let source = copy_fd(call, in_fd)?;
        loop {
            let position = if offset == 0 { tell(&source)? } else { call.read_word(offset)? };
            let moved = self.wait_state(call).moved;
            let mut bytes = vec![0; CHUNK.min(count - moved)];
            let read = rustix::io::pread(&source, &mut bytes[..], position)?;
            // Either the file has ended, or all `count` bytes have been sent.
            if read == 0 {
                return Ok(Outcome::Done(moved as i64));
            }
            let sent = match send_some(&target, &bytes[..read], None) {
                Ok(sent) => sent,
                Err(failure) => return self.fail_to_send(call, &target, 0, failure),
            };
            self.count_moved(call, sent);
            if offset == 0 {
                seek(&source, SeekFrom::Current(sent as i64))?;
            } else {
                call.write_words(offset, &[position as i64 + sent as i64])?;
            }
        }
    }

    /// Moves up to `len` bytes from `fd_in` to `fd_out`, one of which is a pipe. It waits until it
    /// can move at least one, unless it has `SPLICE_F_NONBLOCK`.
    ///
    /// ```c
    /// ssize_t splice(int fd_in, off_t *off_in, int fd_out, off_t *off_out,
    ///                size_t len, unsigned int flags);
    /// ```
    pub(super) fn sys_splice(&mut self, call: &Call) -> Result {
        const FLAGS: usize = 5;
        let fd_in = call.int(0);
        let fd_out = call.int(2);
        let len = call.size(4);
        let flags = call.uint(FLAGS);

        if self.is_syncing(call) {
            return self.await_syncs(call);
        }
        let source = self.held_file(call, fd_in)?;
        let target = self.file(call, fd_out)?;
        let write = self.synchronous_write(call, fd_out, WriteMode::Buffered)?;
        let moved = match (&source.kind, &target.kind) {
            (Kind::Socket(_), Kind::Stream(_)) | (Kind::Stream(_), Kind::Socket(_)) => {
                relay(&source, &target, len)
            }
            // A socket needs a pipe at the other end. From the other two kinds, the kernel would
            // pass on real randomness or real figures of load.
            (Kind::Socket(_) | Kind::Random | Kind::Volatile(_), _) | (_, Kind::Socket(_)) => {
                fail(EINVAL)
            }
            _ => {
                let attempt = call.with_arg(FLAGS, (flags | SPLICE_F_NONBLOCK).into());
                let result = without_blocking(&source, || {
                    without_blocking(&target, || self.run_in_kernel(&attempt))
                })?;
                if result == i64::from(-EAGAIN) { fail(EAGAIN) } else { Ok(result) }
            }
        };
        let msg_flags = if flags & SPLICE_F_NONBLOCK == 0 { 0 } else { MSG_DONTWAIT };
        match moved {
            Ok(result) => {
                self.count_moved(call, result.max(0) as usize);
                self.finish_write(call, fd_out, write, result)
            }
            // If the target has room, the source must have been empty.
            Err(Failure::Errno(EAGAIN)) if target.events(None) & WRITABLE != 0 => {
                self.block_on(call, &source, Timeout::Recv, msg_flags)
            }
            Err(failure) => self.fail_to_send(call, &target, msg_flags, failure),
        }
    }
}

/// Runs `work` while a file is nonblocking, if it is one that could block in the kernel.
fn without_blocking(file: &File, work: impl FnOnce() -> Result<i64>) -> Result<i64> {
    match &file.kind {
        Kind::Stream(stream) => stream.without_blocking(work)?,
        _ => work(),
    }
}

/// Moves up to `most` bytes between a pipe and a simulated socket. The target may accept only some,
/// and the rest must not get lost. So the bytes are copied first, and taken once they are sent.
fn relay(source: &File, target: &File, most: usize) -> Result<i64> {
    let bytes = peek(source, most)?;
    if bytes.is_empty() {
        return Ok(0);
    }
    let sent = send_some(target, &bytes, None)?;
    let (_, taken) = receive_some(source, sent, false)?;
    Ok(taken.count as i64)
}

/// Copies up to `most` bytes from a pipe or a simulated socket, and leaves them there.
fn peek(source: &File, most: usize) -> Result<Vec<u8>> {
    let Kind::Stream(stream) = &source.kind else {
        let (bytes, _) = receive_some(source, most, true)?;
        return Ok(bytes);
    };
    // A pipe has no `MSG_PEEK`, but `tee` copies its contents into another pipe.
    let (reader, writer) = pipe()?;
    let count = tee(&stream.fd, writer, most, SpliceFlags::NONBLOCK)?;
    let mut bytes = vec![0; count];
    rustix::io::read(reader, &mut bytes[..])?;
    Ok(bytes)
}

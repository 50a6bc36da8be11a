//! Moving data from one descriptor to another: `sendfile` and `splice`.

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
    pub(super) fn send_file(&mut self, call: &Call) -> Result {
        let file = self.held_file(call, call.int(0))?;
        let [_, _, offset_at, length, ..] = call.args;
        if !matches!(self.file(call, call.int(1))?.kind, Kind::Disk(_)) {
            return fail(EINVAL);
        } else if !file.can_block() {
            return self.change_contents(call, call.int(0), WriteMode::Buffered);
        }
        let source = copy_fd(call, call.int(1))?;
        loop {
            let [at] = if offset_at == 0 {
                [tell(&source)? as i64]
            } else {
                call.thread.read(offset_at)?
            };
            let moved = self.wait_state(call).moved;
            let mut bytes = vec![0; CHUNK.min(length as usize - moved)];
            let read @ 1.. = rustix::io::pread(&source, &mut bytes[..], at as u64)? else {
                return Ok(Outcome::Done(moved as i64));
            };
            let count = match send_some(&file, &bytes[..read], None) {
                Ok(count) => count,
                Err(failure) => return self.fail_to_send(call, &file, 0, failure),
            };
            self.count_moved(call, count);
            call.write_words(offset_at, &[at + count as i64])?;
            if offset_at == 0 {
                seek(&source, SeekFrom::Current(count as i64))?;
            }
        }
    }

    pub(super) fn splice(&mut self, call: &Call) -> Result {
        let from = self.held_file(call, call.int(0))?;
        let to = self.file(call, call.int(2))?;
        let flags = if call.args[5] as c_uint & SPLICE_F_NONBLOCK == 0 { 0 } else { MSG_DONTWAIT };
        let moved = match (&from.kind, &to.kind) {
            (Kind::Socket(_), Kind::Stream(_)) | (Kind::Stream(_), Kind::Socket(_)) => {
                relay(&from, &to, call.args[4] as usize)
            }
            (Kind::Socket(_) | Kind::Random | Kind::Volatile(_), _) | (_, Kind::Socket(_)) => {
                fail(EINVAL)
            }
            _ => {
                let attempt = call.with_arg(5, call.args[5] | u64::from(SPLICE_F_NONBLOCK));
                let result = without_blocking(&from, || {
                    without_blocking(&to, || self.run_in_kernel(&attempt))
                })?;
                if result == i64::from(-EAGAIN) { fail(EAGAIN) } else { Ok(result) }
            }
        };
        match moved {
            Ok(result) => {
                self.count_moved(call, result.max(0) as usize);
                Ok(Outcome::Done(result))
            }
            Err(Failure::Errno(EAGAIN)) if to.events(None) & WRITABLE != 0 => {
                self.block_on(call, &from, Timeout::Recv, flags)
            }
            Err(failure) => self.fail_to_send(call, &to, flags, failure),
        }
    }
}

fn without_blocking(file: &File, call: impl FnOnce() -> Result<i64>) -> Result<i64> {
    if let Kind::Stream(stream) = &file.kind { stream.without_blocking(call)? } else { call() }
}

/// Looks at the waiting bytes, and takes only those that the receiver has accepted.
fn relay(from: &File, to: &File, most: usize) -> Result<i64> {
    let bytes = if let Kind::Stream(stream) = &from.kind {
        let (reader, writer) = pipe()?;
        let mut bytes = vec![0; tee(&stream.fd, writer, most, SpliceFlags::NONBLOCK)?];
        rustix::io::read(reader, &mut bytes[..])?;
        bytes
    } else {
        receive_some(from, most, true)?.0
    };
    if bytes.is_empty() {
        return Ok(0);
    }
    Ok(receive_some(from, send_some(to, &bytes, None)?, false)?.1.count as i64)
}

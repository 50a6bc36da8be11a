//! The buffers, address and flags of a call that moves data, in one form.

use crate::call::{Call, Result, fail};
use libc::*;
use std::ops::Range;

#[derive(Default)]
pub struct Message {
    /// The address and the length of each buffer.
    parts: Vec<[u64; 2]>,
    pub flags: c_int,
    /// Where the peer's address is or goes, or 0.
    pub name_at: u64,
    /// Its length for sending, and where that is for receiving.
    pub name_length: usize,
    pub name_length_at: u64,
    /// Where the `msghdr` is, or 0.
    pub header_at: u64,
    control: [u64; 2],
}

/// A control message: its level, its type and its data.
pub type Control = (c_int, c_int, Vec<u8>);

impl Message {
    pub fn of(call: &Call) -> Result<Message> {
        let [_, at, length, flags, name_at, name_length_at] = call.args;
        let plain = Message { parts: vec![[at, length]], ..Message::default() };
        Ok(match call.number {
            SYS_read | SYS_write | SYS_pread64 | SYS_pwrite64 => plain,
            SYS_sendto | SYS_recvfrom => {
                let name_length = name_length_at as u32 as usize;
                Message { flags: flags as c_int, name_at, name_length, name_length_at, ..plain }
            }
            SYS_sendmsg | SYS_recvmsg => Message::at(call, at, call.int(2))?,
            SYS_sendmmsg | SYS_recvmmsg => Message::at(call, at, call.int(3))?,
            _ => Message { parts: vectors(call, at, length)?, ..plain },
        })
    }

    /// Reads a `msghdr`.
    pub fn at(call: &Call, header_at: u64, flags: c_int) -> Result<Message> {
        let [name_at, name_length, parts, count, control @ ..] =
            call.thread.read::<6>(header_at)?.map(|word| word as u64);
        let name_length = name_length as u32 as usize;
        let name_length_at = header_at + 8;
        let parts = vectors(call, parts, count)?;
        Ok(Message { parts, flags, name_at, name_length, name_length_at, header_at, control })
    }

    pub fn length(&self) -> usize {
        self.parts.iter().fold(0, |sum: usize, [_, length]| sum.saturating_add(*length as usize))
    }

    /// For some bytes after the first `skipped`: the address of each piece, and which they are.
    fn pieces(
        &self,
        mut skipped: usize,
        count: usize,
    ) -> impl Iterator<Item = (u64, Range<usize>)> {
        let mut done = 0;
        self.parts.iter().filter_map(move |[at, length]| {
            let offset = skipped.min(*length as usize);
            let piece = done..done + (*length as usize - offset).min(count - done);
            skipped -= offset;
            done = piece.end;
            (!piece.is_empty()).then(|| (at + offset as u64, piece))
        })
    }

    pub fn gather(&self, call: &Call, skipped: usize, most: usize) -> Result<Vec<u8>> {
        let mut bytes = vec![0; self.length().saturating_sub(skipped).min(most)];
        for (at, piece) in self.pieces(skipped, bytes.len()) {
            call.thread.read_bytes(at, &mut bytes[piece])?;
        }
        Ok(bytes)
    }

    /// Returns how many of the bytes fit.
    pub fn scatter(&self, call: &Call, skipped: usize, bytes: &[u8]) -> Result<i64> {
        for (at, piece) in self.pieces(skipped, bytes.len()) {
            call.thread.write_bytes(at, &bytes[piece])?;
        }
        Ok(bytes.len().min(self.length().saturating_sub(skipped)) as i64)
    }

    pub fn controls(&self, call: &Call) -> Result<Vec<Control>> {
        let [start, room] = self.control;
        let header = size_of::<cmsghdr>() as u64;
        let mut all = Vec::new();
        let mut offset = 0;
        while start != 0 && offset + header <= room {
            let [length, kind] = call.thread.read(start + offset)?.map(|word| word as u64);
            let data =
                call.read_bytes(start + offset + header, length.wrapping_sub(header) as usize)?;
            all.push((kind as c_int, (kind >> 32) as c_int, data));
            offset += length.next_multiple_of(8);
        }
        Ok(all)
    }
}

fn vectors(call: &Call, at: u64, count: u64) -> Result<Vec<[u64; 2]>> {
    let count @ 0..=UIO_MAXIOV = count as c_int else { return fail(EINVAL) };
    let bytes = call.read_bytes(at, count as usize * size_of::<iovec>())?;
    Ok(bytes.as_chunks().0.as_chunks().0.iter().map(|it| it.map(u64::from_ne_bytes)).collect())
}

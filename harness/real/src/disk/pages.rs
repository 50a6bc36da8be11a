//! The differences between a file and its durable copy. Holes are skipped, because servers allocate
//! large logs ahead.

use rustix::fs::{Advice, SeekFrom, fadvise, seek};
use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::Path;

pub const PAGE: u64 = 4096;
const CHUNK: u64 = 32 * PAGE;

/// The parts in which any of the files has data, as whole pages and in order.
fn extents(files: &[&File], within: &Range<u64>) -> Vec<Range<u64>> {
    let mut all: Vec<Range<u64>> = Vec::new();
    for file in files {
        let mut at = within.start;
        while let Some(start) = seek(file, SeekFrom::Data(at)).ok().filter(|at| *at < within.end) {
            at = seek(file, SeekFrom::Hole(start)).unwrap_or(within.end).max(start + 1);
            all.push(start / PAGE * PAGE..at.min(within.end).next_multiple_of(PAGE));
        }
    }
    all.sort_by_key(|extent| extent.start);
    all.dedup_by(|next, last| {
        let overlaps = next.start <= last.end;
        last.end = if overlaps { last.end.max(next.end) } else { last.end };
        overlaps
    });
    all
}

/// The offsets of the pages in which a file may have data.
pub fn allocated(file: &File, within: &Range<u64>) -> Vec<u64> {
    let extents = extents(&[file], within).into_iter();
    extents.flat_map(|extent| extent.step_by(PAGE as usize)).collect()
}

/// The length of a file if it ends in a hole. No write leaves one there, so `ftruncate` or
/// `fallocate` has set that length.
pub fn reserved_length(path: &Path) -> Option<u64> {
    let file = File::open(path).ok()?;
    let length = file.metadata().ok()?.len();
    let last_page = length.checked_sub(1)? / PAGE * PAGE;
    seek(&file, SeekFrom::Data(last_page)).is_err().then_some(length)
}

/// Fills a buffer, with zeros after the end of the file.
pub fn read(file: &File, at: u64, buffer: &mut [u8]) -> io::Result<()> {
    let mut filled = 0;
    while let length @ 1.. = file.read_at(&mut buffer[filled..], at + filled as u64)? {
        filled += length;
    }
    buffer[filled..].fill(0);
    Ok(())
}

/// Calls `found` with the offset of each block of `unit` bytes in which the files differ, and with
/// that block of the first file.
pub fn differences(
    files: [&File; 2],
    within: Range<u64>,
    unit: u64,
    mut found: impl FnMut(u64, &[u8]) -> io::Result<()>,
) -> io::Result<()> {
    // Pages that are read ahead would count as data the next time.
    files.into_iter().for_each(|file| _ = fadvise(file, 0, None, Advice::Random));
    let mut first = Vec::new();
    let mut second = Vec::new();
    for extent in extents(&files, &within) {
        for start in extent.clone().step_by(CHUNK as usize) {
            for (file, buffer) in files.into_iter().zip([&mut first, &mut second]) {
                buffer.resize(CHUNK.min(extent.end - start) as usize, 0);
                read(file, start, buffer)?;
            }
            let blocks = first.chunks(unit as usize).zip(second.chunks(unit as usize));
            for ((one, other), at) in blocks.zip((start..within.end).step_by(unit as usize)) {
                if one != other {
                    found(at, &one[..unit.min(within.end - at) as usize])?;
                }
            }
        }
    }
    Ok(())
}

//! A hash of all memory that a process can change, which shows whether a loop has an effect.

use crate::procfs;
use aftermath_core::hash::TraceHash;
use aftermath_interpose::trace::step::Tracee;
use std::fs::File;
use std::hash::Hasher;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;

const PAGE_BYTES: u64 = 4096;

/// How many entries of /proc/PID/pagemap are read at a time. Each has 8 bytes, for one page.
const ENTRIES: u64 = 8192;

/// The bits of an entry which say that its page is in memory or in swap.
const IS_USED: u64 = 0b11 << 62;

/// Hashes the writable pages of a thread's process. Runtimes reserve gigabytes that they never
/// touch, so only the pages in use are read.
pub fn hash(thread: Tracee) -> io::Result<u64> {
    let pagemap = File::open(thread.file("pagemap"))?;
    let maps = procfs::read(thread, "maps");
    if maps.is_empty() {
        return Err(io::ErrorKind::NotFound.into());
    }
    let mut hash = TraceHash::default();
    let mut bytes = [0; PAGE_BYTES as usize];
    for pages in maps.lines().filter_map(writable_pages) {
        for page in used_pages(&pagemap, pages)? {
            thread.read_bytes(page * PAGE_BYTES, &mut bytes)?;
            hash.write_u64(page);
            hash.write(&bytes);
        }
    }
    Ok(hash.finish())
}

/// The page numbers of a line of /proc/PID/maps such as `7f00a000-7f00c000 rw-p …`, if it has a `w`.
fn writable_pages(line: &str) -> Option<Range<u64>> {
    let mut columns = line.split(' ');
    let (start, end) = columns.next()?.split_once('-')?;
    let start = u64::from_str_radix(start, 16).ok()?;
    let end = u64::from_str_radix(end, 16).ok()?;
    columns.next()?.contains('w').then_some(start / PAGE_BYTES..end / PAGE_BYTES)
}

fn used_pages(pagemap: &File, pages: Range<u64>) -> io::Result<Vec<u64>> {
    let mut used = Vec::new();
    for first in pages.clone().step_by(ENTRIES as usize) {
        let mut entries = vec![[0; 8]; ENTRIES.min(pages.end - first) as usize];
        pagemap.read_exact_at(entries.as_flattened_mut(), first * 8)?;
        for (entry, page) in entries.into_iter().zip(first..) {
            if u64::from_ne_bytes(entry) & IS_USED != 0 {
                used.push(page);
            }
        }
    }
    Ok(used)
}

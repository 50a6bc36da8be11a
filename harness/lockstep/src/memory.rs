//! A hash of all memory that a loop can change, which shows whether it has an effect.
//!
//! A server may have hundreds of megabytes, and a spin touches a few words. So only those are read
//! if [`written_by`] knows each instruction of the loop, and otherwise all memory is.

use crate::procfs;
use aftermath_core::hash::TraceHash;
use aftermath_interpose::trace::arch::layouts::page_bytes;
use aftermath_interpose::trace::step::{
    INSTRUCTION_BYTES, Place, Tracee, WRITTEN_BYTES, Written, written_by,
};
use std::collections::BTreeSet;
use std::fs::File;
use std::hash::Hasher;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;

/// How many entries of /proc/PID/pagemap are read at a time. Each has 8 bytes, for one page.
const ENTRIES: u64 = 8192;

/// The bits of an entry which say that its page is in memory or in swap.
const IS_USED: u64 = 0b11 << 62;

/// The memory that a thread may write while it goes through the places of a round.
pub enum Reach {
    /// The [`WRITTEN_BYTES`] from each of these addresses on.
    Only(BTreeSet<u64>),
    All,
}

impl Reach {
    pub fn of(thread: Tracee, round: &[Place]) -> Reach {
        let mut addresses = BTreeSet::new();
        for place in round {
            let mut code = [0; INSTRUCTION_BYTES];
            if thread.read_bytes(place.address, &mut code).is_err() {
                return Reach::All;
            }
            match written_by(&code, place) {
                Written::Nothing => {}
                Written::At(address) => _ = addresses.insert(address),
                Written::Anywhere => return Reach::All,
            }
        }
        // An operand may lie so near the end of a mapping that not all bytes after it can be read.
        let only = Reach::Only(addresses);
        if only.hash(thread).is_ok() { only } else { Reach::All }
    }

    pub fn hash(&self, thread: Tracee) -> io::Result<u64> {
        let Reach::Only(addresses) = self else { return hash_all(thread) };
        let mut hash = TraceHash::default();
        let mut bytes = [0; WRITTEN_BYTES];
        for address in addresses {
            thread.read_bytes(*address, &mut bytes)?;
            hash.write(&bytes);
        }
        Ok(hash.finish())
    }
}

/// Hashes the writable pages of a thread's process. Runtimes reserve gigabytes that they never
/// touch, so only the pages in use are read.
fn hash_all(thread: Tracee) -> io::Result<u64> {
    let pagemap = File::open(thread.file("pagemap"))?;
    let maps = procfs::read(thread, "maps");
    if maps.is_empty() {
        return Err(io::ErrorKind::NotFound.into());
    }
    let mut hash = TraceHash::default();
    let mut bytes = vec![0; page_bytes() as usize];
    for pages in maps.lines().filter_map(writable_pages) {
        for page in pages_with(&pagemap, pages, |entry| entry & IS_USED != 0)? {
            thread.read_bytes(page * page_bytes(), &mut bytes)?;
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
    columns.next()?.contains('w').then_some(start / page_bytes()..end / page_bytes())
}

/// The numbers of the pages whose entries in /proc/PID/pagemap pass a test.
pub fn pages_with(
    pagemap: &File,
    pages: Range<u64>,
    is_wanted: impl Fn(u64) -> bool,
) -> io::Result<Vec<u64>> {
    let mut used = Vec::new();
    for first in pages.clone().step_by(ENTRIES as usize) {
        let mut entries = vec![[0; 8]; ENTRIES.min(pages.end - first) as usize];
        pagemap.read_exact_at(entries.as_flattened_mut(), first * 8)?;
        for (entry, page) in entries.into_iter().zip(first..) {
            if is_wanted(u64::from_ne_bytes(entry)) {
                used.push(page);
            }
        }
    }
    Ok(used)
}

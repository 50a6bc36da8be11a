//! Saves and loads the memory of a process.

use super::format::{Pages, RecordingFile};
use super::give_up;
use crate::call::{Failure, Result};
use crate::memory::pages_with;
use crate::procfs;
use aftermath_interpose::trace::arch::layouts::page_bytes;
use aftermath_interpose::trace::step::Tracee;
use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;

/// The most bytes that are copied at a time. They fit into the cache of the processor.
const PIECE_BYTES: u64 = 256 << 10;

// The bits of an entry of /proc/PID/pagemap.
const IS_PRESENT: u64 = 1 << 63;
const IS_SWAPPED: u64 = 1 << 62;
const IS_OF_FILE: u64 = 1 << 61;

/// An entry of /proc/PID/smaps.
pub struct Mapping {
    pub range: Range<u64>,
    /// Such as `rw-p`.
    pub permissions: String,
    /// The offset, the device and the inode.
    pub source: String,
    pub name: String,
    /// Whether the process has pages here that no file has.
    has_own_pages: bool,
    /// Whether writes reach a file or another process. They may be forbidden just now.
    pub is_shared: bool,
}

pub fn mappings(thread: Tracee) -> Vec<Mapping> {
    let mut mappings: Vec<Mapping> = Vec::new();
    for line in procfs::read(thread, "smaps").lines() {
        let words = Vec::from_iter(line.split_whitespace());
        match (&words[..], mappings.last_mut()) {
            (["Anonymous:" | "Swap:", size, ..], Some(last)) => last.has_own_pages |= *size != "0",
            (["VmFlags:", flags @ ..], Some(last)) => last.is_shared = flags.contains(&"sh"),
            ([range, permissions, offset, device, inode, name @ ..], _) => {
                let number = |digits| u64::from_str_radix(digits, 16).ok();
                let Some((start, end)) = range.split_once('-') else { continue };
                let Some((start, end)) = number(start).zip(number(end)) else { continue };
                mappings.push(Mapping {
                    range: start..end,
                    permissions: (*permissions).to_string(),
                    source: format!("{offset} {device} {inode}"),
                    name: name.join(" "),
                    has_own_pages: false,
                    is_shared: false,
                });
            }
            _ => {}
        }
    }
    mappings
}

/// Saves the pages of private mappings that differ from their file, or have none.
pub fn save_private(
    thread: Tracee,
    mappings: &[Mapping],
    file: &mut RecordingFile,
) -> Result<Vec<Pages>> {
    let pagemap = File::open(thread.file("pagemap"))?;
    let memory = File::open(thread.file("mem"))?;
    let is_own = |entry| entry & (IS_PRESENT | IS_SWAPPED) != 0 && entry & IS_OF_FILE == 0;
    let mut saved = Vec::new();
    for mapping in mappings.iter().filter(|it| it.has_own_pages && it.permissions.ends_with('p')) {
        let numbers = mapping.range.start / page_bytes()..mapping.range.end / page_bytes();
        let own = pages_with(&pagemap, numbers, is_own)?;
        for run in own.chunk_by(|page, next| page + 1 == *next) {
            let start = run[0] * page_bytes();
            let range = start..start + run.len() as u64 * page_bytes();
            if save(&memory, range.clone(), file, &mut saved)? != range.end {
                return give_up("the memory of a process cannot be read");
            }
        }
    }
    Ok(saved)
}

/// Saves shared mappings whole, as far as their files reach. Which of their pages a process has in
/// use says nothing, since another process may have written the rest.
pub fn save_shared<'a>(
    thread: Tracee,
    mappings: impl Iterator<Item = &'a Mapping>,
    file: &mut RecordingFile,
) -> Result<Vec<Pages>> {
    /// Reading a page allocates it, so a larger mapping could exhaust the memory.
    const SHARED_BYTES_MAX: u64 = 512 << 20;

    let memory = File::open(thread.file("mem"))?;
    let mut saved = Vec::new();
    let mut room = SHARED_BYTES_MAX;
    for Mapping { range, .. } in mappings {
        let end = save(&memory, range.start..range.end.min(range.start + room), file, &mut saved)?;
        room -= end - range.start;
        if room == 0 {
            return give_up("a process has more than 512 MiB of shared memory");
        }
    }
    Ok(saved)
}

/// Saves a range up to its first page that cannot be read. Returns the address at which it has ended.
fn save(
    memory: &File,
    range: Range<u64>,
    file: &mut RecordingFile,
    saved: &mut Vec<Pages>,
) -> Result<u64> {
    let mut buffer = vec![0; PIECE_BYTES.min(range.end - range.start) as usize];
    let mut address = range.start;
    while address < range.end {
        let wanted = buffer.len().min((range.end - address) as usize);
        let Ok(length @ 1..) = memory.read_at(&mut buffer[..wanted], address) else { break };
        let bytes = &buffer[..length];
        let is_zero = bytes.iter().all(|byte| *byte == 0);
        let offset = if is_zero { None } else { Some(file.append(bytes).map_err(unwritable)?) };
        saved.push(Pages { address, length, offset });
        address += length as u64;
    }
    Ok(address)
}

pub fn unwritable(error: io::Error) -> Failure {
    match error.raw_os_error() {
        Some(_) => Failure::Refused(format!("the recording cannot be written ({error})")),
        None => Failure::Refused(error.to_string()),
    }
}

pub fn load_private(thread: Tracee, saved: &[Pages], file: &RecordingFile) -> Result<()> {
    for_each_piece(saved, file, |address, bytes| {
        thread.write_directly(address, bytes).or_else(|_| force_write(thread, address, bytes))
    })
}

/// Writes only the pages that differ, so that holes and the dates of files stay as they are.
pub fn load_shared(thread: Tracee, saved: &[Pages], file: &RecordingFile) -> Result<()> {
    let mut present = vec![0; PIECE_BYTES as usize];
    for_each_piece(saved, file, |address, bytes| {
        let present = &mut present[..bytes.len()];
        if thread.read_directly(address, present).is_err() {
            File::open(thread.file("mem"))?.read_exact_at(present, address)?;
        }
        let page = page_bytes() as usize;
        for (number, (wanted, present)) in bytes.chunks(page).zip(present.chunks(page)).enumerate()
        {
            if wanted != present {
                thread.write_directly(address + (number * page) as u64, wanted)?;
            }
        }
        Ok(())
    })
}

fn for_each_piece(
    saved: &[Pages],
    file: &RecordingFile,
    mut load: impl FnMut(u64, &[u8]) -> Result<()>,
) -> Result<()> {
    let mut buffer = vec![0; PIECE_BYTES as usize];
    for pages in saved {
        let bytes = &mut buffer[..pages.length];
        match pages.offset {
            Some(offset) => file.read(offset, bytes)?,
            None => bytes.fill(0),
        }
        load(pages.address, bytes)?;
    }
    Ok(())
}

/// Writes to memory that may be read-only, unless it has these bytes already.
pub fn write_if_different(thread: Tracee, address: u64, bytes: &[u8]) -> Result<()> {
    let mut present = vec![0; bytes.len()];
    if thread.read_directly(address, &mut present).is_ok() && present == bytes {
        return Ok(());
    }
    force_write(thread, address, bytes)
}

/// This way of writing ignores the permissions of a private mapping, and lets a stack grow.
fn force_write(thread: Tracee, address: u64, bytes: &[u8]) -> Result<()> {
    let memory = File::options().write(true).open(thread.file("mem"));
    memory
        .and_then(|memory| memory.write_all_at(bytes, address))
        .or_else(|_| give_up("the memory of a process had another layout"))
}

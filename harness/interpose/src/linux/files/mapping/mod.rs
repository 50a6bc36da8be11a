//! Memory mappings of simulated files.
//!
//! A mapping is a real one, of a copy of the file in a memfd. So the kernel keeps mappings coherent
//! with each other, and `munmap`, `mremap`, `mprotect` and `madvise` need no simulation. They must
//! have none: glibc calls them inside `malloc`. The kernel is asked what is mapped where instead.

mod memfd;
mod regions;

use super::real;
use crate::files::{AddressSpace, Descriptor, Files, Memory};
use crate::system::gate::{self, FIRST_FILE, fail, to_kernel, unsimulated};
use libc::*;
use memfd::Memfd;
use std::collections::BTreeSet;
use std::ffi::CStr;
use std::fs::File;
use std::io;
use std::os::fd::AsRawFd;

/// The libc functions to replace.
pub(super) fn wrappers() -> Vec<(&'static CStr, *const c_void)> {
    vec![(c"msync", gate::thin::<SYS_msync, 3> as *const c_void)]
}

/// # Safety
/// The arguments must be valid for this system call.
pub(super) unsafe fn syscall(files: &dyn Files, number: c_long, args: [usize; 6]) -> Option<isize> {
    match number {
        // SAFETY: the caller's promise.
        SYS_mmap => unsafe { map(files, args) },
        // On Linux, the other flags make nothing durable.
        SYS_msync if args[2] as c_int & MS_SYNC != 0 => Some(sync(files, args)),
        _ => None,
    }
}

struct ThisProcess;

impl AddressSpace for ThisProcess {
    fn create(&self) -> io::Result<Box<dyn Memory>> {
        Ok(Box::new(on_machine(Memfd::new)?))
    }

    fn mapped(&self) -> io::Result<BTreeSet<u64>> {
        Ok(on_machine(regions::list)?.iter().map(|region| region.memory).collect())
    }
}

/// Makes real calls on behalf of a mapping. Their failure is not the service's, so it fails the run.
fn on_machine<T>(calls: impl FnOnce() -> io::Result<T>) -> io::Result<T> {
    unsimulated(calls).inspect_err(|error| {
        // A run ends at its first refusal, so little is leaked.
        gate::refuse(
            format!("an mmap that this machine could not provide ({error})").leak(),
            "Each mapped file needs /proc, memory for its data and one real descriptor. Check \
             `ulimit -n` and `ulimit -f`",
        );
    })
}

/// # Safety
/// The arguments must be valid for `mmap`.
unsafe fn map(files: &dyn Files, args: [usize; 6]) -> Option<isize> {
    let [address, length, protection, flags, file, offset] = args;
    let flags = flags as c_int;
    let file = file as Descriptor;
    let is_shared = flags & MAP_SHARED != 0;
    let writes = protection as c_int & PROT_WRITE != 0;
    if flags & MAP_ANONYMOUS != 0 {
        return None;
    }
    if file < FIRST_FILE {
        return if is_shared && writes { real::change(files, file) } else { None };
    }
    // These hints would fill the holes of the file with memory.
    let flags = (flags & !(MAP_POPULATE | MAP_LOCKED) | MAP_NORESERVE) as usize;
    // SAFETY: the caller asked for a mapping at this place.
    let map = |memory: Descriptor| unsafe {
        gate::real(SYS_mmap, [address, length, protection, flags, memory as usize, offset])
    };
    let mapped = files.flags(file).and_then(|open| {
        let memory = files.map(file, is_shared, &ThisProcess)?;
        if open.read && open.write {
            return Ok(map(memory));
        }
        // The kernel enforces the rights of the descriptor, also at a later `mprotect`.
        on_machine(|| {
            let path = format!("/proc/self/fd/{memory}");
            Ok(map(File::options().read(open.read).write(open.write).open(path)?.as_raw_fd()))
        })
    });
    Some(mapped.unwrap_or_else(|error| to_kernel(Err(error))))
}

/// `msync` with `MS_SYNC`.
fn sync(files: &dyn Files, args: [usize; 6]) -> isize {
    // SAFETY: neither call changes memory.
    let (checked, page) = unsafe { (gate::real(SYS_msync, args), sysconf(_SC_PAGESIZE) as usize) };
    // A range with gaps is an error, but its mappings are synced.
    if checked != 0 && checked != fail(ENOMEM) {
        return checked;
    }
    let [start, length, ..] = args;
    let end = start.checked_add(length).and_then(|end| end.checked_next_multiple_of(page));
    let Some(end) = end else { return checked };
    let synced = on_machine(regions::list).and_then(|regions| {
        // Other threads run during a sync and may unmap a region, so all are examined first.
        let parts = regions.iter().filter_map(|region| {
            let part = region.part_of_file(start..end)?;
            region.can_change_file().then_some((region.memory, part))
        });
        let parts: Vec<_> = parts.collect();
        parts.into_iter().try_for_each(|(memory, part)| files.sync_mapped(memory, part))
    });
    synced.map_or_else(|error| to_kernel(Err(error)), |()| checked)
}

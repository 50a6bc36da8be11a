//! The file system calls of a node, on its simulated disk.
//!
//! A call that reaches the disk takes virtual time, and one that changes or syncs something is a
//! point at which a fault can be injected.

mod overlay;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
pub(super) mod socket;
mod table;

use crate::disk::{self, Disk, Fsync, Handle, OPERATION};
use crate::process::{Point, Process};
use aftermath_core::sorting::sort_by;
use aftermath_interpose::files::{
    AddressSpace, At, Caller, Descriptor, Entry, Files, Kind, Lock, Open, Stat, Target,
};
use std::io::{Error, ErrorKind, Result, SeekFrom};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::{Arc, PoisonError};
use std::time::Duration;
use table::{Listing, OpenFile};

pub(super) fn install() {
    aftermath_interpose::files::install(&NodeFiles);
}

struct NodeFiles;

fn fail<T>(errno: i32) -> Result<T> {
    Err(Error::from_raw_os_error(errno))
}

fn here() -> Result<Process> {
    Process::here().map_or_else(|| fail(libc::EBADF), Ok)
}

fn place(at: At) -> Result<disk::At> {
    let dir = at.dir.map(table::get).transpose()?;
    Ok(disk::At { dir: dir.map(|dir| dir.handle), path: at.path })
}

fn resolve(target: Target) -> Result<disk::Target> {
    Ok(match target {
        Target::Descriptor(file) => disk::Target::Handle(table::get(file)?.handle),
        Target::Path(at) => disk::Target::Path(place(at)?),
        Target::Link(at) => disk::Target::Link(place(at)?),
    })
}

/// Prepares a place for a change.
fn imported<'a>(disk: &Disk, at: At<'a>) -> Result<disk::At<'a>> {
    let at = place(at)?;
    overlay::import(disk, at).map(|()| at)
}

/// Prepares a target for a change.
fn imported_target<'a>(disk: &Disk, target: Target<'a>) -> Result<disk::Target<'a>> {
    if let Target::Path(at) | Target::Link(at) = target {
        imported(disk, at)?;
    }
    resolve(target)
}

/// A target's path, for the description of a point.
fn name(target: Target) -> String {
    let (dir, path) = match target {
        Target::Descriptor(file) => (Some(file), None),
        Target::Path(at) | Target::Link(at) => (at.dir, Some(at.path)),
    };
    let dir = dir.and_then(|dir| table::get(dir).ok());
    let dir = dir.and_then(|dir| dir.process.disk().path(dir.handle).ok());
    let mut whole = dir.unwrap_or_else(|| PathBuf::from("/"));
    whole.extend(path);
    whole.display().to_string()
}

/// Makes a change to the disk. It is a point if it succeeds, and takes time either way.
fn change<T>(apply: impl FnOnce(&Disk) -> Result<T>, what: impl FnOnce() -> String) -> Result<T> {
    let process = here()?;
    process.check_kept();
    let result = apply(process.disk());
    if result.is_ok() {
        process.point(Point::File, what);
    }
    process.spend(OPERATION);
    result
}

fn fsync(process: &Process, begun: Result<Fsync>, what: impl FnOnce() -> String) -> Result<()> {
    let fsync = begun.inspect_err(|_| {
        if let Some(time) = process.disk().failed_sync_takes() {
            process.spend(time);
        }
    })?;
    process.spend(fsync.takes);
    // The process may have died meanwhile, and then has another disk.
    process.check_kept();
    process.disk().finish_sync(fsync);
    process.point(Point::File, what);
    Ok(())
}

/// Whether a directory has entries on the real machine, which the disk does not know of.
fn has_real_entries(disk: &Disk, at: disk::At) -> Result<bool> {
    let options = Open { directory: true, no_follow: true, ..Open::default() };
    let Ok(dir) = disk.open(at, options) else { return Ok(false) };
    let entries = overlay::real_entries(disk, dir);
    disk.close(dir);
    Ok(!entries?.is_empty())
}

fn entries(disk: &Disk, dir: Handle) -> Result<Vec<Entry>> {
    let mut entries = disk.list(dir)?;
    entries.extend(overlay::real_entries(disk, dir)?);
    sort_by(&mut entries, |a, b| a.name.cmp(&b.name));
    let dots = [".", ".."].into_iter().filter_map(|name| {
        let at = disk::At { dir: Some(dir), path: Path::new(name) };
        let inode = disk.stat(disk::Target::Path(at)).ok()?.inode;
        Some(Entry { name: name.into(), inode, kind: Kind::Directory })
    });
    Ok(dots.chain(entries).collect())
}

impl Files for NodeFiles {
    fn caller(&self) -> Caller {
        match Process::here() {
            Some(process) if process.is_node() => Caller::Node,
            Some(_) => Caller::Client,
            None => Caller::Nobody,
        }
    }

    fn real_path(&self, target: Target) -> Option<PathBuf> {
        overlay::real_path(Process::here()?.disk(), resolve(target).ok()?)
    }

    fn open(&self, at: At, open: Open) -> Result<Descriptor> {
        let process = here()?;
        let disk = process.disk();
        let target = Target::Path(at);
        if open.changes() || self.real_path(target).is_some() {
            imported(disk, at)?;
        }
        let creates = open.create && disk.stat(resolve(target)?).is_err();
        let handle = disk.open(place(at)?, open)?;
        let syncs = open.sync;
        let listing = Default::default();
        let file = OpenFile { process: process.clone(), handle, syncs, listing };
        let descriptor = table::add(Arc::new(file));
        if creates {
            process.point(Point::File, || format!("create {}", name(target)));
        } else if open.truncate {
            process.point(Point::File, || format!("truncate {}", name(target)));
        }
        process.spend(OPERATION);
        Ok(descriptor)
    }

    fn close(&self, file: Descriptor) -> Result<()> {
        table::remove(file)
    }

    fn duplicate(&self, file: Descriptor) -> Result<Descriptor> {
        table::get(file).map(table::add)
    }

    fn flags(&self, file: Descriptor) -> Result<Open> {
        let file = table::get(file)?;
        let Open { read, write, append, .. } = file.process.disk().options(file.handle)?;
        Ok(Open { read, write, append, sync: file.syncs, ..Open::default() })
    }

    fn set_append(&self, file: Descriptor, append: bool) -> Result<()> {
        let file = table::get(file)?;
        file.process.disk().set_append(file.handle, append)
    }

    fn read(&self, file: Descriptor, into: &mut [u8], offset: Option<u64>) -> Result<usize> {
        let file = table::get(file)?;
        let read = match offset {
            Some(offset) => file.process.disk().read_at(file.handle, into, offset),
            None => file.process.disk().read(file.handle, into),
        };
        file.process.spend(OPERATION);
        read
    }

    fn write(&self, descriptor: Descriptor, bytes: &[u8], offset: Option<u64>) -> Result<usize> {
        let file = table::get(descriptor)?;
        let written = change(
            |disk| match offset {
                Some(offset) => disk.write_at(file.handle, bytes, offset),
                None => disk.write(file.handle, bytes),
            },
            || format!("write {} bytes to {}", bytes.len(), name(Target::Descriptor(descriptor))),
        )?;
        if file.syncs {
            self.sync(Some(descriptor))?;
        }
        Ok(written)
    }

    fn map(
        &self,
        file: Descriptor,
        is_shared: bool,
        space: &dyn AddressSpace,
    ) -> Result<Descriptor> {
        let file = table::get(file)?;
        // First, because another thread could free memory that is not mapped yet.
        file.process.spend(OPERATION);
        file.process.disk().map(file.handle, is_shared, space)
    }

    fn sync_mapped(&self, memory: u64, range: Range<u64>) -> Result<()> {
        let process = here()?;
        let Some(handle) = process.disk().mapped_file(memory) else {
            process.refuse(
                "msync on a mapping that another process made",
                "A `static` or a captured variable has carried it across a restart or between \
                 hosts. Map the file in the host's own code",
            );
            return fail(libc::ENOMEM);
        };
        let path = process.disk().path(handle)?;
        let begun = process.disk().begin_sync_range(handle, range);
        fsync(&process, begun, || format!("fsync {} (msync)", path.display()))
    }

    fn seek(&self, file: Descriptor, to: SeekFrom) -> Result<u64> {
        let file = table::get(file)?;
        let mut listing = file.listing.lock().unwrap_or_else(PoisonError::into_inner);
        match to {
            SeekFrom::Start(0) => *listing = Listing::default(),
            SeekFrom::Start(position) => listing.position = position as usize,
            _ => {}
        }
        file.process.disk().seek(file.handle, to)
    }

    fn set_len(&self, descriptor: Descriptor, len: u64) -> Result<()> {
        let file = table::get(descriptor)?;
        let what = || format!("truncate {}", name(Target::Descriptor(descriptor)));
        change(|disk| disk.set_len(file.handle, len), what)
    }

    fn allocate(&self, file: Descriptor, end: u64) -> Result<()> {
        let what = || format!("fallocate {}", name(Target::Descriptor(file)));
        change(|disk| disk.allocate(table::get(file)?.handle, end), what)
    }

    fn sync(&self, file: Option<Descriptor>) -> Result<()> {
        let process = here()?;
        match file {
            Some(file) => {
                let begun = process.disk().begin_sync(table::get(file)?.handle);
                fsync(&process, begun, || format!("fsync {}", name(Target::Descriptor(file))))
            }
            None => fsync(&process, Ok(process.disk().begin_sync_all()), || "sync".to_string()),
        }
    }

    fn lock(
        &self,
        file: Descriptor,
        range: Option<Range<u64>>,
        lock: Option<Lock>,
        waits: bool,
    ) -> Result<()> {
        let file = table::get(file)?;
        let process = file.process.clone();
        let handle = file.handle;
        let attempt = move || match &range {
            Some(range) => process.disk().lock_range(handle, range.clone(), lock),
            None => process.disk().lock(handle, lock),
        };
        match attempt() {
            Err(error) if waits && error.kind() == ErrorKind::WouldBlock => {
                let retry = attempt.clone();
                file.process.wait_until(None, move || retry().is_ok());
                attempt()
            }
            result => result,
        }
    }

    fn conflicting_lock(
        &self,
        file: Descriptor,
        range: Range<u64>,
        lock: Lock,
    ) -> Result<Option<(Range<u64>, Lock)>> {
        let file = table::get(file)?;
        file.process.disk().conflicting_lock(file.handle, range, lock)
    }

    fn list(&self, dir: Descriptor, take: &mut dyn FnMut(&Entry, u64) -> bool) -> Result<()> {
        let dir = table::get(dir)?;
        dir.process.spend(OPERATION);
        let mut listing = dir.listing.lock().unwrap_or_else(PoisonError::into_inner);
        let Listing { entries: snapshot, position } = &mut *listing;
        let snapshot = match snapshot {
            Some(snapshot) => snapshot,
            None => snapshot.insert(entries(dir.process.disk(), dir.handle)?),
        };
        while snapshot.get(*position).is_some_and(|entry| take(entry, *position as u64 + 1)) {
            *position += 1;
        }
        Ok(())
    }

    fn stat(&self, target: Target) -> Result<Stat> {
        here()?.disk().stat(resolve(target)?)
    }

    fn set_mode(&self, target: Target, mode: u32) -> Result<()> {
        let what = || format!("chmod {}", name(target));
        change(|disk| disk.set_mode(imported_target(disk, target)?, mode), what)
    }

    fn set_times(&self, target: Target, [accessed, modified]: [Option<Duration>; 2]) -> Result<()> {
        let what = || format!("set the times of {}", name(target));
        change(|disk| disk.set_times(imported_target(disk, target)?, accessed, modified), what)
    }

    fn create_dir(&self, at: At, mode: u32) -> Result<()> {
        let what = || format!("mkdir {}", name(Target::Link(at)));
        change(|disk| disk.create_dir(imported(disk, at)?, mode), what)
    }

    fn remove_dir(&self, at: At) -> Result<()> {
        let remove = |disk: &Disk| {
            let at = imported(disk, at)?;
            if has_real_entries(disk, at)? { fail(libc::ENOTEMPTY) } else { disk.remove_dir(at) }
        };
        change(remove, || format!("rmdir {}", name(Target::Link(at))))
    }

    fn remove_file(&self, at: At) -> Result<()> {
        let what = || format!("unlink {}", name(Target::Link(at)));
        change(|disk| disk.remove_file(imported(disk, at)?), what)
    }

    fn rename(&self, from: At, to: At, replaces: bool) -> Result<()> {
        let rename = |disk: &Disk| {
            let source = imported(disk, from)?;
            let destination = imported(disk, to)?;
            if has_real_entries(disk, source)? || has_real_entries(disk, destination)? {
                here()?.refuse(
                    &format!("rename on a directory of the real machine ({})", from.path.display()),
                    "Keep the service's data in a directory that it creates itself",
                );
                return fail(libc::EXDEV);
            }
            disk.rename(source, destination, replaces)
        };
        let what = || format!("rename {} to {}", name(Target::Link(from)), name(Target::Link(to)));
        change(rename, what)
    }

    fn link(&self, from: Target, to: At) -> Result<()> {
        let what = || format!("link {} to {}", name(from), name(Target::Link(to)));
        change(|disk| disk.link(imported_target(disk, from)?, imported(disk, to)?), what)
    }

    fn symlink(&self, content: &Path, at: At) -> Result<()> {
        let what = || format!("symlink {}", name(Target::Link(at)));
        change(|disk| disk.symlink(content, imported(disk, at)?), what)
    }

    fn read_link(&self, at: At) -> Result<PathBuf> {
        here()?.disk().read_link(place(at)?)
    }
}

//! Calls on open files: opening, reading, writing and listing.

use super::cache::{Cache, Change, SECTOR};
use super::content::PAGE;
use super::lookup::Lookup;
use super::tree::{Body, Ino, UMASK};
use super::types::{At, Entry, Handle, Kind, Open, fail};
use super::{Disk, OpenFile, State};
use std::io::{Result, SeekFrom};
use std::ops::Range;
use std::path::PathBuf;

/// The largest size of a file, about that of ext4.
const LEN_MAX: u64 = 1 << 44;

impl State {
    /// Finds or creates the inode that `open` means. Returns it with its absolute path.
    fn open_inode(&mut self, at: At, options: Open) -> Result<(Ino, PathBuf)> {
        if (options.create && options.directory) || (options.unnamed && !options.write) {
            return fail(libc::EINVAL);
        }
        let mut lookup = Lookup::new(&self.tree);
        let slot = lookup.parent(self.start(at)?, at.path)?;
        let (slot, found) = if options.create {
            lookup.last_to_create(slot, !options.no_follow && !options.exclusive)?
        } else {
            lookup.last(slot, !options.no_follow).map(|(slot, inode)| (slot, Some(inode)))?
        };
        let path = slot.path(&self.tree);
        let Some(inode) = found else {
            let inode = self.create(options.mode)?;
            self.tree.edit(vec![slot.edit(Some(inode))]);
            return Ok((inode, path));
        };
        let changes = options.write || options.create || options.truncate;
        match self.tree[inode].kind() {
            _ if options.create && options.exclusive => fail(libc::EEXIST),
            Kind::Directory if options.unnamed => Ok((self.create(options.mode)?, path)),
            Kind::Directory if changes => fail(libc::EISDIR),
            Kind::Directory => Ok((inode, path)),
            _ if options.directory || options.unnamed => fail(libc::ENOTDIR),
            Kind::Symlink if options.read || changes => fail(libc::ELOOP),
            Kind::Socket if options.read || changes => fail(libc::ENXIO),
            _ if options.truncate => self.change(inode, Change::SetLen(0)).map(|()| (inode, path)),
            _ => Ok((inode, path)),
        }
    }

    fn create(&mut self, mode: u32) -> Result<Ino> {
        self.device.admit()?;
        Ok(self.add(Body::File(Cache::default()), mode & !UMASK))
    }

    fn len(&self, file: Ino) -> Result<u64> {
        Ok(self.tree.cache(file)?.content().len())
    }

    fn read(&mut self, handle: Handle, buffer: &mut [u8], offset: u64) -> Result<usize> {
        let &OpenFile { inode, options, .. } = self.file(handle)?;
        if !options.read {
            return fail(libc::EBADF);
        }
        self.collect_stores(inode, offset..offset + buffer.len() as u64);
        Ok(self.tree.cache(inode)?.content().read(offset, buffer))
    }

    /// Returns the range of the file that was written. As on Linux, `O_APPEND` overrides `offset`.
    fn write(&mut self, handle: Handle, bytes: &[u8], offset: u64) -> Result<Range<u64>> {
        let &OpenFile { inode, options, .. } = self.file(handle)?;
        if !options.write {
            return fail(libc::EBADF);
        }
        if bytes.is_empty() {
            return Ok(offset..offset);
        }
        let offset = if options.append { self.len(inode)? } else { offset };
        let end = within_limit(offset + bytes.len() as u64)?;
        // Space runs out at the end of a page. Unaligned records cross one sooner or later, so they
        // are also cut at sectors, which a short run reaches.
        let is_record = end > self.len(inode)? && !(offset | end).is_multiple_of(SECTOR);
        let end = self.device.admit_write(offset..end, if is_record { SECTOR } else { PAGE })?;
        let bytes = bytes[..(end - offset) as usize].into();
        self.change(inode, Change::Write { offset, bytes })?;
        Ok(offset..end)
    }

    fn resize(&mut self, file: Ino, len: u64) -> Result<()> {
        let len = within_limit(len)?;
        self.device.admit()?;
        self.change(file, Change::SetLen(len))
    }
}

fn within_limit(len: u64) -> Result<u64> {
    if len > LEN_MAX { fail(libc::EFBIG) } else { Ok(len) }
}

/// Rejects an offset that is negative as an `off_t`.
fn signed(offset: u64) -> Result<u64> {
    if i64::try_from(offset).is_ok() { Ok(offset) } else { fail(libc::EINVAL) }
}

impl Disk {
    pub fn open(&self, at: At, options: Open) -> Result<Handle> {
        let mut state = self.state();
        let (inode, path) = state.open_inode(at, options)?;
        Ok(state.add_handle(inode, options, path))
    }

    /// Closes a handle, if it is open, and releases its locks.
    pub fn close(&self, handle: Handle) {
        self.state().close(handle);
    }

    /// Closes every handle and mapping, as the end of a process does.
    pub fn close_all(&self) {
        let mut state = self.state();
        state.collect_all_stores();
        state.mirrors.clear();
        state.tree.submitted = state.tree.sequence;
        for file in std::mem::take(&mut state.open).into_values() {
            state.evict(file.inode);
        }
    }

    pub fn options(&self, handle: Handle) -> Result<Open> {
        Ok(self.state().file(handle)?.options)
    }

    pub fn set_append(&self, handle: Handle, append: bool) -> Result<()> {
        self.state().file_mut(handle)?.options.append = append;
        Ok(())
    }

    /// The absolute path that the file had when it was opened.
    pub fn path(&self, handle: Handle) -> Result<PathBuf> {
        Ok(self.state().file(handle)?.path.clone())
    }

    pub fn read(&self, handle: Handle, buffer: &mut [u8]) -> Result<usize> {
        let mut state = self.state();
        let position = state.file(handle)?.position;
        let read = state.read(handle, buffer, position)?;
        state.file_mut(handle)?.position += read as u64;
        Ok(read)
    }

    pub fn read_at(&self, handle: Handle, buffer: &mut [u8], offset: u64) -> Result<usize> {
        self.state().read(handle, buffer, signed(offset)?)
    }

    /// Returns the number of bytes written. Only a fault with `partial_writes` makes it short.
    pub fn write(&self, handle: Handle, bytes: &[u8]) -> Result<usize> {
        let mut state = self.state();
        let position = state.file(handle)?.position;
        let written = state.write(handle, bytes, position)?;
        state.file_mut(handle)?.position = written.end;
        Ok((written.end - written.start) as usize)
    }

    pub fn write_at(&self, handle: Handle, bytes: &[u8], offset: u64) -> Result<usize> {
        let written = self.state().write(handle, bytes, signed(offset)?)?;
        Ok((written.end - written.start) as usize)
    }

    pub fn seek(&self, handle: Handle, to: SeekFrom) -> Result<u64> {
        let mut state = self.state();
        let inode = state.opened(handle)?;
        let position = match to {
            SeekFrom::Start(offset) => Some(offset),
            SeekFrom::Current(by) => state.file(handle)?.position.checked_add_signed(by),
            SeekFrom::End(by) => state.len(inode).unwrap_or(0).checked_add_signed(by),
        };
        let Some(position) = position.filter(|position| *position <= LEN_MAX) else {
            return fail(libc::EINVAL);
        };
        state.file_mut(handle)?.position = position;
        Ok(position)
    }

    /// Truncates a file, or extends it with a hole.
    pub fn set_len(&self, handle: Handle, len: u64) -> Result<()> {
        let mut state = self.state();
        let len = signed(len)?;
        let inode = state.opened(handle)?;
        if !state.file(handle)?.options.write {
            return fail(libc::EINVAL);
        }
        state.resize(inode, len)
    }

    /// Extends a file that is shorter than `end`, as `fallocate` without flags.
    pub fn allocate(&self, handle: Handle, end: u64) -> Result<()> {
        let mut state = self.state();
        let &OpenFile { inode, options, .. } = state.file(handle)?;
        if !options.write {
            return fail(libc::EBADF);
        }
        if end <= state.len(inode)? {
            return Ok(());
        }
        state.resize(inode, end)
    }

    /// The entries of a directory, sorted by name, without `.` and `..`.
    pub fn list(&self, handle: Handle) -> Result<Vec<Entry>> {
        let state = self.state();
        let entries = state.tree.dir(state.opened(handle)?)?.entries.iter();
        let entries = entries.map(|(name, &inode)| Entry {
            name: name.clone(),
            inode,
            kind: state.tree[inode].kind(),
        });
        Ok(entries.collect())
    }
}

//! Calls that create, remove, move and resolve names. Errors come in the order of Linux's checks.

use super::lookup::{self, Lookup, Slot};
use super::tree::{Body, Directory, UMASK};
use super::types::{At, Target, fail};
use super::{Disk, State};
use std::io::Result;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

impl State {
    pub(super) fn slot(&self, at: At) -> Result<Slot> {
        Lookup::new(&self.tree).parent(self.start(at)?, at.path)
    }

    /// The slot for a new entry.
    fn free_slot(&self, at: At, for_dir: bool) -> Result<Slot> {
        let slot = self.slot(at)?;
        match slot.get(&self.tree)? {
            Some(_) => fail(libc::EEXIST),
            None if slot.slash && !for_dir => fail(libc::ENOENT),
            None => Ok(slot),
        }
    }
}

impl Disk {
    pub fn create_dir(&self, at: At, mode: u32) -> Result<()> {
        let mut state = self.state();
        let slot = state.free_slot(at, true)?;
        state.device.admit()?;
        let dir = Directory { parent: slot.dir, ..Directory::default() };
        let dir = state.add(Body::Directory(dir), mode & 0o1777 & !UMASK);
        state.tree.edit(vec![slot.edit(Some(dir))]);
        Ok(())
    }

    /// Creates a symlink at `at` that points to `target`.
    pub fn symlink(&self, target: &Path, at: At) -> Result<()> {
        lookup::check(target)?;
        let mut state = self.state();
        let slot = state.free_slot(at, false)?;
        state.device.admit()?;
        let link = state.add(Body::Symlink(target.into()), 0o777);
        state.tree.edit(vec![slot.edit(Some(link))]);
        Ok(())
    }

    /// Creates the file of a Unix socket, and returns its inode.
    #[cfg_attr(not(all(target_os = "linux", target_env = "gnu")), allow(dead_code))]
    pub fn create_socket(&self, at: At) -> Result<u64> {
        let mut state = self.state();
        let slot = state.free_slot(at, false)?;
        state.device.admit()?;
        let socket = state.add(Body::Socket, 0o777 & !UMASK);
        state.tree.edit(vec![slot.edit(Some(socket))]);
        Ok(socket)
    }

    /// Creates a hard link.
    pub fn link(&self, from: Target, to: At) -> Result<()> {
        let mut state = self.state();
        let inode = state.find(from)?;
        let slot = state.free_slot(to, false)?;
        if state.tree.is_dir(inode) {
            return fail(libc::EPERM);
        }
        let is_unnamed = matches!(from, Target::Handle(handle) if state.file(handle)
            .is_ok_and(|file| file.options.unnamed && !file.options.exclusive));
        if state.tree[inode].links == 0 && !is_unnamed {
            return fail(libc::ENOENT);
        }
        state.device.admit()?;
        state.tree.edit(vec![slot.edit(Some(inode))]);
        Ok(())
    }

    pub fn remove_file(&self, at: At) -> Result<()> {
        let mut state = self.state();
        let slot = state.slot(at)?;
        let inode = slot.existing(&state.tree)?;
        if state.tree.is_dir(inode) {
            return fail(libc::EISDIR);
        }
        if slot.slash {
            return fail(libc::ENOTDIR);
        }
        state.device.admit()?;
        state.tree.edit(vec![slot.edit(None)]);
        state.evict(inode);
        Ok(())
    }

    pub fn remove_dir(&self, at: At) -> Result<()> {
        let mut state = self.state();
        let slot = state.slot(at)?;
        match slot.name.as_bytes() {
            b"" => return fail(libc::EBUSY),
            b"." => return fail(libc::EINVAL),
            b".." => return fail(libc::ENOTEMPTY),
            _ => {}
        }
        if !state.tree.dir(slot.existing(&state.tree)?)?.entries.is_empty() {
            return fail(libc::ENOTEMPTY);
        }
        state.device.admit()?;
        state.tree.edit(vec![slot.edit(None)]);
        Ok(())
    }

    /// Renames atomically. Without `replace`, an entry at `to` is an error (`RENAME_NOREPLACE`).
    pub fn rename(&self, from: At, to: At, replace: bool) -> Result<()> {
        let mut state = self.state();
        let from = state.slot(from)?;
        let to = state.slot(to)?;
        if !from.is_entry() || (replace && !to.is_entry()) {
            return fail(libc::EBUSY);
        }
        let tree = &state.tree;
        let moved = from.existing(tree)?;
        let replaced = to.get(tree)?;
        if replaced.is_some() && !replace {
            return fail(libc::EEXIST);
        }
        if tree.ancestors(to.dir).any(|dir| dir == moved) {
            return fail(libc::EINVAL);
        }
        match replaced {
            Some(old) if tree.ancestors(from.dir).any(|dir| dir == old) => {
                return fail(libc::ENOTEMPTY);
            }
            _ if !tree.is_dir(moved) && (from.slash || to.slash) => return fail(libc::ENOTDIR),
            Some(old) if old == moved => return Ok(()),
            Some(old) if tree.is_dir(moved) && !tree.dir(old)?.entries.is_empty() => {
                return fail(libc::ENOTEMPTY);
            }
            Some(old) if !tree.is_dir(moved) && tree.is_dir(old) => return fail(libc::EISDIR),
            _ => {}
        }
        state.device.admit()?;
        // The new name comes first, so that the inode never looks removed.
        state.tree.edit(vec![to.edit(Some(moved)), from.edit(None)]);
        if let Some(old) = replaced {
            state.evict(old);
        }
        Ok(())
    }

    pub fn read_link(&self, at: At) -> Result<PathBuf> {
        let state = self.state();
        match &state.tree[state.find(Target::Link(at))?].body {
            Body::Symlink(target) => Ok(target.clone()),
            _ => fail(libc::EINVAL),
        }
    }
}

//! Path resolution, as in `path_resolution(7)`.

use super::journal::Edit;
use super::tree::{Body, Ino, ROOT, Tree};
use super::types::fail;
use std::ffi::{OsStr, OsString};
use std::io::Result;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

const NAME_MAX: usize = 255;
const PATH_MAX: usize = 4096;
/// The most symlinks that one lookup follows.
const SYMLINKS_MAX: u32 = 40;

/// The last component of a path, and the directory that it is in.
pub(super) struct Slot {
    pub dir: Ino,
    /// Empty if the path has only slashes.
    pub name: OsString,
    /// Whether the path ends in a slash.
    pub slash: bool,
}

impl Slot {
    /// Whether the name can be that of an entry: not `.`, `..` or the root.
    pub fn is_entry(&self) -> bool {
        !matches!(self.name.as_bytes(), b"" | b"." | b"..")
    }

    /// The inode with this name, if there is one.
    pub fn get(&self, tree: &Tree) -> Result<Option<Ino>> {
        let dir = tree.dir(self.dir)?;
        match self.name.as_bytes() {
            b"" | b"." => Ok(Some(self.dir)),
            b".." => Ok(Some(dir.parent)),
            _ if tree[self.dir].links == 0 => fail(libc::ENOENT),
            name if name.len() > NAME_MAX => fail(libc::ENAMETOOLONG),
            _ => Ok(dir.entries.get(&self.name).copied()),
        }
    }

    /// The inode with this name.
    pub fn existing(&self, tree: &Tree) -> Result<Ino> {
        self.get(tree)?.map_or_else(|| fail(libc::ENOENT), Ok)
    }

    /// The absolute path, without symlinks in its directories.
    pub fn path(&self, tree: &Tree) -> PathBuf {
        match self.get(tree) {
            Ok(Some(dir)) if !self.is_entry() => tree.path(dir),
            _ => tree.path(self.dir).join(&self.name),
        }
    }

    pub fn edit(&self, inode: Option<Ino>) -> Edit {
        Edit { dir: self.dir, name: self.name.clone(), inode }
    }
}

/// Rejects what the kernel does not take as a path.
pub(super) fn check(path: &Path) -> Result<()> {
    match path.as_os_str().as_bytes() {
        [] => fail(libc::ENOENT),
        bytes if bytes.contains(&0) => fail(libc::EINVAL),
        bytes if bytes.len() >= PATH_MAX => fail(libc::ENAMETOOLONG),
        _ => Ok(()),
    }
}

/// The inode at a path.
pub(super) fn find(tree: &Tree, start: Ino, path: &Path, follow: bool) -> Result<Ino> {
    let mut lookup = Lookup::new(tree);
    let slot = lookup.parent(start, path)?;
    Ok(lookup.last(slot, follow)?.1)
}

/// One resolution of a path.
pub(super) struct Lookup<'a> {
    tree: &'a Tree,
    symlinks: u32,
    /// The name that was not found, and the rest of the path after it.
    pub missing: Option<(Slot, PathBuf)>,
}

impl<'a> Lookup<'a> {
    pub fn new(tree: &'a Tree) -> Lookup<'a> {
        Lookup { tree, symlinks: 0, missing: None }
    }

    /// Resolves all but the last component.
    pub fn parent(&mut self, start: Ino, path: &Path) -> Result<Slot> {
        check(path)?;
        let bytes = path.as_os_str().as_bytes();
        let names = bytes.split(|byte| *byte == b'/').filter(|name| !name.is_empty());
        let mut names = names.map(OsStr::from_bytes);
        let dir = if path.has_root() { ROOT } else { start };
        self.tree.dir(dir)?;
        let mut slot = Slot { dir, name: names.next().unwrap_or_default().into(), slash: true };
        while let Some(name) = names.next() {
            let found = self.last(slot, true);
            if let Some((_, rest)) = &mut self.missing {
                rest.push(name);
                rest.extend(&mut names);
            }
            slot = Slot { dir: found?.1, name: name.into(), slash: true };
        }
        Ok(Slot { slash: bytes.ends_with(b"/"), ..slot })
    }

    /// Resolves the last component, which must exist. A final slash follows a symlink too.
    pub fn last(&mut self, mut slot: Slot, follow: bool) -> Result<(Slot, Ino)> {
        loop {
            let Some(inode) = slot.get(self.tree)? else {
                self.missing = Some((slot, PathBuf::new()));
                return fail(libc::ENOENT);
            };
            match &self.tree[inode].body {
                Body::Symlink(target) if follow || slot.slash => {
                    slot = self.follow(&slot, target)?
                }
                Body::File(_) | Body::Socket if slot.slash => return fail(libc::ENOTDIR),
                _ => return Ok((slot, inode)),
            }
        }
    }

    /// Resolves the last component for `O_CREAT`. It need not exist.
    pub fn last_to_create(&mut self, mut slot: Slot, follow: bool) -> Result<(Slot, Option<Ino>)> {
        loop {
            if slot.slash && slot.is_entry() {
                return fail(libc::EISDIR);
            }
            let inode = slot.get(self.tree)?;
            match inode.map(|inode| &self.tree[inode].body) {
                Some(Body::Symlink(target)) if follow => slot = self.follow(&slot, target)?,
                _ => return Ok((slot, inode)),
            }
        }
    }

    fn follow(&mut self, link: &Slot, target: &Path) -> Result<Slot> {
        self.symlinks += 1;
        if self.symlinks > SYMLINKS_MAX {
            return fail(libc::ELOOP);
        }
        let slot = self.parent(link.dir, target)?;
        Ok(Slot { slash: slot.slash || link.slash, ..slot })
    }
}

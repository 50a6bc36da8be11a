//! Sizes, modes and times. Modes are stored but not enforced, as for the user root.

use super::Disk;
use super::content::PAGE;
use super::tree::{Body, Inode};
use super::types::{Stat, Target};
use std::io::Result;
use std::time::Duration;

impl Disk {
    pub fn stat(&self, target: Target) -> Result<Stat> {
        let state = self.state();
        let inode = state.find(target)?;
        let found @ &Inode { links, mode, accessed, modified, changed, created, .. } =
            &state.tree[inode];
        let (len, links) = match &found.body {
            Body::File(cache) => (cache.content().len(), links),
            Body::Symlink(target) => (target.as_os_str().len() as u64, links),
            Body::Socket => (0, links),
            Body::Directory(_) if links == 0 => (0, 0),
            Body::Directory(dir) => {
                let subdirectories = dir.entries.values().filter(|at| state.tree.is_dir(**at));
                (PAGE, 2 + subdirectories.count() as u64)
            }
        };
        let kind = found.kind();
        Ok(Stat { inode, kind, len, links, mode, accessed, modified, changed, created })
    }

    pub fn set_mode(&self, target: Target, mode: u32) -> Result<()> {
        self.update(target, |inode| inode.mode = mode & 0o7777)
    }

    /// Sets the times that are given, counted from 1970.
    pub fn set_times(
        &self,
        target: Target,
        accessed: Option<Duration>,
        modified: Option<Duration>,
    ) -> Result<()> {
        self.update(target, |inode| {
            inode.accessed = accessed.unwrap_or(inode.accessed);
            inode.modified = modified.unwrap_or(inode.modified);
        })
    }

    fn update(&self, target: Target, update: impl FnOnce(&mut Inode)) -> Result<()> {
        let mut state = self.state();
        let inode = state.find(target)?;
        update(&mut state.tree[inode]);
        state.tree[inode].changed = state.tree.now;
        Ok(())
    }
}

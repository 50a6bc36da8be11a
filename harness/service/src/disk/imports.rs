//! Files and directories that come from the real machine. They are durable from the start.

use super::cache::Cache;
use super::lookup::Lookup;
use super::tree::{Body, Directory};
use super::types::{At, Target, fail};
use super::{Disk, State};
use std::collections::BTreeSet;
use std::io::Result;
use std::path::{Path, PathBuf};

impl State {
    fn import(&mut self, path: &Path, body: Body, mode: u32) -> Result<()> {
        let slot = self.slot(path.into())?;
        if slot.get(&self.tree)?.is_some() {
            return fail(libc::EEXIST);
        }
        // An unsynced removal of this name would remove the new entry too.
        if self.tree.journal.edits().any(|edit| edit.dir == slot.dir && edit.name == slot.name) {
            return fail(libc::ENOENT);
        }
        let edit = slot.edit(Some(self.add(body, mode)));
        self.tree.apply(&edit);
        self.tree.persist(&[edit]);
        Ok(())
    }
}

impl Disk {
    /// The absolute path, if its lookup fails at a name that the root or an imported directory has
    /// never had. The real machine may have such a path.
    pub fn unknown(&self, at: At) -> Option<PathBuf> {
        let state = self.state();
        let mut lookup = Lookup::new(&state.tree);
        let slot = lookup.parent(state.start(at).ok()?, at.path);
        slot.and_then(|slot| lookup.last(slot, true)).err()?;
        let (slot, rest) = lookup.missing?;
        let known = state.tree.dir(slot.dir).ok()?.known.as_ref()?;
        let mut path = slot.path(&state.tree);
        path.extend(&rest);
        (!known.contains(&slot.name)).then_some(path)
    }

    /// Creates a directory and its missing parents. The names in them stay [unknown](Disk::unknown).
    pub fn import_dir(&self, path: &Path) -> Result<()> {
        let mut state = self.state();
        let mut prefix = PathBuf::new();
        for component in path {
            prefix.push(component);
            if state.find(Target::Path(At::from(&prefix))).is_err() {
                let dir = Directory { known: Some(BTreeSet::new()), ..Directory::default() };
                state.import(&prefix, Body::Directory(dir), 0o755)?;
            }
        }
        Ok(())
    }

    /// Creates a file and its missing parents.
    pub fn import_file(&self, path: &Path, bytes: &[u8], mode: u32) -> Result<()> {
        self.import_dir(path.parent().unwrap_or(path))?;
        self.state().import(path, Body::File(Cache::durable(bytes)), mode)
    }
}

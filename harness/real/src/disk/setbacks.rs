//! Says what a loss of power has done to the files of a server, by comparing them before and after.

use super::names::Id;
use crate::os::text::printable;
use aftermath_core::workload::FileSetback;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// The regular files below one root, and what has become of their data.
#[derive(Default)]
pub struct Comparison {
    pub before: BTreeMap<PathBuf, Id>,
    pub after: BTreeMap<PathBuf, Id>,
    /// The files that had data, and have none.
    pub emptied: BTreeSet<PathBuf>,
    /// The files that have kept only a part of their unsynced data.
    pub torn: BTreeSet<PathBuf>,
}

impl Comparison {
    pub fn setbacks(&self, shown: impl Fn(&Path) -> PathBuf) -> BTreeSet<FileSetback> {
        let name = |path: &Path| printable(&shown(path).to_string_lossy());
        let mut setbacks = BTreeSet::new();
        // The files under a name that the server had taken from them.
        let mut returned: BTreeMap<Id, &PathBuf> = BTreeMap::new();
        for (path, id) in &self.after {
            if self.before.get(path) != Some(id) {
                returned.insert(*id, path);
            }
        }
        for (path, id) in &self.before {
            if self.after.get(path) == Some(id) {
                continue;
            }
            setbacks.insert(match returned.remove(id) {
                Some(earlier) => FileSetback::RenameUndone { from: name(earlier), to: name(path) },
                None if self.after.contains_key(path) => FileSetback::ReplacementUndone(name(path)),
                None => FileSetback::CreationUndone(name(path)),
            });
        }
        let removed = returned.into_values().filter(|path| !self.before.contains_key(*path));
        setbacks.extend(removed.map(|path| FileSetback::RemovalUndone(name(path))));
        setbacks.extend(self.emptied.iter().map(|path| FileSetback::Emptied(name(path))));
        setbacks.extend(self.torn.iter().map(|path| FileSetback::Torn(name(path))));
        setbacks
    }
}

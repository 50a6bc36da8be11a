//! The unsynced changes to the entries of folders, found by comparing the folders with their durable
//! state. Where only some become durable, they must still leave a consistent file system: a renamed
//! file has its old name or its new one, and no entry lacks its folder.

use super::names::{Entry, Folder, Id, Kind, Names, Tree, reachable};
use aftermath_core::seed::Draw;
use aftermath_core::survival::Survival;
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::PathBuf;

/// A name that has been added, removed or given to another file.
struct Change {
    folder: Id,
    name: OsString,
    root: Id,
    /// The path relative to that root.
    path: PathBuf,
    before: Option<Entry>,
    after: Option<Entry>,
    touches: Vec<Key>,
    /// This change is durable only together with every other that touches one of these.
    needs: Vec<Key>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Key {
    /// The names of a file or a folder.
    Links(Id),
    /// The entries of a folder.
    Entries(Id),
    /// Which folder is inside which.
    Nesting,
}

/// Changes, in an order that is the same in every run.
pub struct Changes {
    all: Vec<Change>,
    roots: Vec<Id>,
}

impl Changes {
    pub fn between(durable: &Names, now: &Tree) -> Changes {
        let mut folders = reachable(&now.names, &now.roots);
        let earlier = reachable(durable, &now.roots).into_iter();
        folders.extend(earlier.filter(|(id, ..)| !now.names.contains_key(id)));
        let empty = Folder::new();
        let mut all = Vec::new();
        for (folder, root, path) in folders {
            let old = durable.get(&folder).unwrap_or(&empty);
            let new = now.names.get(&folder).unwrap_or(&empty);
            let names: BTreeSet<&OsString> = old.keys().chain(new.keys()).collect();
            for name in names.into_iter().filter(|name| old.get(*name) != new.get(*name)) {
                let mut change = Change {
                    folder,
                    name: name.clone(),
                    root,
                    path: path.join(name),
                    before: old.get(name).cloned(),
                    after: new.get(name).cloned(),
                    touches: vec![Key::Entries(folder)],
                    needs: Vec::new(),
                };
                change.add_keys(durable, &now.names);
                all.push(change);
            }
        }
        Changes { all, roots: now.roots.clone() }
    }

    /// Whether a name of this file is among the changes.
    pub fn renames(&self, file: Id) -> bool {
        self.all.iter().any(|change| change.touches.contains(&Key::Links(file)))
    }

    /// The changes that a sync of this folder makes durable: its entries, and its own creation.
    pub fn of_folder(self, folder: Id, is_new: bool) -> Changes {
        self.select(|change| {
            change.folder == folder || is_new && change.touches.contains(&Key::Links(folder))
        })
    }

    /// The changes that survive a loss of power. Of a part, removals survive with the given
    /// probability and new names with the opposite one: data is lost when the old name is gone and
    /// the new one is not there yet.
    pub fn surviving(self, survival: Survival, draw: &mut Draw) -> Changes {
        let Survival::Part(_) = survival else {
            return self.select(|_| survival == Survival::All);
        };
        let added: BTreeSet<Id> =
            self.all.iter().filter_map(|change| Some(change.after.as_ref()?.id)).collect();
        self.select(|change| match (&change.before, &change.after) {
            // The old name of a renamed file goes with its new one.
            (Some(moved), None) if added.contains(&moved.id) => false,
            (_, None) => survival.keeps(draw),
            (_, Some(_)) => !survival.keeps(draw),
        })
    }

    /// The chosen changes, with all that they need.
    fn select(mut self, is_chosen: impl FnMut(&Change) -> bool) -> Changes {
        let mut taken: Vec<bool> = self.all.iter().map(is_chosen).collect();
        let mut needed: BTreeSet<Key> = BTreeSet::new();
        loop {
            let known = needed.len();
            for (change, is_taken) in self.all.iter().zip(&mut taken) {
                *is_taken |= change.touches.iter().any(|key| needed.contains(key));
                if *is_taken {
                    needed.extend(&change.needs);
                }
            }
            if needed.len() == known {
                break;
            }
        }
        let mut taken = taken.into_iter();
        self.all.retain(|_| taken.next() == Some(true));
        self
    }

    /// The changed paths, each with the root to which it is relative.
    pub fn paths(&self) -> impl Iterator<Item = (Id, &PathBuf)> {
        self.all.iter().map(|change| (change.root, &change.path))
    }

    /// The names after these changes.
    pub fn apply_to(self, mut names: Names) -> Names {
        for Change { folder, name, after, .. } in self.all {
            let Some(entry) = after else {
                names.entry(folder).or_default().remove(&name);
                continue;
            };
            if entry.kind == Kind::Folder {
                names.entry(entry.id).or_default();
            }
            names.entry(folder).or_default().insert(name, entry);
        }
        let folders = reachable(&names, &self.roots).into_iter();
        folders.map(|(id, ..)| (id, names.remove(&id).unwrap_or_default())).collect()
    }
}

impl Change {
    fn add_keys(&mut self, durable: &Names, now: &Names) {
        if !durable.contains_key(&self.folder) {
            self.needs.push(Key::Links(self.folder));
        }
        for entry in self.before.iter().chain(&self.after) {
            self.touches.push(Key::Links(entry.id));
            self.needs.push(Key::Links(entry.id));
            if durable.contains_key(&entry.id) && now.contains_key(&entry.id) {
                // Of two folders that have moved, one alone might end up inside itself.
                self.touches.push(Key::Nesting);
                self.needs.push(Key::Nesting);
            } else if durable.contains_key(&entry.id) {
                // A folder can be removed only after it has been emptied.
                self.needs.push(Key::Entries(entry.id));
            }
        }
    }
}

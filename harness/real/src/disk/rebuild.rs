//! Rebuilds the folders of a dead server as its disk has them. Files are changed in place and linked
//! under their durable names, so they keep their owners, attributes and hard links.

use super::durable::{Durable, Model};
use super::names::{Entry, Id, Kind, Names, unless_gone};
use super::pages::{PAGE, differences};
use crate::os::guard::{empty_folder, remove_folder};
use aftermath_core::seed::Draw;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt, PermissionsExt, lchown, symlink};
use std::path::{Path, PathBuf};

const SECTOR: u64 = 512;

/// The files wait in this folder of their root, which is on the same file system.
const ASIDE: &str = ".aftermath-rebuild";

/// Takes from the folders what was not durable, and makes the rest so. In half of the cases a part
/// of the unsynced data survives. Returns the paths that have changed, relative to their root.
pub fn lose_power(disk: &mut Durable, model: Model, draw: &mut Draw) -> io::Result<Vec<PathBuf>> {
    let now = disk.lister.tree(&disk.roots)?;
    let present: BTreeSet<Id> = now.entries().map(|(_, _, entry)| entry.id).collect();
    let durable = disk.names.iter().flat_map(Names::values).flat_map(|folder| folder.values());
    let mut gone = durable.map(|entry| entry.id).filter(|id| !present.contains(id));
    // The last writes to such a file have no copy, so it cannot come back.
    if gone.any(|id| disk.synchronous(id).exists()) {
        disk.commit()?;
    }
    let mut changed = BTreeSet::new();
    let keeps_some = draw.below(2) == 0;
    for root in disk.roots.clone() {
        let tree = disk.lister.tree(std::slice::from_ref(&root))?;
        let aside = root.join(ASIDE);
        let mut rebuild = Rebuild {
            disk,
            model,
            draw: keeps_some.then_some(&mut *draw),
            before: BTreeMap::new(),
            placed: BTreeSet::new(),
            changed: Vec::new(),
            aside: &aside,
        };
        fs::create_dir(&aside)?;
        for (folder, name, entry) in tree.entries() {
            let path = tree.path(folder, name);
            if matches!(entry.kind, Kind::File | Kind::Other) {
                rebuild.put_aside(&path, entry.id)?;
            }
            rebuild.before.insert(path, entry.clone());
        }
        let id = Id::of(&fs::metadata(&root)?)?;
        for (name, entry) in &tree.names[&id] {
            let path = root.join(name);
            if entry.kind == Kind::Folder { remove_folder(&path)? } else { fs::remove_file(path)? }
        }
        rebuild.folder(id, &root)?;
        let all = rebuild.changed.into_iter().chain(rebuild.before.into_keys());
        changed.extend(all.filter_map(|path| Some(path.strip_prefix(&root).ok()?.to_path_buf())));
        remove_folder(&aside)?;
    }
    empty_folder(&disk.store)?;
    disk.flush()?;
    Ok(changed.into_iter().collect())
}

struct Rebuild<'a> {
    disk: &'a Durable,
    model: Model,
    /// Set if some unsynced data survives.
    draw: Option<&'a mut Draw>,
    aside: &'a Path,
    /// The paths that the server had, and that have not come back yet.
    before: BTreeMap<PathBuf, Entry>,
    placed: BTreeSet<Id>,
    changed: Vec<PathBuf>,
}

impl Rebuild<'_> {
    fn put_aside(&self, path: &Path, id: Id) -> io::Result<()> {
        let kept = self.aside.join(id.to_string());
        if kept.exists() { Ok(()) } else { fs::hard_link(path, kept) }
    }

    fn folder(&mut self, id: Id, path: &Path) -> io::Result<()> {
        let entries = self.disk.names.as_ref().and_then(|names| names.get(&id));
        for (name, entry) in entries.into_iter().flatten() {
            let path = path.join(name);
            let kept = self.aside.join(entry.id.to_string());
            let live = self.before.remove(&path).filter(|live| live.id == entry.id);
            let is_first = self.placed.insert(entry.id);
            let mut has_changed = live.is_none();
            match &entry.kind {
                // A folder that has moved may be in the listings of both parents.
                Kind::Folder if is_first => {
                    fs::create_dir(&path)?;
                    self.folder(entry.id, &path)?;
                    set_attributes(&path, live.as_ref().unwrap_or(entry))?;
                }
                Kind::Link(target) => symlink(target, &path)?,
                Kind::File => {
                    has_changed |= is_first && self.file(&kept, entry)?;
                    fs::hard_link(&kept, &path)?;
                }
                Kind::Other if kept.exists() => fs::hard_link(&kept, &path)?,
                Kind::Folder | Kind::Other => {}
            }
            self.changed.extend(has_changed.then_some(path));
        }
        Ok(())
    }

    /// Gives a file its durable contents. Returns whether that changed it.
    fn file(&mut self, kept: &Path, entry: &Entry) -> io::Result<bool> {
        let copy = self.disk.copy(entry.id);
        let durable = File::options().read(true).append(true).create(true).open(&copy)?;
        let Some(about) = unless_gone(fs::metadata(kept))? else {
            fs::copy(copy, kept)?;
            return set_attributes(kept, entry).map(|()| true);
        };
        // The journal has the length. A file that was cut and written again is flushed when closed.
        let is_cut = about.len() < durable.metadata()?.len() && self.disk.is_committed(&about);
        if is_cut && self.model == Model::Ext4 || self.disk.synchronous(entry.id).exists() {
            return Ok(false);
        }
        fs::set_permissions(kept, Permissions::from_mode(0o600))?;
        let file = File::options().read(true).write(true).open(kept)?;
        let has_changed = self.revert(&file, &durable)?;
        file.set_permissions(about.permissions())?;
        Ok(has_changed)
    }

    fn revert(&mut self, file: &File, durable: &File) -> io::Result<bool> {
        let synced = durable.metadata()?.len();
        let newest = file.metadata()?.len();
        let unit = if self.model == Model::Harsh { SECTOR } else { PAGE };
        // ext4 gives a file that was cut new blocks, so its old and new contents do not mix.
        let mut draw =
            self.draw.as_mut().filter(|_| self.model == Model::Harsh || newest >= synced);
        let length = match (&mut draw, self.model) {
            (None, _) => synced,
            (Some(draw), Model::Harsh) => [synced, newest][draw.below(2) as usize],
            (Some(_), Model::Ext4) if newest == synced => synced,
            (Some(draw), Model::Ext4) => {
                ((synced + draw.below(newest - synced)) / PAGE * PAGE).max(synced)
            }
        };
        let mut last = None;
        differences([durable, file], 0..length, unit, |at, _| {
            last = Some(at);
            Ok(())
        })?;
        let mut has_changed = length != newest;
        differences([durable, file], 0..length, unit, |at, old| {
            let is_appended = self.model == Model::Ext4 && length > synced && at + unit > synced;
            // The last block is always lost, so that each loss of power tests something.
            let survives = draw.as_mut().is_some_and(|draw| Some(at) != last && draw.below(2) == 0);
            if is_appended || survives {
                return Ok(());
            }
            has_changed = true;
            file.write_all_at(old, at)
        })?;
        if length != newest {
            file.set_len(length)?;
        }
        Ok(has_changed)
    }
}

fn set_attributes(path: &Path, entry: &Entry) -> io::Result<()> {
    let about = fs::metadata(path)?;
    if (about.uid(), about.gid()) != entry.owner {
        lchown(path, Some(entry.owner.0), Some(entry.owner.1))?;
    }
    fs::set_permissions(path, Permissions::from_mode(entry.mode))
}

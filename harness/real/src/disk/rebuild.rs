//! Rebuilds the folders of a dead server as its disk has them. Files are changed in place and linked
//! under their durable names, so they keep their owners, attributes and hard links.

use super::durable::{Durable, Model};
use super::entries::Changes;
use super::layer::Layer;
use super::names::{Entry, Id, Kind, unless_gone};
use super::pages::{PAGE, differences, reserved_length};
use super::remains::Remains;
use super::setbacks::Comparison;
use super::tears::{Tear, Tears};
use crate::os::guard::{empty_folder, remove_folder};
use aftermath_core::seed::Draw;
use aftermath_core::survival::Survival;
use aftermath_core::workload::FileSetback;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt, PermissionsExt, lchown, symlink};
use std::path::{Path, PathBuf};

const SECTOR: u64 = 512;

/// The files wait in this folder of their root, which is on the same file system.
const ASIDE: &str = ".aftermath-rebuild";

/// The paths that had unsynced changes, relative to their root.
#[derive(Default, PartialEq, Eq, Debug)]
pub struct Unsynced {
    /// Those that have lost some or all of their changes.
    pub lost: BTreeSet<PathBuf>,
    /// Those that have kept some or all of their changes.
    pub kept: BTreeSet<PathBuf>,
    /// What has happened to files, beyond the loss of their last writes.
    pub setbacks: BTreeSet<FileSetback>,
    /// A file that another host writes too, and whose changes were therefore all kept.
    pub shared: Option<PathBuf>,
}

/// Takes from the folders what was not durable and is not among the `remains`, and makes the rest
/// durable.
pub fn lose_power(
    disk: &mut Durable,
    model: Model,
    remains: Remains,
    draw: &mut Draw,
) -> io::Result<Unsynced> {
    let shared = disk.spare_others()?;
    let kept = keep_names(disk, model, remains.names, draw)?;
    let mut unsynced = Unsynced { kept, shared, ..Unsynced::default() };
    let mut tears = Tears::default();
    for root in disk.roots.clone() {
        let tree = disk.tree(std::slice::from_ref(&root))?;
        // Other hosts are using the layer, so its files are put together elsewhere.
        let layer = disk.layer.as_ref().filter(|layer| layer.root() == root);
        let target = layer.map_or(root.clone(), Layer::scratch_folder);
        let aside = target.join(ASIDE);
        let mut rebuild = Rebuild {
            disk,
            model,
            remains,
            draw,
            tears: &mut tears,
            before: BTreeMap::new(),
            placed: BTreeSet::new(),
            unsynced: Unsynced::default(),
            files: Comparison::default(),
            aside: &aside,
        };
        fs::create_dir_all(&aside)?;
        for (folder, name, entry) in tree.entries() {
            let path = tree.path(folder, name);
            if matches!(entry.kind, Kind::File | Kind::Other) {
                rebuild.put_aside(&path, entry.id)?;
            }
            let path = target.join(path.strip_prefix(&root).unwrap_or(&path));
            if entry.kind == Kind::File {
                rebuild.files.before.insert(path.clone(), entry.id);
            }
            rebuild.before.insert(path, entry.clone());
        }
        let id = Id::of(&fs::metadata(&root)?)?;
        for (name, entry) in tree.names[&id].iter().filter(|_| layer.is_none()) {
            let path = root.join(name);
            if entry.kind == Kind::Folder { remove_folder(&path)? } else { fs::remove_file(path)? }
        }
        rebuild.folder(id, &target)?;
        let shown = |path: &Path| {
            let relative = path.strip_prefix(&target).unwrap_or(path);
            layer.map_or(relative.into(), |layer| layer.shown(relative))
        };
        unsynced.setbacks.extend(rebuild.files.setbacks(shown));
        let lost = rebuild.unsynced.lost.iter().chain(rebuild.before.keys());
        unsynced.lost.extend(lost.map(|path| shown(path)));
        unsynced.kept.extend(rebuild.unsynced.kept.iter().map(|path| shown(path)));
        remove_folder(&aside)?;
        if let Some(layer) = disk.layer.as_mut().filter(|layer| layer.root() == root) {
            layer.restore(&target)?;
            fs::remove_dir_all(&target)?;
        }
    }
    empty_folder(&disk.store)?;
    disk.flush()?;
    Ok(unsynced)
}

/// Makes the unsynced changes of names durable that survive, and returns their paths.
fn keep_names(
    disk: &mut Durable,
    model: Model,
    survival: Survival,
    draw: &mut Draw,
) -> io::Result<BTreeSet<PathBuf>> {
    let tree = disk.tree(&disk.roots.clone())?;
    let durable = disk.names.clone().unwrap_or_default();
    let files = tree.files();
    // The last writes to such a file have no copy, so it cannot come back.
    let mut entries = durable.values().flat_map(|folder| folder.values());
    let must_stay_gone =
        entries.any(|entry| !files.contains_key(&entry.id) && disk.keeps_writes(entry.id));
    let survival = if must_stay_gone { Survival::All } else { survival };
    if model == Model::Ext4 && survival == Survival::All {
        // ext4 writes the data of a file before it commits that the file replaces another.
        for path in tree.replacing(&durable) {
            disk.overwrite(&path)?;
        }
    }
    let changes = Changes::between(&durable, &tree).surviving(survival, draw);
    // A listing takes the last root first.
    let in_layer = disk.layer.as_ref().map(|layer| (layer, tree.roots.first()));
    let shown = |(root, path): (Id, &PathBuf)| match in_layer {
        Some((layer, Some(own))) if *own == root => layer.shown(path),
        _ => path.clone(),
    };
    let paths = changes.paths().map(shown).collect();
    disk.record(changes.apply_to(durable))?;
    Ok(paths)
}

struct Rebuild<'a> {
    disk: &'a Durable,
    model: Model,
    remains: Remains,
    draw: &'a mut Draw,
    tears: &'a mut Tears,
    aside: &'a Path,
    /// The paths that the server had, and that have not come back yet.
    before: BTreeMap<PathBuf, Entry>,
    placed: BTreeSet<Id>,
    unsynced: Unsynced,
    files: Comparison,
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
            if live.is_none() {
                self.unsynced.lost.insert(path.clone());
            }
            match &entry.kind {
                // A folder that has moved may be in the listings of both parents.
                Kind::Folder if is_first => {
                    fs::create_dir(&path)?;
                    self.folder(entry.id, &path)?;
                    set_attributes(&path, live.as_ref().unwrap_or(entry))?;
                }
                Kind::Link(target) => symlink(target, &path)?,
                Kind::File => {
                    if is_first {
                        self.file(&kept, entry, &path)?;
                    }
                    fs::hard_link(&kept, &path)?;
                    self.files.after.insert(path, entry.id);
                }
                Kind::Other if kept.exists() => fs::hard_link(&kept, &path)?,
                Kind::Folder | Kind::Other => {}
            }
        }
        Ok(())
    }

    /// Gives the file that waits at `kept` the contents that survive. Its name will be `path`.
    fn file(&mut self, kept: &Path, entry: &Entry, path: &Path) -> io::Result<()> {
        let durable = self.disk.open_copy(entry.id)?;
        let Some(about) = unless_gone(fs::metadata(kept))? else {
            fs::copy(self.disk.copy(entry.id), kept)?;
            return set_attributes(kept, entry);
        };
        if self.disk.keeps_writes(entry.id) {
            return Ok(());
        }
        let mut data = self.remains.data;
        let cut = self.disk.shortest_cut(entry.id).unwrap_or(u64::MAX).min(about.len());
        if cut < durable.metadata()?.len() {
            if self.remains.names.keeps(self.draw) {
                durable.set_len(cut)?;
                self.unsynced.kept.insert(path.into());
            } else {
                // What follows a lost truncation went to blocks that the inode does not have.
                data = Survival::Nothing;
            }
        }
        fs::set_permissions(kept, Permissions::from_mode(0o600))?;
        // A reserved length is in ext4's journal, so it survives with the names.
        let has_journal = self.model == Model::Ext4 && self.remains.names == Survival::All;
        if let Some(length) = reserved_length(kept).filter(|_| has_journal)
            && length > durable.metadata()?.len()
        {
            durable.set_len(length)?;
        }
        let file = File::options().read(true).write(true).open(kept)?;
        self.revert(entry.id, &file, &durable, data, path)?;
        file.set_permissions(about.permissions())
    }

    /// Takes from a file the part of its unsynced data that does not survive.
    fn revert(
        &mut self,
        id: Id,
        file: &File,
        durable: &File,
        data: Survival,
        path: &Path,
    ) -> io::Result<()> {
        let synced = durable.metadata()?.len();
        let newest = file.metadata()?.len();
        let is_last_written = self.disk.was_written_last(id);
        let length = self.surviving_length(synced, newest, data, is_last_written == Some(true));
        let unit = if self.model == Model::Harsh { SECTOR } else { PAGE };
        // On ext4, a file grows only over data that has been written.
        let is_appended =
            |at: u64| self.model == Model::Ext4 && length > synced && at + unit > synced;
        if self.remains.must_tear && length < newest {
            // What is cut off anyway must not make the last page look overwritten.
            file.set_len(length)?;
        }
        let mut last = None;
        let mut overwritten = Vec::new();
        differences([durable, file], 0..length, unit, |at, _| {
            last = Some(at);
            if !is_appended(at) {
                overwritten.push(at);
            }
            Ok(())
        })?;
        let tear = match data {
            Survival::Part(_) if self.remains.must_tear => {
                Some(self.tears.next(&overwritten, self.remains, is_last_written))
            }
            _ => None,
        };
        let mut has_lost = length != newest;
        let mut has_kept = length != synced;
        differences([durable, file], 0..length, unit, |at, old| {
            let survives = match &tear {
                _ if is_appended(at) => true,
                Some(Tear { kept, .. }) if kept.contains(&at) => true,
                Some(Tear { lost, .. }) if Some(at) == *lost => false,
                // Unless all survives, the last block is lost, so that the loss tests something.
                None if data != Survival::All && Some(at) == last => false,
                _ => data.keeps(self.draw),
            };
            if survives {
                has_kept = true;
                return Ok(());
            }
            has_lost = true;
            file.write_all_at(old, at)
        })?;
        if length != newest {
            file.set_len(length)?;
        }
        if length == 0 && newest > 0 {
            self.files.emptied.insert(path.into());
        } else if has_lost && has_kept {
            self.files.torn.insert(path.into());
        }
        if has_lost {
            self.unsynced.lost.insert(path.into());
        }
        if has_kept {
            self.unsynced.kept.insert(path.into());
        }
        Ok(())
    }

    /// The length that survives of a file which has grown from `synced` to `newest` bytes.
    fn surviving_length(
        &mut self,
        synced: u64,
        newest: u64,
        data: Survival,
        is_last_written: bool,
    ) -> u64 {
        let cut_off_at = |unit: u64, draw: &mut Draw| {
            ((synced + draw.below(newest - synced)) / unit * unit).max(synced)
        };
        match (data, self.model) {
            _ if newest <= synced => synced,
            (Survival::Nothing, _) => synced,
            (Survival::All, _) => newest,
            // The length is in the journal, which has been committed only if the names survive.
            (Survival::Part(_), Model::Ext4) if self.remains.names != Survival::All => synced,
            (Survival::Part(_), Model::Ext4) if self.remains.must_tear => {
                // An append within one page cannot be cut. The last one survives, and so overtakes
                // the earlier writes to other files.
                let whole_or_nothing = if is_last_written { newest } else { synced };
                page_boundary_between(synced, newest, self.draw).unwrap_or(whole_or_nothing)
            }
            (Survival::Part(_), Model::Ext4) => cut_off_at(PAGE, self.draw),
            (Survival::Part(_), Model::Harsh) if self.draw.below(2) == 0 => newest,
            (Survival::Part(_), Model::Harsh) => cut_off_at(SECTOR, self.draw),
        }
    }
}

/// Draws the start of a page that lies above `low` and below `high`, if there is one.
fn page_boundary_between(low: u64, high: u64, draw: &mut Draw) -> Option<u64> {
    let first = low / PAGE + 1;
    let last = (high - 1) / PAGE;
    (first <= last).then(|| (first + draw.below(last - first + 1)) * PAGE)
}

fn set_attributes(path: &Path, entry: &Entry) -> io::Result<()> {
    let about = fs::metadata(path)?;
    if (about.uid(), about.gid()) != entry.owner {
        lchown(path, Some(entry.owner.0), Some(entry.owner.1))?;
    }
    fs::set_permissions(path, Permissions::from_mode(entry.mode))
}

//! Makes paths of the layer durable as they are now, because no power loss of this node can undo what
//! the machine or another host has put there.

use super::durable::Durable;
use super::layer::{Adopted, Adoption};
use super::names::{Id, Kind, Names, unless_gone};
use super::pages::{PAGE, differences};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use walkdir::WalkDir;

impl Durable {
    fn changed(&self, path: &Path) -> PathBuf {
        self.layer.as_ref().map_or(path.into(), |layer| layer.changed(path))
    }

    /// The identity of the durable file or folder at a path of the machine, if there is one.
    fn durable_id(&self, path: &Path) -> Option<Id> {
        let folder = Id::of(&fs::metadata(self.changed(path.parent()?)).ok()?).ok()?;
        Some(self.names.as_ref()?.get(&folder)?.get(path.file_name()?)?.id)
    }

    /// Whether there is anything at one of these paths, now or in the store.
    pub(super) fn knows_any(&self, paths: &Adoption) -> bool {
        let exists = |path: &PathBuf| self.changed(path).symlink_metadata().is_ok();
        self.names.is_some()
            && paths.keys().any(|path| exists(path) || self.durable_id(path).is_some())
    }

    /// Makes these paths durable as they are now.
    pub(super) fn adopt(&mut self, paths: &Adoption) -> io::Result<()> {
        let Some(mut names) = self.names.clone() else { return Ok(()) };
        for (path, adopted) in paths {
            let (Some(parent), Some(name)) = (path.parent(), path.file_name()) else { continue };
            let Some(folder) = unless_gone(fs::metadata(self.changed(parent)))? else { continue };
            let (folder, stored) = (Id::of(&folder)?, self.changed(path));
            let entry =
                unless_gone(self.lister.entry(&stored))?.filter(|it| it.kind != Kind::Other);
            let Some(entry) = entry else {
                names.get_mut(&folder).and_then(|entries| entries.remove(name));
                continue;
            };
            match entry.kind {
                Kind::File if *adopted == Adopted::Name => {}
                Kind::File => _ = unless_gone(self.overwrite(&stored))?,
                Kind::Folder => _ = names.entry(entry.id).or_default(),
                Kind::Link(_) | Kind::Other => {}
            }
            names.entry(folder).or_default().insert(name.into(), entry);
        }
        self.record(names)
    }

    /// The identities of the folders at and below a path of the machine, as far as the layer has them.
    pub(super) fn folder_ids(&self, path: &Path) -> BTreeMap<PathBuf, Id> {
        let entries = WalkDir::new(self.changed(path)).into_iter().flatten();
        let folders = entries.filter(|entry| entry.file_type().is_dir());
        folders
            .filter_map(|it| Some((it.path().into(), Id::of(&fs::metadata(it.path()).ok()?).ok()?)))
            .collect()
    }

    /// Lets each folder that has taken the place of one of the `earlier` ones stand for it.
    pub(super) fn replace_folders(
        &mut self,
        path: &Path,
        earlier: &BTreeMap<PathBuf, Id>,
    ) -> io::Result<()> {
        let Some(names) = self.names.clone() else { return Ok(()) };
        let now = self.folder_ids(path).into_iter();
        let successors =
            BTreeMap::from_iter(now.filter_map(|(path, id)| Some((*earlier.get(&path)?, id))));
        let successor = |id: Id| successors.get(&id).copied().unwrap_or(id);
        let mut replaced = Names::new();
        for (id, mut entries) in names {
            entries.values_mut().for_each(|entry| entry.id = successor(entry.id));
            replaced.insert(successor(id), entries);
        }
        self.record(replaced)
    }

    /// Whether a path of the machine has a file that is not wholly durable.
    fn has_unsynced_file(&self, path: &Path) -> io::Result<bool> {
        let stored = self.changed(path);
        let Some(about) = unless_gone(stored.symlink_metadata())?.filter(fs::Metadata::is_file)
        else {
            return Ok(false);
        };
        let id = Id::of(&about)?;
        let (file, copy) = (File::open(stored)?, self.open_copy(id)?);
        let mut differs =
            self.durable_id(path) != Some(id) || copy.metadata()?.len() != about.len();
        differences([&file, &copy], 0..about.len(), PAGE, |_, _| {
            differs = true;
            Ok(())
        })?;
        Ok(differs)
    }

    /// Before a power loss, makes durable what other hosts have done to this node's paths. Returns a
    /// file whose changes may be this node's or another's, if there is one.
    pub(super) fn spare_others(&mut self) -> io::Result<Option<PathBuf>> {
        let Some(layer) = &mut self.layer else { return Ok(None) };
        layer.refresh()?;
        let layer = self.layer.as_ref().expect("it was there just now");
        let (mut adopted, mut only_renamed) = (Adoption::new(), Vec::new());
        let mut unclear = None;
        for path in layer.edited_paths() {
            if layer.has_other_writers(path) && layer.is_writer(path) {
                if unclear.is_none() && self.has_unsynced_file(path)? {
                    unclear = Some(layer.shown(path));
                }
                adopted.insert(path.clone(), Adopted::NameAndData);
            } else if !layer.is_last_editor(path) {
                adopted.extend(path.ancestors().map(|it| (it.into(), layer.adopted_of(it))));
            } else if layer.has_other_writers(path) {
                only_renamed.push(self.changed(path));
            }
        }
        // Losing the rest, such as the journal of a shared database, could leave an impossible state.
        if unclear.is_some() {
            adopted.extend(layer.paths().map(|it| (it.clone(), Adopted::NameAndData)));
        }
        for file in only_renamed.iter().filter(|file| file.is_file()) {
            self.overwrite(file)?;
        }
        self.adopt(&adopted).map(|()| unclear)
    }
}

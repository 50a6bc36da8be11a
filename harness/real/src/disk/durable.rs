//! The store of what is durable: one file with all names, and a copy of each file's data. It also
//! keeps what a loss of power must know and cannot see in the folders, such as unsynced truncations.

use super::layer::Layer;
use super::names::{Id, Kind, Lister, Names, Tree, unless_gone};
use super::pages::{PAGE, differences};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fs::{self, File, Metadata};
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};

const NAMES: &str = "names";
const CUTS: &str = "cuts";
const LAST_WRITE: &str = "last-write";

/// A rename between two folders may escape one listing, so it is repeated up to so often.
const LISTINGS_MAX: usize = 5;

/// What a file system promises beyond the data of a synced file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Model {
    /// A sync that needs the journal commits it, and so all names and truncations. A file that
    /// replaces another has its data written first. An append is never longer than its data.
    Ext4,
    /// Only what POSIX promises: a name is durable once its own folder is synced.
    Harsh,
}

/// A truncation that is not durable yet.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct UnsyncedCut {
    pub file: Id,
    pub length: u64,
    /// The sync in flight that covers it. Such a sync does not outlive its tracer.
    #[serde(skip)]
    pub ticket: Option<u64>,
}

/// The durable state of some folders.
pub struct Durable {
    pub(super) roots: Vec<PathBuf>,
    pub(super) store: PathBuf,
    /// `None` until the first [`Durable::flush`]. Syncs before that need no copies.
    pub(super) names: Option<Names>,
    pub(super) cuts: Vec<UnsyncedCut>,
    pub(super) lister: Lister,
    /// If it is set, its root is the last one.
    pub(super) layer: Option<Layer>,
}

impl Durable {
    pub fn open(roots: Vec<PathBuf>, store: PathBuf) -> io::Result<Durable> {
        fs::create_dir_all(&store)?;
        let names = read(&store.join(NAMES))?;
        let cuts = read(&store.join(CUTS))?.unwrap_or_default();
        Ok(Durable { roots, store, names, cuts, lister: Lister::default(), layer: None })
    }

    /// Adds a host's part of the layer over the machine to the folders.
    pub fn with_layer(mut self, layer: Option<Layer>) -> Durable {
        self.roots.extend(layer.as_ref().map(Layer::root));
        Durable { layer, ..self }
    }

    /// Whether a file that a server has opened is in its part of the layer.
    pub fn is_in_layer(&mut self, path: &Path) -> io::Result<bool> {
        let Some(layer) = &mut self.layer else { return Ok(false) };
        layer.refresh()?;
        Ok(fs::metadata(path).is_ok_and(|about| layer.identify(path, &about).is_some()))
    }

    /// The identity of a file that a server has opened.
    pub(super) fn identify(&mut self, path: &Path, about: &Metadata) -> io::Result<Id> {
        match self.layer.as_ref().and_then(|layer| layer.identify(path, about)) {
            Some(id) => Ok(id),
            None => self.lister.identify(path, about),
        }
    }

    /// Lists some of the folders. In the layer, a device stands for a removed file.
    pub(super) fn tree(&mut self, roots: &[PathBuf]) -> io::Result<Tree> {
        self.layer.as_mut().map(Layer::refresh).transpose()?;
        let layer = self.layer.as_ref().map(|layer| (layer, layer.root()));
        self.lister.tree(roots, |folder, name, entry| match &layer {
            Some((layer, root)) if folder.starts_with(root) => {
                entry.kind != Kind::Other && !layer.leaves_out(&folder.join(name))
            }
            _ => true,
        })
    }

    /// Whether a store has been flushed.
    pub fn is_flushed(store: &Path) -> bool {
        store.join(NAMES).exists()
    }

    /// Makes everything durable, as time does. Scripts that set a server up do not sync.
    pub fn flush(&mut self) -> io::Result<()> {
        let tree = self.settled_tree()?;
        for path in tree.files().values() {
            unless_gone(self.overwrite(path))?;
        }
        self.record(tree.names)
    }

    /// Makes the present contents of one file durable, and nothing else.
    pub fn overwrite(&mut self, path: &Path) -> io::Result<()> {
        let file = File::open(path)?;
        let about = file.metadata()?;
        let id = self.lister.identify(path, &about)?;
        let copy = self.open_copy(id)?;
        differences([&file, &copy], 0..about.len(), PAGE, |at, page| copy.write_all_at(page, at))?;
        copy.set_len(about.len())?;
        self.remove_cuts(|cut| cut.file == id)
    }

    /// Notes that a file has been synced which lies in memory, where a loss of power takes it anyway.
    pub fn note_synced_in_memory(&self, file: &Metadata) -> io::Result<()> {
        File::create(self.memory_mark(file)).map(drop)
    }

    pub fn was_synced_in_memory(&self, file: &Metadata) -> bool {
        self.memory_mark(file).exists()
    }

    fn memory_mark(&self, file: &Metadata) -> PathBuf {
        self.store.join(format!("{:x}-{:x}.memory", file.dev(), file.ino()))
    }

    /// Notes that a fault has stopped the server right after a write to a file.
    pub fn note_last_write(&mut self, file: &Path) -> io::Result<()> {
        let id = self.identify(file, &fs::metadata(file)?)?;
        fs::write(self.store.join(LAST_WRITE), id.to_string())
    }

    /// Takes that back, because the server has gone on.
    pub fn forget_last_write(&self) {
        let _ = fs::remove_file(self.store.join(LAST_WRITE));
    }

    /// Whether this is that file; `None` if the server was not stopped at a write.
    pub(super) fn was_written_last(&self, file: Id) -> Option<bool> {
        Some(fs::read_to_string(self.store.join(LAST_WRITE)).ok()? == file.to_string())
    }

    /// Lets a loss of power keep all writes to a file, because its synchronous ones cannot be seen.
    pub(super) fn keep_writes(&self, file: Id) -> io::Result<()> {
        File::create(self.copy(file).with_extension("sync")).map(drop)
    }

    pub(super) fn keeps_writes(&self, file: Id) -> bool {
        self.copy(file).with_extension("sync").exists()
    }

    pub(super) fn copy(&self, file: Id) -> PathBuf {
        self.store.join(file.to_string())
    }

    /// Opens the copy of a file, which is empty if the file has never been synced.
    pub(super) fn open_copy(&self, file: Id) -> io::Result<File> {
        File::options().read(true).write(true).create(true).truncate(false).open(self.copy(file))
    }

    pub(super) fn has_name(&self, file: Id) -> bool {
        let folders = self.names.iter().flat_map(Names::values);
        folders.flat_map(|folder| folder.values()).any(|entry| entry.id == file)
    }

    /// The least length to which a file has been cut without a sync.
    pub(super) fn shortest_cut(&self, file: Id) -> Option<u64> {
        self.cuts.iter().filter(|cut| cut.file == file).map(|cut| cut.length).min()
    }

    pub(super) fn add_cut(&mut self, file: Id, length: u64) -> io::Result<()> {
        match self.cuts.iter_mut().find(|cut| cut.file == file && cut.ticket.is_none()) {
            Some(earlier) if earlier.length <= length => return Ok(()),
            Some(earlier) => earlier.length = length,
            None => self.cuts.push(UnsyncedCut { file, length, ticket: None }),
        }
        write(&self.store.join(CUTS), &self.cuts)
    }

    pub(super) fn remove_cuts(&mut self, is_over: impl Fn(&UnsyncedCut) -> bool) -> io::Result<()> {
        if !self.cuts.iter().any(&is_over) {
            return Ok(());
        }
        self.cuts.retain(|cut| !is_over(cut));
        write(&self.store.join(CUTS), &self.cuts)
    }

    pub(super) fn settled_tree(&mut self) -> io::Result<Tree> {
        let roots = self.roots.clone();
        let mut tree = self.tree(&roots)?;
        for _ in 1..LISTINGS_MAX {
            if self.names.as_ref() == Some(&tree.names) {
                break;
            }
            let earlier = std::mem::replace(&mut tree, self.tree(&roots)?);
            if earlier == tree {
                break;
            }
        }
        Ok(tree)
    }

    /// Makes these names durable, and forgets the files that have lost their last one.
    pub(super) fn record(&mut self, names: Names) -> io::Result<()> {
        let gone = &self.names.as_ref().map(ids).unwrap_or_default() - &ids(&names);
        write(&self.store.join(NAMES), &names)?;
        self.names = Some(names);
        for id in &gone {
            unless_gone(fs::remove_file(self.copy(*id)))?;
        }
        self.remove_cuts(|cut| gone.contains(&cut.file))
    }
}

fn ids(names: &Names) -> BTreeSet<Id> {
    names.values().flat_map(|folder| folder.values().map(|entry| entry.id)).collect()
}

fn read<T: DeserializeOwned>(path: &Path) -> io::Result<Option<T>> {
    let bytes = unless_gone(fs::read(path))?;
    bytes.map(|bytes| postcard::from_bytes(&bytes).map_err(io::Error::other)).transpose()
}

/// Replaces a file of the store in one step, because its writer may be killed at any time.
fn write(path: &Path, value: &impl Serialize) -> io::Result<()> {
    let draft = path.with_extension("new");
    fs::write(&draft, postcard::to_vec(value).map_err(io::Error::other)?)?;
    fs::rename(draft, path)
}

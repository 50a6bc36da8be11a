//! The store of what is durable: one file with all names, and a copy of each file's data.

use super::names::{Id, Kind, Lister, Names, Tree, unless_gone};
use super::pages::{PAGE, differences};
use aftermath_interpose::trace::SyncCall;
use std::collections::BTreeSet;
use std::fs::{self, File, Metadata};
use std::io;
use std::ops::Range;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

const NAMES: &str = "names";
const COMMITTED: &str = "committed";
const ALL: Range<u64> = 0..u64::MAX;

/// A rename between two folders may escape one listing, so it is repeated up to so often.
const LISTINGS_MAX: usize = 5;

/// What a file system promises beyond the data of a synced file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Model {
    /// Any sync commits the journal, and so all names. A file that replaces another has its data
    /// written first. An append is never longer than its data.
    Ext4,
    /// Only what POSIX promises: a name is durable once its own folder is synced.
    Harsh,
}

/// The durable state of some folders.
pub struct Durable {
    pub(super) roots: Vec<PathBuf>,
    pub(super) store: PathBuf,
    /// `None` until the first [`Durable::flush`]. Syncs before that need no copies.
    pub(super) names: Option<Names>,
    pub(super) lister: Lister,
    /// Whether the tracer dates each change to the nanosecond, where the kernel would round down.
    pub has_exact_dates: bool,
}

impl Durable {
    pub fn open(roots: Vec<PathBuf>, store: PathBuf) -> io::Result<Durable> {
        fs::create_dir_all(&store)?;
        let names = unless_gone(fs::read(store.join(NAMES)))?;
        let names = names.map(|bytes| postcard::from_bytes(&bytes).map_err(io::Error::other));
        Ok(Durable {
            roots,
            store,
            names: names.transpose()?,
            lister: Lister::default(),
            has_exact_dates: false,
        })
    }

    /// Whether a store has been flushed.
    pub fn is_flushed(store: &Path) -> bool {
        store.join(NAMES).exists()
    }

    /// Makes everything durable, as time does. Scripts that set a server up do not sync.
    pub fn flush(&mut self) -> io::Result<()> {
        let tree = self.settled_tree()?;
        for (folder, name, _) in tree.entries().filter(|(_, _, entry)| entry.kind == Kind::File) {
            unless_gone(self.save(&tree.path(folder, name), ALL))?;
        }
        self.record(tree.names)
    }

    /// Takes a sync of a file within the folders.
    pub fn sync(&mut self, call: &SyncCall, model: Model) -> io::Result<()> {
        match call {
            SyncCall::Writes(path) => {
                let id = self.lister.identify(path, &fs::metadata(path)?)?;
                File::create(self.synchronous(id))?;
                self.sync(&SyncCall::File(path.clone(), ALL), model)
            }
            _ if self.names.is_none() => Ok(()),
            SyncCall::Everything => self.flush(),
            SyncCall::File(path, bytes) => {
                let about = fs::metadata(path)?;
                if about.is_file() {
                    self.save(path, bytes.clone())?;
                }
                match model {
                    Model::Ext4 => self.commit(),
                    Model::Harsh if about.is_dir() => {
                        let mut names = self.names.clone().unwrap_or_default();
                        names.extend([self.lister.folder(path)?]);
                        self.write(names)
                    }
                    Model::Harsh => Ok(()),
                }
            }
        }
    }

    /// Makes the present contents of one file durable, and nothing else.
    pub fn overwrite(&mut self, path: &Path) -> io::Result<()> {
        self.save(path, ALL)
    }

    pub(super) fn copy(&self, id: Id) -> PathBuf {
        self.store.join(id.to_string())
    }

    /// Exists if each write to the file is durable.
    pub(super) fn synchronous(&self, id: Id) -> PathBuf {
        self.copy(id).with_extension("sync")
    }

    /// Whether the journal has been committed since a file was last changed. A date that the server
    /// has set does not tell. The answer is then yes, since ext4 may commit at any time.
    pub(super) fn is_committed(&self, file: &Metadata) -> bool {
        let changed = |file: &Metadata| (file.mtime(), file.mtime_nsec());
        let is_postdated = file.mtime() > file.ctime() + 1;
        let commit = fs::metadata(self.store.join(COMMITTED));
        commit.is_ok_and(|commit| is_postdated || changed(file) <= changed(&commit))
    }

    fn save(&mut self, path: &Path, bytes: Range<u64>) -> io::Result<()> {
        let file = File::open(path)?;
        let about = file.metadata()?;
        let id = self.lister.identify(path, &about)?;
        let mut options = File::options();
        let copy = options.read(true).write(true).create(true).open(self.copy(id))?;
        let bytes = bytes.start..bytes.end.min(about.len());
        differences([&file, &copy], bytes, PAGE, |at, page| copy.write_all_at(page, at))?;
        copy.set_len(about.len())
    }

    fn settled_tree(&mut self) -> io::Result<Tree> {
        let mut tree = self.lister.tree(&self.roots)?;
        for _ in 1..LISTINGS_MAX {
            if self.names.as_ref() == Some(&tree.names) {
                break;
            }
            let earlier = std::mem::replace(&mut tree, self.lister.tree(&self.roots)?);
            if earlier == tree {
                break;
            }
        }
        Ok(tree)
    }

    /// Makes all names durable.
    pub(super) fn commit(&mut self) -> io::Result<()> {
        let mut options = File::options();
        let marker = options.write(true).create(true).open(self.store.join(COMMITTED))?;
        marker.write_all_at(b"\n", 0)?;
        if self.has_exact_dates {
            marker.set_modified(UNIX_EPOCH + UNIX_EPOCH.elapsed().unwrap_or_default())?;
        }
        let tree = self.settled_tree()?;
        let Some(old) = self.names.as_ref().filter(|old| **old != tree.names) else {
            return Ok(());
        };
        let replacing = tree.entries().filter(|(folder, name, entry)| {
            let replaced = old.get(folder).and_then(|folder| folder.get(*name));
            entry.kind == Kind::File && replaced.is_some_and(|replaced| replaced.id != entry.id)
        });
        for path in Vec::from_iter(replacing.map(|(folder, name, _)| tree.path(folder, name))) {
            unless_gone(self.save(&path, ALL))?;
        }
        self.record(tree.names)
    }

    /// Writes the names, and removes the copies of files that have lost their last one.
    fn record(&mut self, names: Names) -> io::Result<()> {
        let ids = |names: &Names| -> BTreeSet<Id> {
            names.values().flat_map(|folder| folder.values().map(|entry| entry.id)).collect()
        };
        let gone = &self.names.as_ref().map(ids).unwrap_or_default() - &ids(&names);
        self.write(names)?;
        gone.into_iter().try_for_each(|id| unless_gone(fs::remove_file(self.copy(id))).map(drop))
    }

    fn write(&mut self, names: Names) -> io::Result<()> {
        let draft = self.store.join(NAMES).with_extension("new");
        fs::write(&draft, postcard::to_allocvec(&names).map_err(io::Error::other)?)?;
        self.names = Some(names);
        fs::rename(draft, self.store.join(NAMES))
    }
}

//! The folders of a server with their entries. A file is known by its identity, so that a rename
//! moves no data.

#![allow(clippy::disallowed_types, reason = "the times of files are dates")]

use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fmt;
use std::fs::{self, File, Metadata};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// Two changes within this time may get the same time stamp.
const TICK: Duration = Duration::from_millis(25);

/// Inode numbers are reused at once, so the time of creation is part of it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Id(u64, u64, u64);

impl Id {
    pub fn of(file: &Metadata) -> io::Result<Id> {
        let born = file.created()?.duration_since(UNIX_EPOCH).unwrap_or_default();
        Ok(Id(file.dev(), file.ino(), born.as_nanos() as u64))
    }

    pub fn on_device(self, device: u64) -> Id {
        Id(device, self.1, self.2)
    }

    pub fn inode(self) -> u64 {
        self.1
    }
}

impl fmt::Display for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:x}-{:x}-{:x}", self.0, self.1, self.2)
    }
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Kind {
    File,
    Folder,
    Link(OsString),
    /// A socket or a pipe.
    Other,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Entry {
    pub id: Id,
    pub kind: Kind,
    pub mode: u32,
    pub owner: (u32, u32),
}

pub type Folder = BTreeMap<OsString, Entry>;

pub type Names = BTreeMap<Id, Folder>;

/// The folders that can be reached from these, each with its root and its path relative to that. Their
/// order depends only on the names, and not on inode numbers, which differ between runs.
pub fn reachable(names: &Names, roots: &[Id]) -> Vec<(Id, Id, PathBuf)> {
    let mut found = Vec::new();
    let mut seen = BTreeSet::new();
    let mut open = Vec::from_iter(roots.iter().map(|root| (*root, *root, PathBuf::new())));
    while let Some((id, root, path)) = open.pop() {
        if !seen.insert(id) {
            continue;
        }
        for (name, entry) in names.get(&id).into_iter().flatten() {
            if entry.kind == Kind::Folder {
                open.push((entry.id, root, path.join(name)));
            }
        }
        found.push((id, root, path));
    }
    found
}

/// The folders as they are now.
#[derive(Default, PartialEq)]
pub struct Tree {
    pub names: Names,
    pub roots: Vec<Id>,
    /// The paths of the folders.
    paths: BTreeMap<Id, PathBuf>,
}

impl Tree {
    /// All entries, each with its folder and its path.
    pub fn entries(&self) -> impl Iterator<Item = (Id, &OsString, &Entry)> {
        self.names
            .iter()
            .flat_map(|(id, folder)| folder.iter().map(|(name, entry)| (*id, name, entry)))
    }

    pub fn path(&self, folder: Id, name: &OsString) -> PathBuf {
        self.paths[&folder].join(name)
    }

    /// The regular files, each with one of its paths.
    pub fn files(&self) -> BTreeMap<Id, PathBuf> {
        let files = self.entries().filter(|(_, _, entry)| entry.kind == Kind::File);
        files.map(|(folder, name, entry)| (entry.id, self.path(folder, name))).collect()
    }

    /// The files that have taken the name of another since the folders had the `earlier` names.
    pub fn replacing(&self, earlier: &Names) -> Vec<PathBuf> {
        let replacing = self.entries().filter(|(folder, name, entry)| {
            let replaced = earlier.get(folder).and_then(|folder| folder.get(*name));
            entry.kind == Kind::File && replaced.is_some_and(|replaced| replaced.id != entry.id)
        });
        replacing.map(|(folder, name, _)| self.path(folder, name)).collect()
    }
}

/// Lists folders. PostgreSQL syncs a thousand files at its start, so it reads a folder again only
/// if that has changed.
#[derive(Default)]
pub struct Lister {
    /// Each with its time of change.
    known: BTreeMap<Id, ((i64, i64), Folder)>,
    /// New files are kept open for a tick, so that no later one gets the same [`Id`].
    young: Vec<(SystemTime, File)>,
}

impl Lister {
    pub fn identify(&mut self, path: &Path, file: &Metadata) -> io::Result<Id> {
        self.young.retain(|(born, _)| is_recent(*born));
        if is_recent(file.created()?) && !file.is_symlink() {
            let opened = File::options().read(true).custom_flags(nix::libc::O_PATH).open(path);
            self.young.extend(opened.ok().map(|opened| (SystemTime::now(), opened)));
        }
        Id::of(file)
    }

    /// The folders at and below these, with the entries that are wanted. Other threads of the server
    /// may be changing them.
    pub fn tree(
        &mut self,
        roots: &[PathBuf],
        is_wanted: impl Fn(&Path, &OsString, &Entry) -> bool,
    ) -> io::Result<Tree> {
        let mut tree = Tree::default();
        let mut open = roots.to_vec();
        while let Some(path) = open.pop() {
            let Some((id, mut folder)) = unless_gone(self.folder(&path))? else { continue };
            folder.retain(|name, entry| is_wanted(&path, name, entry));
            let folders = folder.iter().filter(|(_, entry)| entry.kind == Kind::Folder);
            open.extend(folders.map(|(name, _)| path.join(name)));
            if roots.contains(&path) {
                tree.roots.push(id);
            }
            tree.names.insert(id, folder);
            tree.paths.insert(id, path);
        }
        self.known.retain(|id, _| tree.names.contains_key(id));
        Ok(tree)
    }

    pub fn folder(&mut self, path: &Path) -> io::Result<(Id, Folder)> {
        let about = fs::metadata(path)?;
        let id = Id::of(&about)?;
        let changed = (about.ctime(), about.ctime_nsec());
        if let Some((_, folder)) = self.known.get(&id).filter(|(known, _)| *known == changed) {
            return Ok((id, folder.clone()));
        }
        let is_settled = !is_recent(UNIX_EPOCH + Duration::new(changed.0 as u64, changed.1 as u32));
        let mut folder = Folder::new();
        for listed in fs::read_dir(path)? {
            let listed = listed?;
            let entry = unless_gone(self.entry(&listed.path()))?;
            folder.extend(entry.map(|entry| (listed.file_name(), entry)));
        }
        if is_settled {
            self.known.insert(id, (changed, folder.clone()));
        }
        Ok((id, folder))
    }

    pub fn entry(&mut self, path: &Path) -> io::Result<Entry> {
        let about = path.symlink_metadata()?;
        let kind = match about.file_type() {
            kind if kind.is_file() => Kind::File,
            kind if kind.is_dir() => Kind::Folder,
            kind if kind.is_symlink() => Kind::Link(fs::read_link(path)?.into()),
            _ => Kind::Other,
        };
        let mode = about.mode();
        let owner = (about.uid(), about.gid());
        Ok(Entry { id: self.identify(path, &about)?, kind, mode, owner })
    }
}

fn is_recent(time: SystemTime) -> bool {
    !time.elapsed().is_ok_and(|age| age > TICK)
}

/// `None` if the server has just removed the file.
pub fn unless_gone<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            Ok(None)
        }
        result => result.map(Some),
    }
}

//! The inodes of a file system, and the directory entries that name them.

use super::cache::{Cache, Change};
use super::journal::{Edit, Journal, Key, Transaction};
use super::types::{Kind, fail};
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::io::Result;
use std::ops::{Index, IndexMut};
use std::path::PathBuf;
use std::time::Duration;

/// The number of an inode. None is used twice.
pub(super) type Ino = u64;

pub(super) const ROOT: Ino = 2;

/// The permission bits that a new file or directory does not get.
pub(super) const UMASK: u32 = 0o022;

#[derive(Clone)]
pub(super) struct Tree {
    pub inodes: BTreeMap<Ino, Inode>,
    pub journal: Journal,
    /// The time since 1970.
    pub now: Duration,
    /// The number of the last change of a file or directory.
    pub sequence: u64,
    /// The last change before a `sync` or the end of a process. Changes up to it count as handed to
    /// the device, so a failed fsync does not drop them.
    pub submitted: u64,
    last: Ino,
    /// The number of inodes at which the unreachable ones are next removed.
    collect_at: usize,
}

#[derive(Clone)]
pub(super) struct Inode {
    pub body: Body,
    /// The number of entries that name it.
    pub links: u64,
    pub mode: u32,
    pub accessed: Duration,
    pub modified: Duration,
    pub changed: Duration,
    pub created: Duration,
}

#[derive(Clone)]
pub(super) enum Body {
    File(Cache),
    Directory(Directory),
    Symlink(PathBuf),
    Socket,
}

#[derive(Clone, Default)]
pub(super) struct Directory {
    pub parent: Ino,
    pub entries: BTreeMap<OsString, Ino>,
    /// The entries on the device.
    pub durable: BTreeMap<OsString, Ino>,
    /// If it stands for a directory of the real machine: every name that it has ever had.
    pub known: Option<BTreeSet<OsString>>,
}

impl Inode {
    pub fn kind(&self) -> Kind {
        match self.body {
            Body::File(_) => Kind::File,
            Body::Directory(_) => Kind::Directory,
            Body::Symlink(_) => Kind::Symlink,
            Body::Socket => Kind::Socket,
        }
    }
}

impl Index<Ino> for Tree {
    type Output = Inode;

    fn index(&self, inode: Ino) -> &Inode {
        &self.inodes[&inode]
    }
}

impl IndexMut<Ino> for Tree {
    fn index_mut(&mut self, inode: Ino) -> &mut Inode {
        self.inodes.get_mut(&inode).expect("an inode exists while anything refers to it")
    }
}

impl Tree {
    pub fn new() -> Tree {
        let mut tree = Tree {
            inodes: BTreeMap::new(),
            journal: Journal::default(),
            now: Duration::ZERO,
            sequence: 0,
            submitted: 0,
            last: ROOT - 1,
            collect_at: 0,
        };
        let root = Directory { parent: ROOT, known: Some(BTreeSet::new()), ..Directory::default() };
        tree.add(Body::Directory(root), 0o755);
        tree[ROOT].links = 1;
        tree
    }

    /// Creates an inode without a name.
    pub fn add(&mut self, body: Body, mode: u32) -> Ino {
        let [accessed, modified, changed, created] = [self.now; 4];
        let mode = mode & 0o7777;
        self.last += 1;
        let inode = Inode { body, links: 0, mode, accessed, modified, changed, created };
        self.inodes.insert(self.last, inode);
        self.last
    }

    pub fn is_dir(&self, inode: Ino) -> bool {
        self[inode].kind() == Kind::Directory
    }

    pub fn dir(&self, inode: Ino) -> Result<&Directory> {
        match &self[inode].body {
            Body::Directory(dir) => Ok(dir),
            _ => fail(libc::ENOTDIR),
        }
    }

    fn dir_mut(&mut self, inode: Ino) -> &mut Directory {
        match &mut self[inode].body {
            Body::Directory(dir) => dir,
            _ => unreachable!("only a directory has entries"),
        }
    }

    pub fn cache(&self, inode: Ino) -> Result<&Cache> {
        match &self[inode].body {
            Body::File(cache) => Ok(cache),
            _ => fail(libc::EISDIR),
        }
    }

    pub fn cache_mut(&mut self, inode: Ino) -> Result<&mut Cache> {
        match &mut self[inode].body {
            Body::File(cache) => Ok(cache),
            _ => fail(libc::EISDIR),
        }
    }

    /// The directories from this one up to the root, which is left out.
    pub fn ancestors(&self, dir: Ino) -> impl Iterator<Item = Ino> {
        let parents = std::iter::successors(Some(dir), |dir| Some(self.dir(*dir).ok()?.parent));
        parents.take_while(|dir| *dir != ROOT)
    }

    /// The absolute path of a directory, without the names that have been removed.
    pub fn path(&self, dir: Ino) -> PathBuf {
        let names = self.ancestors(dir).filter_map(|dir| {
            let siblings = &self.dir(self.dir(dir).ok()?.parent).ok()?.entries;
            siblings.iter().find(|(_, inode)| **inode == dir).map(|(name, _)| name.as_os_str())
        });
        let names: Vec<&OsStr> = names.chain([OsStr::new("/")]).collect();
        names.iter().rev().collect()
    }

    /// Changes the content of a file in the page cache.
    pub fn change(&mut self, file: Ino, change: Change) -> Result<()> {
        self.sequence += 1;
        let sequence = self.sequence;
        self.cache_mut(file)?.change(sequence, change);
        self.touch(file);
        Ok(())
    }

    fn touch(&mut self, inode: Ino) {
        self[inode].modified = self.now;
        self[inode].changed = self.now;
    }

    /// Changes directory entries in one transaction.
    pub fn edit(&mut self, edits: Vec<Edit>) {
        self.sequence += 1;
        let mut transaction = Transaction { sequence: self.sequence, ..Transaction::default() };
        let Transaction { changes, needs, .. } = &mut transaction;
        for edit in &edits {
            let mut ordered = vec![Key::Name(edit.dir, edit.name.clone())];
            changes.push(Key::Entries(edit.dir));
            needs.push(Key::Created(edit.dir));
            if let Some(dir) = edit.inode.filter(|inode| self.is_dir(*inode)) {
                if self[dir].links == 0 {
                    changes.push(Key::Created(dir));
                } else if self.dir_mut(dir).parent != edit.dir {
                    ordered.push(Key::Nesting);
                }
            }
            let old = self.apply(edit);
            ordered.extend(old.into_iter().chain(edit.inode).map(Key::Links));
            // A removed directory must be empty on the device too.
            needs.extend(old.filter(|old| self[*old].links == 0).map(Key::Entries));
            changes.extend(ordered.iter().cloned());
            needs.extend(ordered);
        }
        self.journal.push(Transaction { edits, ..transaction });
    }

    /// Changes an entry in memory. Returns the inode that it named before.
    pub fn apply(&mut self, edit: &Edit) -> Option<Ino> {
        let dir = self.dir_mut(edit.dir);
        if let Some(known) = &mut dir.known {
            known.insert(edit.name.clone());
        }
        let old = set(&mut dir.entries, edit);
        self.touch(edit.dir);
        if let Some(new) = edit.inode {
            self.count_link(edit.dir, new);
            self[new].changed = self.now;
        }
        if let Some(old) = old {
            self[old].links -= 1;
            self[old].changed = self.now;
        }
        old
    }

    fn count_link(&mut self, dir: Ino, inode: Ino) {
        self[inode].links += 1;
        if let Body::Directory(child) = &mut self[inode].body {
            child.parent = dir;
        }
    }

    /// Changes entries on the device.
    pub fn persist(&mut self, edits: &[Edit]) {
        for edit in edits {
            set(&mut self.dir_mut(edit.dir).durable, edit);
        }
    }

    /// Replaces the entries in memory by those on the device, and drops what has no name then.
    pub fn remount(&mut self) {
        self.inodes.values_mut().for_each(|inode| inode.links = 0);
        self[ROOT].links = 1;
        let mut unvisited = vec![ROOT];
        while let Some(number) = unvisited.pop() {
            let dir = self.dir_mut(number);
            dir.entries = dir.durable.clone();
            for child in dir.entries.values().copied().collect::<Vec<_>>() {
                self.count_link(number, child);
                if self.is_dir(child) {
                    assert_eq!(self[child].links, 1, "a directory has one name");
                    unvisited.push(child);
                }
            }
        }
        self.inodes.retain(|_, inode| inode.links > 0);
    }

    /// From time to time, frees the inodes that no name, handle or power loss can bring back.
    pub fn collect_garbage(&mut self, open: impl Iterator<Item = Ino>) {
        if self.inodes.len() < self.collect_at {
            return;
        }
        let journal =
            self.journal.edits().flat_map(|edit| edit.inode.into_iter().chain([edit.dir]));
        let mut unvisited: Vec<Ino> = journal.chain(open).chain([ROOT]).collect();
        let mut reachable = BTreeSet::new();
        while let Some(inode) = unvisited.pop() {
            if reachable.insert(inode)
                && let Body::Directory(dir) = &self[inode].body
            {
                let children = dir.entries.values().chain(dir.durable.values());
                unvisited.extend(children.chain([&dir.parent]));
            }
        }
        self.inodes.retain(|inode, _| reachable.contains(inode));
        self.collect_at = 2 * self.inodes.len();
    }
}

fn set(entries: &mut BTreeMap<OsString, Ino>, edit: &Edit) -> Option<Ino> {
    match edit.inode {
        Some(inode) => entries.insert(edit.name.clone(), inode),
        None => entries.remove(&edit.name),
    }
}

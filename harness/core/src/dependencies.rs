//! What the real runs of this command have used of the machine. A later command may reuse their
//! verdicts only if all of that is unchanged.
//!
//! Every run lists its files, because a recovery may import a module that no other run needs. Files
//! that a program has looked for in vain count too, and so do the names in a folder that it has listed.

use crate::finding::{Access, FileUse};
use crate::hash::TraceHash;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, Metadata};
use std::hash::{Hash, Hasher};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

/// Python writes this folder during a run. It checks each file there against its source, and so the
/// source is a dependency.
const BYTECODE: &str = "__pycache__";

static OF_COMMAND: Mutex<Option<Dependencies>> = Mutex::new(None);

/// The files of the machine that the programs of one run have named.
#[derive(Default, Serialize, Deserialize)]
pub struct FileListing {
    pub uses: Vec<FileUse>,
    /// Whether they may have used further files.
    pub is_partial: bool,
    /// Whether a task has set the date of a file or a setting of a server, which no snapshot keeps.
    pub has_uncopied_result: bool,
    /// The files that they have created, removed or opened for writing. Only those in `pass_through`
    /// count, here and below, because no other change reaches the machine.
    written: BTreeSet<PathBuf>,
    /// The paths at which they have done more than to append.
    #[serde(default)]
    overwritten: BTreeSet<PathBuf>,
    /// The files whose mode or owner they have set.
    with_new_mode: BTreeSet<PathBuf>,
}

/// What a call tries to do to a file of the machine.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum MachineChange {
    /// It appends to the file, or sets its dates.
    Append,
    /// It creates, writes, replaces or removes the file.
    Overwrite,
    /// It renames the file or the folder.
    MoveAway,
    /// It sets the mode or the owner.
    Mode,
}

impl FileListing {
    pub fn add_change(&mut self, path: &Path, change: MachineChange) {
        if is_bytecode(path) {
            return;
        }
        let name = PathBuf::from(path.to_string_lossy().into_owned());
        // `mv report.txt app` first tries to replace the folder, which changes nothing below it.
        let is_folder = path.symlink_metadata().is_ok_and(|it| it.is_dir());
        if matches!(change, MachineChange::Overwrite | MachineChange::MoveAway) {
            self.overwritten.insert(name.clone());
        }
        if change == MachineChange::Mode {
            self.with_new_mode.insert(name);
        } else if !is_folder || change == MachineChange::MoveAway {
            self.written.insert(name);
        }
    }

    /// Whether they have changed a file of the machine other than a log, which is only appended to.
    pub fn changes_machine(&self) -> bool {
        let mut read = self.uses.iter().filter(|used| used.access != Access::Looked);
        !self.overwritten.is_empty() || read.any(|used| self.written.contains(&used.path))
    }
}

/// What some runs have used.
#[derive(Default)]
pub struct Dependencies {
    /// Hashes of what is no file that a program names: variables, images and prepared data.
    pub settings: BTreeSet<u64>,
    /// The [`stamp`] of each file.
    pub files: BTreeMap<FileUse, u64>,
    /// Why these may not be what every run has used.
    pub doubt: Option<DependencyDoubt>,
    /// The files that have changed during the first run that used them.
    unsteady: BTreeSet<FileUse>,
    /// The files that the programs themselves change.
    written: BTreeSet<PathBuf>,
    /// The paths at which they do more than to append.
    overwritten: BTreeSet<PathBuf>,
    /// The files whose mode or owner they set, each with the start of the first run that did.
    with_new_mode: BTreeMap<PathBuf, Metadata>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum DependencyDoubt {
    /// This file has changed while runs were using it.
    Changed(FileUse),
    /// A run has failed, or could not list all of its files.
    Unlisted,
}

/// The dependencies of the runs so far. Runs add theirs only after a command has set this to `Some`.
///
/// # Panics
/// If a run has panicked.
pub fn of_command() -> MutexGuard<'static, Option<Dependencies>> {
    OF_COMMAND.lock().expect("no run panicked")
}

impl Dependencies {
    /// A file that somebody other than the programs has changed since a run used it. Without
    /// `even_if_unread`, a file that runs have only looked at does not count.
    pub fn edited_file(&self, even_if_unread: bool) -> Option<&Path> {
        let all = self.files.keys().chain(&self.unsteady);
        let read = all.filter(|used| even_if_unread || used.access != Access::Looked);
        let read = BTreeSet::from_iter(read.map(|used| &used.path));
        let resolved = |path: &Path| path.canonicalize().unwrap_or_else(|_| path.to_path_buf());
        let own = BTreeSet::from_iter(self.written.iter().map(|path| resolved(path)));
        let has_only_new_mode = |path: &Path| {
            let mut starts =
                self.with_new_mode.iter().filter(|it| resolved(it.0) == resolved(path));
            let modified = path.metadata().and_then(|file| file.modified()).ok();
            starts.any(|(_, start)| modified.is_some() && modified <= start.modified().ok())
        };
        let is_own = |path: &Path| {
            resolved(path).ancestors().any(|it| own.contains(it)) || has_only_new_mode(path)
        };
        let changed = self.files.iter().filter(|(used, earlier)| stamp(used) != **earlier);
        let mut changed = changed.map(|(used, _)| used).chain(&self.unsteady).map(|it| &it.path);
        // A new name in a folder is mostly a log or a file of an editor.
        changed.find(|path| read.contains(path) && !path.is_dir() && !is_own(path)).map(|it| &**it)
    }

    /// A file that the programs replace, or append to and read, so that it may carry state from run to run.
    pub fn file_with_state(&self) -> Option<&Path> {
        let read = self.files.keys().chain(&self.unsteady).filter(|it| it.access != Access::Looked);
        let reread = read.map(|used| &used.path).filter(|path| self.written.contains(*path));
        reread.chain(self.overwritten.iter().filter(|path| path.is_file())).next().map(|it| &**it)
    }

    /// Adds the files of a run that has just ended. `start` describes a file that was written just
    /// before it began.
    pub fn add_files(&mut self, listing: FileListing, start: &Metadata) {
        if listing.is_partial {
            self.doubt.get_or_insert(DependencyDoubt::Unlisted);
        }
        self.written.extend(listing.written);
        self.overwritten.extend(listing.overwritten);
        for path in listing.with_new_mode {
            self.with_new_mode.entry(path).or_insert_with(|| start.clone());
        }
        for mut used in listing.uses {
            // A path with a final slash equals the one without, and must get the same stamp.
            used.path = used.path.components().collect();
            if is_bytecode(&used.path) {
                continue;
            }
            let now = stamp(&used);
            match self.files.get(&used) {
                Some(earlier) if *earlier == now => {}
                None if !has_changed_since(&used, start) => _ = self.files.insert(used, now),
                earlier => {
                    if earlier.is_none() && used.path.is_file() {
                        self.unsteady.insert(used.clone());
                    }
                    self.doubt.get_or_insert(DependencyDoubt::Changed(used));
                }
            }
        }
    }
}

/// Whether a path is in a folder in which Python keeps its byte code.
pub fn is_bytecode(path: &Path) -> bool {
    path.iter().any(|part| part == BYTECODE)
}

/// A hash that changes whenever this use of a file could give another result.
pub fn stamp(FileUse { path, access }: &FileUse) -> u64 {
    let mut hash = TraceHash::default();
    fs::read_link(path).ok().hash(&mut hash);
    match fs::metadata(path) {
        Err(_) => "missing".hash(&mut hash),
        // A socket has no content. gunicorn makes one in `$HOME` at each start.
        Ok(other) if !other.is_file() && !other.is_dir() => "missing".hash(&mut hash),
        Ok(file) if file.is_file() => (file.len(), changed_at(&file), inode(&file)).hash(&mut hash),
        Ok(_) if *access == Access::Looked => "folder".hash(&mut hash),
        Ok(_) => {
            let names = fs::read_dir(path).into_iter().flatten().flatten().map(|it| it.file_name());
            BTreeSet::from_iter(names.filter(|name| name != BYTECODE)).hash(&mut hash);
        }
    }
    hash.finish()
}

/// Whether a file may have changed between its first use and its first stamp.
fn has_changed_since(FileUse { path, access }: &FileUse, start: &Metadata) -> bool {
    let is_newer =
        |path: &Path| fs::metadata(path).is_ok_and(|it| changed_at(&it) > changed_at(start));
    let is_new_link = |it: Metadata| it.is_symlink() && changed_at(&it) > changed_at(start);
    if path.ancestors().any(|it| it.symlink_metadata().is_ok_and(is_new_link)) {
        return true;
    }
    // The removal of a file shows in the folder that is left.
    let Some(existing) = path.ancestors().find(|it| it.exists()) else { return false };
    if !existing.is_dir() {
        return existing.is_file() && is_newer(existing);
    }
    let needs_names = *access != Access::Looked;
    // Creating a folder gives it and its parent the same time, to within a tick of the clock.
    let is_by_python = || {
        let created = existing.join(BYTECODE).metadata()?.created()?;
        io::Result::Ok(existing.metadata()?.modified()? <= created + Duration::from_millis(10))
    };
    needs_names && is_newer(existing) && !is_by_python().unwrap_or(false)
}

/// Unlike the time of modification, this cannot be set back, as installers do.
#[cfg(unix)]
fn changed_at(file: &Metadata) -> (i64, i64) {
    use std::os::unix::fs::MetadataExt;
    (file.ctime(), file.ctime_nsec())
}

#[cfg(unix)]
fn inode(file: &Metadata) -> u64 {
    std::os::unix::fs::MetadataExt::ino(file)
}

#[cfg(not(unix))]
fn changed_at(file: &Metadata) -> impl Ord + Hash + use<> {
    file.modified().ok()
}

#[cfg(not(unix))]
fn inode(_file: &Metadata) -> u64 {
    0
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn a_new_module_changes_the_stamps_but_a_socket_and_bytecode_do_not() {
        let folder = std::env::temp_dir().join(format!("aftermath-stamps-{}", std::process::id()));
        fs::create_dir_all(&folder).unwrap();
        let of = |name: &str, access| stamp(&FileUse { path: folder.join(name), access });
        let (listing, missing) = (of("", Access::Read), of("new.py", Access::Looked));
        fs::create_dir(folder.join(BYTECODE)).unwrap();
        assert_eq!(of("", Access::Read), listing);
        fs::write(folder.join("new.py"), "").unwrap();
        assert_ne!(of("", Access::Read), listing);
        assert_ne!(of("new.py", Access::Looked), missing);
        std::os::unix::net::UnixListener::bind(folder.join("ctl")).unwrap();
        assert_eq!(of("ctl", Access::Looked), missing);

        let mut all = Dependencies::default();
        let opened = FileUse { path: folder.join("new.py/"), access: Access::Looked };
        let listing = FileListing { uses: vec![opened], ..FileListing::default() };
        all.add_files(listing, &folder.join("ctl").metadata().unwrap());
        assert_eq!(Vec::from_iter(all.files.into_values()), [of("new.py", Access::Looked)]);
        fs::remove_dir_all(&folder).unwrap();
    }
}

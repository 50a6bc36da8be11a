//! Gives the paths of a node that is down other files. The caller must see the cover as its root.

use super::Layer;
use super::claims::Claim;
use crate::disk::names::unless_gone;
use crate::isolation::{self, below, changed};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, Metadata};
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use walkdir::WalkDir;

impl Layer {
    /// A folder in which a power loss rebuilds this part. It can have hard links to the changes.
    pub(in crate::disk) fn scratch_folder(&self) -> PathBuf {
        self.cover.join(format!("rebuilt-{}", self.claims.host))
    }

    /// Makes this part equal to a folder that mirrors the machine.
    pub(in crate::disk) fn restore(&mut self, rebuilt: &Path) -> io::Result<()> {
        for entry in WalkDir::new(rebuilt).min_depth(1).sort_by_file_name() {
            let entry = entry?;
            let path =
                Path::new("/").join(entry.path().strip_prefix(rebuilt).unwrap_or(entry.path()));
            // A new file may end up under the old name of its folder.
            if !self.has_claimed(&path) {
                self.claims.add(&path, Claim::Names)?;
            }
        }
        self.replace(&self.claims.own, rebuilt)
    }

    /// Undoes all that this node has changed, as on a new machine, whose files are under `machine`.
    /// Returns whether there was anything, and a file that stays because another host writes it too.
    pub fn wipe(&self, machine: &Path) -> io::Result<(bool, Option<PathBuf>)> {
        let mut own = self.claims.own.iter();
        let shared = own.find(|it| self.is_writer(it) && self.has_other_writers(it) && it.exists());
        let mut paths = self.claims.own.clone();
        paths.retain(|path| self.owns(path) && !self.has_other_writers(path));
        let had_files = paths.iter().any(|path| path.symlink_metadata().is_ok());
        self.replace(&paths, machine)?;
        Ok((had_files, shared.map(|path| self.places.shown(path))))
    }

    /// Gives these paths what they have in the folder `wanted`, which mirrors the machine.
    fn replace(&self, paths: &BTreeSet<PathBuf>, wanted: &Path) -> io::Result<()> {
        for path in paths.iter().rev() {
            let (stored, source) = (changed(&self.cover, path), below(wanted, path));
            let Some(now) = unless_gone(stored.symlink_metadata())? else { continue };
            let then = unless_gone(source.symlink_metadata())?;
            let is_same = then.is_some_and(|then| {
                (now.is_dir() && then.is_dir())
                    || identity(&now) == identity(&then)
                    || (now.is_symlink()
                        && fs::read_link(&stored).ok() == fs::read_link(&source).ok())
            });
            if !is_same {
                remove(path, &now)?;
            }
        }
        // The first copy of each file, to which its other names are linked.
        let mut copies: BTreeMap<(u64, u64), &Path> = BTreeMap::new();
        for path in paths {
            let source = below(wanted, path);
            let Some(about) = unless_gone(source.symlink_metadata())? else { continue };
            let first = *copies.entry(identity(&about)).or_insert(path);
            if path.symlink_metadata().is_ok() {
                continue;
            } else if about.is_dir() {
                fs::create_dir(path)?;
                isolation::set_attributes(path, &about)?;
            } else if first == path || fs::hard_link(first, path).is_err() {
                isolation::copy_entry(&source, &about, path)?;
            }
        }
        Ok(())
    }
}

fn identity(file: &Metadata) -> (u64, u64) {
    (file.dev(), file.ino())
}

/// A folder stays if it has a file of another host. Sockets and pipes have no data to lose.
fn remove(path: &Path, about: &Metadata) -> io::Result<()> {
    if about.is_file() || about.is_symlink() {
        return fs::remove_file(path);
    }
    match about.is_dir().then(|| fs::remove_dir(path)) {
        Some(Err(error)) if error.kind() != ErrorKind::DirectoryNotEmpty => Err(error),
        _ => Ok(()),
    }
}

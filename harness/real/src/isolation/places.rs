//! Tells which file of the machine a path of a program stands for.

use super::{CHANGES, below};
use rustix::fs::{Mode, OFlags, ResolveFlags, fstat, open, openat2, readlinkat};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// The file of a cover that has its [`Places`].
const FILE: &str = "places.json";

/// The kernel follows as many symbolic links.
const LINKS_MAX: usize = 40;

/// How the hosts of a run see the cover.
#[derive(Clone, Serialize, Deserialize)]
pub struct Places {
    /// The devices of the folders below its overlays.
    pub devices: BTreeSet<u64>,
    /// The paths that stay as they are on the machine.
    pub passed: BTreeSet<PathBuf>,
    /// The scenario's folder.
    pub here: PathBuf,
    /// A second path that it has for the hosts.
    pub alias: PathBuf,
    pub home: Option<PathBuf>,
}

/// Where a path leads.
pub enum Place {
    /// Below the cover.
    Covered {
        /// The path on the machine, without symbolic links.
        path: PathBuf,
        /// A path by which the calling process reaches it through the overlay.
        reachable: PathBuf,
    },
    /// To this file of the machine itself.
    Passed(PathBuf),
    /// To something that a host has of its own, or nowhere.
    Other,
}

impl Places {
    /// Stores it in the folder of its cover.
    pub fn write(&self, cover: &Path) -> io::Result<()> {
        fs::write(cover.join(FILE), serde_json::to_vec(self)?)
    }

    pub fn read(cover: &Path) -> io::Result<Places> {
        Ok(serde_json::from_slice(&fs::read(cover.join(FILE))?)?)
    }

    /// Follows a path of a host whose files are under `root`. A link at its end is followed only if
    /// `follows_last` is set. The file itself need not exist.
    pub fn find(&self, root: &Path, path: &Path, follows_last: bool) -> Place {
        let Some((seen, device)) = resolve(root, path, follows_last) else { return Place::Other };
        let path = self.without_alias(&seen);
        if self.passed.iter().any(|passed| path.starts_with(passed)) {
            Place::Passed(path)
        } else if self.devices.contains(&device) {
            Place::Covered { path, reachable: below(root, &seen) }
        } else {
            Place::Other
        }
    }

    pub fn without_alias(&self, path: &Path) -> PathBuf {
        match path.strip_prefix(&self.alias) {
            Ok(rest) => self.here.iter().chain(rest).collect(),
            Err(_) => path.into(),
        }
    }

    /// A path of the machine as a result names it.
    pub fn shown(&self, path: &Path) -> PathBuf {
        let folders = [("$HERE", Some(&self.here)), ("$HOME", self.home.as_ref())];
        let below = |(name, folder): (&str, Option<&PathBuf>)| {
            Some(Path::new(name).join(path.strip_prefix(folder?).ok()?))
        };
        folders.into_iter().find_map(below).unwrap_or_else(|| path.into())
    }
}

/// The place of a path of the machine among the changes of a cover.
pub fn changed(cover: &Path, path: &Path) -> PathBuf {
    below(&cover.join(CHANGES), path)
}

/// A path without symbolic links as seen under `root`, and the device of its folder.
pub fn resolve(root: &Path, path: &Path, follows_last: bool) -> Option<(PathBuf, u64)> {
    let flags = OFlags::PATH | OFlags::DIRECTORY | OFlags::CLOEXEC;
    let root = open(root, flags, Mode::empty()).ok()?;
    let mut path = path.to_path_buf();
    for _ in 0..LINKS_MAX {
        let name = path.file_name()?;
        let folder =
            openat2(&root, path.parent()?, flags, Mode::empty(), ResolveFlags::IN_ROOT).ok()?;
        match readlinkat(&folder, name, Vec::new()) {
            Ok(target) if follows_last => {
                path = path_of(&folder)?.join(OsStr::from_bytes(target.as_bytes()));
            }
            _ => return Some((path_of(&folder)?.join(name), fstat(&folder).ok()?.st_dev)),
        }
    }
    None
}

/// The path of an open file, as the mount namespace that has it sees it.
pub fn path_of(file: &OwnedFd) -> Option<PathBuf> {
    fs::read_link(format!("/proc/self/fd/{}", file.as_raw_fd())).ok()
}

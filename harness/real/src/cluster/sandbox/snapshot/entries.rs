//! The snapshots in the cache.
//!
//! An entry is named after a hash of this build, of the images' digests, of the roles with their
//! scripts and variables, and of the files in their bind mounts. Installed programs can read any file,
//! so their entry also has the [stamp] of each file that they used. A command takes it only if all of
//! those are unchanged. Otherwise it makes the next entry under the same hash, because another command
//! may still be copying this one.

use super::bind_mounts::{bind_mounts_of, hash_of_files};
use super::contents;
use super::databases::is_one_database;
use super::roles::{has_installed_role, kept_roles};
use crate::cluster::sandbox::{environment, layout, listing, prepared};
use crate::os::cache;
use crate::os::guard::Guard;
use aftermath_core::cache::ABOUT_FILE;
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::dependencies::{Dependencies, of_command, stamp};
use aftermath_core::finding::FileUse;
use aftermath_core::hash::TraceHash;
use std::cell::LazyCell;
use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::{LazyLock, Mutex};
use std::time::UNIX_EPOCH;
use std::{fs, io};

/// An entry lacks this file if its dependencies are in doubt.
const STAMPS_FILE: &str = ".stamps.json";

/// In real time, the tokens and leases of an earlier first start would have run out.
static HOUR: LazyLock<u64> =
    LazyLock::new(|| UNIX_EPOCH.elapsed().unwrap_or_default().as_secs() / 3_600);

/// The entry of a cluster. All runs of a command get the same one, and `make` is tried only once.
pub fn find(
    spec: &ClusterSpec,
    shelf: &Path,
    make: impl FnOnce() -> io::Result<Guard>,
) -> io::Result<PathBuf> {
    type Chosen = Mutex<BTreeMap<u64, Option<PathBuf>>>;
    static SNAPSHOTS: Chosen = Mutex::new(BTreeMap::new());
    // These are looked for while a snapshot is made.
    static DATABASES: Chosen = Mutex::new(BTreeMap::new());
    let key = key(spec)?;
    let chosen = if is_one_database(spec) { &DATABASES } else { &SNAPSHOTS };
    let mut chosen = chosen.lock().expect("no thread has panicked");
    // The cache may have been cleared.
    chosen.retain(|_, entry| entry.as_ref().is_none_or(|entry| entry.is_dir()));
    let entry = chosen.entry(key).or_insert_with(|| choose(spec, shelf, key, make).ok());
    let entry = entry.clone().ok_or_else(|| io::Error::other("the first start has failed"))?;
    cache::mark_as_used(&entry)?;
    Ok(entry)
}

fn choose(
    spec: &ClusterSpec,
    shelf: &Path,
    key: u64,
    make: impl FnOnce() -> io::Result<Guard>,
) -> io::Result<PathBuf> {
    let made = LazyCell::new(make);
    let mut name = key;
    loop {
        let entry = shelf.join(format!("{name:016x}"));
        let mut own_inode = None;
        if !entry.is_dir() {
            cache::ensure(&entry, &Mutex::new(()), |draft| {
                let made = made.as_ref().map_err(|error| io::Error::other(error.to_string()))?;
                fill(spec, made.folder(), draft)?;
                own_inode = Some(fs::metadata(draft)?.ino());
                Ok(())
            })?;
        }
        // Another command may have made this entry meanwhile, from files that were edited since.
        let is_own = own_inode == Some(fs::metadata(&entry)?.ino());
        if is_own || !has_installed_role(spec) || adopt_stamps(&entry) {
            return Ok(entry);
        }
        name = name.wrapping_add(1);
    }
}

/// Whether the files of an entry are unchanged. If so, this command depends on them too.
fn adopt_stamps(entry: &Path) -> bool {
    let json = fs::read(entry.join(STAMPS_FILE)).unwrap_or_default();
    let Ok(stamps) = serde_json::from_slice::<Vec<(FileUse, u64)>>(&json) else { return false };
    if stamps.iter().any(|(used, earlier)| stamp(used) != *earlier) {
        return false;
    }
    if let Some(dependencies) = &mut *of_command() {
        for (used, stamp) in stamps {
            dependencies.files.entry(used).or_insert(stamp);
        }
    }
    true
}

fn fill(spec: &ClusterSpec, run_folder: &Path, draft: &Path) -> io::Result<()> {
    contents::copy(spec, &run_folder.join(layout::SOURCE), draft)?;
    let mut used = Dependencies::default();
    listing::add_to(&mut used, run_folder);
    if used.doubt.is_none() {
        fs::write(draft.join(STAMPS_FILE), serde_json::to_vec(&Vec::from_iter(used.files))?)?;
    }
    let names = Vec::from_iter(kept_roles(spec).map(|role| role.name.as_str()));
    fs::write(draft.join(ABOUT_FILE), format!("{} in {}", names.join(", "), spec.folder.display()))
}

fn key(spec: &ClusterSpec) -> io::Result<u64> {
    let mut hash = TraceHash::default();
    let build = fs::metadata("/proc/self/exe")?;
    (build.len(), build.mtime(), spec.deterministic, &spec.vars).hash(&mut hash);
    if !spec.deterministic {
        HOUR.hash(&mut hash);
    }
    serde_json::to_string(&spec.roles)?.hash(&mut hash);
    for source in bind_mounts_of(kept_roles(spec)) {
        hash_of_files(&spec.folder.join(source))?.hash(&mut hash);
    }
    if has_installed_role(spec) {
        (serde_json::to_string(spec)?, environment::inherited(spec)).hash(&mut hash);
        prepared::entry_folders(spec)?.hash(&mut hash);
    }
    Ok(hash.finish())
}

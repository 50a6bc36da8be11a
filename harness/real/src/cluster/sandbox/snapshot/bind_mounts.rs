//! The hash of the files that nodes from images mount.

use aftermath_core::cluster::Role;
use aftermath_core::hash::TraceHash;
use aftermath_core::image::VolumeSource;
use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::Mutex;
use std::{fs, io};

/// These folders change without a change of the application.
const NOT_HASHED: [&str; 4] = [".git", "__pycache__", "aftermath-out", "aftermath-campaign"];

pub fn bind_mounts_of<'a>(roles: impl Iterator<Item = &'a Role>) -> Vec<&'a String> {
    let volumes = roles.filter_map(Role::unpacked).flat_map(|image| &image.volumes);
    let sources = volumes.filter_map(|volume| match &volume.source {
        VolumeSource::Bind(source) => Some(source),
        VolumeSource::Own | VolumeSource::Shared(_) | VolumeSource::Memory => None,
    });
    sources.collect()
}

/// A command looks at each bind mount once, so that all its runs start from the same snapshot.
pub fn hash_of_files(path: &Path) -> io::Result<u64> {
    static KNOWN: Mutex<BTreeMap<Box<Path>, u64>> = Mutex::new(BTreeMap::new());
    let mut known = KNOWN.lock().expect("no thread has panicked");
    if !known.contains_key(path) {
        let mut hash = TraceHash::default();
        add_files(&path.canonicalize()?, &mut hash)?;
        known.insert(path.into(), hash.finish());
    }
    Ok(known[path])
}

fn add_files(path: &Path, hash: &mut TraceHash) -> io::Result<()> {
    let about = path.symlink_metadata()?;
    path.hash(hash);
    if !about.is_dir() {
        (about.ino(), about.len(), about.ctime(), about.ctime_nsec()).hash(hash);
        return Ok(());
    }
    // No node can read a folder that this user cannot.
    let mut entries: Vec<_> = fs::read_dir(path).into_iter().flatten().flatten().collect();
    entries.sort_by_key(fs::DirEntry::file_name);
    entries.retain(|entry| !NOT_HASHED.iter().any(|name| entry.file_name() == *name));
    entries.iter().try_for_each(|entry| add_files(&entry.path(), hash))
}

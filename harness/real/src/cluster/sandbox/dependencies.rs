//! Adds what a run has used to the [dependencies](aftermath_core::dependencies) of its command, if
//! that keeps any.
//!
//! The request for the list of files is a file in the folder of the run, so the run's own request,
//! and with it the run, stay the same.

use super::{environment, prepared, snapshot};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::dependencies::{Dependencies, DependencyDoubt, FileListing, of_command};
use aftermath_core::hash::TraceHash;
use std::hash::{Hash, Hasher};
use std::path::Path;
use std::{fs, io};

/// If this file exists, the simulator writes [`USED_FILES`].
pub const LIST_FILES: &str = "list-files";
pub const USED_FILES: &str = "used-files.json";

/// Asks the run in this folder to list its files.
pub fn request(folder: &Path) -> io::Result<()> {
    if of_command().is_some() {
        fs::write(folder.join(LIST_FILES), "")?;
    }
    Ok(())
}

/// Adds the files of the run that has ended in this folder.
pub fn add_files(folder: &Path) {
    if let Some(dependencies) = &mut *of_command() {
        add_files_to(dependencies, folder);
    }
}

pub fn add_files_to(dependencies: &mut Dependencies, folder: &Path) {
    match (listing(folder), fs::metadata(folder.join(LIST_FILES))) {
        (Some(listing), Ok(start)) => dependencies.add_files(listing, &start),
        _ => _ = dependencies.doubt.get_or_insert(DependencyDoubt::Unlisted),
    }
}

/// The files of the run that has ended in this folder, if it has listed them.
pub fn listing(folder: &Path) -> Option<FileListing> {
    serde_json::from_slice(&fs::read(folder.join(USED_FILES)).ok()?).ok()
}

/// Adds all else that a run of this cluster has depended on. A run without a result may have failed
/// for a reason that is gone by the next command.
pub fn add_settings(spec: &ClusterSpec, has_result: bool) {
    let Some(dependencies) = &mut *of_command() else { return };
    match settings(spec) {
        Ok(hash) if has_result => _ = dependencies.settings.insert(hash),
        _ => _ = dependencies.doubt.get_or_insert(DependencyDoubt::Unlisted),
    }
}

fn settings(spec: &ClusterSpec) -> io::Result<u64> {
    let mut hash = TraceHash::default();
    (serde_json::to_string(spec)?, environment::inherited(spec)).hash(&mut hash);
    // Cached data was made from files that this run has not read.
    for role in &spec.roles {
        let entry = prepared::Entry::of(spec, role).map_err(io::Error::other)?;
        entry.map(|entry| entry.folder).hash(&mut hash);
    }
    for source in snapshot::bind_mounts_of(spec.roles.iter()) {
        snapshot::hash_of_files(&spec.folder.join(source))?.hash(&mut hash);
    }
    Ok(hash.finish())
}

//! Adds what a run has used to the [dependencies](aftermath_core::dependencies) of its command, if
//! that keeps any.

use super::{environment, listing, prepared, snapshot};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::dependencies::{DependencyDoubt, of_command};
use aftermath_core::hash::TraceHash;
use std::hash::{Hash, Hasher};
use std::io;
use std::path::Path;

/// Adds the files of the run that has ended in this folder.
pub fn add_files(folder: &Path) {
    if let Some(dependencies) = &mut *of_command() {
        listing::add_to(dependencies, folder);
    }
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
    prepared::entry_folders(spec)?.hash(&mut hash);
    for source in snapshot::bind_mounts_of(spec.roles.iter()) {
        snapshot::hash_of_files(&spec.folder.join(source))?.hash(&mut hash);
    }
    Ok(hash.finish())
}

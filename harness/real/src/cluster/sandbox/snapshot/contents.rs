//! The files of a snapshot, and the time at which runs go on from it.
//!
//! A task may have written a token that expires. So the clock of a run goes on where that of an
//! installed task has stopped. Images are started half an hour earlier instead, because the leases of
//! their lasting programs must have run out.

use super::databases::is_one_database;
use super::roles::{has_installed_role, keeps, kept_roles};
use crate::cluster::sandbox::{layout, prepared};
use aftermath_core::cluster::ClusterSpec;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};
use walkdir::WalkDir;

/// The file beside the disks that says for how many seconds the first start has lasted.
pub const END_FILE: &str = ".seconds";

const SECOND_NS: i64 = 1_000_000_000;
const IMAGES_EARLIER_S: i64 = 1_800;
const DATABASES_EARLIER_S: i64 = 2_700;

/// The date at which virtual time starts, counted from 1970.
const START_DATE: Duration = Duration::from_secs(1_798_761_600);

pub fn copy(spec: &ClusterSpec, from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    let nodes = spec.nodes().filter(|(_, role)| keeps(spec, role)).map(|(node, _)| node);
    let mut shared = vec![layout::SHARED];
    if from.join(layout::SAVED_CHANGES).exists() {
        shared.push(layout::SAVED_CHANGES);
    }
    for folder in nodes.chain(shared.iter().map(|folder| folder.to_string())) {
        prepared::copy_folder(&from.join(&folder), &to.join(&folder))?;
    }
    if goes_on_at_once(spec) {
        fs::copy(from.join(END_FILE), to.join(END_FILE))?;
        // A program may remove old files.
        for entry in shared.iter().flat_map(|folder| WalkDir::new(to.join(folder))) {
            let entry = entry?;
            if !entry.path_is_symlink() {
                File::open(entry.path())?.set_modified(UNIX_EPOCH + START_DATE)?;
            }
        }
    }
    Ok(())
}

fn goes_on_at_once(spec: &ClusterSpec) -> bool {
    has_installed_role(spec) && kept_roles(spec).all(|role| role.is_once || role.server.is_some())
}

/// In a sandbox, how much later than usual its clocks start.
pub fn start_offset_ns(spec: &ClusterSpec, makes_snapshot: bool) -> i64 {
    if makes_snapshot && is_one_database(spec) {
        return -DATABASES_EARLIER_S * SECOND_NS;
    }
    if makes_snapshot && !goes_on_at_once(spec) {
        return -IMAGES_EARLIER_S * SECOND_NS;
    }
    let seconds = fs::read_to_string(layout::prepared(END_FILE)).unwrap_or_default();
    seconds.parse().unwrap_or(0) * SECOND_NS
}

/// Whether a folder has a pipe, a socket or a hard link, none of which a copy keeps.
pub fn has_special_file(folder: &Path) -> bool {
    let entries = WalkDir::new(folder).into_iter().flatten();
    let mut files = entries.flat_map(|entry| fs::symlink_metadata(entry.path()));
    files.any(|it| if it.is_file() { it.nlink() > 1 } else { !it.is_dir() && !it.is_symlink() })
}

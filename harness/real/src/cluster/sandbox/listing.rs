//! Asks a deterministic run for the files of the machine that it uses.
//!
//! The request is a file in the folder of the run, so the run itself stays the same.

use aftermath_core::dependencies::{Dependencies, DependencyDoubt, FileListing};
use std::path::Path;
use std::{fs, io};

/// If this file exists, the simulator writes [`USED_FILES`].
pub const LIST_FILES: &str = "list-files";
pub const USED_FILES: &str = "used-files.json";

pub fn request(folder: &Path) -> io::Result<()> {
    fs::write(folder.join(LIST_FILES), "")
}

/// The files of the run that has ended in this folder, if it has listed them.
pub fn read(folder: &Path) -> Option<FileListing> {
    serde_json::from_slice(&fs::read(folder.join(USED_FILES)).ok()?).ok()
}

/// Adds the files of another run to those of the run in this folder. `None` stands for unknown files.
pub fn extend(folder: &Path, other: Option<FileListing>) -> io::Result<()> {
    let Some(mut own) = read(folder) else { return Ok(()) };
    own.is_partial |= other.as_ref().is_none_or(|other| other.is_partial);
    own.uses.extend(other.into_iter().flat_map(|other| other.uses));
    fs::write(folder.join(USED_FILES), serde_json::to_vec(&own)?)
}

pub fn add_to(dependencies: &mut Dependencies, folder: &Path) {
    match (read(folder), fs::metadata(folder.join(LIST_FILES))) {
        (Some(listing), Ok(start)) => dependencies.add_files(listing, &start),
        _ => _ = dependencies.doubt.get_or_insert(DependencyDoubt::Unlisted),
    }
}

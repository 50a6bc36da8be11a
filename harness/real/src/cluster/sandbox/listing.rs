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

pub fn add_to(dependencies: &mut Dependencies, folder: &Path) {
    match (read(folder), fs::metadata(folder.join(LIST_FILES))) {
        (Some(listing), Ok(start)) => dependencies.add_files(listing, &start),
        _ => _ = dependencies.doubt.get_or_insert(DependencyDoubt::Unlisted),
    }
}

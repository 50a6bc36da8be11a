//! The archive of a finding. `format-1.tar.gz` was written from the case "no sync" of `store/`, and
//! stands for the archives that users have already sent, so it is never written again.

mod reading;
mod secrets;
#[cfg(all(
    feature = "real",
    target_os = "linux",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]
mod sending;

use crate::support::root;
use flate2::read::GzDecoder;
use std::collections::BTreeMap;
use std::io::Read;
use std::path::{Path, PathBuf};

fn sample() -> PathBuf {
    root().join("tests/clusters/finding/format-1.tar.gz")
}

/// The files of an archive without the folder at its top. Of a large file, only the start is read.
fn files_in(archive: &Path) -> BTreeMap<String, Vec<u8>> {
    let file = std::fs::File::open(archive).expect("the archive was written");
    let mut files = BTreeMap::new();
    for entry in tar::Archive::new(GzDecoder::new(file)).entries().expect("it is a tar file") {
        let entry = entry.expect("it is whole");
        if !entry.header().entry_type().is_dir() {
            let path = entry.path().expect("it has a name").to_string_lossy().into_owned();
            let mut bytes = Vec::new();
            entry.take(1 << 20).read_to_end(&mut bytes).expect("it is whole");
            files.insert(path.trim_start_matches("finding/").to_string(), bytes);
        }
    }
    files
}

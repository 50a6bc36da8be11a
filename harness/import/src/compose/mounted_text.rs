//! Searches the files that a service mounts. A stand-in cannot replace a password that one of them has.

use super::project::{Project, Service};
use aftermath_scenario::Secrets;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

/// These folders have no settings of the project, and many files.
const SKIPPED: [&str; 5] = [".git", ".venv", "aftermath-out", "node_modules", "vendor"];

const FILE_BYTES_MAX: u64 = 256 << 10;

/// Those of the secrets that occur in a file of the project which the service mounts.
pub fn found_in<'a>(
    service: &Service,
    project: &Project,
    secrets: &'a BTreeSet<String>,
) -> BTreeSet<&'a String> {
    let binds = service.volumes.iter().filter(|it| it.kind == "bind").map(|it| &it.source);
    let configs = service.configs.iter().filter_map(|it| project.configs.get(&it.source));
    let provided = service.secrets.iter().filter_map(|it| project.secrets.get(&it.source));
    let mut found = BTreeSet::new();
    for source in binds.chain(configs.chain(provided).flat_map(|provided| &provided.file)) {
        let path = project.folder.join(source);
        if path.is_file() || path.starts_with(&project.folder) {
            search(&path, secrets, &mut found);
        }
    }
    found
}

fn search<'a>(path: &Path, secrets: &'a BTreeSet<String>, found: &mut BTreeSet<&'a String>) {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    if path.is_dir() && !SKIPPED.contains(&&*name) {
        let entries = fs::read_dir(path).into_iter().flatten().flatten().map(|entry| entry.path());
        entries.filter(|path| !path.is_symlink()).for_each(|path| search(&path, secrets, found));
    }
    let is_small = path.metadata().is_ok_and(|it| it.is_file() && it.len() <= FILE_BYTES_MAX);
    // The Compose file has every password, and no program reads it.
    if is_small && !name.contains("compose.") {
        let content = fs::read_to_string(path).unwrap_or_default();
        found.extend(Secrets::occurrences(secrets, &content).into_iter().map(|(_, it)| it));
    }
}

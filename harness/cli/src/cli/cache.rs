//! `aftermath list cache`: shows and clears what runs have left for later ones.

use aftermath_core::cache::{self, ABOUT_FILE, SHELVES};
use std::fs;
use std::path::{Path, PathBuf};

const NO_CACHE: &str = "there is no cache, because neither AFTERMATH_CACHE nor HOME is set";

pub fn describe() -> String {
    let Some(folder) = cache::folder() else { return format!("{NO_CACHE}\n") };
    let mut text = format!("The cache in {}\n", folder.display());
    let entries = entries(&folder);
    for (shelf, entry) in &entries {
        let about = fs::read_to_string(entry.join(ABOUT_FILE));
        let about = about.unwrap_or_else(|_| "a server from a package".to_string());
        let name: String =
            entry.file_name().unwrap_or_default().to_string_lossy().chars().take(12).collect();
        text += &format!("  {shelf:8}  {name}  {:>5} MB  {about}\n", megabytes(entry));
    }
    if entries.is_empty() {
        return text + "  is empty\n";
    }
    text + "Entries that are unused for a week are removed. To remove all of them now:\n  aftermath \
            list cache --clear\n"
}

/// Removes all entries, and leaves any other file in the folder alone.
pub fn clear() -> Result<String, String> {
    let folder = cache::folder().ok_or(NO_CACHE)?;
    let mut freed = 0;
    for (_, entry) in entries(&folder) {
        freed += megabytes(&entry);
        // No run may find half of an entry under its name.
        let doomed = entry.with_extension("removed");
        fs::rename(&entry, &doomed).and_then(|()| fs::remove_dir_all(&doomed)).map_err(
            |error| format!("cannot remove {}: {error}; remove it by hand", doomed.display()),
        )?;
    }
    Ok(format!("removed {freed} MB from {}\n", folder.display()))
}

/// Each entry with its shelf.
fn entries(folder: &Path) -> Vec<(&'static str, PathBuf)> {
    let mut entries = Vec::new();
    for shelf in SHELVES {
        for entry in fs::read_dir(folder.join(shelf)).into_iter().flatten().flatten() {
            if entry.file_name().to_str().is_some_and(cache::is_entry) {
                entries.push((shelf, entry.path()));
            }
        }
    }
    entries.sort();
    entries
}

fn megabytes(entry: &Path) -> u64 {
    bytes(entry).div_ceil(1_000_000)
}

fn bytes(path: &Path) -> u64 {
    match path.symlink_metadata() {
        Ok(about) if about.is_dir() => {
            fs::read_dir(path).into_iter().flatten().flatten().map(|it| bytes(&it.path())).sum()
        }
        Ok(about) => about.len(),
        Err(_) => 0,
    }
}

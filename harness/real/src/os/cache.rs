//! Adds entries to the cache, and removes those that are no longer used.

#![allow(clippy::disallowed_types, reason = "these dates are those of files, and reach no record")]

use super::guard::remove_folder;
use aftermath_core::cache::{self, ABOUT_FILE};
use std::fs::{self, DirBuilder, File};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::time::{Duration, SystemTime};

/// An entry that has not been used for this long is removed when another is added.
const UNUSED_FOR: Duration = Duration::from_secs(7 * 24 * 3600);

/// The same if the new entry says the same about itself, as each new build of an image does.
const REPLACED_AFTER: Duration = Duration::from_secs(3600);

/// Files get this date, counted from 1970, so that a run does not depend on when its entry was made.
const FILE_DATE: Duration = Duration::from_secs(1_600_000_000);

/// The folder of a shelf; `None` if this user can have no cache.
pub fn shelf(name: &str) -> Option<PathBuf> {
    let folder = cache::folder()?.join(name);
    DirBuilder::new().recursive(true).mode(0o700).create(&folder).ok()?;
    Some(folder)
}

/// Makes an entry unless it exists. `make` gets a path, at which it creates the entry's folder.
/// Threads that share `lock` wait for each other instead of making the same entry.
pub fn ensure(
    entry: &Path,
    lock: &Mutex<()>,
    make: impl FnOnce(&Path) -> io::Result<()>,
) -> io::Result<()> {
    let _making = lock.lock();
    if !entry.is_dir() {
        let draft = entry.with_extension(std::process::id().to_string());
        remove_folder(&draft)?;
        let made = make(&draft).and_then(|()| fs::rename(&draft, entry));
        // Another command may have made the same entry first.
        remove_folder(&draft)?;
        if !entry.is_dir() {
            return made;
        }
        mark_as_used(entry)?;
        remove_unused(entry);
    }
    mark_as_used(entry)
}

pub fn mark_as_used(entry: &Path) -> io::Result<()> {
    File::open(entry)?.set_modified(SystemTime::now())
}

/// Gives a file or a folder the date that all made files have.
pub fn set_fixed_date(path: &Path) -> io::Result<()> {
    File::open(path)?.set_modified(SystemTime::UNIX_EPOCH + FILE_DATE)
}

fn remove_unused(added: &Path) {
    let about = |entry: &Path| fs::read(entry.join(ABOUT_FILE)).ok();
    let shelf = added.parent().expect("an entry is on a shelf");
    for entry in fs::read_dir(shelf).into_iter().flatten().flatten() {
        let is_replaced = about(added).is_some() && about(added) == about(&entry.path());
        let age_max = if is_replaced { REPLACED_AFTER } else { UNUSED_FOR };
        let used = entry.metadata().and_then(|folder| folder.modified());
        if entry.file_name().to_str().is_some_and(cache::is_entry)
            && used.is_ok_and(|used| used.elapsed().is_ok_and(|age| age > age_max))
        {
            let _ = remove_folder(&entry.path());
        }
    }
}

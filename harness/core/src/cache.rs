//! The folder in which aftermath keeps what takes long to make. Each of its shelves has entries,
//! which are folders named after a hash of all that they were made from.

use std::path::PathBuf;

/// The shelf of the data with which a server from a package starts.
pub const DATA: &str = "data";
/// The shelf of unpacked images.
pub const IMAGES: &str = "images";
/// The shelf of the disks of nodes from images, after their initialisation and migrations.
pub const PREPARED: &str = "prepared";
pub const SHELVES: [&str; 3] = [DATA, IMAGES, PREPARED];

/// The file of an entry that says in one line what it is. Entries of [`DATA`] have none.
pub const ABOUT_FILE: &str = "about.txt";

/// `$AFTERMATH_CACHE`, or else the usual place of a user's caches.
pub fn folder() -> Option<PathBuf> {
    let variable =
        |name| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let caches = variable("XDG_CACHE_HOME").or_else(|| Some(variable("HOME")?.join(".cache")));
    let own = variable("AFTERMATH_CACHE").or_else(|| Some(caches?.join("aftermath")))?;
    std::path::absolute(own).ok()
}

/// Whether a name on a shelf is that of an entry or of its draft. Nothing else is aftermath's to
/// remove.
pub fn is_entry(name: &str) -> bool {
    let hash = name.split('.').next().unwrap_or_default();
    [16, 64].contains(&hash.len()) && hash.chars().all(|digit| digit.is_ascii_hexdigit())
}

//! The `tokio::fs` API, simulated within a run of [`Service`](crate::Service).
//!
//! Each host has its own disk, which starts empty. A process crash loses no write, because the page
//! cache survives it. A power loss discards everything that was not fsynced:
//!
//! - the content of a file is durable after [`File::sync_all`] or [`File::sync_data`];
//! - a new, renamed or removed file is durable once its directory is fsynced too:
//!   `File::open(folder).await?.sync_all().await?`. POSIX guarantees no more; some file systems do.

mod file;

pub use file::{File, OpenOptions};

use crate::disk::Disk;
use std::io::Result;
use std::path::{Path, PathBuf};
use turmoil_fs::shim::std::fs as simulated;

/// The place of a path on a simulated disk, where every process works in the root folder.
fn within_run(path: impl AsRef<Path>) -> PathBuf {
    Path::new("/").join(path)
}

/// Notes that the entries of the folder around this path change.
fn change(path: &Path) -> Result<()> {
    let disk = Disk::here().expect("asked only within a run");
    disk.write(path.parent().unwrap_or(path))
}

/// Notes that a file is made or written.
fn write_to(path: &Path) -> Result<()> {
    if !simulated::exists(path) {
        change(path)?;
    }
    Disk::here().expect("asked only within a run").write(path)
}

/// Reads a whole file.
pub async fn read(path: impl AsRef<Path>) -> Result<Vec<u8>> {
    if Disk::is_here() { simulated::read(within_run(path)) } else { tokio::fs::read(path).await }
}

/// Reads a whole file as UTF-8.
pub async fn read_to_string(path: impl AsRef<Path>) -> Result<String> {
    if Disk::is_here() {
        simulated::read_to_string(within_run(path))
    } else {
        tokio::fs::read_to_string(path).await
    }
}

/// Replaces the content of a file, or creates it. Does not fsync.
pub async fn write(path: impl AsRef<Path>, content: impl AsRef<[u8]>) -> Result<()> {
    if Disk::is_here() {
        let path = within_run(path);
        write_to(&path)?;
        simulated::write(path, content)
    } else {
        tokio::fs::write(path, content).await
    }
}

/// Renames a file or directory, replacing a file at `to`.
pub async fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> Result<()> {
    if Disk::is_here() {
        let (from, to) = (within_run(from), within_run(to));
        change(&from)?;
        change(&to)?;
        simulated::rename(from, to)
    } else {
        tokio::fs::rename(from, to).await
    }
}

/// Functions that change the entries of a folder.
macro_rules! changes {
    ($($(#[$doc:meta])* $name:ident;)*) => {$(
        $(#[$doc])*
        pub async fn $name(path: impl AsRef<Path>) -> Result<()> {
            if Disk::is_here() {
                let path = within_run(path);
                change(&path)?;
                simulated::$name(path)
            } else {
                tokio::fs::$name(path).await
            }
        }
    )*};
}

changes! {
    /// Creates a directory.
    create_dir;
    /// Creates a directory and its missing parents.
    create_dir_all;
    /// Removes a file.
    remove_file;
    /// Removes an empty directory.
    remove_dir;
    /// Removes a directory and its contents.
    remove_dir_all;
}

/// Whether there is a file or directory at this path.
pub async fn try_exists(path: impl AsRef<Path>) -> Result<bool> {
    if Disk::is_here() {
        Ok(simulated::exists(within_run(path)))
    } else {
        tokio::fs::try_exists(path).await
    }
}

/// Size and kind of a file or directory.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Metadata {
    len: u64,
    is_dir: bool,
}

impl Metadata {
    /// The size of the file, in bytes.
    #[expect(clippy::len_without_is_empty, reason = "as in the standard library")]
    pub fn len(&self) -> u64 {
        self.len
    }

    /// Whether the entry is a directory.
    pub fn is_dir(&self) -> bool {
        self.is_dir
    }

    /// Whether the entry is a file.
    pub fn is_file(&self) -> bool {
        !self.is_dir
    }
}

/// Size and kind of a file or directory.
pub async fn metadata(path: impl AsRef<Path>) -> Result<Metadata> {
    Ok(if Disk::is_here() {
        let found = simulated::metadata(within_run(path))?;
        Metadata { len: found.len(), is_dir: found.is_dir() }
    } else {
        let found = tokio::fs::metadata(path).await?;
        Metadata { len: found.len(), is_dir: found.is_dir() }
    })
}

/// The paths in a directory, sorted by name. Unlike `tokio::fs::read_dir`, this returns all of them
/// at once, because the order of a real directory differs between machines.
pub async fn read_dir(path: impl AsRef<Path>) -> Result<Vec<PathBuf>> {
    let mut paths = Vec::new();
    if Disk::is_here() {
        for entry in simulated::read_dir(within_run(path))? {
            paths.push(entry?.path());
        }
    } else {
        let mut entries = tokio::fs::read_dir(path).await?;
        while let Some(entry) = entries.next_entry().await? {
            paths.push(entry.path());
        }
    }
    paths.sort();
    Ok(paths)
}

//! The simulated subset of [`tokio::fs`].

pub use aftermath_service::fs::{
    File, Metadata, OpenOptions, create_dir, create_dir_all, metadata, read, read_to_string,
    remove_dir, remove_dir_all, remove_file, rename, try_exists, write,
};

use std::ffi::OsString;
use std::io::Result;
use std::path::{Path, PathBuf};

/// Lists a directory, as [`tokio::fs::read_dir`]. Entries come in the order of their names.
pub async fn read_dir(path: impl AsRef<Path>) -> Result<ReadDir> {
    let path = path.as_ref();
    let entries = aftermath_service::fs::read_dir(path).await?;
    let names = entries.iter().filter_map(|entry| entry.file_name());
    let entries: Vec<DirEntry> = names.map(|name| DirEntry(path.join(name))).collect();
    Ok(ReadDir(entries.into_iter()))
}

/// The entries of a directory, as [`tokio::fs::ReadDir`].
#[derive(Debug)]
pub struct ReadDir(std::vec::IntoIter<DirEntry>);

impl ReadDir {
    /// The next entry, or `None` after the last.
    pub async fn next_entry(&mut self) -> Result<Option<DirEntry>> {
        Ok(self.0.next())
    }
}

/// An entry of a directory, as [`tokio::fs::DirEntry`].
#[derive(Debug)]
pub struct DirEntry(PathBuf);

impl DirEntry {
    /// The path that was given to [`read_dir`], joined with the entry's name.
    pub fn path(&self) -> PathBuf {
        self.0.clone()
    }

    /// The name of the entry, without its directory.
    pub fn file_name(&self) -> OsString {
        self.0.file_name().unwrap_or_default().to_owned()
    }

    /// The length and kind of the entry.
    pub async fn metadata(&self) -> Result<Metadata> {
        metadata(&self.0).await
    }
}

//! The `tokio::fs` API, simulated within a run of a service.
//!
//! Each host has its own disk, which starts empty. A process crash loses no flushed write, because
//! the page cache survives it. A power loss keeps only a random part of what was not fsynced:
//!
//! - the content of a file is durable after [`File::sync_all`] or [`File::sync_data`];
//! - a new, renamed or removed file is durable once its directory is fsynced too:
//!   `File::open(folder).await?.sync_all().await?`. POSIX guarantees no more; some file systems do.

mod file;
mod open;
mod simulated;

pub use file::{File, OpenOptions};

use crate::disk::{Kind, Open, Stat, Target};
use crate::process::Process;
use aftermath_core::sorting::sort;
use open::OpenFile;
use simulated::after_tick;
use std::io::{Error, ErrorKind, Result};
use std::path::{Path, PathBuf};

/// Gives this host a disk on which calls take no time, and on which a power loss discards all that
/// was not fsynced. It is for aftermath's own model of a message queue: it hides a service's bugs.
#[doc(hidden)]
pub fn use_ideal_disk() {
    if let Some(process) = Process::here() {
        process.disk().make_ideal();
    }
}

/// Reads a whole file.
pub async fn read(path: impl AsRef<Path>) -> Result<Vec<u8>> {
    let Some(process) = Process::here() else { return tokio::fs::read(path).await };
    let file = OpenFile::open(process, path.as_ref(), Open { read: true, ..Open::default() })?;
    let mut bytes = vec![0; file.stat()?.len as usize];
    file.read(&mut bytes)?;
    Ok(bytes)
}

/// Reads a whole file as UTF-8.
pub async fn read_to_string(path: impl AsRef<Path>) -> Result<String> {
    if Process::here().is_none() {
        return tokio::fs::read_to_string(path).await;
    }
    String::from_utf8(read(path).await?)
        .map_err(|_| Error::new(ErrorKind::InvalidData, "stream did not contain valid UTF-8"))
}

/// Replaces the content of a file, or creates it. Does not fsync, and is not atomic.
pub async fn write(path: impl AsRef<Path>, content: impl AsRef<[u8]>) -> Result<()> {
    let Some(process) = Process::here() else { return tokio::fs::write(path, content).await };
    let options =
        Open { write: true, create: true, truncate: true, mode: 0o666, ..Open::default() };
    let mut file = OpenFile::open(process, path.as_ref(), options);
    // The bytes are in flight before the first wait, so they land even if this is cancelled.
    if let Ok(file) = &mut file {
        file.start_write(content.as_ref());
    }
    let mut file = after_tick(file).await?;
    std::future::poll_fn(|cx| file.poll_flush(cx)).await
}

/// Renames a file or directory, replacing a file at `to`.
pub async fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> Result<()> {
    let Some(process) = Process::here() else { return tokio::fs::rename(from, to).await };
    let result = simulated::rename(&process, from.as_ref(), to.as_ref());
    after_tick(result).await
}

/// Functions that change the entries of a folder.
macro_rules! changes {
    ($($(#[$doc:meta])* $name:ident;)*) => {$(
        $(#[$doc])*
        pub async fn $name(path: impl AsRef<Path>) -> Result<()> {
            let Some(process) = Process::here() else { return tokio::fs::$name(path).await };
            let result = simulated::$name(&process, path.as_ref());
            after_tick(result).await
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
    match metadata(path).await {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
        found => found.map(|_| true),
    }
}

/// Size and kind of a file or directory.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Metadata {
    len: u64,
    is_dir: bool,
}

impl Metadata {
    fn real(found: std::fs::Metadata) -> Metadata {
        Metadata { len: found.len(), is_dir: found.is_dir() }
    }

    fn simulated(found: Stat) -> Metadata {
        Metadata { len: found.len, is_dir: found.kind == Kind::Directory }
    }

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
    match Process::here() {
        Some(process) => {
            process.disk().stat(Target::Path(path.as_ref().into())).map(Metadata::simulated)
        }
        None => tokio::fs::metadata(path).await.map(Metadata::real),
    }
}

/// The paths in a directory, sorted by name. Unlike `tokio::fs::read_dir`, this returns all of them
/// at once, because the order of a real directory differs between machines.
pub async fn read_dir(path: impl AsRef<Path>) -> Result<Vec<PathBuf>> {
    let mut paths = Vec::new();
    if let Some(process) = Process::here() {
        let names = simulated::list(process.disk(), path.as_ref())?;
        paths.extend(names.iter().map(|name| path.as_ref().join(name)));
    } else {
        let mut entries = tokio::fs::read_dir(path).await?;
        while let Some(entry) = entries.next_entry().await? {
            paths.push(entry.path());
        }
    }
    sort(&mut paths);
    Ok(paths)
}

//! A file: simulated within a run, and one of the operating system elsewhere.

use super::{Metadata, simulated, within_run};
use crate::disk::Disk;
use std::io::{Read, Result, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use tokio::fs as real;
use tokio::io::{AsyncRead, AsyncSeek, AsyncWrite, ReadBuf};

/// As [`tokio::fs::File`].
#[derive(Debug)]
pub struct File(Kind);

#[derive(Debug)]
enum Kind {
    Simulated {
        file: simulated::File,
        path: PathBuf,
    },
    /// A simulated folder, which can be synced and nothing else.
    Folder(PathBuf),
    Real(real::File),
}

impl File {
    /// Opens a file for reading, or a directory in order to fsync it.
    pub async fn open(path: impl AsRef<Path>) -> Result<File> {
        OpenOptions::new().read(true).open(path).await
    }

    /// Opens a file for writing, creating it or truncating an existing one.
    pub async fn create(path: impl AsRef<Path>) -> Result<File> {
        OpenOptions::new().write(true).create(true).truncate(true).open(path).await
    }

    /// As [`OpenOptions::new`].
    pub fn options() -> OpenOptions {
        OpenOptions::new()
    }

    /// Makes the content of the file, or the entries of the directory, durable (fsync).
    pub async fn sync_all(&self) -> Result<()> {
        match &self.0 {
            Kind::Real(file) => file.sync_all().await,
            Kind::Simulated { path, .. } | Kind::Folder(path) => {
                let sync = here().sync(path)?;
                if !sync.slower.is_zero() {
                    tokio::time::sleep(sync.slower).await;
                }
                match &self.0 {
                    Kind::Simulated { file, .. } if !sync.lies => file.sync_all(),
                    Kind::Folder(path) if !sync.lies => simulated::sync_dir(path),
                    _ => Ok(()),
                }
            }
        }
    }

    /// Makes the content of the file durable (fdatasync).
    pub async fn sync_data(&self) -> Result<()> {
        match &self.0 {
            Kind::Real(file) => file.sync_data().await,
            _ => self.sync_all().await,
        }
    }

    /// Truncates the file to `len` bytes, or extends it with zeros.
    pub async fn set_len(&self, len: u64) -> Result<()> {
        match &self.0 {
            Kind::Real(file) => file.set_len(len).await,
            Kind::Simulated { file, path } => change(path).and_then(|()| file.set_len(len)),
            Kind::Folder(path) => is_folder(path),
        }
    }

    /// The size and kind of the file or directory.
    pub async fn metadata(&self) -> Result<Metadata> {
        match &self.0 {
            Kind::Real(file) => {
                let found = file.metadata().await?;
                Ok(Metadata { len: found.len(), is_dir: found.is_dir() })
            }
            Kind::Simulated { file, .. } => {
                Ok(Metadata { len: file.metadata()?.len(), is_dir: false })
            }
            Kind::Folder(_) => Ok(Metadata { len: 0, is_dir: true }),
        }
    }
}

fn here() -> Disk {
    Disk::here().expect("a simulated file is used within its run")
}

/// Notes that the content of this file changes.
fn change(path: &Path) -> Result<()> {
    here().write(path)
}

fn is_folder<T>(path: &Path) -> Result<T> {
    Err(std::io::Error::new(
        std::io::ErrorKind::IsADirectory,
        format!("{} is a directory", path.display()),
    ))
}

impl AsyncRead for File {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context, to: &mut ReadBuf) -> Poll<Result<()>> {
        match &mut self.0 {
            Kind::Real(file) => Pin::new(file).poll_read(cx, to),
            Kind::Simulated { file, .. } => {
                let read = file.read(to.initialize_unfilled())?;
                to.advance(read);
                Poll::Ready(Ok(()))
            }
            Kind::Folder(path) => Poll::Ready(is_folder(path)),
        }
    }
}

impl AsyncWrite for File {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context, bytes: &[u8]) -> Poll<Result<usize>> {
        match &mut self.0 {
            Kind::Real(file) => Pin::new(file).poll_write(cx, bytes),
            Kind::Simulated { file, path } => {
                Poll::Ready(change(path).and_then(|()| file.write(bytes)))
            }
            Kind::Folder(path) => Poll::Ready(is_folder(path)),
        }
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context) -> Poll<Result<()>> {
        match &mut self.0 {
            Kind::Real(file) => Pin::new(file).poll_flush(cx),
            _ => Poll::Ready(Ok(())),
        }
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context) -> Poll<Result<()>> {
        match &mut self.0 {
            Kind::Real(file) => Pin::new(file).poll_shutdown(cx),
            _ => Poll::Ready(Ok(())),
        }
    }
}

impl AsyncSeek for File {
    fn start_seek(mut self: Pin<&mut Self>, to: SeekFrom) -> Result<()> {
        match &mut self.0 {
            Kind::Real(file) => Pin::new(file).start_seek(to),
            Kind::Simulated { file, .. } => file.seek(to).map(drop),
            Kind::Folder(path) => is_folder(path),
        }
    }

    fn poll_complete(mut self: Pin<&mut Self>, cx: &mut Context) -> Poll<Result<u64>> {
        Poll::Ready(match &mut self.0 {
            Kind::Real(file) => ready!(Pin::new(file).poll_complete(cx)),
            Kind::Simulated { file, .. } => file.stream_position(),
            Kind::Folder(path) => is_folder(path),
        })
    }
}

/// As [`tokio::fs::OpenOptions`].
#[derive(Clone, Debug)]
pub struct OpenOptions {
    real: real::OpenOptions,
    simulated: simulated::OpenOptions,
    changes: bool,
}

impl Default for OpenOptions {
    fn default() -> OpenOptions {
        OpenOptions::new()
    }
}

/// Options that both kinds of files have.
macro_rules! options {
    ($($(#[$doc:meta])* $name:ident;)*) => {$(
        $(#[$doc])*
        pub fn $name(&mut self, yes: bool) -> &mut OpenOptions {
            self.real.$name(yes);
            self.simulated.$name(yes);
            self.changes |= yes && stringify!($name) != "read";
            self
        }
    )*};
}

impl OpenOptions {
    /// Creates options with every flag off.
    pub fn new() -> OpenOptions {
        let (real, simulated) = (real::OpenOptions::new(), simulated::OpenOptions::new());
        OpenOptions { real, simulated, changes: false }
    }

    options! {
        /// Opens the file for reading.
        read;
        /// Opens the file for writing.
        write;
        /// Opens the file for appending.
        append;
        /// Truncates the file when it is opened.
        truncate;
        /// Creates the file if it does not exist.
        create;
        /// Creates the file, and fails if it exists.
        create_new;
    }

    /// Opens the file.
    pub async fn open(&self, path: impl AsRef<Path>) -> Result<File> {
        if !Disk::is_here() {
            return Ok(File(Kind::Real(self.real.open(path).await?)));
        }
        let path = within_run(path);
        if simulated::metadata(&path).is_ok_and(|found| found.is_dir()) {
            return if self.changes { is_folder(&path) } else { Ok(File(Kind::Folder(path))) };
        }
        let is_new = self.changes && !simulated::exists(&path);
        let file = self.simulated.open(&path)?;
        if is_new {
            super::change(&path)?;
        }
        Ok(File(Kind::Simulated { file, path }))
    }
}

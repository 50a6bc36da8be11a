//! A file: simulated within a run, and one of the operating system elsewhere.

use super::Metadata;
use super::open::OpenFile;
use super::simulated::after_tick;
use crate::disk::Open;
use crate::process::Process;
use std::io::{Error, Result, SeekFrom};
use std::path::Path;
use std::pin::Pin;
use std::task::{Context, Poll};
use tokio::fs as real;
use tokio::io::{AsyncRead, AsyncSeek, AsyncWrite, ReadBuf};

/// As [`tokio::fs::File`]. As there, a write returns before it has reached the page cache, and only
/// `flush` or the next write reports its error.
#[derive(Debug)]
pub struct File(Kind);

#[derive(Debug)]
enum Kind {
    Simulated(OpenFile),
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
            Kind::Simulated(file) => file.sync().await,
        }
    }

    /// Makes the content of the file durable (fdatasync).
    pub async fn sync_data(&self) -> Result<()> {
        match &self.0 {
            Kind::Real(file) => file.sync_data().await,
            Kind::Simulated(file) => file.sync().await,
        }
    }

    /// Truncates the file to `len` bytes, or extends it with zeros.
    pub async fn set_len(&self, len: u64) -> Result<()> {
        match &self.0 {
            Kind::Real(file) => file.set_len(len).await,
            Kind::Simulated(file) => file.set_len(len).await,
        }
    }

    /// The size and kind of the file or directory.
    pub async fn metadata(&self) -> Result<Metadata> {
        match &self.0 {
            Kind::Real(file) => file.metadata().await.map(Metadata::real),
            Kind::Simulated(file) => file.stat().map(Metadata::simulated),
        }
    }
}

impl AsyncRead for File {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context, to: &mut ReadBuf) -> Poll<Result<()>> {
        match &mut self.0 {
            Kind::Real(file) => Pin::new(file).poll_read(cx, to),
            Kind::Simulated(file) => {
                let read = file.read(to.initialize_unfilled())?;
                to.advance(read);
                Poll::Ready(Ok(()))
            }
        }
    }
}

impl AsyncWrite for File {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context, bytes: &[u8]) -> Poll<Result<usize>> {
        match &mut self.0 {
            Kind::Real(file) => Pin::new(file).poll_write(cx, bytes),
            Kind::Simulated(file) => file.poll_write(cx, bytes),
        }
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context) -> Poll<Result<()>> {
        match &mut self.0 {
            Kind::Real(file) => Pin::new(file).poll_flush(cx),
            Kind::Simulated(file) => file.poll_flush(cx),
        }
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context) -> Poll<Result<()>> {
        match &mut self.0 {
            Kind::Real(file) => Pin::new(file).poll_shutdown(cx),
            Kind::Simulated(file) => file.poll_flush(cx),
        }
    }
}

impl AsyncSeek for File {
    fn start_seek(mut self: Pin<&mut Self>, to: SeekFrom) -> Result<()> {
        match &mut self.0 {
            Kind::Real(file) => Pin::new(file).start_seek(to),
            Kind::Simulated(file) => file.seek(to).map(drop),
        }
    }

    fn poll_complete(mut self: Pin<&mut Self>, cx: &mut Context) -> Poll<Result<u64>> {
        match &mut self.0 {
            Kind::Real(file) => Pin::new(file).poll_complete(cx),
            Kind::Simulated(file) => Poll::Ready(file.seek(SeekFrom::Current(0))),
        }
    }
}

/// As [`tokio::fs::OpenOptions`].
#[derive(Clone, Debug)]
pub struct OpenOptions {
    real: real::OpenOptions,
    flags: Flags,
}

#[derive(Clone, Copy, Default, Debug)]
struct Flags {
    read: bool,
    write: bool,
    append: bool,
    truncate: bool,
    create: bool,
    create_new: bool,
}

impl Flags {
    /// The flags of `open`. Rejects the combinations that the standard library rejects.
    fn checked(self) -> Result<Open> {
        let Flags { read, append, truncate, create_new: exclusive, .. } = self;
        let write = self.write || append;
        let create = self.create || exclusive;
        let is_valid =
            if write { !(append && truncate) || exclusive } else { read && !truncate && !create };
        if !is_valid {
            return Err(Error::from_raw_os_error(libc::EINVAL));
        }
        let mode = 0o666;
        Ok(Open { read, write, append, truncate, create, exclusive, mode, ..Open::default() })
    }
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
            self.flags.$name = yes;
            self
        }
    )*};
}

impl OpenOptions {
    /// Creates options with every flag off.
    pub fn new() -> OpenOptions {
        OpenOptions { real: real::OpenOptions::new(), flags: Flags::default() }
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
        let Some(process) = Process::here() else {
            return Ok(File(Kind::Real(self.real.open(path).await?)));
        };
        let options = self.flags.checked()?;
        let file = OpenFile::open(process, path.as_ref(), options);
        let file = if options.create || options.truncate { after_tick(file).await } else { file };
        Ok(File(Kind::Simulated(file?)))
    }
}

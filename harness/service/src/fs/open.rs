//! An open file on a simulated disk, which buffers a write as `tokio::fs::File` does.
//!
//! A write returns before its bytes reach the page cache. They land a tick later, or with the next
//! operation, or when the file is dropped. Only the next write or flush reports its error.

use super::simulated::{TICK, after_tick};
use crate::disk::{Disk, Handle, OPERATION, Open, Stat, Target};
use crate::process::{Point, Process};
use std::fmt;
use std::io::{Error, Result, SeekFrom};
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::time::{Sleep, sleep};

/// The most bytes that one write takes, as in tokio.
const BUFFER: usize = 2 << 20;

pub(super) struct OpenFile {
    shared: Arc<Shared>,
    /// The time that writes have taken and that the caller has not waited for yet.
    owed: Duration,
    wait: Option<Pin<Box<Sleep>>>,
}

/// What the file shares with the task that lands its writes.
struct Shared {
    process: Process,
    handle: Handle,
    path: PathBuf,
    write: Mutex<InFlight>,
}

#[derive(Default)]
struct InFlight {
    bytes: Vec<u8>,
    error: Option<Error>,
    /// Whether a task is waiting to land `bytes`.
    has_task: bool,
}

impl Shared {
    fn disk(&self) -> Result<&Disk> {
        if self.process.is_dead() && Process::here().is_some_and(|here| !here.is_dead()) {
            let path = self.path.display();
            return Err(Error::other(format!("{path} was closed by a crash: open it again")));
        }
        Ok(self.process.disk())
    }

    fn in_flight(&self) -> MutexGuard<'_, InFlight> {
        self.write.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn point(&self, operation: fmt::Arguments) {
        self.process.point(Point::File, || format!("{operation} {}", self.path.display()));
    }

    /// Moves the write in flight to the page cache.
    fn land(&self) {
        let bytes = std::mem::take(&mut self.in_flight().bytes);
        let mut rest = &bytes[..];
        while !rest.is_empty() {
            match self.process.disk().write(self.handle, rest) {
                Ok(written) => {
                    rest = &rest[written..];
                    self.point(format_args!("write {written} bytes to"));
                }
                Err(error) => {
                    self.in_flight().error = Some(error);
                    break;
                }
            }
        }
    }
}

impl OpenFile {
    pub fn open(process: Process, path: &Path, options: Open) -> Result<OpenFile> {
        let is_new = options.create && process.disk().stat(Target::Path(path.into())).is_err();
        let handle = process.disk().open(path.into(), options)?;
        let shared = Shared { process, handle, path: path.into(), write: Mutex::default() };
        if is_new {
            shared.point(format_args!("create"));
        } else if options.truncate {
            shared.point(format_args!("truncate"));
        }
        Ok(OpenFile { shared: Arc::new(shared), owed: Duration::ZERO, wait: None })
    }

    /// The disk, once it has the write in flight.
    fn settled(&self) -> Result<&Disk> {
        self.shared.land();
        self.shared.disk()
    }

    pub async fn sync(&self) -> Result<()> {
        let fsync = match self.settled()?.begin_sync(self.shared.handle) {
            Ok(fsync) => fsync,
            Err(error) => return after_tick(Err(error)).await,
        };
        if fsync.takes.is_zero() {
            self.shared.process.disk().finish_sync(fsync);
            self.shared.point(format_args!("fsync"));
            return Ok(());
        }
        // In a task, because an fsync completes even if its caller is cancelled.
        let shared = Arc::clone(&self.shared);
        let wait = sleep(fsync.takes);
        let task = tokio::spawn(async move {
            wait.await;
            shared.process.disk().finish_sync(fsync);
            shared.point(format_args!("fsync"));
        });
        Ok(task.await?)
    }

    pub async fn set_len(&self, len: u64) -> Result<()> {
        let result = self.settled()?.set_len(self.shared.handle, len);
        after_tick(result.map(|()| self.shared.point(format_args!("truncate")))).await
    }

    pub fn stat(&self) -> Result<Stat> {
        self.settled()?.stat(Target::Handle(self.shared.handle))
    }

    pub fn read(&self, buffer: &mut [u8]) -> Result<usize> {
        self.settled()?.read(self.shared.handle, buffer)
    }

    pub fn seek(&self, to: SeekFrom) -> Result<u64> {
        self.settled()?.seek(self.shared.handle, to)
    }

    pub fn poll_write(&mut self, cx: &mut Context, bytes: &[u8]) -> Poll<Result<usize>> {
        ready!(self.poll_settle(cx, TICK))?;
        let bytes = &bytes[..bytes.len().min(BUFFER)];
        self.start_write(bytes);
        Poll::Ready(Ok(bytes.len()))
    }

    /// Puts bytes in flight. No others may be.
    pub fn start_write(&mut self, bytes: &[u8]) {
        if self.shared.process.disk().is_ideal() {
            self.shared.in_flight().bytes = bytes.to_vec();
            return self.shared.land();
        }
        self.owed += OPERATION;
        let mut in_flight = self.shared.in_flight();
        in_flight.bytes = bytes.to_vec();
        if !std::mem::replace(&mut in_flight.has_task, true) {
            let shared = Arc::downgrade(&self.shared);
            let tick = sleep(TICK);
            tokio::spawn(async move {
                tick.await;
                if let Some(shared) = shared.upgrade() {
                    shared.in_flight().has_task = false;
                    shared.land();
                }
            });
        }
    }

    pub fn poll_flush(&mut self, cx: &mut Context) -> Poll<Result<()>> {
        self.poll_settle(cx, OPERATION)
    }

    /// Lands the write in flight, and waits a tick if writes have taken at least `limit`.
    fn poll_settle(&mut self, cx: &mut Context, limit: Duration) -> Poll<Result<()>> {
        self.settled()?;
        if self.owed >= limit {
            ready!(self.wait.get_or_insert_with(|| Box::pin(sleep(TICK))).as_mut().poll(cx));
            self.owed = Duration::ZERO;
        }
        self.wait = None;
        Poll::Ready(self.shared.in_flight().error.take().map_or(Ok(()), Err))
    }
}

impl Drop for OpenFile {
    fn drop(&mut self) {
        // A crash has closed the file, and its write in flight is lost.
        if !self.shared.process.is_dead() {
            self.shared.land();
            self.shared.process.disk().close(self.shared.handle);
        }
    }
}

impl fmt::Debug for OpenFile {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        self.shared.path.fmt(f)
    }
}

//! Collects what the process of a run prints, until that process has ended.
//!
//! The end of its pipes may never come: a server that the test has started there inherits them, and
//! outlives the run. So this side keeps a writing end too, and marks the end itself.

use std::io::{ErrorKind, PipeReader, PipeWriter, Read, Result, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::thread::{self, JoinHandle};

/// It is not UTF-8, so that no text of a host is taken for it.
const END: &[u8] = b"\n\xffaftermath: the process has ended\n";

/// The capacity of a pipe on Linux.
const CHUNK_BYTES: usize = 64 << 10;

/// One standard stream of a process.
pub(crate) struct Collector {
    writer: PipeWriter,
    has_ended: Arc<AtomicBool>,
    reader: JoinHandle<Result<Vec<u8>>>,
}

impl Collector {
    pub fn start() -> Result<Collector> {
        let (pipe, writer) = std::io::pipe()?;
        let has_ended = Arc::new(AtomicBool::new(false));
        let for_reader = Arc::clone(&has_ended);
        let reader = thread::Builder::new().spawn(move || read_until_end(pipe, &for_reader))?;
        Ok(Collector { writer, has_ended, reader })
    }

    /// The end that the process writes to.
    pub fn stream(&self) -> Result<PipeWriter> {
        self.writer.try_clone()
    }

    /// Returns all that was written. Call it once the process has ended.
    pub fn finish(mut self) -> Result<Vec<u8>> {
        self.has_ended.store(true, SeqCst);
        self.writer.write_all(END)?;
        self.reader.join().expect("reading does not panic")
    }
}

fn read_until_end(mut pipe: PipeReader, has_ended: &AtomicBool) -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let mut chunk = vec![0; CHUNK_BYTES];
    loop {
        let count = match pipe.read(&mut chunk) {
            Ok(0) => return Ok(bytes),
            Ok(count) => count,
            Err(error) if error.kind() == ErrorKind::Interrupted => continue,
            Err(error) => return Err(error),
        };
        // The mark may have begun in the previous chunk.
        let unsearched = bytes.len().saturating_sub(END.len());
        bytes.extend_from_slice(&chunk[..count]);
        if has_ended.load(SeqCst)
            && let Some(at) = bytes[unsearched..].windows(END.len()).rposition(|part| part == END)
        {
            bytes.truncate(unsearched + at);
            return Ok(bytes);
        }
    }
}

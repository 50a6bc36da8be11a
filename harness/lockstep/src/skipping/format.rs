//! The file of a recording. Only the command that has written it reads it, so it is no stored format.
//!
//! ```text
//! pages of memory | the index: the events and the end state | the offset of the index, in 8 bytes
//! ```

use super::processor::SavedRegisters;
use crate::changes::Changes;
use crate::file::Inode;
use crate::pace::Pace;
use crate::thread::Spin;
use aftermath_core::start::StartCost;
use serde::{Deserialize, Serialize};
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;

/// A recording is in memory for a whole sweep, so it may have only so many bytes.
pub const BYTES_MAX: u64 = 2 << 30;

pub const TOO_LARGE: &str = "the recording would take more than 2 GiB";

/// Something that has happened to a recorded thread.
#[derive(Serialize, Deserialize)]
pub enum Event {
    /// The kernel has made a call that no handler has answered.
    Passed(Box<PassedCall>),
    /// Shared mappings had these contents just before such a call.
    SharedPages(Vec<Pages>),
    /// These descriptors had these positions at the next stop, whose handler looks at them.
    Positions(Vec<(i32, u64)>),
    Stopped(Box<RecordedStop>),
    /// The tracer has read memory. `bytes` is `None` if that has failed.
    Read {
        thread: i32,
        address: u64,
        length: usize,
        bytes: Option<Vec<u8>>,
    },
    /// A handler has had the kernel make a call.
    Served {
        number: i64,
        inputs: Inputs,
    },
    /// That call has returned.
    Result(i64),
    /// It was a `stat`, and has shown this file.
    Shown(Inode),
    /// A process has loaded a program. The hash covers its arguments and variables.
    Program {
        process: i32,
        hash: u64,
    },
    /// An event that has turned out not to matter.
    Omitted,
}

#[derive(Serialize, Deserialize)]
pub struct PassedCall {
    pub thread: i32,
    pub registers: SavedRegisters,
    pub blocked_signals: u64,
    pub inputs: Inputs,
    /// `None` if the call has led to the next stop, as `clone`, `execve` and `exit` do.
    pub result: Option<i64>,
}

/// What the effect of a call depends on, apart from its registers.
#[derive(Default, Serialize, Deserialize)]
pub struct Inputs {
    /// Bytes, each with their address.
    pub memory: Vec<(u64, Vec<u8>)>,
    /// Descriptors, each with its position.
    pub positions: Vec<(i32, u64)>,
}

#[derive(Serialize, Deserialize)]
pub struct RecordedStop {
    pub thread: i32,
    pub kind: StopKind,
    /// The registers and the blocked signals, unless the thread has gone or loaded a program.
    pub state: Option<(SavedRegisters, u64)>,
    /// Whether the thread was parked before, and the scheduler has drawn where its loop ends.
    pub has_drawn: bool,
    pub counters: Counters,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub enum StopKind {
    Entered,
    Cloned,
    Loaded,
    Signal(i32),
    Parked(Spin),
    Gone,
}

/// All that the calls which a replay leaves out have changed in the simulator.
#[derive(Serialize, Deserialize)]
pub struct Counters {
    pub idle_calls: i64,
    pub unscheduled_calls: u32,
    pub pace: Pace,
    pub changes: Changes,
}

/// A part of the memory of a process.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct Pages {
    pub address: u64,
    pub length: usize,
    /// Where the file has the bytes; `None` if all are 0.
    pub offset: Option<u64>,
}

#[derive(Serialize, Deserialize)]
pub struct EndState {
    /// The hashes of the calls and of the packets, the number of calls, and the virtual time.
    pub trace: [u64; 4],
    pub processes: Vec<SavedProcess>,
    pub cost: StartCost,
}

#[derive(Serialize, Deserialize)]
pub struct SavedProcess {
    pub id: i32,
    /// What the kernel says about it, by subject.
    pub description: Vec<(String, String)>,
    pub private_pages: Vec<Pages>,
    pub shared_pages: Vec<Pages>,
    pub positions: Vec<(i32, u64)>,
    pub threads: Vec<SavedThread>,
}

#[derive(Serialize, Deserialize)]
pub struct SavedThread {
    pub id: i32,
    pub registers: SavedRegisters,
    pub vector_registers: Vec<u8>,
    pub blocked_signals: u64,
    /// Whether it waits in a call that the kernel has yet to make.
    pub is_at_entry: bool,
}

pub struct RecordingFile {
    file: File,
    length: u64,
}

impl RecordingFile {
    pub fn new(file: File) -> RecordingFile {
        RecordingFile { file, length: 0 }
    }

    /// Returns the offset of the bytes.
    pub fn append(&mut self, bytes: &[u8]) -> io::Result<u64> {
        let offset = self.length;
        self.length += bytes.len() as u64;
        if self.length > BYTES_MAX {
            return Err(io::Error::new(io::ErrorKind::FileTooLarge, TOO_LARGE));
        }
        self.file.write_all_at(bytes, offset).map(|()| offset)
    }

    pub fn read(&self, offset: u64, bytes: &mut [u8]) -> io::Result<()> {
        self.file.read_exact_at(bytes, offset)
    }

    pub fn write_index(&mut self, events: &[Event], state: &EndState) -> io::Result<()> {
        let index = postcard::to_vec(&(events, state)).map_err(io::Error::other)?;
        let offset = self.append(&index)?;
        self.append(&offset.to_ne_bytes()).map(drop)
    }

    pub fn read_index(&self) -> io::Result<(Vec<Event>, EndState)> {
        let mut offset = [0; 8];
        let end = self.file.metadata()?.len().saturating_sub(offset.len() as u64);
        self.read(end, &mut offset)?;
        let offset = u64::from_ne_bytes(offset);
        let mut index = vec![0; end.saturating_sub(offset) as usize];
        self.read(offset, &mut index)?;
        postcard::from_bytes(&index).map_err(io::Error::other)
    }
}

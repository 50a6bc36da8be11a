//! The most that is read from a program under test. A bug can make it write without end, and the reader
//! must then name the place before it runs out of memory. Nothing is ever cut short to fit: what
//! exceeds a limit is an error. docs/application-reference.md lists the limits for users.

use aftermath_core::application::Row;
use std::fs::File;
use std::io::{self, BufRead, ErrorKind, Read};
use std::path::Path;

/// A size that must not be exceeded.
#[derive(Clone, Copy)]
pub struct Limit {
    pub max: usize,
    unit: Unit,
}

/// What a limit counts, with the words that follow its size in an error.
#[derive(Clone, Copy)]
enum Unit {
    Bytes(&'static str),
    Items(&'static str),
}

/// The text of the files or the pages of one output, after unpacking.
pub const TEXT: Limit = Limit::mebibytes(32, "of text");
/// The rows of one output.
pub const ROWS: Limit = Limit { max: 250_000, unit: Unit::Items("rows") };
/// The columns of a CSV file. Spreadsheets have the same limit.
pub const COLUMNS: Limit = Limit { max: 16_384, unit: Unit::Items("columns") };
/// The names of the columns of a CSV file, which each of its rows repeats in memory.
pub const COLUMN_NAMES: Limit = Limit::mebibytes(32, "of column names in its rows");
/// A request, a reply, a mail, a message of a server, or what a command prints.
pub const MESSAGE: Limit = Limit::mebibytes(128, "in one message");
/// The head of an HTTP message, and a line of the protocols of Redis and NATS.
pub const HEAD: Limit = Limit::mebibytes(1, "in a line or its headers");
/// A file of SQLite or of a stand-in, and the result of a query. It may have a large seed.
pub const DATABASE: Limit = Limit::mebibytes(1 << 10, "of data");
/// A discovered file that is compared by its digest.
pub const DIGESTED: Limit = Limit::mebibytes(4 << 10, "of data");

impl Limit {
    const fn mebibytes(count: usize, of: &'static str) -> Limit {
        Limit { max: count.saturating_mul(1 << 20), unit: Unit::Bytes(of) }
    }

    /// # Errors
    /// If the size is above the limit. [`is_exceeded`] recognises that error.
    pub fn check(self, size: usize) -> io::Result<()> {
        if size <= self.max {
            return Ok(());
        }
        let limit = match self.unit {
            Unit::Bytes(of) => format!("{} MiB {of}", self.max >> 20),
            Unit::Items(items) => format!("{} {items}", self.max),
        };
        Err(io::Error::new(ErrorKind::FileTooLarge, format!("it exceeds the limit of {limit}")))
    }

    /// Reads a stream to its end. After an error, `bytes` has what came before it.
    pub(crate) fn read_to_end(self, stream: impl Read, bytes: &mut Vec<u8>) -> io::Result<()> {
        stream.take(self.max as u64 + 1).read_to_end(bytes)?;
        self.check(bytes.len())
    }

    /// Reads a line with its end, which it lacks only at the end of the stream.
    pub(crate) fn read_line(self, stream: &mut impl BufRead) -> io::Result<Vec<u8>> {
        let mut line = Vec::new();
        stream.take(self.max as u64 + 1).read_until(b'\n', &mut line)?;
        self.check(line.len()).map(|()| line)
    }

    /// Opens a file that is within the limit, and returns it with its size.
    pub(crate) fn open(self, path: &Path) -> io::Result<(File, usize)> {
        let file = File::open(path)?;
        let size = usize::try_from(file.metadata()?.len()).unwrap_or(usize::MAX);
        self.check(size).map(|()| (file, size))
    }

    /// Reads a file as far as it went when it was opened. In virtual time each system call is traced,
    /// so this makes as few as it can.
    pub(crate) fn read_file(self, path: &Path) -> io::Result<Vec<u8>> {
        let (mut file, size) = self.open(path)?;
        let mut bytes = vec![0; size];
        let mut filled = 0;
        while filled < size {
            match file.read(&mut bytes[filled..])? {
                0 => break,
                length => filled += length,
            }
        }
        bytes.truncate(filled);
        Ok(bytes)
    }
}

pub fn is_exceeded(error: &io::Error) -> bool {
    error.kind() == ErrorKind::FileTooLarge
}

/// The size of the rows that an output has collected from several files or pages.
#[derive(Default)]
pub(crate) struct RowTally {
    rows: usize,
    bytes: usize,
}

impl RowTally {
    pub fn add(&mut self, rows: &[Row]) -> io::Result<()> {
        self.rows += rows.len();
        self.bytes += rows.iter().flat_map(Row::values).map(String::len).sum::<usize>();
        ROWS.check(self.rows).and_then(|()| TEXT.check(self.bytes))
    }
}

/// The memory that the records of a query take.
#[derive(Default)]
pub(crate) struct RecordTally(usize);

impl RecordTally {
    pub fn add(&mut self, record: &[Option<String>]) -> io::Result<()> {
        self.0 += size_of_val(record) + record.iter().flatten().map(String::len).sum::<usize>();
        DATABASE.check(self.0)
    }
}

//! okaywal, a write-ahead log. The durable call is `commit`. It has no other mode, so a write that
//! need not be durable waits in memory for a batch of four.

use okaywal::{Configuration, Entry, EntryId, LogManager, SegmentReader, WriteAheadLog};
use set_server::{Result, Store, decode, encode};
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read};
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Sender, channel};

/// The workload fits into one segment. If the log `RECYCLES`, a segment is checkpointed and reused
/// after every four entries instead.
pub struct Okaywal<const RECYCLES: bool> {
    log: WriteAheadLog,
    numbers: BTreeSet<i64>,
    batch: Vec<i64>,
}

impl<const RECYCLES: bool> Store for Okaywal<RECYCLES> {
    const NAME: &str = if RECYCLES { "okaywal-recycling" } else { "okaywal" };

    fn open(directory: &Path) -> Result<Self> {
        let checkpoints = directory.join("checkpoints");
        fs::create_dir_all(&checkpoints)?;
        let mut numbers = BTreeSet::new();
        for file in fs::read_dir(&checkpoints)? {
            numbers.insert(file?.file_name().to_string_lossy().parse()?);
        }
        let mut configuration = Configuration::default_for(directory).preallocate_bytes(64 << 10);
        if RECYCLES {
            configuration =
                configuration.preallocate_bytes(8 << 10).checkpoint_after_bytes(4 << 10);
            remove_segments_without_header(directory)?;
        }
        let (sender, recovered) = channel();
        let log = configuration.open(Manager { recovered: sender, checkpoints })?;
        numbers.extend(recovered.try_iter());
        Ok(Okaywal { log, numbers, batch: Vec::new() })
    }

    fn add(&mut self, number: i64, is_durable: bool) -> Result<()> {
        self.numbers.insert(number);
        self.batch.push(number);
        if is_durable || self.batch.len() == 4 {
            let mut entry = self.log.begin_entry()?;
            for number in self.batch.drain(..) {
                entry.write_chunk(&encode(number))?;
            }
            entry.commit()?;
        }
        Ok(())
    }

    fn numbers(&self) -> Result<Vec<i64>> {
        Ok(self.numbers.iter().copied().collect())
    }
}

/// okaywal cannot open a log with such a segment, which would hide every later failure.
fn remove_segments_without_header(directory: &Path) -> io::Result<()> {
    for file in fs::read_dir(directory)? {
        let path = file?.path();
        let mut header = [0; 3];
        if path.is_file() && File::open(&path)?.read(&mut header).map(|_| &header != b"okw")? {
            fs::remove_file(path)?;
        }
    }
    Ok(())
}

#[derive(Debug)]
struct Manager {
    recovered: Sender<i64>,
    /// A directory with an empty file for each checkpointed number.
    checkpoints: PathBuf,
}

impl LogManager for Manager {
    fn recover(&mut self, entry: &mut Entry<'_>) -> io::Result<()> {
        let mut numbers = numbers_of(entry)?.into_iter();
        numbers.try_for_each(|number| self.recovered.send(number)).map_err(io::Error::other)
    }

    fn checkpoint_to(
        &mut self,
        _: EntryId,
        segment: &mut SegmentReader,
        _: &WriteAheadLog,
    ) -> io::Result<()> {
        while let Some(mut entry) = segment.read_entry()? {
            for number in numbers_of(&mut entry)? {
                File::create(self.checkpoints.join(number.to_string()))?;
            }
        }
        File::open(&self.checkpoints)?.sync_all()
    }
}

fn numbers_of(entry: &mut Entry<'_>) -> io::Result<Vec<i64>> {
    let chunks = match entry.read_all_chunks() {
        // A torn entry fails its checksum. It was never acknowledged.
        Err(error) if error.kind() == ErrorKind::InvalidData => None,
        chunks => chunks?,
    };
    chunks.iter().flatten().map(|chunk| decode(chunk).map_err(io::Error::other)).collect()
}

//! The values of a node, in a file of fixed-size records.

use std::collections::HashSet;
use std::io::Result;
use tokio::fs::File;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// Large enough that a second of writes needs a new block, which a full disk refuses.
const RECORD: usize = 200;

pub struct Log {
    file: File,
    fsync: bool,
    values: HashSet<u64>,
}

/// The value and its complement in turn, so that a flipped bit or a run of zeros shows.
fn encode(value: u64) -> Vec<u8> {
    [value, !value].into_iter().flat_map(u64::to_le_bytes).cycle().take(RECORD).collect()
}

fn decode(record: &[u8]) -> Option<u64> {
    let value = u64::from_le_bytes(*record.first_chunk()?);
    (encode(value) == record).then_some(value)
}

impl Log {
    /// Skips damaged records; their values come back from the peers.
    pub async fn open(fsync: bool) -> Result<Self> {
        let mut file = File::options().read(true).append(true).create(true).open("log").await?;
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes).await?;
        file.set_len((bytes.len() / RECORD * RECORD) as u64).await?;
        file.sync_all().await?;
        File::open(".").await?.sync_all().await?;
        let values: HashSet<_> = bytes.chunks(RECORD).filter_map(decode).collect();
        eprintln!("recovered {} of {} records", values.len(), bytes.len().div_ceil(RECORD));
        Ok(Self { file, fsync, values })
    }

    pub fn values(&self) -> &HashSet<u64> {
        &self.values
    }

    /// Ends the process if the disk fails, because the state of the file is then unknown.
    pub async fn add(&mut self, values: &[u64]) {
        let new = values.iter().copied().filter(|value| self.values.insert(*value));
        let bytes: Vec<u8> = new.flat_map(encode).collect();
        if !bytes.is_empty()
            && let Err(error) = self.append(&bytes).await
        {
            eprintln!("cannot write the log: {error}");
            std::process::exit(1);
        }
    }

    async fn append(&mut self, bytes: &[u8]) -> Result<()> {
        self.file.write_all(bytes).await?;
        self.file.flush().await?;
        if self.fsync {
            self.file.sync_data().await?;
        }
        Ok(())
    }
}

//! sled with its default settings. The call that it documents as durable is `flush`.
//!
//! Version 0.34.7 has two defects:
//!
//! - On Linux, `flush` ends with `sync_file_range`, which neither writes metadata nor flushes the
//!   device's cache (<https://github.com/spacejam/sled/issues/1452>). `conf` is never synced.
//! - It writes a snapshot to `snap.*.generating`, but recovery skips only `*.in___motion`. So it
//!   reads an unfinished snapshot, and never opens again.

use super::{Result, Store};
use std::fs::{self, File};
use std::path::Path;

/// With `HELPED`, the host makes the fsyncs that sled omits, and removes unfinished snapshots.
pub struct Sled<const HELPED: bool> {
    db: sled::Db,
    log: File,
    flushes: bool,
}

impl<const HELPED: bool> Store for Sled<HELPED> {
    const NAME: &str = "sled";

    async fn open(directory: &Path, is_durable: bool) -> Result<Self> {
        for entry in fs::read_dir(directory)? {
            let path = entry?.path();
            if HELPED && path.extension().is_some_and(|extension| extension == "generating") {
                fs::remove_file(path)?;
            }
        }
        let db = sled::open(directory)?;
        if HELPED {
            File::open(directory.join("conf"))?.sync_all()?;
        }
        Ok(Sled { db, log: File::open(directory.join("db"))?, flushes: is_durable })
    }

    async fn add(&self, number: i64) -> Result<()> {
        self.db.insert(number.to_be_bytes(), &[])?;
        if self.flushes {
            self.db.flush()?;
        }
        if HELPED {
            self.log.sync_data()?;
        }
        Ok(())
    }

    async fn numbers(&self) -> Result<Vec<i64>> {
        self.db.iter().keys().map(|key| Ok(i64::from_be_bytes(key?[..].try_into()?))).collect()
    }
}

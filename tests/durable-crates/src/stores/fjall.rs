//! fjall, an LSM tree with a journal. The durable call is `persist(PersistMode::SyncAll)`.

use fjall::{Database, Keyspace, KeyspaceCreateOptions, PersistMode};
use set_server::{Result, Store, decode, encode};
use std::path::Path;

pub struct Fjall {
    keyspace: Keyspace,
    database: Database,
}

impl Store for Fjall {
    const NAME: &str = "fjall";

    fn open(directory: &Path) -> Result<Self> {
        // With several workers, the first one spins until another takes a compaction from the
        // queue. It never blocks, so the simulator would never switch threads.
        let database = Database::builder(directory).worker_threads(1).open()?;
        // With a small memtable, a short run has flushes and compactions.
        let options = || KeyspaceCreateOptions::default().max_memtable_size(6_000);
        Ok(Fjall { keyspace: database.keyspace("numbers", options)?, database })
    }

    fn add(&mut self, number: i64, is_durable: bool) -> Result<()> {
        self.keyspace.insert(number.to_be_bytes(), encode(number))?;
        let mode = if is_durable { PersistMode::SyncAll } else { PersistMode::Buffer };
        Ok(self.database.persist(mode)?)
    }

    fn numbers(&self) -> Result<Vec<i64>> {
        self.keyspace.iter().map(|entry| decode(&entry.value()?)).collect()
    }
}

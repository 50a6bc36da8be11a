//! fjall 3.1.8 accepts commits after it failed to write a batch to its journal. Recovery stops at
//! the torn batch and drops them: <https://github.com/fjall-rs/fjall/issues/308>.

use crate::{BUDGET, assert_found, runs, store};
use fjall::{Database, Keyspace, KeyspaceCreateOptions, PersistMode};
use set_server::{Error, Result, Store};
use std::path::Path;

struct Fjall {
    keyspace: Keyspace,
    database: Database,
}

impl Store for Fjall {
    const NAME: &str = "fjall";

    fn open(directory: &Path) -> Result<Self> {
        // One of several workers would spin without blocking.
        let database = Database::builder(directory).worker_threads(1).open()?;
        Ok(Fjall {
            keyspace: database.keyspace("numbers", KeyspaceCreateOptions::default)?,
            database,
        })
    }

    fn add(&mut self, number: i64, _: bool) -> Result<()> {
        let mut batch = self.database.batch().durability(Some(PersistMode::SyncAll));
        // The bug needs a batch that is larger than the journal's buffer of 8 KiB.
        batch.insert(&self.keyspace, number.to_be_bytes(), vec![7; 10_000]);
        Ok(batch.commit()?)
    }

    fn numbers(&self) -> Result<Vec<i64>> {
        let keys = self.keyspace.iter().map(|entry| entry.key());
        keys.map(|key| Ok(i64::from_be_bytes(key?[..].try_into()?))).collect()
    }

    /// fjall reports with this error that it must be opened again.
    fn is_fatal(error: &Error) -> bool {
        matches!(error.downcast_ref(), Some(fjall::Error::Poisoned))
    }
}

#[test]
fn benchmark() {
    assert_found(
        store::<Fjall>(),
        runs(BUDGET),
        &["storage-refuse of", "the final read does not have it"],
    );
}

//! heed on LMDB, with a map of 16 GiB. It is durable unless it has the flag `NO_SYNC`.

use super::{Result, Store};
use heed::byteorder::BigEndian;
use heed::types::{I64, Unit};
use heed::{CommitOrAbort, Database, Env, EnvFlags, EnvOpenOptions};
use std::path::Path;

/// With `WRITE_MAP`, LMDB stores to its map and calls `msync`. Otherwise it only reads the map.
pub struct Lmdb<const WRITE_MAP: bool> {
    env: Env,
    numbers: Database<'static, I64<BigEndian>, Unit>,
}

impl<const WRITE_MAP: bool> Store for Lmdb<WRITE_MAP> {
    const NAME: &str = "lmdb";

    async fn open(directory: &Path, is_durable: bool) -> Result<Self> {
        let mut flags = EnvFlags::empty();
        flags.set(EnvFlags::WRITE_MAP, WRITE_MAP);
        flags.set(EnvFlags::NO_SYNC, !is_durable);
        // SAFETY: heed has no safe way to open a store. Only this process uses the files.
        let env = unsafe { EnvOpenOptions::new().map_size(16 << 30).flags(flags).open(directory)? };
        let created = env.create_databases_and_commit(env.write_txn()?, |opener, transaction| {
            opener.create_database(transaction, None).map(CommitOrAbort::<_, ()>::Commit)
        });
        let numbers = created?.unwrap_commit();
        Ok(Lmdb { env, numbers })
    }

    async fn add(&self, number: i64) -> Result<()> {
        let mut transaction = self.env.write_txn()?;
        self.numbers.put(&mut transaction, &number, &())?;
        Ok(transaction.commit()?)
    }

    async fn numbers(&self) -> Result<Vec<i64>> {
        let transaction = self.env.read_txn()?;
        self.numbers.iter(&transaction)?.map(|entry| Ok(entry?.0)).collect()
    }
}

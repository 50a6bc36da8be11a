//! jammdb, a copy-on-write B+ tree that reads through `mmap`. The durable call is `commit`. It has
//! no other mode, so there is no control.

use jammdb::{DB, OpenOptions};
use set_server::{Result, Store, decode, encode};
use std::path::Path;

pub struct Jammdb(DB);

impl Store for Jammdb {
    const NAME: &str = "jammdb";

    fn open(directory: &Path) -> Result<Self> {
        // The workload fits into these pages. The file would grow by 8 MB, which slows each run.
        let options = OpenOptions::new().pagesize(4096).num_pages(64);
        Ok(Jammdb(options.open(directory.join("jammdb"))?))
    }

    fn add(&mut self, number: i64, _: bool) -> Result<()> {
        let transaction = self.0.tx(true)?;
        transaction.get_or_create_bucket("numbers")?.put(number.to_be_bytes(), encode(number))?;
        Ok(transaction.commit()?)
    }

    fn numbers(&self) -> Result<Vec<i64>> {
        let transaction = self.0.tx(true)?;
        let bucket = transaction.get_or_create_bucket("numbers")?;
        bucket.kv_pairs().map(|pair| decode(pair.value())).collect()
    }
}

//! redb, a copy-on-write B-tree. The durable call is `commit` with `Durability::Immediate`.

use redb::{Database, Durability, ReadableTable, TableDefinition};
use set_server::{Result, Store, decode, encode};
use std::path::Path;

const TABLE: TableDefinition<i64, &[u8]> = TableDefinition::new("numbers");

pub struct Redb(Database);

impl Store for Redb {
    const NAME: &str = "redb";

    fn open(directory: &Path) -> Result<Self> {
        Ok(Redb(Database::create(directory.join("redb"))?))
    }

    fn add(&mut self, number: i64, is_durable: bool) -> Result<()> {
        let mut transaction = self.0.begin_write()?;
        let durability = if is_durable { Durability::Immediate } else { Durability::None };
        transaction.set_durability(durability)?;
        transaction.open_table(TABLE)?.insert(number, &*encode(number))?;
        Ok(transaction.commit()?)
    }

    fn numbers(&self) -> Result<Vec<i64>> {
        // A write transaction also opens a table that does not exist yet.
        let transaction = self.0.begin_write()?;
        let table = transaction.open_table(TABLE)?;
        table.iter()?.map(|entry| decode(entry?.1.value())).collect()
    }
}

//! redb 4.1.0 never opens again if its header survives a power loss and the growth of its file does
//! not. The source is the entry for 4.2.0 in its changelog.

use crate::{BUDGET, assert_found, runs, store};
use redb::{Database, ReadableTable, TableDefinition};
use set_server::{Result, Store};
use std::path::Path;

const TABLE: TableDefinition<i64, &[u8]> = TableDefinition::new("numbers");
const SYMPTOMS: &[&str] = &["power-loss of", "raw_file_len"];

struct Redb(Database);

impl Store for Redb {
    const NAME: &str = "redb";

    fn open(directory: &Path) -> Result<Self> {
        Ok(Redb(Database::create(directory.join("redb"))?))
    }

    fn add(&mut self, number: i64, _: bool) -> Result<()> {
        let transaction = self.0.begin_write()?;
        // Large values make the file grow within a short run.
        transaction.open_table(TABLE)?.insert(number, &[7; 60_000][..])?;
        Ok(transaction.commit()?)
    }

    fn numbers(&self) -> Result<Vec<i64>> {
        let transaction = self.0.begin_write()?;
        transaction.open_table(TABLE)?.iter()?.map(|entry| Ok(entry?.0.value())).collect()
    }
}

#[test]
fn benchmark() {
    assert_found(store::<Redb>(), runs(BUDGET), SYMPTOMS);
}

#[test]
fn loses_power_while_it_grows() {
    assert_found(store::<Redb>(), runs(400).only(&["power-loss"]), SYMPTOMS);
}

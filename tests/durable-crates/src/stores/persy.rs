//! persy, a copy-on-write record store with a journal. The durable call is `commit`. With its
//! default features it has no other mode, so there is no control.

use persy::Config;
use set_server::{Result, Store, decode, encode};
use std::path::Path;

pub struct Persy(persy::Persy);

impl Store for Persy {
    const NAME: &str = "persy";

    fn open(directory: &Path) -> Result<Self> {
        let path = directory.join("persy");
        Ok(Persy(
            persy::Persy::open_or_create_with(path, Config::new(), |store| {
                let mut transaction = store.begin()?;
                transaction.create_segment("numbers")?;
                Ok(transaction.prepare()?.commit()?)
            })
            .map_err(|error| error.to_string())?,
        ))
    }

    fn add(&mut self, number: i64, _: bool) -> Result<()> {
        let mut transaction = self.0.begin()?;
        transaction.insert("numbers", &encode(number))?;
        Ok(transaction.prepare()?.commit()?)
    }

    fn numbers(&self) -> Result<Vec<i64>> {
        self.0.scan("numbers")?.map(|(_, record)| decode(&record)).collect()
    }
}

//! rkv 0.18.2 overwrites its file in place, so an interrupted commit leaves it truncated:
//! <https://github.com/mozilla/glean/pull/2288>.

use crate::{BUDGET, assert_found, runs, store};
use rkv::backend::{SafeMode, SafeModeDatabase, SafeModeEnvironment};
use rkv::{SingleStore, StoreOptions, Value};
use set_server::{Result, Store};
use std::path::Path;

struct Rkv {
    environment: rkv::Rkv<SafeModeEnvironment>,
    numbers: SingleStore<SafeModeDatabase>,
}

impl Store for Rkv {
    const NAME: &str = "rkv";

    fn open(directory: &Path) -> Result<Self> {
        let environment = rkv::Rkv::new::<SafeMode>(directory)?;
        Ok(Rkv {
            numbers: environment.open_single("numbers", StoreOptions::create())?,
            environment,
        })
    }

    fn add(&mut self, number: i64, _: bool) -> Result<()> {
        let mut writer = self.environment.write()?;
        self.numbers.put(&mut writer, number.to_be_bytes(), &Value::Bool(true))?;
        Ok(writer.commit()?)
    }

    fn numbers(&self) -> Result<Vec<i64>> {
        let reader = self.environment.read()?;
        let entries = self.numbers.iter_start(&reader)?;
        entries.map(|entry| Ok(i64::from_be_bytes(entry?.0.try_into()?))).collect()
    }
}

/// Neither version calls fsync, so neither survives a power loss.
#[test]
fn benchmark() {
    assert_found(store::<Rkv>(), runs(BUDGET).without(&["power-loss"]), &["FileInvalid"]);
}

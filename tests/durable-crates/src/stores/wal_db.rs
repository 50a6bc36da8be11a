//! wal-db, a write-ahead log. The durable call is `sync`.

use set_server::{Result, Store, decode, encode};
use std::path::Path;
use wal_db::{FileStore, SegmentedStore, Wal, WalStore};

pub struct WalDb<L>(Wal<L>);

/// How the log is divided into files.
pub trait Layout: WalStore + Sized + 'static {
    const NAME: &str;

    fn open_log(directory: &Path) -> wal_db::Result<Wal<Self>>;
}

impl Layout for FileStore {
    const NAME: &str = "wal-db";

    fn open_log(directory: &Path) -> wal_db::Result<Wal<Self>> {
        Wal::open(directory.join("log"))
    }
}

impl Layout for SegmentedStore {
    const NAME: &str = "wal-db-segmented";

    /// The seventh number reaches the second segment.
    fn open_log(directory: &Path) -> wal_db::Result<Wal<Self>> {
        Wal::open_segmented(directory, 8 << 10)
    }
}

impl<L: Layout> Store for WalDb<L> {
    const NAME: &str = L::NAME;

    fn open(directory: &Path) -> Result<Self> {
        Ok(WalDb(L::open_log(directory)?))
    }

    fn add(&mut self, number: i64, is_durable: bool) -> Result<()> {
        let _position = self.0.append(&encode(number))?;
        if is_durable {
            self.0.sync()?;
        }
        Ok(())
    }

    fn numbers(&self) -> Result<Vec<i64>> {
        self.0.iter()?.map(|record| decode(record?.data())).collect()
    }
}

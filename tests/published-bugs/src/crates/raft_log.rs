//! raft-log 0.2.5 does not open if a power loss keeps the size of a chunk without its last record,
//! which then reads as zeros: <https://github.com/databendlabs/databend/pull/17042>.

use crate::{BUDGET, assert_found, runs, store};
use raft_log::api::raft_log_writer::RaftLogWriter;
use raft_log::{Config, RaftLog, Types};
use set_server::{Result, Store};
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::{SyncSender, sync_channel};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Numbers;

impl Types for Numbers {
    type LogId = u64;
    type LogPayload = u64;
    type Vote = u64;
    type Callback = SyncSender<io::Result<()>>;
    type UserData = ();

    fn log_index(id: &u64) -> u64 {
        *id
    }

    fn payload_size(_: &u64) -> u64 {
        8
    }
}

struct Log(RaftLog<Numbers>);

impl Store for Log {
    const NAME: &str = "raft-log";

    fn open(directory: &Path) -> Result<Self> {
        let mut config = Config::new(directory.display());
        #[cfg(not(feature = "fixed"))]
        let read_buffer_size = &mut config.read_buffer_size;
        #[cfg(feature = "fixed")]
        let read_buffer_size = &mut config.wal.read_buffer_size;
        // The default of 64 MB would slow each start.
        *read_buffer_size = Some(64 << 10);
        Ok(Log(RaftLog::open(Arc::new(config))?))
    }

    fn add(&mut self, number: i64, _: bool) -> Result<()> {
        let index = Numbers::next_log_index(self.0.log_state().last());
        self.0.append([(index, number.try_into()?)])?;
        let (callback, flushed) = sync_channel(1);
        #[cfg(not(feature = "fixed"))]
        self.0.flush(callback)?;
        #[cfg(feature = "fixed")]
        self.0.flush(true, Some(callback))?;
        Ok(flushed.recv()??)
    }

    fn numbers(&self) -> Result<Vec<i64>> {
        self.0.read(0, u64::MAX).map(|entry| Ok(entry?.1.try_into()?)).collect()
    }
}

#[test]
fn benchmark() {
    assert_found(store::<Log>(), runs(BUDGET), &["power-loss of", "checksum mismatch", "got 0,"]);
}

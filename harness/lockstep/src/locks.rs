//! Recognises the calls with which a program begins a transaction under a lock of a file.
//! [`crate::transactions`] holds a thread up there.

use crate::call::Call;
use libc::*;
use std::fs::File;
use std::ops::{Range, RangeInclusive};
use std::os::unix::fs::FileExt;

/// SQLite's locks in a database file lie in this range. Without a write-ahead log, a transaction begins
/// with a shared lock of the first byte, and a commit with an exclusive one.
const DATABASE_LOCKS: Range<i64> = 0x4000_0000..0x4000_0200;
const PENDING: i64 = DATABASE_LOCKS.start;

/// In the index of a write-ahead log, the locks of the readers are the bytes at these offsets.
const WAL_READERS: RangeInclusive<i64> = 123..=127;
const WAL_INDEX_SUFFIX: &str = "-shm";

/// The byte at this offset of a database is 2 if the database has a write-ahead log.
const WRITE_VERSION_AT: u64 = 18;

/// The lock that a call asks for.
#[derive(Clone, Copy)]
pub struct Lock {
    is_exclusive: bool,
    start: i64,
}

impl Lock {
    /// `None` if the call asks for none.
    pub fn of(call: &Call) -> Option<Lock> {
        match (call.number, call.int(1)) {
            (SYS_flock, operation) => {
                (operation & LOCK_EX != 0).then_some(Lock { is_exclusive: true, start: 0 })
            }
            (SYS_fcntl, F_SETLK | F_SETLKW | F_OFD_SETLK | F_OFD_SETLKW) => {
                // The first word of a `struct flock` has its type and its origin.
                let [kind, start] = call.thread.read(call.pointer(2)).ok()?;
                let kind = c_int::from(kind as i16);
                (kind != F_UNLCK).then_some(Lock { is_exclusive: kind == F_WRLCK, start })
            }
            _ => None,
        }
    }

    /// Whether it is that of a reader, provided that its file is the index of a write-ahead log.
    pub fn is_of_wal_reader(self) -> bool {
        !self.is_exclusive && WAL_READERS.contains(&self.start)
    }

    /// Whether it begins a transaction, provided that its file is a database with a rollback journal.
    pub fn is_of_journal_reader(self) -> bool {
        !self.is_exclusive && self.start == PENDING
    }

    /// Whether it begins a commit, provided that its file is a database with a rollback journal.
    pub fn is_of_commit(self) -> bool {
        self.is_exclusive && self.start == PENDING
    }

    /// The file in which a transaction begins with `call`, if one does. The call locks `path`.
    pub fn guarded_file<'a>(self, call: &Call, path: &'a str) -> Option<&'a str> {
        if let Some(database) = path.strip_suffix(WAL_INDEX_SUFFIX) {
            self.is_of_wal_reader().then_some(database)
        } else if DATABASE_LOCKS.contains(&self.start) {
            (self.is_of_journal_reader() && !has_wal(call)).then_some(path)
        } else {
            self.is_exclusive.then_some(path)
        }
    }
}

/// Whether a call gives up the lock that [begins a commit](Lock::is_of_commit).
pub fn ends_commit(call: &Call) -> bool {
    call.number == SYS_fcntl
        && matches!(call.int(1), F_SETLK | F_OFD_SETLK)
        && call
            .thread
            .read(call.pointer(2))
            .is_ok_and(|[kind, start]| c_int::from(kind as i16) == F_UNLCK && start == PENDING)
}

/// Whether the database that a call locks has a write-ahead log.
fn has_wal(call: &Call) -> bool {
    let mut version = [0];
    let file = File::open(call.thread.file(&format!("fd/{}", call.int(0))));
    file.and_then(|file| file.read_exact_at(&mut version, WRITE_VERSION_AT)).is_ok()
        && version == [2]
}

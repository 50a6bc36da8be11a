//! Recognises the calls with which a program begins a transaction under a lock of a file.
//!
//! SQLite makes these calls under a mutex that all threads of a process share, so a thread that is
//! stalled in one of them also holds up the others. With a write-ahead log there is a better place.
//! Each transaction begins with a lock for reading. If that is busy, SQLite tries again without telling
//! the program, and soon sleeps between its attempts. So the lock is refused until that sleep.

use crate::call::Call;
use libc::*;
use std::ops::{Range, RangeInclusive};

/// SQLite's locks in a database file lie in this range. The second is the lock `RESERVED`, which
/// makes a connection the writer if there is no write-ahead log.
const DATABASE_LOCKS: Range<i64> = 0x4000_0000..0x4000_0200;
const RESERVED: i64 = DATABASE_LOCKS.start + 1;

/// In the index of a write-ahead log, the locks of the readers are the bytes at these offsets.
const WAL_READERS: RangeInclusive<i64> = 123..=127;
const WAL_INDEX_SUFFIX: &str = "-shm";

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

    /// The file in which a transaction begins with this lock of `path`, if one does.
    pub fn guarded_file(self, path: &str) -> Option<&str> {
        match path.strip_suffix(WAL_INDEX_SUFFIX) {
            Some(database) => self.is_of_wal_reader().then_some(database),
            None => {
                let is_of_writer = self.start == RESERVED || !DATABASE_LOCKS.contains(&self.start);
                (self.is_exclusive && is_of_writer).then_some(path)
            }
        }
    }
}

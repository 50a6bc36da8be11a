//! Recognises the calls with which a program begins to write under a lock of a file.
//!
//! SQLite takes several locks in each transaction. Only one of them makes it the writer, and a thread
//! that is held up just before that one has read its rows, and keeps nobody else from changing them.

use crate::call::Call;
use libc::*;

/// SQLite's locks in a database file lie in this range. The second is the lock `RESERVED`.
const DATABASE_LOCKS: std::ops::Range<i64> = 0x4000_0000..0x4000_0200;
const RESERVED: i64 = DATABASE_LOCKS.start + 1;

/// In the index of a write-ahead log, the lock of the writer is the byte at this offset.
const WAL_WRITER: i64 = 120;
const WAL_INDEX_SUFFIX: &str = "-shm";

/// The bytes that a call asks to have for itself, as a start and a length; `None` for any other call.
pub fn exclusive_range(call: &Call) -> Option<(i64, i64)> {
    match (call.number, call.int(1)) {
        (SYS_flock, operation) => (operation & LOCK_EX != 0).then_some((0, 0)),
        (SYS_fcntl, F_SETLK | F_SETLKW | F_OFD_SETLK | F_OFD_SETLKW) => {
            // The first word of a `struct flock` has its type and its origin.
            let [kind, start, length] = call.thread.read(call.pointer(2)).ok()?;
            (c_int::from(kind as i16) == F_WRLCK).then_some((start, length))
        }
        _ => None,
    }
}

/// The file whose writer a program becomes with such a lock, if it becomes one.
pub fn guarded_file(path: &str, (start, length): (i64, i64)) -> Option<&str> {
    match path.strip_suffix(WAL_INDEX_SUFFIX) {
        Some(database) => ((start, length) == (WAL_WRITER, 1)).then_some(database),
        None => (start == RESERVED || !DATABASE_LOCKS.contains(&start)).then_some(path),
    }
}

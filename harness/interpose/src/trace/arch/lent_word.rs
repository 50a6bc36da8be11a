//! The word in which a thread is lent the time, as the code in its vDSO reads it. The lowest five bits
//! count the reads that remain.

/// What the wall clock shows when the monotonic clock shows 0: an hour before 2027.
pub const EPOCH_NS: i64 = 1_798_758_000_000_000_000;

pub const READS: u64 = 31;
/// One less than a multiple of 32, so that adding it also counts the read.
pub const READ_NS: u64 = 63;
/// If this bit is set, the vDSO makes a system call for the date.
pub const NO_DATE_BIT: u32 = 46;

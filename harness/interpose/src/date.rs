//! The wall clock at the start of a run.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

/// In seconds since the Unix epoch: 2026-01-01, unless a test sets another.
static START: AtomicU64 = AtomicU64::new(1_767_225_600);

/// The start of the run, since the Unix epoch.
pub fn start() -> Duration {
    Duration::from_secs(START.load(Relaxed))
}

/// Lets the run start at midnight UTC of this day. Returns false unless it is a day of the years
/// 2002 to 2099. An earlier deadline could not be told from one on the monotonic clock.
pub fn set_start(year: u32, month: u32, day: u32) -> bool {
    let days_of = |year: u32, month| match month {
        2 => 28 + u32::from(year.is_multiple_of(4)),
        4 | 6 | 9 | 11 => 30,
        _ => 31,
    };
    let is_valid = (2002..2100).contains(&year)
        && (1..=12).contains(&month)
        && (1..=days_of(year, month)).contains(&day);
    if is_valid {
        let before = 12 * 1970..12 * year + month - 1;
        let days: u32 = before.map(|month| days_of(month / 12, month % 12 + 1)).sum();
        START.store(u64::from(days + day - 1) * 86_400, Relaxed);
    }
    is_valid
}

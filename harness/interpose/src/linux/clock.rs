//! The clocks that the threads of a run read.

use crate::threads::SCHEDULER;
use libc::clockid_t;
use std::cell::Cell;
use std::time::Duration;

/// The time since boot when a run begins.
const UPTIME: Duration = Duration::from_secs(1);

thread_local! {
    // Constant and without a destructor, so any code can read it at any time in a thread's life.
    static NOW_NS: Cell<u64> = const { Cell::new(0) };
}

/// Sets the clock that this thread reads outside a simulated process, in ns since the run began.
pub fn set_now(ns: u64) {
    NOW_NS.set(ns);
}

/// Reads a clock of the current process. All clocks but the wall clock are the monotonic one.
pub(super) fn now(id: clockid_t) -> Duration {
    let scheduler = SCHEDULER.get();
    let outside = Duration::from_nanos(NOW_NS.get());
    if matches!(id, libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE) {
        scheduler.and_then(|scheduler| scheduler.wall()).unwrap_or(crate::date::start() + outside)
    } else {
        UPTIME + scheduler.and_then(|scheduler| scheduler.monotonic()).unwrap_or(outside)
    }
}

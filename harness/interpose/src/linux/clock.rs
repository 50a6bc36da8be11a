//! The clocks that the threads of a run read.
//!
//! Computation takes no virtual time, so a loop that waits for the clock to move would never end.
//! A thread that reads the same time very often is therefore taken to spin, and time passes for it
//! in small steps until it does something else.

use super::gate;
use crate::threads::SCHEDULER;
use libc::clockid_t;
use std::cell::Cell;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::time::Duration;

/// The time since boot when a run begins.
const UPTIME: Duration = Duration::from_secs(1);

/// The reads of one instant that start the first spin of a run. The number is high so that a
/// service which only stamps many records keeps its timing.
const READS_BEFORE_FIRST_SPIN: u32 = 100_000;

/// The reads that start a later spin. A service that spins is likely to do so often.
const READS_BEFORE_LATER_SPIN: u32 = 1_000;

/// The reads between two steps of a spin. The few reads that follow a loop then take no time.
const READS_PER_STEP: u32 = 64;

/// A read of the counter counts as this many, because its trap takes much more real time.
const COUNTER_WEIGHT: u32 = 16;

/// A step is this fraction of the spin so far, so that a long spin is cheap and ends 0.1 % late.
const STEP_DIVISOR: u32 = 1_000;
const SHORTEST_STEP: Duration = Duration::from_micros(1);
const LONGEST_STEP: Duration = Duration::from_millis(1);

static HAS_SPUN: AtomicBool = AtomicBool::new(false);

/// How long the closure that describes the system has spun. It adds to the uptime of all hosts, so
/// that the monotonic clock does not go back when they start.
static EARLY_SPIN_NS: AtomicU64 = AtomicU64::new(0);

/// What a thread has read since time last passed for another reason than its spin.
#[derive(Clone, Copy)]
struct Reads {
    /// The monotonic time of the last read.
    at: Duration,
    /// The number of reads at that time.
    count: u32,
    /// The sum of the steps so far.
    spun: Duration,
    last_source: Source,
}

/// What a thread reads the time from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Source {
    Clock,
    /// The time stamp counter of the processor.
    Counter,
}

thread_local! {
    // Constant and without a destructor, so any code can read it at any time in a thread's life.
    static NOW_NS: Cell<u64> = const { Cell::new(0) };
    static READS: Cell<Reads> = const {
        Cell::new(Reads {
            at: Duration::ZERO,
            count: 0,
            spun: Duration::ZERO,
            last_source: Source::Clock,
        })
    };
}

/// Sets the clock that this thread reads outside a simulated process, in ns since the run began.
pub fn set_now(ns: u64) {
    NOW_NS.set(ns);
}

/// Whether a thread of the run has waited for the clock in a loop.
pub fn has_spun() -> bool {
    HAS_SPUN.load(Relaxed)
}

/// A clock of the current process. All clocks but the wall clock are the monotonic one.
pub(super) fn now(id: clockid_t) -> Duration {
    let scheduler = SCHEDULER.get();
    let outside = Duration::from_nanos(NOW_NS.get());
    let early_spin = Duration::from_nanos(EARLY_SPIN_NS.load(Relaxed));
    if is_wall_clock(id) {
        let wall = scheduler.and_then(|scheduler| scheduler.wall());
        wall.unwrap_or(crate::date::start() + early_spin + outside)
    } else {
        let monotonic = scheduler.and_then(|scheduler| scheduler.monotonic());
        UPTIME + early_spin + monotonic.unwrap_or(outside)
    }
}

fn is_wall_clock(id: clockid_t) -> bool {
    matches!(id, libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE)
}

/// As [`now`], for a read by simulated code. Time passes first if the thread spins.
pub(super) fn read(id: clockid_t, source: Source) -> Duration {
    let mut reads = READS.get();
    let monotonic = now(libc::CLOCK_MONOTONIC);
    if reads.at != monotonic {
        reads = Reads { at: monotonic, count: 0, spun: Duration::ZERO, ..reads };
    }
    // A calibration reads the clock and then the counter, and takes both for the same instant.
    let is_paired = source == Source::Counter && reads.last_source == Source::Clock;
    reads.count += if source == Source::Counter { COUNTER_WEIGHT } else { 1 };
    reads.last_source = source;
    if reads.count >= reads_before_step(reads.spun) && !is_paired {
        reads.count = 0;
        // The scheduler may read the clock too.
        READS.set(reads);
        let step = (reads.spun / STEP_DIVISOR).clamp(SHORTEST_STEP, LONGEST_STEP);
        if spin(step) {
            reads.spun += step;
            reads.at = now(libc::CLOCK_MONOTONIC);
        }
    }
    READS.set(reads);
    if is_wall_clock(id) { now(id) } else { reads.at }
}

fn reads_before_step(spun: Duration) -> u32 {
    if !spun.is_zero() {
        READS_PER_STEP
    } else if has_spun() {
        READS_BEFORE_LATER_SPIN
    } else {
        READS_BEFORE_FIRST_SPIN
    }
}

/// Lets time pass for the current thread. Returns false if the thread runs the simulator itself.
fn spin(step: Duration) -> bool {
    let scheduler = SCHEDULER.get();
    if !gate::is_simulated() || scheduler.is_some_and(|scheduler| !scheduler.is_in_process()) {
        return false;
    }
    HAS_SPUN.store(true, Relaxed);
    match scheduler {
        Some(scheduler) => scheduler.spin(step),
        None => _ = EARLY_SPIN_NS.fetch_add(step.as_nanos() as u64, Relaxed),
    }
    true
}

//! Virtual time, and the clocks that hosts make of it.

use crate::call::{Result, SECOND, fail, refuse};
use aftermath_interpose::trace::Clock;
use aftermath_interpose::trace::step::EPOCH_NS;
use libc::*;

/// The monotonic time at which a run starts. Programs subtract from it.
pub const START_NS: i64 = 3_600 * SECOND;

/// A time on one of the two clocks of a host.
#[derive(Clone, Copy)]
pub struct Deadline {
    pub is_wall: bool,
    pub ns: i64,
}

pub struct Time {
    /// What a monotonic clock without a fault shows, ns.
    pub now: i64,
    pub clocks: Vec<Clock>,
}

impl Time {
    pub fn clock(&self, host: Option<usize>) -> Clock {
        host.map(|host| self.clocks[host]).unwrap_or_default()
    }

    pub fn shown(&self, host: Option<usize>, is_wall: bool) -> i64 {
        let origin = if is_wall { EPOCH_NS } else { 0 };
        (origin + self.now).saturating_add(self.clock(host).ahead_at(self.now, is_wall))
    }

    /// The date that the wall clock of a host shows, in ns since 1970.
    pub fn wall(&self, host: Option<usize>) -> i64 {
        self.shown(host, true)
    }

    /// The time that the monotonic clock of a host shows, in ns since it booted.
    pub fn monotonic(&self, host: Option<usize>) -> i64 {
        self.shown(host, false)
    }

    /// The deadline that lies `ns` ahead on the monotonic clock of a host.
    pub fn after(&self, host: Option<usize>, ns: i64) -> Deadline {
        Deadline { is_wall: false, ns: self.monotonic(host).saturating_add(ns) }
    }

    /// Negative if the deadline has passed.
    pub fn left(&self, host: Option<usize>, deadline: Deadline) -> i64 {
        deadline.ns.saturating_sub(self.shown(host, deadline.is_wall))
    }

    /// When to look at a deadline again.
    pub fn due(&self, host: Option<usize>, deadline: Deadline) -> i64 {
        self.clock(host).after(self.now, self.left(host, deadline).max(0))
    }
}

pub fn is_cpu_clock(clock: clockid_t) -> bool {
    matches!(clock, ..0 | CLOCK_PROCESS_CPUTIME_ID | CLOCK_THREAD_CPUTIME_ID)
}

pub fn is_wall_clock(clock: clockid_t) -> Result<bool> {
    match clock {
        CLOCK_REALTIME | CLOCK_REALTIME_COARSE | CLOCK_REALTIME_ALARM | CLOCK_TAI => Ok(true),
        CLOCK_MONOTONIC
        | CLOCK_MONOTONIC_RAW
        | CLOCK_MONOTONIC_COARSE
        | CLOCK_BOOTTIME
        | CLOCK_BOOTTIME_ALARM => Ok(false),
        _ if is_cpu_clock(clock) => refuse("a timer of CPU time"),
        _ => fail(EINVAL),
    }
}

/// The machine's wall clock, with which the kernel stamps files, ns.
pub fn real_date() -> i64 {
    std::time::UNIX_EPOCH.elapsed().map_or(0, |since| since.as_nanos() as i64)
}

//! The clocks of traced processes, as a function of the machine's clocks, which never change.

use libc::{CLOCK_MONOTONIC, clockid_t, timespec};

pub(super) const SECOND: i64 = 1_000_000_000;
const MILLION: i128 = 1_000_000;

/// A new rate starts this much later. By then every process knows it, so no clock runs backwards.
const LEAD_NS: i64 = 50_000_000;

/// The slowest rate: a clock never stands still.
const PPM_MIN: i64 = -999_000;

/// How far the clocks are off. The code in the vDSO reads these fields in this order.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Clock {
    /// How far the wall clock has been set ahead.
    pub step_ns: i64,
    /// What all clocks have gained by drift until `anchor_ns`.
    pub gained_ns: i64,
    /// When the rate changes, on the machine's monotonic clock.
    pub anchor_ns: i64,
    /// How much faster the clocks run before that time.
    pub ppm_before: i64,
    /// The same after it.
    pub ppm: i64,
}

impl Clock {
    /// The same clocks with another rate, from a moment after now.
    #[must_use]
    pub fn with_rate(self, ppm: i64) -> Clock {
        self.with_rate_at(now(CLOCK_MONOTONIC), ppm.max(PPM_MIN))
    }

    fn with_rate_at(self, now_ns: i64, ppm: i64) -> Clock {
        if self.anchor_ns > now_ns || self.ppm == ppm {
            return Clock { ppm, ..self };
        }
        let anchor_ns = now_ns + LEAD_NS;
        Clock { gained_ns: self.gained(anchor_ns), anchor_ns, ppm_before: self.ppm, ppm, ..self }
    }

    pub(super) fn words(self) -> [i64; 5] {
        [self.step_ns, self.gained_ns, self.anchor_ns, self.ppm_before, self.ppm]
    }

    fn gained(self, monotonic_ns: i64) -> i64 {
        let since = monotonic_ns - self.anchor_ns;
        let ppm = if since < 0 { self.ppm_before } else { self.ppm };
        self.gained_ns + (i128::from(since) * i128::from(ppm) / MILLION) as i64
    }

    /// How far a clock is ahead of the machine's now.
    pub(super) fn ahead(self, is_wall: bool) -> i64 {
        self.ahead_at(now(CLOCK_MONOTONIC), is_wall)
    }

    /// The same at a time of the machine's monotonic clock.
    pub fn ahead_at(self, now_ns: i64, is_wall: bool) -> i64 {
        self.gained(now_ns) + if is_wall { self.step_ns } else { 0 }
    }

    /// The machine's time at which these clocks have advanced by `ns`, or change their rate before.
    pub fn after(self, now_ns: i64, ns: i64) -> i64 {
        if now_ns >= self.anchor_ns {
            return now_ns.saturating_add(self.real_span(ns));
        }
        let before = Clock { ppm: self.ppm_before, ..self };
        now_ns.saturating_add(before.real_span(ns)).min(self.anchor_ns)
    }

    /// The machine's time in which these clocks advance by `ns`, rounded up.
    pub(super) fn real_span(self, ns: i64) -> i64 {
        let rate = MILLION + i128::from(self.ppm);
        ((i128::from(ns) * MILLION + rate - 1) / rate).try_into().unwrap_or(i64::MAX)
    }

    /// The inverse of [`Clock::real_span`].
    pub(super) fn shown_span(self, ns: i64) -> i64 {
        (i128::from(ns) * (MILLION + i128::from(self.ppm)) / MILLION).try_into().unwrap_or(i64::MAX)
    }
}

/// A clock of the machine, ns.
pub(super) fn now(clock: clockid_t) -> i64 {
    // SAFETY: zeros are a valid `timespec`, and the call writes only to it.
    let time = unsafe {
        let mut time: timespec = std::mem::zeroed();
        libc::clock_gettime(clock, &mut time);
        time
    };
    (i128::from(time.tv_sec) * i128::from(SECOND) + i128::from(time.tv_nsec)) as i64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_of_rate_keeps_the_time_gained_and_makes_no_step() {
        let fast = Clock::default().with_rate_at(SECOND, 500_000);
        assert_eq!(fast.gained(SECOND + LEAD_NS), 0);
        let healed = fast.with_rate_at(3 * SECOND, 0);
        for at in [3 * SECOND, 3 * SECOND + LEAD_NS] {
            assert_eq!(healed.gained(at), fast.gained(at));
        }
        assert_eq!(healed.gained(9 * SECOND), SECOND);
        assert_eq!(
            (fast.real_span(3 * SECOND), fast.shown_span(2 * SECOND)),
            (2 * SECOND, 3 * SECOND)
        );
    }
}

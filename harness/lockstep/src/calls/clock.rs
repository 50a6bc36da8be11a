//! The calls that read a clock, or sleep.

use crate::call::{
    Call, MICROSECOND, NANOSECOND, OnSignal, Outcome, Result, SECOND, fail, time_words,
};
use crate::time::{Deadline, is_cpu_clock, is_wall_clock, real_date};
use crate::world::World;
use aftermath_interpose::trace::Clock;
use libc::*;

/// Only one reading of a correct clock in this many is a system call. The vDSO answers the others.
const READS_PER_CALL: u64 = 32;

impl World {
    /// Returns the host's date in seconds, and also stores it in `tloc` unless that is null.
    ///
    /// ```c
    /// time_t time(time_t *tloc);
    /// ```
    pub(super) fn sys_time(&mut self, call: &Call) -> Result {
        let tloc = call.pointer(0);

        self.discount_clock_read(call);
        self.activity.note_reading_of_date(call);
        let seconds = self.time.wall(call.host) / SECOND;
        call.write_words(tloc, &[seconds])?;
        Ok(Outcome::Done(seconds))
    }

    /// Stores the host's date in `tv`, and the time zone UTC in `tz`. Either may be null.
    ///
    /// ```c
    /// int gettimeofday(struct timeval *tv, struct timezone *tz);
    /// ```
    pub(super) fn sys_gettimeofday(&mut self, call: &Call) -> Result {
        let tv = call.pointer(0);
        let tz = call.pointer(1);

        self.discount_clock_read(call);
        self.activity.note_reading_of_date(call);
        let date = time_words(self.time.wall(call.host), MICROSECOND);
        call.write_words(tv, &date).and(call.write_words(tz, &[0]))?;
        Ok(Outcome::Done(0))
    }

    /// Stores the time of one clock in `tp`. A CPU clock shows the virtual time that the calls of
    /// the process have taken.
    ///
    /// ```c
    /// int clock_gettime(clockid_t clockid, struct timespec *tp);
    /// ```
    pub(super) fn sys_clock_gettime(&mut self, call: &Call) -> Result {
        let clockid = call.int(0);
        let tp = call.pointer(1);

        self.discount_clock_read(call);
        // The controller compares the date with the real dates of files, so it gets the real one.
        if clockid == CLOCK_REALTIME && call.host.is_none() {
            call.write_words(tp, &time_words(real_date(), NANOSECOND))?;
            return Ok(Outcome::Unscheduled(0));
        }
        let ns = if is_cpu_clock(clockid) {
            self.process(call.process).cpu_ns
        } else {
            let is_wall = is_wall_clock(clockid)?;
            if is_wall {
                self.activity.note_reading_of_date(call);
            }
            self.time.shown(call.host, is_wall)
        };
        call.write_words(tp, &time_words(ns, NANOSECOND))?;
        Ok(Outcome::Done(0))
    }

    /// Keeps a clock fault from making a thread look like a busy waiter, which is slowed down.
    ///
    /// Every reading of a faulty clock is a system call, so only one in [`READS_PER_CALL`] may
    /// count as an idle call. For the others, this takes back what the scheduler is about to add.
    fn discount_clock_read(&mut self, call: &Call) {
        let is_faulty = self.time.clock(call.host) != Clock::default();
        if is_faulty && self.schedule.below(READS_PER_CALL) > 0 {
            self.thread(call.thread).idle_calls -= 1;
        }
    }

    /// Sleeps for the duration `request`, on the monotonic clock.
    ///
    /// ```c
    /// int nanosleep(const struct timespec *request, struct timespec *remain);
    /// ```
    pub(super) fn sys_nanosleep(&mut self, call: &Call) -> Result {
        let request = call.pointer(0);
        let remain = call.pointer(1);

        self.sleep(call, CLOCK_MONOTONIC, 0, request, remain)
    }

    /// Sleeps for the duration `request`, or with `TIMER_ABSTIME` until the clock shows that time.
    ///
    /// ```c
    /// int clock_nanosleep(clockid_t clockid, int flags,
    ///                     const struct timespec *request, struct timespec *remain);
    /// ```
    pub(super) fn sys_clock_nanosleep(&mut self, call: &Call) -> Result {
        let clockid = call.int(0);
        let flags = call.int(1);
        let request = call.pointer(2);
        let remain = call.pointer(3);

        self.sleep(call, clockid, flags, request, remain)
    }

    /// Blocks until the deadline that the first attempt works out. If a signal interrupts a sleep
    /// for a duration, the time that was left goes to `remain`.
    fn sleep(
        &mut self,
        call: &Call,
        clockid: clockid_t,
        flags: c_int,
        request: u64,
        remain: u64,
    ) -> Result {
        let deadline = match self.wait_state(call).deadline {
            Some(deadline) => deadline,
            None => {
                let is_wall = is_wall_clock(clockid)?;
                let Some(ns) = call.read_time(request, NANOSECOND)? else { return fail(EFAULT) };
                let deadline = if flags & TIMER_ABSTIME != 0 {
                    Deadline { is_wall, ns }
                } else {
                    self.wait_state(call).left_at = Some((remain, NANOSECOND));
                    self.time.after(call.host, ns)
                };
                let duration_ns = self.time.left(call.host, deadline);
                self.thread(call.thread).pace.note_sleep(duration_ns);
                deadline
            }
        };
        if self.has_reached(call, deadline) && !self.oversleeps(call, deadline) {
            Ok(Outcome::Done(0))
        } else {
            Ok(Outcome::Blocked(OnSignal::FailsWithEintr))
        }
    }
}

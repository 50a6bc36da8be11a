//! Reading a clock, and sleeping.

use crate::call::{Call, MICROSECOND, OnSignal, Outcome, Result, SECOND, fail, time_words};
use crate::time::{Deadline, is_cpu_clock, is_wall_clock, real_date};
use crate::world::World;
use aftermath_interpose::trace::Clock;
use libc::*;

impl World {
    pub(super) fn read_clock(&mut self, call: &Call) -> Result {
        let [a, b, ..] = call.args;
        let date = self.time.shown(call.host, true);
        // Each reading of a wrong clock is a call, and of a right one only every 32nd.
        if self.time.clock(call.host) != Clock::default() && self.schedule.below(32) > 0 {
            self.thread(call.thread).idle_calls -= 1;
        }
        match (call.number, call.int(0)) {
            (SYS_time, _) => {
                return call
                    .write_words(a, &[date / SECOND])
                    .map(|()| Outcome::Done(date / SECOND));
            }
            (SYS_gettimeofday, _) => call
                .write_words(a, &time_words(date, MICROSECOND))
                .and(call.write_words(b, &[0]))?,
            // The first process compares it with the real times of files.
            (_, CLOCK_REALTIME) if call.host.is_none() => {
                return call
                    .write_words(b, &time_words(real_date(), 1))
                    .map(|()| Outcome::Unscheduled(0));
            }
            (_, clock) if is_cpu_clock(clock) => {
                call.write_words(b, &time_words(self.process(call.process).cpu_ns, 1))?
            }
            (_, clock) => call.write_words(
                b,
                &time_words(self.time.shown(call.host, is_wall_clock(clock)?), 1),
            )?,
        }
        Ok(Outcome::Done(0))
    }

    pub(super) fn sleep(&mut self, call: &Call) -> Result {
        let [clock, flags, time_at, left_at] = match (call.number, call.args) {
            (SYS_nanosleep, [time, left, ..]) => [CLOCK_MONOTONIC as u64, 0, time, left],
            (_, [clock, flags, time, left, ..]) => [clock, flags, time, left],
        };
        let deadline = match self.wait_state(call).deadline {
            Some(deadline) => deadline,
            None => {
                let is_wall = is_wall_clock(clock as clockid_t)?;
                let Some(ns) = call.read_time(time_at, 1)? else { return fail(EFAULT) };
                let is_relative = flags as c_int & TIMER_ABSTIME == 0;
                self.wait_state(call).left_at = is_relative.then_some((left_at, 1));
                if is_relative { self.time.after(call.host, ns) } else { Deadline { is_wall, ns } }
            }
        };
        let is_over = self.has_reached(call, deadline);
        Ok(if is_over { Outcome::Done(0) } else { Outcome::Blocked(OnSignal::FailsWithEintr) })
    }
}

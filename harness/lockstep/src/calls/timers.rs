//! The calls on timers: `alarm`, `setitimer`, POSIX timers and timerfds.

use crate::call::{Call, MICROSECOND, Outcome, Result, SECOND, fail, refuse, time_words};
use crate::file::Kind;
use crate::procfs;
use crate::thread::{Expiry, Timer};
use crate::time::{Deadline, is_wall_clock};
use crate::timers::ALARM;
use crate::world::World;
use libc::*;
use std::sync::Arc;

impl World {
    pub fn answer_timer(&mut self, call: &Call) -> Result {
        let [_, b, c, d, ..] = call.args;
        match call.number {
            SYS_timerfd_create => {
                let is_wall = is_wall_clock(call.int(0))?;
                let level = Arc::default();
                let timer = self.add_timer(call, is_wall, Expiry::Counts(Arc::downgrade(&level)));
                return self.open_simulated(call, Kind::Timer(timer, level), call.int(1));
            }
            SYS_timer_create => self.create_timer(call)?,
            SYS_alarm => {
                let timer = self.timer_of(call)?;
                let left = self.time_left(timer);
                self.arm(timer, i64::from(call.int(0) as u32) * SECOND, 0, false);
                return Ok(Outcome::Done(((left + SECOND / 2) / SECOND).max(left.signum())));
            }
            SYS_setitimer
                if call.int(0) != ITIMER_REAL && b != 0 && call.thread.read(b + 16)? != [0, 0] =>
            {
                return refuse("a timer of CPU time");
            }
            SYS_setitimer | SYS_getitimer if call.int(0) != ITIMER_REAL => {
                return Ok(Outcome::Pass);
            }
            SYS_setitimer => self.exchange_setting(call, [b, c], MICROSECOND, false)?,
            SYS_getitimer => self.exchange_setting(call, [0, b], MICROSECOND, false)?,
            SYS_timerfd_settime if call.int(1) & TFD_TIMER_CANCEL_ON_SET != 0 => {
                return refuse("`TFD_TIMER_CANCEL_ON_SET`");
            }
            SYS_timer_settime | SYS_timerfd_settime => {
                self.exchange_setting(call, [c, d], 1, call.int(1) & TIMER_ABSTIME != 0)?;
            }
            SYS_timer_getoverrun => {
                return self
                    .timer_of(call)
                    .map(|timer| Outcome::Done(self.timers[&timer].overruns));
            }
            SYS_timer_delete => {
                let timer = self.timer_of(call)?;
                self.timers.remove(&timer);
                self.process(call.process).timers.remove(&call.int(0));
            }
            _ => self.exchange_setting(call, [0, b], 1, false)?,
        }
        Ok(Outcome::Done(0))
    }

    fn add_timer(&mut self, call: &Call, is_wall: bool, expiry: Expiry) -> u64 {
        let number = self.serial();
        if let Expiry::Signals { id, .. } = expiry {
            self.process(call.process).timers.insert(id, number);
        }
        let timer =
            Timer { host: call.host, is_wall, next: None, interval: 0, overruns: 0, expiry };
        self.timers.insert(number, timer);
        number
    }

    fn create_timer(&mut self, call: &Call) -> Result<()> {
        let is_wall = is_wall_clock(call.int(0))?;
        let process = &self.processes[&call.process];
        let id = process.timers.last_key_value().map_or(0, |(id, _)| id + 1);
        let [value, how, target] = match call.args[1] {
            0 => [id.into(), SIGALRM.into(), 0],
            event => call.thread.read(event)?,
        };
        let (signal, thread) = match (how as c_int, (how >> 32) as c_int) {
            (_, SIGEV_NONE) => (0, None),
            (signal @ 1..=64, SIGEV_SIGNAL | SIGEV_THREAD) => (signal, None),
            (signal @ 1..=64, SIGEV_THREAD_ID) => {
                // The process names it by its id in the innermost namespace.
                let own = format!("\t{}", target as pid_t);
                let found =
                    process.threads.iter().find(|it| procfs::status(**it, "NSpid").ends_with(&own));
                (signal, Some(found.map_or(fail(EINVAL), |it| Ok(*it))?))
            }
            _ => return fail(EINVAL),
        };
        call.write_int(call.args[2], id)?;
        self.add_timer(
            call,
            is_wall,
            Expiry::Signals { process: call.process, thread, signal, id, value },
        );
        Ok(())
    }

    fn timer_of(&mut self, call: &Call) -> Result<u64> {
        let process = call.process;
        let own = &self.processes[&call.process].timers;
        match call.number {
            SYS_timerfd_settime | SYS_timerfd_gettime => {
                match self.held_file(call, call.int(0))?.kind {
                    Kind::Timer(number, _) => Ok(number),
                    _ => fail(EINVAL),
                }
            }
            SYS_alarm | SYS_setitimer | SYS_getitimer => {
                let expiry =
                    Expiry::Signals { process, thread: None, signal: SIGALRM, id: ALARM, value: 0 };
                Ok(own.get(&ALARM).copied().unwrap_or_else(|| self.add_timer(call, false, expiry)))
            }
            _ => own.get(&call.int(0)).copied().map_or(fail(EINVAL), Ok),
        }
    }

    fn time_left(&self, timer: u64) -> i64 {
        let Timer { host, next, .. } = self.timers[&timer];
        next.map_or(0, |next| self.time.left(host, next).max(MICROSECOND))
    }

    /// Sets a timer and reports its old setting. Either pointer may be null.
    fn exchange_setting(
        &mut self,
        call: &Call,
        [new, old]: [u64; 2],
        unit: i64,
        is_absolute: bool,
    ) -> Result<()> {
        let timer = self.timer_of(call)?;
        let before = [self.timers[&timer].interval, self.time_left(timer)];
        if let Some(interval) = call.read_time(new, unit)? {
            self.arm(timer, call.read_time(new + 16, unit)?.unwrap_or(0), interval, is_absolute);
        }
        call.write_words(old, before.map(|ns| time_words(ns, unit)).as_flattened())
    }

    fn arm(&mut self, timer: u64, ns: i64, interval: i64, is_absolute: bool) {
        let timer = self.timers.get_mut(&timer).expect("its owner has just named it");
        let next = if is_absolute {
            Deadline { is_wall: timer.is_wall, ns }
        } else {
            self.time.after(timer.host, ns)
        };
        timer.next = (ns > 0).then_some(next);
        timer.interval = interval;
        if let Expiry::Counts(level) = &timer.expiry {
            level.upgrade().inspect(|level| level.set(0));
        }
    }
}

//! A timerfd, on the clocks of its host.
//!
//! Nothing runs when it expires. Whoever waits for it asks when that will be, and waits no longer.

use super::{READABLE, check_owner, error, lock, scatter, unsupported, when};
use crate::kernel::Waiting;
use crate::process::Process;
use aftermath_interpose::sockets::{LEAVE_OUT, Setting};
use std::io::{IoSliceMut, Result};
use std::sync::Mutex;
use std::task::Waker;
use std::time::Duration;

pub struct Timer {
    pub(super) owner: Process,
    is_realtime: bool,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// What the clock shows at the first expiry that has not been read, in ns.
    next: Option<i128>,
    interval: Duration,
    /// A relative timer ignores jumps, even on `CLOCK_REALTIME`.
    is_wall: bool,
    /// Whether the watchers have been woken for that expiry. A jump back does not undo it.
    has_fired: bool,
    watchers: Waiting,
}

fn ns(time: Duration) -> i128 {
    time.as_nanos() as i128
}

fn duration(ns: i128) -> Duration {
    Duration::from_nanos(ns.clamp(0, u64::MAX.into()) as u64)
}

impl Timer {
    pub(super) fn new(owner: Process, clock: i32) -> Result<Timer> {
        let is_realtime = match clock {
            libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_ALARM => true,
            libc::CLOCK_MONOTONIC | libc::CLOCK_BOOTTIME | libc::CLOCK_BOOTTIME_ALARM => false,
            _ => return error(libc::EINVAL),
        };
        Ok(Timer { owner, is_realtime, state: Mutex::default() })
    }

    /// The ns since the first expiry that has not been read; negative before it.
    fn overdue(&self, state: &mut State) -> Option<i128> {
        let next = state.next?;
        let overdue = ns(self.owner.read_clock(state.is_wall)) - next;
        if overdue >= 0 && !state.has_fired {
            state.has_fired = true;
            state.watchers.wake();
        }
        Some(if state.has_fired { overdue.max(0) } else { overdue })
    }

    /// The time until it becomes readable, on the host's clock. Wakes its watchers if it has.
    pub fn time_left(&self) -> Option<Duration> {
        let overdue = self.overdue(&mut lock(&self.state))?;
        (overdue < 0).then(|| duration(-overdue))
    }

    pub fn get(&self) -> Setting {
        let state = &mut *lock(&self.state);
        let left = match (self.overdue(state), ns(state.interval)) {
            (Some(overdue @ 0..), interval @ 1..) => interval - overdue % interval,
            (overdue, _) => -overdue.unwrap_or(0),
        };
        Setting { value: duration(left), interval: state.interval }
    }

    /// `uptime` is what `CLOCK_MONOTONIC` shows now. Returns the old setting.
    pub fn set(&self, flags: i32, setting: Setting, uptime: Duration) -> Result<Setting> {
        check_owner(&self.owner, "timerfd")?;
        if flags & !(libc::TFD_TIMER_ABSTIME | libc::TFD_TIMER_CANCEL_ON_SET) != 0 {
            return error(libc::EINVAL);
        }
        let is_absolute = flags & libc::TFD_TIMER_ABSTIME != 0;
        let is_wall = is_absolute && self.is_realtime;
        if is_wall && flags & libc::TFD_TIMER_CANCEL_ON_SET != 0 {
            return unsupported("`TFD_TIMER_CANCEL_ON_SET`", LEAVE_OUT);
        }
        let origin = match (is_wall, is_absolute) {
            (true, _) => 0,
            (_, true) => ns(self.owner.read_clock(false)) - ns(uptime),
            _ => ns(self.owner.read_clock(false)),
        };
        let old = self.get();
        let mut state = lock(&self.state);
        state.next = (!setting.value.is_zero()).then(|| origin + ns(setting.value));
        state.interval = setting.interval;
        state.is_wall = is_wall;
        state.has_fired = false;
        Ok(old)
    }

    /// Reads the number of expiries.
    pub fn take(&self, parts: &mut [IoSliceMut]) -> Result<usize> {
        check_owner(&self.owner, "timerfd")?;
        if parts.iter().map(|part| part.len()).sum::<usize>() < size_of::<u64>() {
            return error(libc::EINVAL);
        }
        let state = &mut *lock(&self.state);
        let Some(overdue @ 0..) = self.overdue(state) else { return error(libc::EAGAIN) };
        let interval = ns(state.interval);
        let count = 1 + overdue.checked_div(interval).unwrap_or(0);
        state.next = state.next.filter(|_| interval > 0).map(|next| next + count * interval);
        state.has_fired = false;
        Ok(scatter(&(count as u64).to_ne_bytes(), parts))
    }

    pub fn events(&self, waker: Option<&Waker>) -> u32 {
        let state = &mut *lock(&self.state);
        self.overdue(state);
        waker.inspect(|waker| state.watchers.add(waker));
        when(state.has_fired, READABLE)
    }

    /// Blocks until it may have expired. Returns false if the process cannot wait.
    pub fn wait(&self) -> bool {
        let expiry = || expiry(&self.owner, self.time_left());
        let known = expiry();
        let has_changed = || self.events(None) != 0 || expiry() != known;
        match self.time_left().filter(|_| !self.owner.is_dead()) {
            Some(left) => {
                self.owner.sleep_unless("a blocking read of a timerfd", left, &has_changed);
                true
            }
            None => self.owner.wait_until(None, has_changed),
        }
    }
}

/// The host's monotonic clock when this time has passed. For the time that a timer has left, it
/// changes only if the timer is set or the wall clock jumps.
pub(super) fn expiry(process: &Process, left: Option<Duration>) -> Option<Duration> {
    left.map(|left| process.read_clock(false) + left)
}

/// As [`Process::wait_until`], for a condition that may come to hold after `time_left()`.
pub(super) fn wait_until(
    process: &Process,
    deadline: Option<Duration>,
    time_left: impl Fn() -> Option<Duration> + Sync,
    ready: impl Fn() -> bool + Sync,
) -> bool {
    loop {
        let left = time_left();
        let known = expiry(process, left);
        let alarm = left.map(|left| process.after(left));
        let alarm = alarm.filter(|alarm| deadline.is_none_or(|deadline| *alarm < deadline));
        let has_changed = || expiry(process, time_left()) != known || ready();
        if !process.wait_until(alarm.or(deadline), has_changed) {
            return false;
        }
        if ready() {
            return true;
        }
    }
}

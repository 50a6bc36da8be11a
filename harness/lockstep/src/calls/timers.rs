//! The calls on timers. Linux has three kinds, and each is a [`Timer`] of the run:
//!
//! | Kind | The process names it by | When it expires |
//! |---|---|---|
//! | `alarm`, `setitimer` | nothing, because it has only one | it sends `SIGALRM` |
//! | POSIX timer | an id | it sends the signal that the process chose |
//! | timerfd | a descriptor | the descriptor becomes readable |
//!
//! The *key* of a timer is its number in [`World::timers`], which no process sees.

use crate::call::{Call, MICROSECOND, NANOSECOND, Outcome, Result, SECOND, fail, time_words};
use crate::file::Kind;
use crate::procfs;
use crate::thread::{Expiry, Timer};
use crate::time::{Deadline, is_wall_clock};
use crate::timers::ALARM;
use crate::world::World;
use aftermath_interpose::trace::step::Tracee;
use libc::*;
use std::sync::Arc;

/// The offset of `it_value` in an `itimerval` or an `itimerspec`. Both start with `it_interval`.
const VALUE_OFFSET: u64 = 16;

/// When a timer expires, in ns.
struct Setting {
    /// The time of the first expiry. With 0, the timer is disarmed.
    value: i64,
    /// The time between later expiries. With 0, the timer expires once.
    interval: i64,
    /// Whether `value` is a time on the clock of the timer, rather than a duration from now.
    is_absolute: bool,
}

impl Setting {
    /// Reads an `itimerval` (in `MICROSECOND`) or an `itimerspec` (in `NANOSECOND`), if `at` is not
    /// null. Of the `flags`, only `TIMER_ABSTIME` counts, which equals `TFD_TIMER_ABSTIME`.
    fn read(call: &Call, at: u64, unit: i64, flags: c_int) -> Result<Option<Setting>> {
        let Some(interval) = call.read_time(at, unit)? else { return Ok(None) };
        let value = call.read_time(at + VALUE_OFFSET, unit)?.unwrap_or(0);
        Ok(Some(Setting { value, interval, is_absolute: flags & TIMER_ABSTIME != 0 }))
    }
}

impl World {
    /// Asks for `SIGALRM` in so many seconds, or cancels that with 0. Returns the seconds that were
    /// left of the previous request.
    ///
    /// ```c
    /// unsigned int alarm(unsigned int seconds);
    /// ```
    pub(super) fn sys_alarm(&mut self, call: &Call) -> Result {
        let seconds = call.uint(0);

        let key = self.alarm_timer(call);
        let left_ns = self.time_left(key);
        let value = i64::from(seconds) * SECOND;
        self.arm(key, Setting { value, interval: 0, is_absolute: false });
        // A result of 0 means that no alarm was set, so an alarm is never rounded down to 0.
        let rounded = (left_ns + SECOND / 2) / SECOND;
        Ok(Outcome::Done(if left_ns > 0 { rounded.max(1) } else { 0 }))
    }

    /// Sets the timer of `alarm`, which is `ITIMER_REAL`, and reports its old setting. The other
    /// values of `which` count CPU time. Computing takes none, so they never expire. PHP sets one for
    /// each request.
    ///
    /// ```c
    /// int setitimer(int which, const struct itimerval *new_value, struct itimerval *old_value);
    /// ```
    pub(super) fn sys_setitimer(&mut self, call: &Call) -> Result {
        let which = call.int(0);
        let new_value = call.pointer(1);
        let old_value = call.pointer(2);

        if which != ITIMER_REAL {
            let arms = new_value != 0 && call.thread.read(new_value + VALUE_OFFSET)? != [0, 0];
            if arms {
                self.notes.add_lacking(call, "timers of CPU time");
            }
            call.write_words(old_value, &[0; 4])?;
            return Ok(Outcome::Unscheduled(0));
        }
        let key = self.alarm_timer(call);
        let setting = Setting::read(call, new_value, MICROSECOND, 0)?;
        self.replace_setting(call, key, setting, old_value, MICROSECOND)
    }

    /// Reports the setting of the timer of `alarm`. The kernel answers for timers of CPU time,
    /// which are never armed.
    ///
    /// ```c
    /// int getitimer(int which, struct itimerval *curr_value);
    /// ```
    pub(super) fn sys_getitimer(&mut self, call: &Call) -> Result {
        let which = call.int(0);
        let curr_value = call.pointer(1);

        if which != ITIMER_REAL {
            return Ok(Outcome::Pass);
        }
        let key = self.alarm_timer(call);
        self.report_setting(call, key, curr_value, MICROSECOND)
    }

    /// Creates a disarmed POSIX timer, and stores its id in `timerid`. `sevp` says which signal it
    /// sends and to whom. If that is null, the timer sends `SIGALRM` to the process.
    ///
    /// ```c
    /// int timer_create(clockid_t clockid, struct sigevent *sevp, int *timerid);
    /// ```
    pub(super) fn sys_timer_create(&mut self, call: &Call) -> Result {
        let clockid = call.int(0);
        let sevp = call.pointer(1);
        let timerid = call.pointer(2);

        let is_wall = is_wall_clock(clockid)?;
        let ids = &self.processes[&call.process].timers;
        let id = ids.last_key_value().map_or(0, |(last, _)| last + 1);
        let expiry = if sevp == 0 {
            let value = id.into();
            Expiry::Signals { process: call.process, thread: None, signal: SIGALRM, id, value }
        } else {
            self.read_sigevent(call, sevp, id)?
        };
        call.write_int(timerid, id)?;
        self.add_timer(call, is_wall, expiry);
        Ok(Outcome::Done(0))
    }

    /// Reads what the POSIX timer `id` is to do when it expires.
    ///
    /// ```c
    /// struct sigevent { long value; int signo; int notify; pid_t thread_id; ... };
    /// ```
    fn read_sigevent(&self, call: &Call, sevp: u64, id: c_int) -> Result<Expiry> {
        let [value, signo_and_notify, thread_id] = call.thread.read(sevp)?;
        let signo = signo_and_notify as c_int;
        let notify = (signo_and_notify >> 32) as c_int;
        let (signal, thread) = match (notify, signo) {
            (SIGEV_NONE, _) => (0, None),
            (SIGEV_SIGNAL | SIGEV_THREAD, 1..=64) => (signo, None),
            (SIGEV_THREAD_ID, 1..=64) => (signo, Some(self.own_thread(call, thread_id as pid_t)?)),
            _ => return fail(EINVAL),
        };
        Ok(Expiry::Signals { process: call.process, thread, signal, id, value })
    }

    /// Finds the thread that the calling process knows as `tid`. That is its id in the innermost
    /// PID namespace, which comes last in the line `NSpid` of its status.
    fn own_thread(&self, call: &Call, tid: pid_t) -> Result<Tracee> {
        let last_column = format!("\t{tid}");
        for thread in &self.processes[&call.process].threads {
            if procfs::status(*thread, "NSpid").ends_with(&last_column) {
                return Ok(*thread);
            }
        }
        fail(EINVAL)
    }

    /// Arms or disarms a POSIX timer, and reports its old setting.
    ///
    /// ```c
    /// int timer_settime(int timerid, int flags,
    ///                   const struct itimerspec *new_value, struct itimerspec *old_value);
    /// ```
    pub(super) fn sys_timer_settime(&mut self, call: &Call) -> Result {
        let timerid = call.int(0);
        let flags = call.int(1);
        let new_value = call.pointer(2);
        let old_value = call.pointer(3);

        let key = self.posix_timer(call, timerid)?;
        let setting = Setting::read(call, new_value, NANOSECOND, flags)?;
        self.replace_setting(call, key, setting, old_value, NANOSECOND)
    }

    /// Reports the setting of a POSIX timer.
    ///
    /// ```c
    /// int timer_gettime(int timerid, struct itimerspec *curr_value);
    /// ```
    pub(super) fn sys_timer_gettime(&mut self, call: &Call) -> Result {
        let timerid = call.int(0);
        let curr_value = call.pointer(1);

        let key = self.posix_timer(call, timerid)?;
        self.report_setting(call, key, curr_value, NANOSECOND)
    }

    /// Returns how many expiries of a POSIX timer sent no signal, because one was still pending.
    ///
    /// ```c
    /// int timer_getoverrun(int timerid);
    /// ```
    pub(super) fn sys_timer_getoverrun(&mut self, call: &Call) -> Result {
        let timerid = call.int(0);

        let key = self.posix_timer(call, timerid)?;
        Ok(Outcome::Done(self.timers[&key].overruns))
    }

    /// Removes a POSIX timer.
    ///
    /// ```c
    /// int timer_delete(int timerid);
    /// ```
    pub(super) fn sys_timer_delete(&mut self, call: &Call) -> Result {
        let timerid = call.int(0);

        let key = self.posix_timer(call, timerid)?;
        self.timers.remove(&key);
        self.process(call.process).timers.remove(&timerid);
        Ok(Outcome::Done(0))
    }

    /// Creates a disarmed timer, and returns a descriptor from which its expiries can be read. The
    /// timer has only a weak reference to their count, so it ends with its last descriptor.
    ///
    /// ```c
    /// int timerfd_create(int clockid, int flags);
    /// ```
    pub(super) fn sys_timerfd_create(&mut self, call: &Call) -> Result {
        let clockid = call.int(0);
        let flags = call.int(1);

        let is_wall = is_wall_clock(clockid)?;
        let expiries = Arc::default();
        let key = self.add_timer(call, is_wall, Expiry::Counts(Arc::downgrade(&expiries)));
        self.open_simulated(call, Kind::Timer(key, expiries), flags)
    }

    /// Arms or disarms a timerfd, and reports its old setting. `TFD_TIMER_CANCEL_ON_SET` asks to be
    /// told when the wall clock jumps, and fails as it did before Linux 3.0.
    ///
    /// ```c
    /// int timerfd_settime(int fd, int flags,
    ///                     const struct itimerspec *new_value, struct itimerspec *old_value);
    /// ```
    pub(super) fn sys_timerfd_settime(&mut self, call: &Call) -> Result {
        let fd = call.int(0);
        let flags = call.int(1);
        let new_value = call.pointer(2);
        let old_value = call.pointer(3);

        if flags & TFD_TIMER_CANCEL_ON_SET != 0 {
            return self.lack(call, "`TFD_TIMER_CANCEL_ON_SET`", EINVAL);
        }
        let key = self.timerfd_timer(call, fd)?;
        let setting = Setting::read(call, new_value, NANOSECOND, flags)?;
        self.replace_setting(call, key, setting, old_value, NANOSECOND)
    }

    /// Reports the setting of a timerfd.
    ///
    /// ```c
    /// int timerfd_gettime(int fd, struct itimerspec *curr_value);
    /// ```
    pub(super) fn sys_timerfd_gettime(&mut self, call: &Call) -> Result {
        let fd = call.int(0);
        let curr_value = call.pointer(1);

        let key = self.timerfd_timer(call, fd)?;
        self.report_setting(call, key, curr_value, NANOSECOND)
    }

    /// The key of the timer that `alarm` and `setitimer` share. It is created on first use.
    fn alarm_timer(&mut self, call: &Call) -> u64 {
        let process = call.process;
        if let Some(key) = self.processes[&process].timers.get(&ALARM) {
            return *key;
        }
        let expiry =
            Expiry::Signals { process, thread: None, signal: SIGALRM, id: ALARM, value: 0 };
        self.add_timer(call, false, expiry)
    }

    /// The key of a POSIX timer of the calling process.
    fn posix_timer(&self, call: &Call, timerid: c_int) -> Result<u64> {
        match self.processes[&call.process].timers.get(&timerid) {
            Some(key) => Ok(*key),
            None => fail(EINVAL),
        }
    }

    /// The key of the timer behind a timerfd.
    fn timerfd_timer(&mut self, call: &Call, fd: c_int) -> Result<u64> {
        match self.held_file(call, fd)?.kind {
            Kind::Timer(key, _) => Ok(key),
            _ => fail(EINVAL),
        }
    }

    /// Adds a disarmed timer to the run, and returns its key.
    fn add_timer(&mut self, call: &Call, is_wall: bool, expiry: Expiry) -> u64 {
        let key = self.serial();
        if let Expiry::Signals { id, .. } = expiry {
            self.process(call.process).timers.insert(id, key);
        }
        let timer =
            Timer { host: call.host, is_wall, next: None, interval: 0, overruns: 0, expiry };
        self.timers.insert(key, timer);
        key
    }

    /// The ns until a timer expires. Since 0 means disarmed, an armed timer has at least 1 µs.
    fn time_left(&self, key: u64) -> i64 {
        let Timer { host, next, .. } = self.timers[&key];
        next.map_or(0, |next| self.time.left(host, next).max(MICROSECOND))
    }

    /// The interval of a timer and its time left, as the words of an `itimerval` or `itimerspec`.
    fn setting_words(&self, key: u64, unit: i64) -> [[i64; 2]; 2] {
        [time_words(self.timers[&key].interval, unit), time_words(self.time_left(key), unit)]
    }

    /// Ends a call that stores the setting of a timer in `curr_value`.
    fn report_setting(&self, call: &Call, key: u64, curr_value: u64, unit: i64) -> Result {
        call.write_words(curr_value, self.setting_words(key, unit).as_flattened())?;
        Ok(Outcome::Done(0))
    }

    /// Ends a call that gives a timer a `new` setting, and stores the previous one in `old_value`.
    fn replace_setting(
        &mut self,
        call: &Call,
        key: u64,
        new: Option<Setting>,
        old_value: u64,
        unit: i64,
    ) -> Result {
        let old = self.setting_words(key, unit);
        if let Some(new) = new {
            self.arm(key, new);
        }
        call.write_words(old_value, old.as_flattened())?;
        Ok(Outcome::Done(0))
    }

    /// Applies a setting. As on Linux, a timerfd forgets the expiries that have not been read.
    fn arm(&mut self, key: u64, setting: Setting) {
        let timer = self.timers.get_mut(&key).expect("its owner has just named it");
        let next = if setting.is_absolute {
            Deadline { is_wall: timer.is_wall, ns: setting.value }
        } else {
            self.time.after(timer.host, setting.value)
        };
        timer.next = (setting.value > 0).then_some(next);
        timer.interval = setting.interval;
        if let Expiry::Counts(expiries) = &timer.expiry
            && let Some(expiries) = expiries.upgrade()
        {
            expiries.set(0);
        }
    }
}

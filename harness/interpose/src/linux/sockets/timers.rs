//! The calls on timerfds, and on timers that send a signal.

use super::error;
use crate::sockets::{Alarm, Fd, Setting, Sockets};
use crate::system::{clock, gate};
use libc::{c_int, c_long};
use std::io::Result;
use std::time::Duration;

/// An `itimerspec` or `itimerval`: the interval and the value, each in seconds and a fraction.
type Raw = [[i64; 2]; 2];

/// The ns in the unit of a fraction.
const NANOS: i64 = 1;
const MICROS: i64 = 1000;

/// # Safety
/// `at` must be null, which disarms a timer, or valid.
unsafe fn read(at: usize, unit: i64) -> Result<Setting> {
    let time = |[seconds, fraction]: [i64; 2]| match (seconds, fraction.saturating_mul(unit)) {
        (0.., ns @ 0..1_000_000_000) => Ok(Duration::new(seconds as u64, ns as u32)),
        _ => error(libc::EINVAL),
    };
    // SAFETY: the caller's promise.
    let [interval, value] = unsafe { (at as *const Raw).as_ref() }.copied().unwrap_or_default();
    Ok(Setting { value: time(value)?, interval: time(interval)? })
}

/// # Safety
/// `to` must be null or valid.
unsafe fn write(setting: Setting, to: usize, unit: i64) -> usize {
    let raw = |time: Duration| [time.as_secs() as i64, i64::from(time.subsec_nanos()) / unit];
    if to != 0 {
        // SAFETY: the caller's promise.
        unsafe { (to as *mut Raw).write([setting.interval, setting.value].map(raw)) };
    }
    0
}

/// A call on a simulated timerfd.
///
/// # Safety
/// The arguments must be valid for this system call.
pub(super) unsafe fn call(
    sockets: &dyn Sockets,
    number: c_long,
    [fd, b, c, d, ..]: [usize; 6],
) -> Option<Result<usize>> {
    let set = |new| sockets.timer_set(fd as Fd, b as c_int, new, clock::now(libc::CLOCK_MONOTONIC));
    // SAFETY: each pointer is that of an `itimerspec`.
    Some(unsafe {
        match number {
            libc::SYS_timerfd_gettime => {
                sockets.timer_get(fd as Fd).map(|now| write(now, b, NANOS))
            }
            libc::SYS_timerfd_settime => {
                read(c, NANOS).and_then(set).map(|old| write(old, d, NANOS))
            }
            _ => return None,
        }
    })
}

/// The calls that arm or disarm an [`Alarm`]. The kernel only gives out the ids of POSIX timers.
///
/// # Safety
/// The arguments must be valid for this system call.
pub(super) unsafe fn alarm(
    sockets: &dyn Sockets,
    number: c_long,
    args: [usize; 6],
) -> Option<Result<usize>> {
    let [_, b, c, d, ..] = args;
    let id = args[0] as c_int;
    // SAFETY: each pointer has the type that its system call prescribes.
    let set = |alarm, new, old, unit| unsafe {
        let value = sockets.set_alarm(alarm, read(new, unit)?.value)?;
        Ok(write(Setting { value, interval: Duration::ZERO }, old, unit))
    };
    Some(match number {
        #[cfg(target_arch = "x86_64")]
        libc::SYS_alarm => {
            let time = Duration::from_secs((id as u32).into());
            sockets.set_alarm(Alarm::Interval(libc::ITIMER_REAL), time).map(|left| {
                let rounded = (left + Duration::from_millis(500)).as_secs() as usize;
                rounded.max((!left.is_zero()).into())
            })
        }
        libc::SYS_setitimer => set(Alarm::Interval(id), b, c, MICROS),
        libc::SYS_timer_settime if b as c_int == 0 => set(Alarm::Posix(id), c, d, NANOS),
        // SAFETY: the call takes no pointer.
        libc::SYS_timer_delete if unsafe { gate::real(number, args) } == 0 => {
            set(Alarm::Posix(id), 0, 0, NANOS)
        }
        _ => return None,
    })
}

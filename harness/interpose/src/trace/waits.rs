//! Calls that take or return a time. The kernel goes by the machine's clocks, so a timeout is
//! converted on its way in, and a reading on its way out. Otherwise a wait for one second would hang
//! on a clock that is an hour ahead, and end at once on one that is behind.

#![allow(non_upper_case_globals)]

use super::arch::calls::*;
use super::clock::{Clock, SECOND, now};
use super::tracee::{Call, Tracee};
use std::io;

pub(super) const FUTEX_COMMAND: u32 = 0x7f;
pub(super) const FUTEX_LOCK_PI2: c_int = 13;

// Results that make the kernel repeat a call: from its arguments, or with its saved timeout.
const RESTART_NO_HANDLER: i64 = -514;
const RESTART_BLOCK: i64 = -516;

/// A converted timeout lies this far below the stack pointer, beyond the red zone.
const BELOW_STACK: u64 = 128 + 32;

/// The units of the second field of a time, ns.
const NANO: i64 = 1;
const MICRO: i64 = 1_000;

#[derive(Clone, Copy)]
enum Timeout {
    Millis,
    Span {
        unit: i64,
    },
    /// A `timespec` on this clock.
    Until(clockid_t),
    /// An interval, and the time until the first expiry or the time of it.
    Timer {
        unit: i64,
        is_absolute: bool,
    },
}

/// The argument with the timeout of a call, and its form.
fn timeout(call: &Call) -> Option<(usize, Timeout)> {
    let span = Timeout::Span { unit: NANO };
    let flags = call.args[1] as c_int;
    let is_absolute = flags & TIMER_ABSTIME != 0;
    Some(match call.number as c_long {
        SYS_futex => match flags & FUTEX_COMMAND as c_int {
            FUTEX_WAIT => (3, span),
            FUTEX_LOCK_PI => (3, Timeout::Until(CLOCK_REALTIME)),
            _ if flags & FUTEX_CLOCK_REALTIME != 0 => (3, Timeout::Until(CLOCK_REALTIME)),
            _ => (3, Timeout::Until(CLOCK_MONOTONIC)),
        },
        SYS_clock_nanosleep => {
            let clock = call.args[0] as clockid_t;
            is_wall(clock)?;
            (2, if is_absolute { Timeout::Until(clock) } else { span })
        }
        SYS_mq_timedsend | SYS_mq_timedreceive => (4, Timeout::Until(CLOCK_REALTIME)),
        SYS_nanosleep => (0, span),
        SYS_ppoll | SYS_rt_sigtimedwait => (2, span),
        SYS_epoll_pwait2 | SYS_semtimedop => (3, span),
        SYS_pselect6 => (4, span),
        SYS_select => (4, Timeout::Span { unit: MICRO }),
        SYS_poll => (2, Timeout::Millis),
        SYS_epoll_wait | SYS_epoll_pwait => (3, Timeout::Millis),
        SYS_timerfd_settime | SYS_timer_settime => (2, Timeout::Timer { unit: NANO, is_absolute }),
        SYS_setitimer if call.args[0] == 0 => {
            (1, Timeout::Timer { unit: MICRO, is_absolute: false })
        }
        _ => return None,
    })
}

/// Whether a clock shows the date; `None` if it counts CPU time.
fn is_wall(clock: clockid_t) -> Option<bool> {
    match clock {
        CLOCK_REALTIME | CLOCK_REALTIME_COARSE | CLOCK_REALTIME_ALARM | CLOCK_TAI => Some(true),
        CLOCK_MONOTONIC | CLOCK_MONOTONIC_RAW | CLOCK_MONOTONIC_COARSE => Some(false),
        CLOCK_BOOTTIME | CLOCK_BOOTTIME_ALARM => Some(false),
        _ => None,
    }
}

/// Whether a call waits until a certain time, so that it must be repeated when the clock changes.
pub(super) fn has_deadline(call: &Call) -> bool {
    matches!(timeout(call), Some((_, Timeout::Until(_))))
}

/// Converts the time in two fields. An invalid one, or one that means never, stays as it is.
fn convert(time: [i64; 2], unit: i64, change: impl Fn(i64) -> i64) -> [i64; 2] {
    let is_valid = time[0] >= 0 && (0..SECOND / unit).contains(&time[1]);
    let ns = time[0].checked_mul(SECOND).filter(|_| is_valid);
    let Some(ns) = ns.and_then(|ns| ns.checked_add(time[1] * unit)) else { return time };
    // Zero disarms a timer.
    let ns = if ns == 0 { 0 } else { change(ns).max(unit) };
    [ns / SECOND, ns % SECOND / unit]
}

/// Replaces the timeout of a call that is about to start. [`leave`] must follow.
pub(super) fn enter(tracee: Tracee, call: &Call, clock: Clock) -> io::Result<()> {
    let Some((argument, form)) = timeout(call) else { return Ok(()) };
    let given = call.args[argument];
    let span = |ns| clock.real_span(ns);
    let until = |id: clockid_t, ns: i64| {
        let real = now(id);
        let shown = real + clock.ahead(is_wall(id) == Some(true));
        real.saturating_add(clock.real_span(ns.saturating_sub(shown)))
    };
    let words = match form {
        Timeout::Millis => {
            let millis = span((given as c_int).into()).min(c_int::MAX.into());
            return tracee.set_argument(argument, millis as u64);
        }
        Timeout::Span { unit } => convert(tracee.read(given)?, unit, span).to_vec(),
        Timeout::Until(id) => convert(tracee.read(given)?, NANO, |ns| until(id, ns)).to_vec(),
        Timeout::Timer { unit, is_absolute } => {
            let [a, b, c, d] = tracee.read(given)?;
            // The call does not name the timer's clock. No machine has been up for ten years.
            let id = if c > 10 * 365 * 86_400 { CLOCK_REALTIME } else { CLOCK_MONOTONIC };
            let first = |ns| if is_absolute { until(id, ns) } else { span(ns) };
            [convert([a, b], unit, span), convert([c, d], unit, first)].concat()
        }
    };
    tracee.write(call.stack - BELOW_STACK, &words)?;
    tracee.set_argument(argument, call.stack - BELOW_STACK)
}

/// Restores the argument of a call that has returned, and converts the times that it returns.
pub(super) fn leave(tracee: Tracee, call: &Call, result: i64, clock: Clock) -> io::Result<()> {
    if let Some((argument, _)) = timeout(call) {
        tracee.set_argument(argument, call.args[argument])?;
    }
    let rewrite = |from: u64, to: u64, unit, change: &dyn Fn(i64) -> i64| {
        if to == 0 { Ok(()) } else { tracee.write(to, &convert(tracee.read(from)?, unit, change)) }
    };
    let args = call.args;
    let copy = call.stack - BELOW_STACK;
    let left = &|ns| clock.shown_span(ns);
    match call.number as c_long {
        _ if result == RESTART_BLOCK && has_deadline(call) => tracee.set_result(RESTART_NO_HANDLER),
        SYS_clock_gettime if result == 0 => match is_wall(args[0] as clockid_t) {
            Some(is_wall) => rewrite(args[1], args[1], NANO, &|ns| ns + clock.ahead(is_wall)),
            None => Ok(()),
        },
        SYS_gettimeofday if result == 0 => {
            rewrite(args[0], args[0], MICRO, &|ns| ns + clock.ahead(true))
        }
        SYS_time if result >= 0 => {
            let seconds = (now(CLOCK_REALTIME) + clock.ahead(true)) / SECOND;
            tracee.set_result(seconds)?;
            if args[0] == 0 { Ok(()) } else { tracee.write(args[0], &[seconds]) }
        }
        // These return the time that is left.
        SYS_select => rewrite(copy, args[4], MICRO, left),
        SYS_pselect6 => rewrite(copy, args[4], NANO, left),
        SYS_ppoll => rewrite(copy, args[2], NANO, left),
        SYS_nanosleep if result == RESTART_BLOCK => rewrite(args[1], args[1], NANO, left),
        SYS_clock_nanosleep if result == RESTART_BLOCK => rewrite(args[3], args[3], NANO, left),
        _ => Ok(()),
    }
}

//! Timers that send a signal, such as `alarm`. The signal is not simulated, so such a timer fails
//! the run when it expires. A watchdog that never does is harmless.

use super::lock;
use crate::process::Process;
use aftermath_interpose::sockets::Alarm;
use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;
use tokio::task::AbortHandle;

/// By process: the monotonic clock at the expiry, and the task that waits for it.
static ARMED: Mutex<BTreeMap<(u64, Alarm), (Duration, AbortHandle)>> = Mutex::new(BTreeMap::new());

/// Arms a timer, or disarms it with zero. Returns the time that it had left.
pub(super) fn set(process: &Process, alarm: Alarm, time: Duration) -> Duration {
    let key = (process.id(), alarm);
    let now = process.read_clock(false);
    let old = lock(&ARMED).remove(&key);
    let what = match alarm {
        Alarm::Interval(_) => "`alarm` or `setitimer`, which expired",
        Alarm::Posix(_) => "`timer_create`, whose timer expired",
    };
    let hint = "Its signal is not simulated. Use a timerfd, a sleep or `tokio::time`";
    if !time.is_zero()
        && let Some(task) = process.refuse_after(time, what, hint)
    {
        lock(&ARMED).insert(key, (now.saturating_add(time), task));
    }
    old.map_or(Duration::ZERO, |(expiry, task)| {
        task.abort();
        expiry.saturating_sub(now)
    })
}

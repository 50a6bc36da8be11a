//! The local time of a process.
//!
//! The run's thread cannot be suspended in a blocking call. Instead the local time of the process
//! runs ahead of the world's, and the process has no turn until the world has caught up. Its
//! packets wait as well. If a timed crash is due on the way, the process dies in that call.

use super::{Process, lock};
use std::pin::pin;
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Context, Waker};
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::time::{Instant, advance};

/// The tokio runtime of a process.
#[derive(Clone)]
pub(super) struct Runtime {
    pub handle: Handle,
    /// Its clock when it started, and the host's monotonic clock then, in whole ms.
    start: (Instant, u64),
    /// Wakes the future that a turn blocks on.
    turn: Waker,
}

impl Process {
    /// Its local virtual time, since the start of the run.
    pub fn now(&self) -> Duration {
        Duration::from_nanos(self.0.now_ns.load(Relaxed))
    }

    pub(super) fn set_now(&self, now: Duration) {
        self.0.now_ns.store(now.as_nanos().try_into().unwrap_or(u64::MAX), Relaxed);
        self.0.disk.set_now(self.0.host.clock.timestamp(now));
    }

    pub fn now_ms(&self) -> u64 {
        self.0.now_ns.load(Relaxed) / 1_000_000
    }

    /// Whether its local time is past this ms.
    pub fn is_ahead_of(&self, ms: u64) -> bool {
        self.now_ms() > ms
    }

    /// The host's monotonic clock at the start of a virtual ms, in whole ms, as tokio's timers count.
    pub fn ticks_at(&self, ms: u64) -> u64 {
        self.0.host.clock.monotonic(Duration::from_millis(ms)).as_millis() as u64
    }

    /// The virtual time at which `time` has passed on the host's monotonic clock.
    pub fn after(&self, time: Duration) -> Duration {
        let clock = &self.0.host.clock;
        let now = self.now();
        clock.virtual_time(clock.monotonic(now).saturating_add(time.min(A_CENTURY))).max(now)
    }

    /// Lets the clock of the current tokio runtime follow the local time. `turn` wakes the future
    /// that the runtime blocks on. Returns tokio's time, and the ticks that it stands for.
    pub fn attach_runtime(&self, turn: &Waker) -> (Instant, u64) {
        let start = (Instant::now(), self.ticks_at(self.now_ms()));
        *lock(&self.0.runtime) =
            Some(Runtime { handle: Handle::current(), start, turn: turn.clone() });
        start
    }

    /// Ends the reference cycle through the runtime's hooks.
    pub fn detach_runtime(&self) {
        let _runtime = lock(&self.0.runtime).take();
    }

    /// Makes the runtime poll the future of the turn.
    pub fn wake_turn(&self) {
        if let Some(runtime) = &*lock(&self.0.runtime) {
            runtime.turn.wake_by_ref();
        }
    }

    /// What the process has sent so far leaves the host at its local time.
    pub fn flush_packets(&self) {
        self.0.host.hold_packets(&self.0.kernel, self.now_ms());
    }

    /// Moves the local time forwards, and dies on the way if a crash is due.
    pub(super) fn advance_to(&self, time: Duration) {
        let ms = time.as_millis() as u64;
        let is_new_ms = !self.is_dead() && ms > self.now_ms();
        if is_new_ms && ms >= self.0.host.crash_ms() {
            self.die();
        } else if is_new_ms {
            self.flush_packets();
            self.advance_timers(ms);
            self.cancel_probe();
        }
        self.set_now(time.max(self.now()));
        self.halt_if_frozen();
    }

    /// Code that reads tokio's clock after a blocking call must see the time that it took.
    fn advance_timers(&self, ms: u64) {
        let Some(Runtime { handle, start, .. }) = lock(&self.0.runtime).clone() else { return };
        let _within = handle.enter();
        let due = start.0 + Duration::from_millis(self.ticks_at(ms).saturating_sub(start.1));
        let step = advance(due.saturating_duration_since(Instant::now()));
        // The first poll moves the clock; the rest of the future only yields.
        let _ = pin!(step).poll(&mut Context::from_waker(Waker::noop()));
    }
}

/// Longer timeouts are cut to this, so that they fit in 64 bits of ns.
const A_CENTURY: Duration = Duration::from_secs(100 * 365 * 86_400);

//! The clocks and waits behind the kernel's timers.

use super::Process;
use super::threads::Reason;
use std::time::Duration;

impl Process {
    /// Reads the wall clock or the monotonic clock of its host.
    pub fn read_clock(&self, is_wall: bool) -> Duration {
        let (clock, now) = (&self.0.host.clock, self.now());
        if is_wall { clock.wall(now) } else { clock.monotonic(now) }
    }

    /// Blocks until `ready` holds or `time` has passed on the host's clock.
    /// It needs no packet, so the thread of the runtime may call it.
    pub fn sleep_unless(&self, time: Duration, ready: impl Fn() -> bool + Sync) {
        self.block(Reason::Sleep, Some(self.after(time)), &ready);
    }

    /// Fails the run after this time, unless the result is aborted or the process ends first.
    pub fn refuse_after(
        &self,
        time: Duration,
        what: &'static str,
        hint: &'static str,
    ) -> Option<tokio::task::AbortHandle> {
        let (process, runtime) = (self.clone(), super::lock(&self.0.runtime).clone()?);
        let _within = runtime.handle.enter();
        let expiry = tokio::time::sleep(time);
        let task = tokio::spawn(async move {
            expiry.await;
            process.refuse(what, hint);
        });
        Some(task.abort_handle())
    }
}

//! The clocks and waits behind the kernel's timers.

use super::Process;
use std::time::Duration;

impl Process {
    /// Reads the wall clock or the monotonic clock of its host.
    pub fn read_clock(&self, is_wall: bool) -> Duration {
        let clock = &self.0.host.clock;
        let now = self.now();
        if is_wall { clock.wall(now) } else { clock.monotonic(now) }
    }

    /// Fails the run after this time, unless the result is aborted or the process ends first.
    pub fn refuse_after(
        &self,
        time: Duration,
        what: &'static str,
        hint: &'static str,
    ) -> Option<tokio::task::AbortHandle> {
        let process = self.clone();
        let runtime = super::lock(&self.0.runtime).clone()?;
        let _within = runtime.handle.enter();
        let expiry = tokio::time::sleep(time);
        let task = tokio::spawn(async move {
            expiry.await;
            process.refuse(what, hint);
        });
        Some(task.abort_handle())
    }
}

//! The calls that send signals or wait for them. The kernel keeps and delivers the signals, and
//! [`crate::signals`] ends a blocked call when one arrives.

use crate::call::{Call, Failure, NANOSECOND, OnSignal, Outcome, Result, fail};
use crate::file::{Kind, Level};
use crate::world::World;
use libc::*;
use std::sync::atomic::Ordering::Relaxed;

impl World {
    /// Lets the kernel send a signal, and then finds out whom it has killed, paused or woken. That
    /// may be the caller itself. All calls that send a signal come here.
    ///
    /// ```c
    /// int kill(pid_t pid, int sig);
    /// ```
    pub(super) fn sys_kill(&mut self, call: &Call) -> Result {
        self.activity.note_change(call);
        self.empty_host_before_kill(call).map_err(Failure::untraceable)?;
        let result = self.run_in_kernel(call)?;
        self.settle().map_err(Failure::untraceable)?;
        if self.threads.contains_key(&call.thread) {
            Ok(Outcome::Done(result))
        } else {
            Err(Failure::Gone)
        }
    }

    /// Blocks until a signal arrives that is not in `mask`. The call has no other way to end.
    ///
    /// ```c
    /// int rt_sigsuspend(const sigset_t *mask, size_t sigsetsize);
    /// ```
    pub(super) fn sys_rt_sigsuspend(&mut self, call: &Call) -> Result {
        let mask = call.pointer(0);

        self.wait_state(call).mask_at = mask;
        Ok(Outcome::Blocked(OnSignal::FailsWithEintr))
    }

    /// Waits for one of the signals in `set`, takes it without running its handler, and returns
    /// its number. Each attempt asks the kernel with a timeout of zero.
    ///
    /// ```c
    /// int rt_sigtimedwait(const sigset_t *set, siginfo_t *info,
    ///                     const struct timespec *timeout, size_t sigsetsize);
    /// ```
    pub(super) fn sys_rt_sigtimedwait(&mut self, call: &Call) -> Result {
        const TIMEOUT: usize = 2;
        let timeout = call.pointer(TIMEOUT);

        let timeout_ns = call.read_time(timeout, NANOSECOND)?;
        let (result, _) = self.run_in_kernel_with(call, TIMEOUT, &[0; size_of::<timespec>()])?;
        if result != i64::from(-EAGAIN) {
            self.refresh_signals(call.process)?;
            Ok(Outcome::Done(result))
        } else if self.has_timed_out(call, timeout_ns) {
            fail(EAGAIN)
        } else {
            Ok(Outcome::Blocked(OnSignal::FailsWithEintr))
        }
    }

    /// Returns a descriptor from which the signals in `mask` can be read: a new one if `fd` is -1,
    /// and otherwise `fd` with its mask replaced.
    ///
    /// Its readiness is simulated, because a real signalfd would show the tracer's own signals
    /// when the tracer polls it.
    ///
    /// ```c
    /// int signalfd(int fd, const sigset_t *mask, size_t sizemask);
    /// int signalfd4(int fd, const sigset_t *mask, size_t sizemask, int flags);
    /// ```
    pub(super) fn sys_signalfd(&mut self, call: &Call) -> Result {
        let fd = call.int(0);
        let mask = call.pointer(1);
        let flags = if call.number == SYS_signalfd4 { call.int(3) } else { 0 };

        let signals = call.read_word(mask)?;
        let outcome = if fd == -1 {
            self.open_simulated(call, Kind::Signals(signals.into(), Level::default()), flags)?
        } else {
            let file = self.held_file(call, fd)?;
            let Kind::Signals(accepted, _) = &file.kind else { return fail(EINVAL) };
            accepted.store(signals, Relaxed);
            Outcome::Done(self.run_in_kernel(call)?)
        };
        self.process(call.process).has_signalfd = true;
        Ok(outcome)
    }
}

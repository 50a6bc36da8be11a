//! Waiting for what the kernel keeps: children, file locks, and System V semaphores and queues.

use crate::call::{Call, MILLISECOND, OnSignal, Outcome, Result, fail, refuse};
use crate::world::World;
use libc::*;

/// Nothing tells when a lock is released, so a waiter tries again after this time.
const RETRY_NS: i64 = MILLISECOND;

impl World {
    pub(super) fn await_child(&mut self, call: &Call) -> Result {
        let index = if call.number == SYS_wait4 { 2 } else { 3 };
        let flags = call.int(index);
        let usage_at = call.args[index + 1];
        let attempt = call.with_arg(index, (flags | WNOHANG) as u64).with_arg(index + 1, 0);
        let (result, has_found) = if call.number == SYS_wait4 {
            self.run_in_kernel(&attempt).map(|result| (result, result > 0))?
        } else {
            // The signal, the error, the code, padding, the pid, the user and the status.
            let (result, info) = self.run_in_kernel_with(&attempt, 2, &[0; 28])?;
            if result == 0 && call.args[2] != 0 {
                call.thread.write_bytes(call.args[2], &info)?;
            }
            (result, info[0] != 0)
        };
        if has_found {
            call.write_words(usage_at, &[0; size_of::<rusage>() / 8])?;
        }
        if has_found || result < 0 || flags & WNOHANG != 0 {
            return Ok(Outcome::Done(result));
        }
        let mut children = self.processes.values().filter(|it| it.parent == Some(call.process));
        if flags & WUNTRACED != 0 && children.any(|child| child.is_paused) {
            return refuse("a wait for a stopped child");
        }
        self.parents.add(Some(&self.threads[&call.thread].waker));
        Ok(Outcome::Blocked(OnSignal::Restarts))
    }

    /// A call that does not wait if the argument at `index` has `flag`.
    pub(super) fn try_without_waiting(&mut self, call: &Call, index: usize, flag: c_int) -> Result {
        let result = self.run_in_kernel(&call.with_arg(index, (call.int(index) | flag) as u64))?;
        let on_signal =
            if call.number == SYS_flock { OnSignal::Restarts } else { OnSignal::FailsWithEintr };
        let waits = call.int(index) & flag == 0;
        Ok(if waits { self.retry_if_busy(call, result, on_signal) } else { Outcome::Done(result) })
    }

    pub(super) fn change_semaphores(&mut self, call: &Call) -> Result {
        let timeout =
            if call.number == SYS_semop { None } else { call.read_time(call.args[3], 1)? };
        let mut operations =
            call.read_bytes(call.args[1], call.int(2) as u16 as usize * size_of::<sembuf>())?;
        // It is in the last byte of an operation.
        let no_wait = (IPC_NOWAIT >> 8) as u8;
        let mut waits = true;
        for [.., flags] in operations.as_chunks_mut::<{ size_of::<sembuf>() }>().0 {
            waits &= *flags & no_wait == 0;
            *flags |= no_wait;
        }
        let (result, _) = self.run_in_kernel_with(call, 1, &operations)?;
        if result == i64::from(-EAGAIN) && (!waits || self.has_timed_out(call, timeout)) {
            return fail(EAGAIN);
        }
        Ok(self.retry_if_busy(call, result, OnSignal::FailsWithEintr))
    }

    pub(super) fn retry_if_busy(
        &mut self,
        call: &Call,
        result: i64,
        on_signal: OnSignal,
    ) -> Outcome {
        if ![EAGAIN, ENOMSG].contains(&(-result as c_int)) {
            return Outcome::Done(result);
        }
        self.contenders.add(Some(&self.threads[&call.thread].waker));
        self.set_alarm(call.thread, Some(self.time.now + RETRY_NS));
        Outcome::Blocked(on_signal)
    }
}

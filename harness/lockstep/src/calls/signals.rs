//! The calls that send signals or wait for them.

use crate::call::{Call, Failure, OnSignal, Outcome, Result, fail};
use crate::file::Kind;
use crate::world::World;
use libc::*;
use std::sync::atomic::Ordering::Relaxed;

impl World {
    /// `kill` and its relatives.
    pub fn send_signal(&mut self, call: &Call) -> Result {
        let result = self.run_in_kernel(call)?;
        self.settle().map_err(Failure::untraceable)?;
        if self.threads.contains_key(&call.thread) {
            Ok(Outcome::Done(result))
        } else {
            Err(Failure::Gone)
        }
    }

    /// `rt_sigtimedwait`.
    pub fn await_signal(&mut self, call: &Call) -> Result {
        let timeout = call.read_time(call.args[2], 1)?;
        let (result, _) = self.run_in_kernel_with(call, 2, &[0; size_of::<timespec>()])?;
        if result != i64::from(-EAGAIN) {
            self.refresh_signals(call.process)?;
            return Ok(Outcome::Done(result));
        }
        if self.has_timed_out(call, timeout) {
            fail(EAGAIN)
        } else {
            Ok(Outcome::Blocked(OnSignal::FailsWithEintr))
        }
    }

    /// `signalfd`. A real one would show the tracer its own signals.
    pub fn open_signals(&mut self, call: &Call, flags: c_int) -> Result {
        let [set] = call.thread.read(call.args[1])?.map(|set| set as u64);
        let outcome = if call.int(0) == -1 {
            self.open_simulated(call, Kind::Signals(set.into(), Default::default()), flags)?
        } else {
            let Kind::Signals(taken, _) = &self.held_file(call, call.int(0))?.kind else {
                return fail(EINVAL);
            };
            taken.store(set, Relaxed);
            Outcome::Done(self.run_in_kernel(call)?)
        };
        self.process(call.process).has_signalfd = true;
        Ok(outcome)
    }
}

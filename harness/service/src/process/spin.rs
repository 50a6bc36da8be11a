//! Code that waits for the clock in a loop.
//!
//! Such a loop may measure the rate of the processor's time stamp counter. The counter must then be
//! virtual from the start of the run, so the run starts again unless it is.

use super::Process;
use crate::repeat::Needs;
use aftermath_interpose::{Refusal, counter};
use std::time::Duration;

/// Runs the closure that describes the system, which may create a clock too.
///
/// # Errors
/// If the closure has calibrated a clock that cannot be simulated.
pub(crate) fn with_counter(describe: impl FnOnce()) -> Result<(), String> {
    if Needs::known().virtual_counter {
        counter::simulate();
    }
    describe();
    if !aftermath_interpose::has_spun() {
        return Ok(());
    }
    require_counter().map_err(|Refusal { what, hint }| {
        format!("the closure that describes the system used {what} before the run. {hint}")
    })
}

fn require_counter() -> Result<(), Refusal> {
    if !Needs::known().virtual_counter {
        Needs::add(|needs| needs.virtual_counter = true);
    }
    counter::check()
}

impl Process {
    /// Lets time pass for the current thread, as in a blocking call.
    pub(super) fn spin(&self, time: Duration) {
        if let Err(Refusal { what, hint }) = require_counter() {
            self.refuse(what, hint);
        }
        if self.is_dead() {
            // A blocking call of a dead process takes no time, so the loop would never end.
            self.advance_to(self.now() + time);
            // A thread that never leaves its loop must stop at last, as it does at other calls.
            if aftermath_interpose::threads::is_helper() {
                self.spend(time);
            }
        } else if !self.is_parking_for_probe() {
            self.spend(time);
        }
    }
}

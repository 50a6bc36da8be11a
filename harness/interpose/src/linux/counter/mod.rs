//! The crates that read the time stamp counter, and what each needs in a run.

#[cfg(target_arch = "x86_64")]
mod trap;

use super::globals;
use crate::Refusal;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// Where quanta keeps the rate that it measures at its first use.
const QUANTA: &[&str] = &["quanta::GLOBAL_CALIBRATION"];

/// Where minstant and its fork keep the rate that they measure before `main`, in real time.
const MINSTANT: &[&str] = &["minstant::tsc_now::TSC_STATE", "fastant::tsc_now::TSC_STATE"];

static IS_SIMULATED: AtomicBool = AtomicBool::new(false);

/// Whether the program contains a crate that is known to read the counter.
pub fn is_used() -> bool {
    globals::exist(QUANTA) || globals::exist(MINSTANT)
}

/// From here on, Rust code of the run reads a virtual counter, where the processor allows that.
/// Call it on the run's thread, before any code of the service.
pub fn simulate() {
    // SAFETY: no thread of the run uses these crates yet. Their initial state says that there is no
    // counter, so that they read the system's clock.
    unsafe { globals::reset(MINSTANT) };
    #[cfg(target_arch = "x86_64")]
    {
        // Each of quanta's clocks has a copy of the rate, so a reset would not reach them.
        let refusal = globals::have_changed(QUANTA).then_some(Refusal {
            what: "a clock of quanta, as in governor,",
            hint: "The test has calibrated that clock in real time, before the run. Create the \
                   first `quanta::Clock` or rate limiter in a host's `main`, or in the closure that \
                   describes the system",
        });
        IS_SIMULATED.store(trap::install(refusal), Relaxed);
    }
}

/// Call it when a thread spins on the clock, since that may be a calibration.
///
/// # Errors
/// If quanta would measure a real counter against the virtual clock.
pub fn check() -> Result<(), Refusal> {
    if IS_SIMULATED.load(Relaxed) || !globals::exist(QUANTA) {
        return Ok(());
    }
    Err(Refusal {
        what: "a loop that waits for the clock, in a program with quanta,",
        hint: "quanta reads the processor's counter, which is simulated only on x86_64. Turn off \
               the feature `quanta` of crates such as governor, or run the test there",
    })
}

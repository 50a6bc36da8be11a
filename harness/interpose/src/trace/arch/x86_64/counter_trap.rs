//! Makes `rdtsc` fault in the tracer, as it does in the traced threads.
//!
//! Whether `rdtsc` faults is a bit of the register CR4. If two threads differ in it, the kernel
//! writes that register at every switch between them, and a hypervisor intercepts each write. That
//! took a fifth of the time of a stop. The tracer needs the counter only for a rare look at a real
//! clock, so the handler of the fault simply allows the instruction for a while.

use libc::*;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// The action for real faults.
static PREVIOUS: OnceLock<sigaction> = OnceLock::new();

static IS_TRAPPING: AtomicBool = AtomicBool::new(false);

/// While this exists, its thread must not start a program, which would inherit the fault without
/// the handler. A failure to set the trap only costs speed.
pub struct CounterTrap {
    has_handler: bool,
}

impl CounterTrap {
    /// Installs the handler. [`CounterTrap::set`] then makes the instruction fault.
    pub fn install() -> CounterTrap {
        // SAFETY: all zeros is a valid `sigaction`, and `allow_or_crash` takes a signal's number.
        let has_handler = unsafe {
            let mut action: sigaction = std::mem::zeroed();
            let mut previous = action;
            action.sa_sigaction = allow_or_crash as *const () as usize;
            action.sa_flags = SA_ONSTACK;
            let is_installed = sigaction(SIGSEGV, &action, &mut previous) == 0;
            PREVIOUS.get_or_init(|| previous);
            is_installed
        };
        CounterTrap { has_handler }
    }

    /// Makes the next `rdtsc` of the calling thread fault. This is free if it would already.
    pub fn set(&self) {
        if self.has_handler && !IS_TRAPPING.load(Relaxed) {
            IS_TRAPPING.store(true, Relaxed);
            set_mode(PR_TSC_SIGSEGV);
        }
    }
}

impl Drop for CounterTrap {
    fn drop(&mut self) {
        allow();
        restore_handler();
    }
}

fn set_mode(mode: c_int) {
    // SAFETY: the call takes no pointer.
    unsafe { prctl(PR_SET_TSC, mode as c_ulong) };
}

fn allow() {
    set_mode(PR_TSC_ENABLE);
    IS_TRAPPING.store(false, Relaxed);
}

fn restore_handler() {
    if let Some(previous) = PREVIOUS.get() {
        // SAFETY: the kernel only reads the action, which it has returned earlier.
        unsafe { sigaction(SIGSEGV, previous, std::ptr::null_mut()) };
    }
}

/// The instruction runs again after this handler. If it faults even then, the fault is a real one.
extern "C" fn allow_or_crash(_: c_int) {
    let mut mode = PR_TSC_ENABLE;
    // SAFETY: the call writes one `int`.
    unsafe { prctl(PR_GET_TSC, &raw mut mode) };
    if mode == PR_TSC_SIGSEGV {
        allow();
    } else {
        restore_handler();
    }
}

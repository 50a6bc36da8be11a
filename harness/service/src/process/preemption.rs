//! The fault `preemption`: a thread waits for a moment before it takes a lock.
//!
//! Without it, nothing runs between two locks that are free. A mere switch would not do either,
//! because the request that races with this one may arrive only some milliseconds later.

use super::{Process, lock};
use aftermath_core::faults::Effect;
use aftermath_core::hosts::Request;
use aftermath_core::seed::Draw;
use aftermath_interpose::threads::watch_locks;
use aftermath_units::Nanos;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::time::Duration;

/// The number of these faults that are on, on all hosts.
static ACTIVE: AtomicUsize = AtomicUsize::new(0);

/// Whether a run has a fault of this kind.
pub(crate) fn preempts(request: &Request) -> bool {
    let faults = match request {
        Request::Inputs(plan) => &plan.faults,
        Request::Load(plan) => &plan.faults,
    };
    faults.iter().any(|fault| matches!(fault.settings.effect(), Effect::Preempt { .. }))
}

/// The faults of this kind that are on at one host.
#[derive(Default)]
pub(crate) struct Preemptions {
    /// Whether there are any. It can be read without a lock.
    is_on: AtomicBool,
    faults: Mutex<Vec<Active>>,
}

struct Active {
    number: usize,
    millionths: u32,
    up_to_ns: Nanos,
    draw: Draw,
    /// How often it has preempted a thread since that was last asked.
    times: u64,
}

impl Preemptions {
    /// Starts the fault with this number.
    pub fn begin(&self, number: usize, millionths: u32, up_to_ns: Nanos, draw: Draw) {
        lock(&self.faults).push(Active { number, millionths, up_to_ns, draw, times: 0 });
        self.is_on.store(true, Relaxed);
        ACTIVE.fetch_add(1, Relaxed);
    }

    /// Heals a fault that is on. A thread that it has preempted still waits for its time.
    pub fn end(&self, number: usize) {
        let mut faults = lock(&self.faults);
        faults.retain(|fault| fault.number != number);
        self.is_on.store(!faults.is_empty(), Relaxed);
        if ACTIVE.fetch_sub(1, Relaxed) == 1 {
            watch_locks(false);
        }
    }

    /// How often a fault has preempted a thread since the last call.
    pub fn take_count(&self, number: usize) -> u64 {
        let mut faults = lock(&self.faults);
        let fault = faults.iter_mut().find(|fault| fault.number == number);
        fault.map_or(0, |fault| std::mem::take(&mut fault.times))
    }

    /// Draws how long a thread waits at a lock.
    fn draw_wait(&self) -> Duration {
        let mut wait = Duration::ZERO;
        for fault in lock(&self.faults).iter_mut() {
            if fault.draw.below(1_000_000) < fault.millionths.into() && fault.up_to_ns > 0 {
                fault.times += 1;
                wait += Duration::from_nanos(1 + fault.draw.below(fault.up_to_ns));
            }
        }
        wait
    }
}

impl Process {
    /// Whether a fault preempts its threads now, and another one could run meanwhile.
    pub(super) fn may_preempt(&self) -> bool {
        let host = &self.0.host;
        host.preemptions.is_on.load(Relaxed)
            && host.is_node
            && self.has_threads()
            && !self.is_dead()
    }

    /// Call it before its code runs. Watching locks is slow, so it starts only when it is needed.
    pub(super) fn prepare_preemption(&self) {
        if self.may_preempt() {
            watch_locks(true);
        }
    }

    /// May hold up the current thread, as a blocking call does.
    pub(super) fn preempt(&self) {
        self.spend(self.0.host.preemptions.draw_wait());
    }
}

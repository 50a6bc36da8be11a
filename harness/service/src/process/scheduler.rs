//! Answers the thread and clock calls that `aftermath_interpose` intercepts.

use super::threads::{self, Reason};
use super::{HERE, LOCKS_LEFT, Process};
use crate::repeat::Needs;
use aftermath_core::hosts::Exit;
use aftermath_interpose::globals;
use aftermath_interpose::threads::{Scheduler, Thread, Wait, Waited, is_helper};
use std::cell::Cell;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

/// A `sched_yield` takes this long at first, and longer each time, up to a millisecond. So a
/// thread that spins lets time pass, at little cost.
const FIRST_YIELD: Duration = Duration::from_micros(1);

thread_local! {
    /// The length of this thread's next `sched_yield`, and the end of its last one.
    static YIELD: Cell<(Duration, Duration)> = const { Cell::new((FIRST_YIELD, Duration::ZERO)) };
}

/// Schedules the threads that processes start from here on, in an order drawn from `seed`.
/// `on_unwind` is called on a thread that begins to unwind, and with true if it exits while it panics.
pub(crate) fn install(seed: u64, on_unwind: fn(&Process, bool)) {
    threads::seed(seed);
    aftermath_interpose::threads::install(Box::leak(Box::new(Cooperative { on_unwind })));
}

struct Cooperative {
    on_unwind: fn(&Process, bool),
}

fn current() -> Process {
    Process::here().expect("it is called only within a process")
}

impl Scheduler for Cooperative {
    fn is_in_process(&self) -> bool {
        HERE.with_borrow(|here| here.is_some())
    }

    fn monotonic(&self) -> Option<Duration> {
        HERE.with_borrow(|here| here.as_ref().map(|here| here.0.host.clock.monotonic(here.now())))
    }

    fn wall(&self) -> Option<Duration> {
        HERE.with_borrow(|here| here.as_ref().map(|here| here.0.host.clock.wall(here.now())))
    }

    fn spawned(&self, thread: Thread) -> fn() {
        let process = current();
        threads::add(thread, process.clone());
        process.prepare_preemption();
        threads::started
    }

    fn wait(&self, wait: Wait) -> Waited {
        if !Needs::known().own_parking_lot && globals::parks_on_own_static() {
            Needs::add(|needs| needs.own_parking_lot = true);
        }
        let process = current();
        let deadline = wait.timeout.map(|timeout| process.after(timeout));
        let reason = Reason::Thread { key: wait.key, is_lock: wait.is_lock };
        process.block(reason, deadline, wait.has_changed)
    }

    fn wake(&self, key: usize, count: usize, is_release: bool) -> usize {
        threads::wake(key, count, is_release)
    }

    fn deadlocked(&self) {
        // Without helpers it may wait for a slow thread outside the run. The watchdog limits that.
        if threads::any() || LOCKS_LEFT.load(Relaxed) {
            current().abort_deadlock();
        }
    }

    fn sleep(&self, time: Duration) {
        current().sleep(time);
    }

    fn spin(&self, time: Duration) {
        current().spin(time);
    }

    fn may_preempt(&self) -> bool {
        HERE.with_borrow(|here| here.as_ref().is_some_and(Process::may_preempt))
    }

    fn preempt(&self) {
        current().preempt();
    }

    fn unwinds(&self) {
        (self.on_unwind)(&current(), false);
    }

    fn exit(&self, status: Option<u8>) {
        if std::thread::panicking() {
            (self.on_unwind)(&current(), true);
        }
        let process = current();
        let (exit, why) = match status {
            Some(0) => (Exit::Success, "exited with status 0".to_string()),
            Some(status) => (Exit::Error, format!("exited with status {status}")),
            None => (Exit::Error, "aborted".to_string()),
        };
        if process.is_isolated() {
            process.exit(exit, why);
        }
    }

    fn yield_now(&self) {
        let process = current();
        let (length, last_end) = YIELD.get();
        // On the run's thread, a yield with nobody to yield to must not move the clock.
        if !is_helper() && !threads::any() {
            return;
        }
        let length = if process.now() == last_end { length } else { FIRST_YIELD };
        process.block(Reason::Spin, Some(process.now() + length), &|| false);
        YIELD.set(((length + length / 8).min(Duration::from_millis(1)), process.now()));
    }
}

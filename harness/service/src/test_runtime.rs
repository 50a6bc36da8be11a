//! Keeps the test's own tokio runtime, such as that of `#[tokio::test]`, out of a run.
//!
//! The process of a run executes the test again, so that runtime exists there before the hosts do.
//! It shares two things with their runtimes: the socket pair through which tokio learns of signals,
//! which is then a real one, and the counter from which tokio seeds the choices of `select!`.

use crate::repeat::Needs;
use crate::watch;
use aftermath_core::hosts::RunError;
use aftermath_interpose::globals::{Statics, isolate};
use std::fs;
use std::time::Duration;

const CHECK_EVERY: Duration = Duration::from_micros(500);

/// A thread of the test that is busy for this many checks is not waited for.
const CHECKS_MAX: usize = 2_000;

/// Waits until the other threads of this process sleep. A worker draws a seed when it starts, and
/// one that did so during the run would change the seeds of the hosts.
#[expect(clippy::disallowed_methods, reason = "the run has not begun")]
pub(crate) fn await_workers() {
    if !Needs::known().has_test_runtime {
        return;
    }
    // One check can miss a thread that another wakes just before it falls asleep.
    let mut was_quiet = false;
    for _ in 0..CHECKS_MAX {
        let is_quiet = busy_threads() <= 1;
        if is_quiet && was_quiet {
            return;
        }
        if !is_quiet {
            std::thread::sleep(CHECK_EVERY);
        }
        was_quiet = is_quiet;
    }
}

/// The number of threads of this process that do not sleep, this one included. It is 0 without
/// Linux's `/proc`.
fn busy_threads() -> usize {
    let threads = fs::read_dir("/proc/self/task").into_iter().flatten().flatten();
    let lines = threads.filter_map(|thread| fs::read_to_string(thread.path().join("stat")).ok());
    // The state follows the name, as in "12 (tokio-rt-worker) S 1".
    lines
        .filter(|line| line.rsplit_once(") ").is_some_and(|(_, rest)| !rest.starts_with('S')))
        .count()
}

/// Lets each process of the run open a simulated socket pair for its signals.
pub(crate) fn isolate_signals() {
    if Needs::known().has_test_runtime {
        isolate(Statics::Signals);
    }
}

/// Handles a host's runtime that cannot be built. The test may have had a runtime that was not
/// current when it described the service.
pub(crate) fn recover(error: &std::io::Error) -> ! {
    Needs::add(|needs| needs.has_test_runtime = true);
    watch::abort(RunError::unsupported(format!(
        "the tokio runtime of a host cannot start: {error}. If the test has a runtime of its own, \
         as with `#[tokio::test]`, the program needs its symbol table to keep the two apart. Build \
         it without `strip`, or use `#[test]`"
    )))
}

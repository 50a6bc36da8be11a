//! What a command and the sandboxes of its real runs tell each other, apart from requests and results.
//!
//! One judged run can take many sandboxes: for prepared data, and for each reference run. They are
//! started deep within the judge, and by several backends, so this state belongs to the process.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

static IS_ABANDONED: AtomicBool = AtomicBool::new(false);
static ENDED_RUNS: AtomicU64 = AtomicU64::new(0);

/// Kills the runs that are under way, and lets no further one start. Each then returns an error, so
/// the caller must discard every verdict that it gets from now on.
pub fn abandon_runs() {
    IS_ABANDONED.store(true, Ordering::SeqCst);
}

/// Whether [`abandon_runs`] has been called.
pub fn are_runs_abandoned() -> bool {
    IS_ABANDONED.load(Ordering::SeqCst)
}

/// For the backend: counts a run that has come to its end.
pub fn count_ended_run() {
    ENDED_RUNS.fetch_add(1, Ordering::Relaxed);
}

/// The number of real runs so far, reference runs included.
pub fn ended_runs() -> u64 {
    ENDED_RUNS.load(Ordering::Relaxed)
}

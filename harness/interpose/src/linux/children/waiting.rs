//! Waits for a child in real time.
//!
//! The child may itself wait for another thread of the host, such as one that feeds its input. But
//! a switch of threads takes virtual time, so it must not depend on the child's speed if it can be
//! helped.

use super::launch::poll_for;
use crate::sockets::INSTALLED;
use libc::pollfd;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;

/// How long a child is waited for before the host's other threads run.
const PATIENCE: Duration = Duration::from_secs(1);

/// The same, once a child has taken that long.
const SLICE: Duration = Duration::from_micros(100);

static HAS_STALLED: AtomicBool = AtomicBool::new(false);

/// Set when a child has started. The threads that were started for it run before the next wait.
pub(super) static IS_NEW: AtomicBool = AtomicBool::new(false);

/// Blocks until one of these real descriptors has an event, if there are any.
pub(super) fn until_ready(fds: &mut [pollfd]) {
    let let_others_run = || {
        let has_threads = INSTALLED.get().is_some_and(|sockets| sockets.has_threads());
        has_threads.then(std::thread::yield_now).is_some()
    };
    if IS_NEW.swap(false, Relaxed) {
        let_others_run();
    }
    let patience = || if HAS_STALLED.load(Relaxed) { SLICE } else { PATIENCE };
    while !fds.is_empty() && !poll_for(fds, patience()) {
        HAS_STALLED.fetch_or(let_others_run(), Relaxed);
    }
}

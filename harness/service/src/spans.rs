//! `tracing` in a run: each process's events lie in a span with the name of its host.
//!
//! The span has no time, because spans of the service would keep that of their creation. The
//! subscriber's timer reads the host's clock instead.

use aftermath_interpose::globals::{Statics, isolate};
use std::cell::Cell;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Once, OnceLock};
use tracing::span::EnteredSpan;
use tracing::subscriber::NoSubscriber;
use tracing::{Dispatch, Span, dispatcher, error_span};

/// Whether a subscriber was installed before the first process started. All hosts share that one.
static IS_SHARED: AtomicBool = AtomicBool::new(false);

/// The logger of `log` before the first process started. If one was installed, it never changes.
static FIRST_LOGGER: OnceLock<&'static dyn log::Log> = OnceLock::new();

/// Notes that the first process is about to start.
pub(crate) fn begin_run() {
    IS_SHARED.store(dispatcher::has_been_set(), Relaxed);
    FIRST_LOGGER.get_or_init(log::logger);
}

/// If the process that ran last has installed a global subscriber or logger, lets every other
/// process install its own. Call it before switching to another process.
pub(crate) fn isolate_subscribers() {
    static ISOLATE: Once = Once::new();
    static ISOLATE_LOG: Once = Once::new();
    if FIRST_LOGGER.get().is_some_and(|first| !std::ptr::eq(*first, log::logger())) {
        ISOLATE_LOG.call_once(|| isolate(Statics::Log));
    }
    if dispatcher::has_been_set() && !IS_SHARED.load(Relaxed) {
        ISOLATE.call_once(|| {
            isolate(Statics::Tracing);
            // With a single dispatcher, a callsite that is first reached on a host without a
            // subscriber would be disabled for all hosts.
            std::mem::forget(Dispatch::new(NoSubscriber::new()));
        });
    }
}

/// The span of one process. It is never closed, which would need its own subscriber to be current.
#[derive(Default)]
pub(crate) struct HostSpan(OnceLock<&'static Span>);

impl HostSpan {
    /// Enters the span on this thread, if there is a subscriber. It passes every level filter.
    pub fn enter(&self, name: &str) -> Option<EnteredSpan> {
        if !dispatcher::has_been_set() {
            return None;
        }
        if self.0.get().is_none() {
            let span = error_span!(target: "aftermath", parent: None, "host", name = %name);
            // A host's own subscriber exists only from its first turn on.
            if span.is_disabled() || dispatcher::get_default(Dispatch::is::<NoSubscriber>) {
                return None;
            }
            self.0.get_or_init(|| Box::leak(Box::new(span)));
        }
        self.0.get().map(|span| Span::clone(span).entered())
    }

    /// Enters the span for the rest of this thread's life.
    pub fn enter_until_exit(&self, name: &str) {
        thread_local! {
            static ENTERED: Cell<Option<EnteredSpan>> = const { Cell::new(None) };
        }
        if let Some(entered) = self.enter(name) {
            ENTERED.set(Some(entered));
        }
    }
}

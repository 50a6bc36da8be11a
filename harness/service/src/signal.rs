//! SIGTERM for one process: through [`Host::terminated`](crate::Host::terminated) in every build,
//! and through its signal handler where libc is interposed.

use aftermath_interpose::signals::{self, Disposition};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use tokio::sync::watch;

/// Whether a process waits for SIGTERM, and whether it has come.
#[derive(Clone, Default)]
pub(crate) struct Sigterm {
    is_caught: Arc<AtomicBool>,
    has_come: watch::Sender<bool>,
}

impl Sigterm {
    /// Catches the signal from now on, as a handler does, even if the future is dropped.
    pub fn wait(&self) -> impl Future<Output = ()> + Send + use<> {
        self.is_caught.store(true, Relaxed);
        let has_come = self.has_come.clone();
        async move {
            has_come.subscribe().wait_for(|has_come| *has_come).await.expect("it has a sender");
        }
    }

    /// Sends the signal. The current thread must have entered the process.
    pub fn send(&self) -> Disposition {
        self.has_come.send_replace(true);
        match signals::terminate() {
            Disposition::Default if self.is_caught.load(Relaxed) => Disposition::Handled,
            disposition => disposition,
        }
    }
}

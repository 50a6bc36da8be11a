//! SIGTERM for one process: through [`Host::terminated`](crate::Host::terminated) in every build,
//! and through its signal handler where libc is interposed.

use aftermath_still::signals::{self, Disposition};
use std::fs::File;
use std::io::Write;
use std::os::fd::AsFd;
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

/// The run's output brackets each shutdown with these lines, because a host that calls
/// `std::process::exit` ends the whole run without a result.
const SHUTDOWN: &str = "aftermath: sent SIGTERM to host ";
const END_OF_SHUTDOWN: &str = "aftermath: stopped host ";

pub(crate) fn note_shutdown(host: &str) {
    print_line(SHUTDOWN, host);
}

pub(crate) fn note_end_of_shutdown(host: &str) {
    print_line(END_OF_SHUTDOWN, host);
}

fn print_line(start: &str, host: &str) {
    // Not through `Stdout`: a suspended thread of a host may hold its lock.
    let out = std::io::stdout().as_fd().try_clone_to_owned().map(File::from);
    let _ = out.and_then(|mut out| out.write_all(format!("{start}`{host}`\n").as_bytes()));
}

/// Why a run that exited with this output cannot be judged, if a host was shutting down then.
pub(crate) fn exit_during_shutdown(stdout: &str) -> Option<String> {
    let count = |start: &str, host: &str| stdout.matches(&format!("{start}{host}\n")).count();
    let mut hosts = stdout.split(SHUTDOWN).skip(1).filter_map(|rest| rest.lines().next());
    let host = hosts.find(|host| count(SHUTDOWN, host) > count(END_OF_SHUTDOWN, host))?;
    Some(format!(
        "the run exited while host {host} was shutting down: `std::process::exit` ends all hosts; \
         return from the host's `main` instead"
    ))
}

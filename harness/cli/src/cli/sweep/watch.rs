//! Watches a sweep of real programs from a thread of its own, because one run can take minutes.
//! It shows the progress of every phase, and kills the current runs after Ctrl-C or SIGTERM.

use crate::cli::output::complain;
use crate::cli::progress::{self, EVERY_S};
use aftermath_core::oversight;
use aftermath_record::words::plural;
use aftermath_runner::explore::interrupt::INTERRUPTED;
use indicatif::ProgressBar;
use std::sync::atomic::Ordering;
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

const TICK: Duration = Duration::from_millis(100);

/// The progress of a sweep: a line that changes on a terminal, and a new line now and then in a log.
pub struct SweepWatch {
    pub bar: ProgressBar,
    phase: Arc<Mutex<Phase>>,
    /// The thread ends when this is dropped.
    _lifeline: Sender<()>,
}

struct Phase {
    name: &'static str,
    /// The number of its runs with faults; `None` if it makes only runs without faults.
    planned: Option<usize>,
    done: usize,
    /// The number of real runs before it began.
    earlier_runs: u64,
}

impl Phase {
    fn new(name: &'static str, planned: Option<usize>) -> Phase {
        Phase { name, planned, done: 0, earlier_runs: oversight::ended_runs() }
    }

    fn line(&self, elapsed_s: u64) -> String {
        let runs = match self.planned {
            Some(planned) => format!("{}/{planned} runs", self.done),
            None => plural(oversight::ended_runs() - self.earlier_runs, "run"),
        };
        format!("[{}:{:02}] {}: {runs} done", elapsed_s / 60, elapsed_s % 60, self.name)
    }
}

impl SweepWatch {
    pub fn start(first_phase: &'static str) -> SweepWatch {
        let bar = progress::message();
        let phase = Arc::new(Mutex::new(Phase::new(first_phase, None)));
        let (lifeline, is_alive) = mpsc::channel();
        let watch = SweepWatch { bar: bar.clone(), phase: Arc::clone(&phase), _lifeline: lifeline };
        thread::spawn(move || {
            let mut due_s = EVERY_S;
            while is_alive.recv_timeout(TICK) == Err(RecvTimeoutError::Timeout)
                && !bar.is_finished()
            {
                if INTERRUPTED.load(Ordering::SeqCst) {
                    oversight::abandon_runs();
                }
                let elapsed_s = bar.elapsed().as_secs();
                let line = phase.lock().expect("no thread panicked").line(elapsed_s);
                if !bar.is_hidden() {
                    bar.set_message(line);
                } else if elapsed_s >= due_s {
                    due_s = elapsed_s + EVERY_S;
                    complain(&format!("{line}\n"));
                }
            }
        });
        watch
    }

    /// Begins a phase, which has this many runs with faults.
    pub fn begin(&self, name: &'static str, planned: Option<usize>) {
        *self.phase.lock().expect("no thread panicked") = Phase::new(name, planned);
    }

    /// Counts a run with faults.
    pub fn count_run(&self) {
        self.phase.lock().expect("no thread panicked").done += 1;
    }

    /// Writes to stderr without tearing the line of progress.
    pub fn say(&self, text: &str) {
        self.bar.suspend(|| complain(text));
    }
}

impl Drop for SweepWatch {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}

//! Says how far a long exploration has got, so that its test does not seem to hang.

#![allow(clippy::disallowed_types, clippy::disallowed_methods, reason = "people wait in real time")]

use std::io::{self, Write};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

/// The time between two lines. A shorter exploration prints none.
const PERIOD: Duration = Duration::from_secs(10);

pub struct Progress {
    label: String,
    runs_max: usize,
    begun: Instant,
    state: Mutex<State>,
}

struct State {
    runs: usize,
    /// The time since the start at which the next line is due.
    due: Duration,
}

impl Progress {
    pub fn new(label: String, runs_max: usize) -> Progress {
        let state = Mutex::new(State { runs: 0, due: PERIOD });
        Progress { label, runs_max, begun: Instant::now(), state }
    }

    pub fn count_run(&self) {
        if let Some(line) = self.line_after_run(self.begun.elapsed()) {
            // `cargo test` would hold back what `eprintln!` prints until the test has ended.
            let _ = io::stderr().write_all(line.as_bytes());
        }
    }

    fn line_after_run(&self, elapsed: Duration) -> Option<String> {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        state.runs += 1;
        if elapsed < state.due {
            return None;
        }
        state.due = elapsed + PERIOD;
        let Progress { label, runs_max, .. } = self;
        let runs = state.runs.min(*runs_max);
        Some(format!("exploring {label}: {runs} of {runs_max} runs in {} s\n", elapsed.as_secs()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_comes_every_ten_seconds() {
        let progress = Progress::new("queue".to_string(), 100);
        let lines = [1, 9, 11, 20, 22].map(|at| progress.line_after_run(Duration::from_secs(at)));
        assert_eq!(
            lines.into_iter().flatten().collect::<String>(),
            "exploring queue: 3 of 100 runs in 11 s\nexploring queue: 5 of 100 runs in 22 s\n"
        );
    }
}

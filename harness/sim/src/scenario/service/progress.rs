//! Says how far a long exploration has got, so that its test does not seem to hang.

use std::io::{self, Write};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::Duration;

/// The time between two lines. A shorter exploration prints none.
const PERIOD: Duration = Duration::from_secs(10);

/// Makes a search, which calls its argument after each run, and prints its progress meanwhile.
pub fn shown<T>(label: &str, runs_max: usize, search: impl FnOnce(&(dyn Fn() + Sync)) -> T) -> T {
    let shown_last = AtomicUsize::new(0);
    watched(PERIOD, search, |runs| {
        // The runs that shrink a failure are not counted.
        let stands_still = runs > 0 && shown_last.swap(runs, Ordering::Relaxed) == runs;
        let why = if stands_still { "; in a long run, or shrinking a failure" } else { "" };
        let line = format!("exploring {label}: {} of {runs_max} runs{why}\n", runs.min(runs_max));
        // `cargo test` would hold back what `eprintln!` prints until the test has ended.
        let _ = io::stderr().write_all(line.as_bytes());
    })
}

fn watched<T>(
    period: Duration,
    search: impl FnOnce(&(dyn Fn() + Sync)) -> T,
    show: impl Fn(usize) + Send,
) -> T {
    let runs = &AtomicUsize::new(0);
    thread::scope(|scope| {
        // The sender is dropped when the search ends, also by a panic.
        let (_searching, ended) = mpsc::channel::<()>();
        scope.spawn(move || {
            while ended.recv_timeout(period) == Err(RecvTimeoutError::Timeout) {
                show(runs.load(Ordering::Relaxed));
            }
        });
        search(&|| _ = runs.fetch_add(1, Ordering::Relaxed))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_runs_so_far_are_shown_while_the_search_goes_on() {
        let (show, shown) = mpsc::channel();
        let search = |count_run: &(dyn Fn() + Sync)| {
            (0..3).for_each(|_| count_run());
            shown.iter().find(|runs| *runs >= 3)
        };
        assert_eq!(watched(Duration::from_millis(1), search, |runs| _ = show.send(runs)), Some(3));
    }
}

//! Progress: a bar on terminals. Campaigns, long commands and long reads also print a line now and then where
//! stderr is a file.

use super::cpu_time;
use super::output::complain;
use aftermath_record::words::clean;
use aftermath_record::words::plural;
use indicatif::{
    HumanBytes, HumanDuration, ProgressBar, ProgressFinish, ProgressState, ProgressStyle,
};
use std::fmt::Write;
use std::io::IsTerminal;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// Seconds between two lines.
pub const EVERY_S: u64 = 10;

pub fn bar(runs: u64) -> ProgressBar {
    shown(ProgressBar::new(runs), "{wide_bar} {pos}/{len} runs, {per_sec}, {eta} left")
}

/// A command with fewer runs prints no line of progress.
const LONG_RUNS: u64 = 10_000;

/// Counts the runs of a command on a bar. Where stderr is a file, a long command prints a line for its
/// first run and for each tenth.
pub struct RunCounter {
    bar: ProgressBar,
    runs: u64,
    done: AtomicU64,
}

impl RunCounter {
    pub fn new(runs: u64) -> RunCounter {
        let bar = bar(runs).with_finish(ProgressFinish::AndClear);
        RunCounter { bar, runs, done: AtomicU64::new(0) }
    }

    pub fn add(&self, runs: u64) {
        self.bar.inc(runs);
        let before = self.done.fetch_add(runs, Ordering::Relaxed);
        if self.runs >= LONG_RUNS && !std::io::stderr().is_terminal() {
            let (done, tenth) = (before + runs, self.runs / 10);
            if before == 0 || before / tenth < done / tenth {
                complain(&format!("{done}/{} runs\n", self.runs));
            }
        }
    }
}

/// For work that may end before all runs are made.
pub fn bar_at_most(runs: u64) -> ProgressBar {
    shown(ProgressBar::new(runs), "{wide_bar} {pos} of at most {len} runs, {per_sec}")
}

/// Counts runs whose total is not known.
pub fn count() -> ProgressBar {
    shown(ProgressBar::new_spinner(), "{spinner} {pos} runs, {per_sec}")
}

/// Shows only its message.
pub fn message() -> ProgressBar {
    shown(ProgressBar::new_spinner(), "{wide_msg}")
}

/// Watches the reading of a file or folder. A read of less than a second shows nothing.
pub fn reading(name: &str, size: Option<u64>) -> Box<dyn FnMut(u64)> {
    let clock = ProgressBar::hidden();
    let name = clean(name);
    let mut bar = None;
    let mut read = 0;
    let mut due_s = EVERY_S;
    let watched = std::io::stderr().is_terminal();
    Box::new(move |bytes| {
        read += bytes;
        let now_s = clock.elapsed().as_secs();
        if watched && now_s >= 1 {
            let bar = bar.get_or_insert_with(|| {
                let bar = match size {
                    Some(size) => {
                        shown(ProgressBar::new(size), "{wide_bar} {bytes}/{total_bytes} of {msg}")
                    }
                    None => shown(ProgressBar::new_spinner(), "{spinner} {bytes} of {msg}"),
                };
                bar.with_message(name.clone()).with_finish(ProgressFinish::AndClear)
            });
            bar.set_position(read);
        } else if !watched && now_s >= due_s {
            due_s = now_s + EVERY_S;
            let all = size.map_or(String::new(), |size| format!("/{}", HumanBytes(size)));
            complain(&format!("read {}{all} of {name}\n", HumanBytes(read)));
        }
    })
}

/// In this style, if there is a terminal.
fn shown(bar: ProgressBar, style: &str) -> ProgressBar {
    if !std::io::stderr().is_terminal() {
        return ProgressBar::hidden();
    }
    let style = ProgressStyle::with_template(style);
    bar.with_style(style.unwrap_or_else(|_| ProgressStyle::default_bar()))
}

/// The progress of a campaign, and the clock for its time limit.
pub struct Progress {
    bar: ProgressBar,
    watched: bool,
    /// Runs to do.
    runs: u64,
    limits: Limits,
    done: AtomicU64,
    failures: AtomicU64,
    /// When the next line is due, seconds.
    due_s: AtomicU64,
}

impl Progress {
    pub fn new(runs: u64, limits: Limits) -> Progress {
        let watched = std::io::stderr().is_terminal();
        let style = "{wide_bar} {pos}/{len} runs, {per_sec}, {msg}, {left} left";
        let bar = shown(ProgressBar::new(runs), style);
        let left = move |state: &ProgressState, text: &mut dyn Write| {
            // Before the first run has ended, only the limit says anything about the end.
            let needed = match limits.time.or(limits.cpu) {
                Some(limit) if state.pos() == 0 => limit,
                _ => state.eta(),
            };
            let left = limits.left(needed, state.elapsed(), cpu_time::used());
            _ = write!(text, "{:#}", HumanDuration(left));
        };
        bar.set_style(bar.style().with_key("left", left));
        bar.set_message("0 failures");
        let done = AtomicU64::new(0);
        let failures = AtomicU64::new(0);
        Progress { bar, watched, runs, limits, done, failures, due_s: AtomicU64::new(EVERY_S) }
    }

    /// Counts finished runs, and those of them that fail.
    pub fn add(&self, runs: u64, failures: u64) {
        let done = self.done.fetch_add(runs, Ordering::Relaxed) + runs;
        let failing = self.failures.fetch_add(failures, Ordering::Relaxed) + failures;
        if self.watched {
            self.bar.inc(runs);
            if failures > 0 {
                self.bar.set_message(plural(failing, "failure"));
            }
            return;
        }
        let now_s = self.elapsed().as_secs();
        let due_s = self.due_s.load(Ordering::Relaxed);
        let next = now_s + EVERY_S;
        let order = Ordering::Relaxed;
        if now_s >= due_s && self.due_s.compare_exchange(due_s, next, order, order).is_ok() {
            let rate = self.rate();
            let needed = Duration::try_from_secs_f64(self.runs.saturating_sub(done) as f64 / rate);
            let needed = needed.unwrap_or(Duration::MAX);
            let left = self.limits.left(needed, self.elapsed(), cpu_time::used());
            let pace =
                if rate < 1.0 { format!("{:.0}/h", rate * 3600.0) } else { format!("{rate:.0}/s") };
            complain(&format!(
                "{done}/{} runs, {pace}, {}, {} s left\n",
                self.runs,
                plural(failing, "failure"),
                left.as_secs()
            ));
        }
    }

    pub fn done(&self) -> u64 {
        self.done.load(Ordering::Relaxed)
    }

    pub fn elapsed(&self) -> Duration {
        self.bar.elapsed()
    }

    /// Runs a second since the beginning.
    pub fn rate(&self) -> f64 {
        self.done() as f64 / self.elapsed().as_secs_f64().max(1e-6)
    }

    pub fn clear(&self) {
        self.bar.finish_and_clear();
    }
}

/// The time and the CPU time after which a campaign ends.
#[derive(Clone, Copy, Default)]
pub struct Limits {
    pub time: Option<Duration>,
    pub cpu: Option<Duration>,
}

impl Limits {
    /// The time that a campaign has left, if its remaining runs would take `needed`. It is taken to
    /// go on using CPU time at the rate that it has had.
    fn left(self, needed: Duration, elapsed: Duration, cpu_used: Option<Duration>) -> Duration {
        let mut left = needed;
        if let Some(limit) = self.time {
            left = left.min(limit.saturating_sub(elapsed));
        }
        if let (Some(limit), Some(used)) = (self.cpu, cpu_used) {
            let times_as_long = limit.saturating_sub(used).div_duration_f64(used);
            let until_spent = Duration::try_from_secs_f64(elapsed.as_secs_f64() * times_as_long);
            left = left.min(until_spent.unwrap_or(Duration::MAX));
        }
        left
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seconds(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    #[test]
    fn no_more_time_is_left_than_the_limit_allows() {
        let minute = Limits { time: Some(seconds(60)), cpu: None };
        assert_eq!(minute.left(seconds(900_000), seconds(20), None), seconds(40));
        assert_eq!(minute.left(seconds(5), seconds(20), None), seconds(5));
        assert_eq!(minute.left(seconds(5), seconds(70), None), seconds(0));
        assert_eq!(Limits::default().left(seconds(900), seconds(20), None), seconds(900));
    }

    #[test]
    fn a_limit_of_cpu_time_is_reached_sooner_with_more_cores() {
        let limits = Limits { time: Some(seconds(3_600)), cpu: Some(seconds(160)) };
        let left = |cpu_s| limits.left(seconds(900_000), seconds(10), Some(seconds(cpu_s)));
        assert_eq!([left(80), left(5)], [seconds(10), seconds(310)]);
    }
}

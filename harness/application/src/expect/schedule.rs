//! The periodic jobs of a scheduler, as the arrivals of rows in its reference run show them.
//!
//! The rows of a job are its *ticks*. Times, counters and ids differ from tick to tick, so the other columns
//! tell the jobs of one output apart. A job need not tick evenly, so its count follows a line within a band:
//!
//! ```text
//!  ticks │          ┌──  upper edge: no run may be ahead of it
//!        │      ┌───┘
//!        │  ┌───┘        lower edge: a run that falls behind it has missed ticks
//!        └──┴──────────▶ time
//! ```

use super::columns::columns_of;
use crate::rows::wording;
use aftermath_core::application::cells::is_beside;
use aftermath_core::application::{Output, OutputLog, Row, View};
use aftermath_core::workload::Recorded;
use aftermath_record::words::time;
use aftermath_systems::protocol::Nanos;
use std::collections::{BTreeMap, BTreeSet};

/// A rate needs ticks at so many instants.
const INSTANTS_MIN: usize = 3;

/// A window is as long as a job takes for so many times the width of its band. Twice the rate then lies
/// well outside of what the usual rate can give.
const BANDS_IN_WINDOW: f64 = 6.0;

/// The jobs of one output.
pub struct OutputSchedule {
    view: View,
    /// The columns that tell its jobs apart.
    steady: BTreeSet<String>,
    /// By their cells in those columns.
    pub jobs: BTreeMap<Row, PeriodicJob>,
}

/// The ticks of one job without faults.
pub struct PeriodicJob {
    /// The arrival of each of its rows.
    pub arrivals: Vec<Nanos>,
    /// Ticks per ns: the likeliest rate, and the highest that the polls allow.
    pub rate: f64,
    pub highest_rate: f64,
}

/// A row of an output with the time of its arrival.
pub struct Tick {
    pub at_ns: Nanos,
    pub row: Row,
}

impl OutputSchedule {
    /// # Errors
    /// Says why the output with this index shows no schedule in the reference run.
    pub fn of(output: &Output, number: usize, run: &Recorded) -> Result<OutputSchedule, String> {
        let log = &run.application.outputs[number];
        let watched_ns = run.application.watched_until_ns;
        let view = View::of(output);
        let all = ticks(&view, log);
        let mut schedule =
            OutputSchedule { view, steady: steady_columns(&all), jobs: BTreeMap::new() };
        let too_few = |what: String| {
            format!(
                "the output `{}` has too few rows{what} to show a schedule within {} without faults; \
                 add [inputs] if the application needs any, or raise `drain_within` to three \
                 periods of its slowest job{}",
                output.name,
                time(watched_ns as f64),
                run.application.log_endings
            )
        };
        if all.is_empty() {
            return Err(too_few(String::new()));
        }
        let poll_ns = log.changes.iter().map(|change| change.gap_ns).max().unwrap_or(0);
        for (job, arrivals) in schedule.arrivals(log) {
            let which = if job.is_empty() {
                String::new()
            } else {
                format!(" with {}", wording::row(&job))
            };
            let found = PeriodicJob::of(arrivals, poll_ns).filter(|it| it.lasts_until(watched_ns));
            schedule.jobs.insert(job, found.ok_or_else(|| too_few(which))?);
        }
        Ok(schedule)
    }

    /// The ticks of all jobs in a run.
    pub fn ticks(&self, log: &OutputLog) -> Vec<Tick> {
        ticks(&self.view, log)
    }

    /// The cells that say which job a row is of.
    pub fn job_of(&self, row: &Row) -> Row {
        let cells = row.iter().filter(|(column, _)| self.steady.contains(*column));
        cells.map(|(column, text)| (column.clone(), text.clone())).collect()
    }

    /// When the rows of each job arrived in a run.
    pub fn arrivals(&self, log: &OutputLog) -> BTreeMap<Row, Vec<Nanos>> {
        let mut arrivals: BTreeMap<Row, Vec<Nanos>> = BTreeMap::new();
        for tick in self.ticks(log) {
            arrivals.entry(self.job_of(&tick.row)).or_default().push(tick.at_ns);
        }
        arrivals
    }
}

impl PeriodicJob {
    /// `poll_ns` is the most by which an arrival may be late.
    fn of(arrivals: Vec<Nanos>, poll_ns: Nanos) -> Option<PeriodicJob> {
        let instants = Vec::from_iter(BTreeSet::from_iter(arrivals.iter().copied()));
        if instants.len() < INSTANTS_MIN {
            return None;
        }
        let (first_ns, last_ns) = (instants[0], instants[instants.len() - 1]);
        let later = arrivals.iter().filter(|at_ns| **at_ns > first_ns).count() as f64;
        let span_ns = (last_ns - first_ns) as f64;
        let shortest_ns = (span_ns - poll_ns as f64).max(span_ns / 2.0);
        Some(PeriodicJob { arrivals, rate: later / span_ns, highest_rate: later / shortest_ns })
    }

    /// A program that only works off a backlog at its start has no schedule.
    fn lasts_until(&self, end_ns: Nanos) -> bool {
        self.arrivals.last().is_some_and(|last_ns| end_ns - last_ns <= 2 * self.longest_gap_ns())
    }

    pub fn longest_gap_ns(&self) -> Nanos {
        self.arrivals.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or(0)
    }

    /// The most by which the count in any span of time differs from what the rate gives.
    pub fn band(&self) -> f64 {
        let highest = leads(&self.arrivals, self.rate).fold(f64::MIN, f64::max);
        let lowest = leads(&self.arrivals, self.rate).fold(f64::MAX, f64::min);
        highest - lowest + 1.0
    }

    /// The time in which a stopped or doubled schedule shows.
    pub fn window_ns(&self) -> Nanos {
        (BANDS_IN_WINDOW * self.band() / self.rate) as Nanos
    }

    /// When it had ticked for the second time. The first tick may differ from all others.
    pub fn second_tick_ns(&self) -> Nanos {
        self.arrivals.iter().copied().find(|at_ns| *at_ns > self.arrivals[0]).unwrap_or(0)
    }
}

/// For each arrival, by how many ticks the count is then ahead of a rate.
pub fn leads(arrivals: &[Nanos], rate: f64) -> impl Iterator<Item = f64> {
    (1_u32..).zip(arrivals).map(move |(count, at_ns)| f64::from(count) - rate * *at_ns as f64)
}

/// The rows that arrived after the start of the load.
fn ticks(view: &View, log: &OutputLog) -> Vec<Tick> {
    let mut ticks = Vec::new();
    for change in log.changes.iter().filter(|change| change.at_ns > 0) {
        let rows = change.rows.iter().filter(|row| !is_beside(row));
        ticks.extend(rows.map(|row| Tick { at_ns: change.at_ns, row: view.project(row) }));
    }
    ticks
}

/// The columns that have some value both in the first and in the last third of the ticks.
fn steady_columns(ticks: &[Tick]) -> BTreeSet<String> {
    let third = ticks.len().div_ceil(3);
    let (early, late) = (&ticks[..third], &ticks[ticks.len() - third..]);
    let mut columns = BTreeSet::new();
    for column in columns_of(ticks.iter().map(|tick| &tick.row)) {
        let values = BTreeSet::from_iter(early.iter().filter_map(|tick| tick.row.get(&column)));
        if late.iter().filter_map(|tick| tick.row.get(&column)).any(|it| values.contains(it)) {
            columns.insert(column.clone());
        }
    }
    columns
}

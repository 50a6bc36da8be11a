//! Judges the ticks of a scheduler against the [schedule](crate::expect::schedule) of its reference run.
//!
//! | a job has | the run is |
//! |---|---|
//! | no tick in the last window | broken: its schedule has stopped |
//! | far more ticks in the last window than its rate gives | broken: its schedule has doubled |
//! | any other unusual count there | inconclusive |
//! | a `key` twice, or at some time more ticks than were due | judged by its guarantee |
//! | more ticks than were due, but no `key` twice | inconclusive, unless it may repeat ticks |
//! | a file that stays torn | broken |
//! | fewer ticks than were due, before the last window | held, and those are reported as missed |

use super::output::{OutputVerdict, anomalies, anomaly, observed};
use crate::expect::columns::columns_of;
use crate::expect::expectation::ExpectedOutputs;
use crate::expect::schedule::{OutputSchedule, PeriodicJob, Tick, leads};
use crate::expect::stated;
use crate::measure::timing::OutputTimes;
use crate::plan::references::final_rows;
use crate::rows::wording;
use aftermath_core::application::cells::{TORN, is_beside};
use aftermath_core::application::{Compare, Output, OutputLog, Row, View};
use aftermath_core::workload::Recorded;
use aftermath_judge::history::longest;
use aftermath_record::history::{Anomaly, kind};
use aftermath_record::record::{Counts, Fault, Time};
use aftermath_record::words::{plural, time};
use aftermath_systems::protocol::Nanos;
use std::collections::BTreeSet;

/// The count in a window may differ by this share, beyond the band of its job.
const RATE_ERROR: f64 = 0.1;

/// A count that is this many times the usual one is that of a further schedule. Two replicas that each have
/// one get a third.
const DOUBLED_RATE: f64 = 1.4;

/// What a run of a scheduler has shown.
#[derive(Default)]
pub struct SchedulerVerdict {
    pub outputs: Vec<OutputVerdict>,
    /// A sentence for each job whose schedule has stopped or doubled.
    pub causes: Vec<String>,
}

pub fn judge(
    outputs: &[Output],
    run: &Recorded,
    expectation: &ExpectedOutputs,
    faults: &[Fault],
) -> SchedulerVerdict {
    let mut verdict = SchedulerVerdict::default();
    for (number, output) in outputs.iter().enumerate() {
        let log = &run.application.outputs[number];
        let mut judged = OutputVerdict::empty(output, faults);
        match (&log.error, expectation.schedules.get(&number)) {
            (Some(why), _) => {
                let name = &output.name;
                judged.doubt =
                    Some(format!("the output `{name}` could not be read at the end: {why}"));
            }
            (None, Some(_)) if output.rows.is_some() => {
                let name = &output.name;
                judged.doubt = Some(format!(
                    "the output `{name}` states its `rows`, which the ticks of a periodic job cannot \
                     be checked against; remove them, or add [inputs]"
                ));
            }
            (None, Some(Err(why))) => judged.doubt = Some(why.clone()),
            (None, Some(Ok(schedule))) => {
                let normal = &expectation.plain.application.outputs[number];
                let end_ns = run.application.watched_until_ns;
                let ticks = OutputTicks { output, schedule, log, normal, end_ns };
                ticks.judge(faults, &mut judged, &mut verdict.causes);
            }
            (None, None) => {
                let found = stated::differences(output, final_rows(run, number));
                let found = found.filter(|_| !output.lists_given_up).unwrap_or_default();
                judged.anomalies = anomalies(&output.name, &found, &judged.result.claimed);
                judged.result.counts = Some(found.counts());
                judged.result.observed = Some(observed(&found.counts(), &judged.result.claimed));
            }
        }
        verdict.outputs.push(judged);
    }
    verdict
}

/// One output in a run and in the reference run.
struct OutputTicks<'a> {
    output: &'a Output,
    schedule: &'a OutputSchedule,
    log: &'a OutputLog,
    normal: &'a OutputLog,
    end_ns: Nanos,
}

/// How the count of a job in its last window compares with its rate.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Pace {
    Stopped,
    Slower,
    Usual,
    Faster,
    Doubled,
}

/// The ticks of one job in a run.
struct JobTicks<'a> {
    cells: &'a Row,
    job: &'a PeriodicJob,
    arrivals: Vec<Nanos>,
    end_ns: Nanos,
}

impl OutputTicks<'_> {
    fn judge(&self, faults: &[Fault], judged: &mut OutputVerdict, causes: &mut Vec<String>) {
        let name = &self.output.name;
        let claimed = judged.result.claimed;
        let mut arrivals = self.schedule.arrivals(self.log);
        let jobs = Vec::from_iter(self.schedule.jobs.iter().map(|(cells, job)| JobTicks {
            cells,
            job,
            arrivals: arrivals.remove(cells).unwrap_or_default(),
            end_ns: self.end_ns,
        }));
        if let Some(why) = self.why_incomparable(&jobs, arrivals.keys().next()) {
            judged.doubt = Some(format!("the output `{name}` {why}"));
            return;
        }
        let [mut lost, mut doubled, mut repeated, mut missed] = [const { Vec::new() }; 4];
        for ticks in &jobs {
            let rows = |count: u64| vec![ticks.name(); count as usize];
            match ticks.pace() {
                Pace::Stopped => lost.extend(rows(ticks.missed(self.end_ns).max(1))),
                Pace::Doubled => doubled.extend(rows(ticks.surplus().max(1))),
                Pace::Slower | Pace::Faster => {
                    judged.doubt =
                        Some(format!("the output `{name}` {} ({})", ticks.rates(), ticks.name()));
                }
                Pace::Usual => {
                    repeated.extend(rows(ticks.surplus()));
                    missed.extend(rows(ticks.missed(ticks.arrivals[ticks.arrivals.len() - 1])));
                }
            }
            causes.extend(ticks.cause(name));
        }
        match self.repeated_keys() {
            Some(keys) if doubled.is_empty() => {
                if keys.len() < repeated.len() && !claimed.duplicates {
                    judged.doubt.get_or_insert(format!(
                        "the output `{name}` had more ticks than were due, each with a `key` of its \
                         own; if a repeated tick gets a new value of that column, remove the `key`"
                    ));
                }
                repeated = keys;
            }
            Some(_) => {}
            None if claimed.duplicates || !repeated.is_empty() => {}
            None => judged.doubt = judged.doubt.take().or(self.doubt_about_repeats()),
        }
        let vanished = vec!["rows that had arrived".to_string(); self.vanished_rows()];
        let delivered = self.schedule.ticks(self.log).len() as u64;
        let duplicates = (doubled.len() + repeated.len()) as u64;
        let absent = (lost.len() + vanished.len()) as u64;
        let unique = delivered.saturating_sub(duplicates + vanished.len() as u64);
        let torn = self.log.rows.iter().filter(|row| row.contains_key(TORN));
        let torn = Vec::from_iter(torn.map(wording::row));
        let counts = Counts {
            unexpected: torn.len() as u64,
            expected: unique + absent,
            delivered,
            unique,
            lost: absent,
            duplicates,
            ..Counts::default()
        };
        let found = |kind, rows, allowed| Some(Anomaly { allowed, ..anomaly(name, kind, rows)? });
        // No guarantee allows a schedule that stays stopped or doubled.
        let (may_lose, may_repeat) =
            (claimed.gap && lost.is_empty(), claimed.duplicates && doubled.is_empty());
        let all = [
            found(kind::LOST, [lost, vanished].concat(), may_lose),
            found(kind::DUPLICATED, [doubled, repeated].concat(), may_repeat),
            found(kind::UNEXPECTED, torn, false),
            found(kind::MISSED, missed, true),
        ];
        judged.anomalies = all.into_iter().flatten().collect();
        judged.times = Vec::from_iter(faults.iter().map(|fault| {
            let downtime = longest(&Vec::from_iter(jobs.iter().map(|it| it.downtime(fault))));
            OutputTimes { downtime, recovery: Time::None }
        }));
        judged.result.downtime =
            longest(&Vec::from_iter(judged.times.iter().map(|it| it.downtime)));
        judged.result.counts = Some(counts);
        judged.result.observed = judged.doubt.is_none().then(|| observed(&counts, &claimed));
    }

    /// A column such as the name of a node seems to tell jobs apart, and a fault moves ticks between them.
    fn why_incomparable(&self, jobs: &[JobTicks], unknown: Option<&Row>) -> Option<String> {
        let advice = "if a fault may change one of those columns, list it in `ignore`";
        if let Some(cells) = unknown {
            return Some(format!(
                "has a row that no run without faults has ({}); if it is of a slower job, raise \
                 `drain_within` to three of its periods, and {advice}",
                wording::row(cells)
            ));
        }
        let having = |paces: [Pace; 2]| jobs.iter().find(|job| paces.contains(&job.pace()));
        let fewer = having([Pace::Stopped, Pace::Slower])?.name();
        let more = having([Pace::Doubled, Pace::Faster])?.name();
        Some(format!("has fewer rows than usual with {fewer}, and more with {more}; {advice}"))
    }

    /// One text for each further row with a key; `None` if no key tells the ticks apart.
    fn repeated_keys(&self) -> Option<Vec<String>> {
        let view = View::of(self.output);
        let repeats = |log| self.repeats(log, |row| view.key_of(row));
        (self.output.compare == Compare::Key && repeats(self.normal).is_empty())
            .then(|| repeats(self.log).iter().map(wording::row).collect())
    }

    /// Says so if a value comes twice that no two ticks share without faults. It may name a tick, or be a
    /// counter that starts anew.
    fn doubt_about_repeats(&self) -> Option<String> {
        let normal = self.schedule.ticks(self.normal);
        columns_of(normal.iter().map(|tick| &tick.row)).into_iter().find_map(|column| {
            let identity = |row: &Row| {
                let mut cells = self.schedule.job_of(row);
                cells.extend(row.get(&column).map(|text| (column.clone(), text.clone())));
                cells
            };
            let repeat = self.repeats(self.log, identity).into_iter().next()?;
            self.repeats(self.normal, identity).is_empty().then(|| {
                format!(
                    "the output `{}` has two rows with {}; if `{column}` names a tick, list it in \
                     `key`, and otherwise in `ignore`",
                    self.output.name,
                    wording::row(&repeat)
                )
            })
        })
    }

    /// The identities of the ticks that an earlier one has too.
    fn repeats(&self, log: &OutputLog, identity: impl Fn(&Row) -> Row) -> Vec<Row> {
        let view = View::of(self.output);
        let initial = log.initial_rows().iter().map(|row| identity(&view.project(row)));
        let mut seen = BTreeSet::from_iter(initial);
        let identities =
            self.schedule.ticks(log).into_iter().map(|Tick { row, .. }| identity(&row));
        identities.filter(|identity| !seen.insert(identity.clone())).collect()
    }

    /// The number of rows that came and went, if the output keeps all its rows without faults. The last
    /// poll comes after the last read, so it may have seen more.
    fn vanished_rows(&self) -> usize {
        let vanished = |log: &OutputLog| {
            let count = |rows: &[Row]| rows.iter().filter(|row| !is_beside(row)).count();
            let polled = log.changes.iter().filter(|change| change.at_ns == 0 || change.gap_ns > 0);
            polled.map(|change| count(&change.rows)).sum::<usize>().saturating_sub(count(&log.rows))
        };
        if vanished(self.normal) == 0 { vanished(self.log) } else { 0 }
    }
}

impl JobTicks<'_> {
    fn name(&self) -> String {
        if self.cells.is_empty() { "ticks".to_string() } else { wording::row(self.cells) }
    }

    /// The ticks in its last window, and the number that its rate gives.
    fn in_window(&self) -> (f64, f64) {
        let window_ns = self.job.window_ns();
        let count = self.arrivals.iter().filter(|at_ns| **at_ns + window_ns > self.end_ns).count();
        (count as f64, self.job.rate * window_ns as f64)
    }

    fn pace(&self) -> Pace {
        let (count, usual) = self.in_window();
        let error = RATE_ERROR * usual + self.job.band();
        if count == 0.0 {
            Pace::Stopped
        } else if count < usual - error {
            Pace::Slower
        } else if count <= usual + error {
            Pace::Usual
        } else if count < DOUBLED_RATE * usual {
            Pace::Faster
        } else {
            Pace::Doubled
        }
    }

    /// The most ticks by which it was ever ahead of its schedule.
    fn surplus(&self) -> u64 {
        let highest = |arrivals| leads(arrivals, self.job.highest_rate).fold(f64::MIN, f64::max);
        (highest(&self.arrivals) - highest(&self.job.arrivals)).round().max(0.0) as u64
    }

    /// The ticks that were due until some time, and had not come by then.
    fn missed(&self, at_ns: Nanos) -> u64 {
        let lowest = leads(&self.job.arrivals, self.job.rate).fold(f64::MAX, f64::min);
        let due = lowest + self.job.rate * at_ns as f64;
        (due - self.arrivals.len() as f64).round().max(0.0) as u64
    }

    /// By how much its longest gap after the start of a fault exceeds the usual one.
    fn downtime(&self, fault: &Fault) -> Time {
        let usual_ns = self.job.longest_gap_ns();
        let times = Vec::from_iter([0].into_iter().chain(self.arrivals.iter().copied()));
        if self.pace() == Pace::Stopped {
            let last_ns = times[times.len() - 1];
            return Time::MoreThanNs((self.end_ns - last_ns).saturating_sub(usual_ns));
        }
        let gaps = times.windows(2).filter(|pair| pair[1] > fault.at_ns).map(|it| it[1] - it[0]);
        gaps.max().map_or(Time::None, |gap_ns| Time::Ns(gap_ns.saturating_sub(usual_ns)))
    }

    /// "had 12 rows in the last 6 min of the run, instead of 6".
    fn rates(&self) -> String {
        let (count, usual) = self.in_window();
        format!(
            "had {} in the last {} of the run, instead of {}",
            plural(count as u64, "row"),
            time(self.job.window_ns() as f64),
            usual.round(),
        )
    }

    fn cause(&self, output: &str) -> Option<String> {
        let verb = match self.pace() {
            Pace::Stopped => "stopped",
            Pace::Doubled => "doubled",
            Pace::Slower | Pace::Usual | Pace::Faster => return None,
        };
        Some(format!("the schedule has {verb}: {output} {}", self.rates()))
    }
}

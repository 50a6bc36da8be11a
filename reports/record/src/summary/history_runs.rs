//! Adds up the runs of a row that are judged by their histories. The memory is bounded.
//!
//! The row itself sums their quantities, as it does for any run. This file sums what is no single
//! number: anomalies by kind, notes, and the runs to show.

use crate::format::history::{Anomaly, History, kind};
use crate::format::quantity::Number;
use crate::format::record::{Record, Status, Time};
use crate::summary::application_runs::ApplicationRuns;
use crate::summary::spread::Spread;
use crate::summary::timed_crashes::RoleCrashes;
use crate::words;
use aftermath_units::sorting::sort_by_key;
use std::collections::BTreeMap;

/// The runs that are listed one by one.
const LISTED_MAX: usize = 200;
/// The typical run is one of this many first runs.
const CANDIDATES_MAX: usize = 15;

/// The most distinct notes of a row.
const NOTES_MAX: usize = 6;

/// What the runs of a row showed, beyond its quantities.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct HistoryRuns {
    /// The workload's name in scenarios.
    pub workload: String,
    /// The guarantees that were checked.
    pub checked: Vec<String>,
    /// Those that every run with evidence has measured; `None` if no run has evidence.
    measured: Option<Vec<String>>,
    /// The anomalies by kind, in the order in which they first appeared.
    pub anomalies: Vec<AnomalyTotal>,
    /// Failures that are no anomalies, such as "a node failed", each with its number of runs.
    pub failures: Vec<(&'static str, u64)>,
    /// The writes that the system still held, in the runs that had any.
    pub stuck: Spread,
    /// The missing writes that may still have been on their way, in the other runs that had any.
    pub pending: Spread,
    /// The status that the scenario expects of each run, if it names one.
    pub expected_status: Option<String>,
    /// The number of runs that did not meet an expectation about a quantity.
    pub unmet: u64,
    /// The verdict on the case, which takes expectations into account; `None` while runs are missing.
    pub verdict: Option<Status>,
    /// The first 200 runs.
    pub runs: Vec<ListedRun>,
    /// The quantities that the scenario bounds and that a run did not measure.
    pub unchecked: Vec<String>,
    /// The share of writes affected, ppm, in the runs in which only a part of the service was down.
    pub partial: Spread,
    /// That part in the first of those runs.
    pub part: Option<String>,
    /// The first distinct notes of the runs, each with its number of runs.
    pub notes: Vec<(String, u64)>,
    /// Whether a run has lost writes that a fault may have delayed.
    pub may_be_late: bool,
    /// The number of broken runs that differed when they were made again.
    pub unrepeated: u64,
    /// Set if the runs are those of an application.
    pub application: Option<ApplicationRuns>,
    /// Where the crashes at planned times met each role of a deterministic cluster.
    pub timed_crashes: BTreeMap<String, RoleCrashes>,
    /// Whether a run had a fault at a step. Such a run does not record its timed crashes.
    pub has_step_faults: bool,
    /// Whether a run is the first of a sweep, and did not hold.
    pub ended_a_sweep: bool,
    worst: Option<Record>,
    /// The first inconclusive run that casts doubt, or else the first inconclusive one.
    inconclusive: Option<Record>,
    /// The first runs that held.
    candidates: Vec<Record>,
}

/// One kind of anomaly over the runs of a row.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AnomalyTotal {
    /// See [`crate::format::history::kind`].
    pub kind: String,
    /// The output of an application whose rows have it.
    pub output: Option<String>,
    /// Whether the claimed guarantee allows it.
    pub allowed: bool,
    /// Its size in the runs that had it, which are `size.n`: a count, or ns for split brain.
    pub size: Spread,
    /// Whether it counts lost writes that were only read, and never acknowledged.
    pub has_unacknowledged: bool,
}

/// One run in a list of runs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ListedRun {
    pub seed: u64,
    pub stratum: Option<u32>,
    pub status: Status,
    pub downtime: Time,
    /// The folder with its history and logs, relative to the report.
    pub folder: Option<String>,
}

impl HistoryRuns {
    pub(crate) fn add(&mut self, record: &Record, history: &History) {
        if self.runs.is_empty() {
            self.workload.clone_from(&history.workload);
            self.checked.clone_from(&history.checked);
            self.expected_status.clone_from(&history.expected_status);
        }
        if !record.is_unproven() {
            let of_run = words::history::measured_guarantees(record, history);
            let common = self.measured.get_or_insert_with(|| of_run.clone());
            common.retain(|guarantee| of_run.contains(guarantee));
        }
        self.add_findings(record, history);
        if let Some(application) = &history.application {
            self.application.get_or_insert_default().add(record, history, application);
        }
        for crash in &history.steps.timed_crashes {
            self.timed_crashes.entry(crash.role.clone()).or_default().add(crash, &record.replay);
        }
        self.has_step_faults |= !history.steps.faults.is_empty()
            || history.left_out.iter().any(|fault| fault.point.is_some());
        self.ended_a_sweep |= history.steps.sweep.is_some() && record.status != Status::Held;
        let times = history.times();
        if let (Some(part), Some(ppm)) = (&times.part, times.affected_ppm) {
            self.partial.add(Number::Exactly(ppm));
            self.part.get_or_insert_with(|| part.clone());
        }
        if self.runs.len() < LISTED_MAX {
            self.runs.push(ListedRun {
                seed: record.run.seed,
                stratum: record.run.stratum,
                status: record.status,
                downtime: times.downtime,
                folder: history.folder.clone(),
            });
        }
        match record.status {
            Status::Broken => {
                if self.worst.as_ref().is_none_or(|worst| severity(record) > severity(worst)) {
                    self.worst = Some(record.clone());
                }
            }
            Status::Inconclusive => {
                let kept = self.inconclusive.as_ref();
                if kept.is_none_or(|kept| record.casts_doubt() && !kept.casts_doubt()) {
                    self.inconclusive = Some(record.clone());
                }
            }
            Status::Held | Status::NotCovered => {
                if self.candidates.len() < CANDIDATES_MAX {
                    self.candidates.push(record.clone());
                }
            }
        }
    }

    fn add_findings(&mut self, record: &Record, history: &History) {
        for anomaly in &history.anomalies {
            let total = self.total_of(anomaly);
            total.has_unacknowledged |= anomaly.has_unacknowledged();
            total.size.add(Number::Exactly(history.size_of(anomaly)));
        }
        if let Some(stuck) = history.stuck {
            self.stuck.add(Number::Exactly(stuck));
        } else if record.counts.pending > 0 {
            self.pending.add(Number::Exactly(record.counts.pending));
        }
        if let Some(failure) = words::history::failure(record) {
            match self.failures.iter_mut().find(|(known, _)| *known == failure) {
                Some((_, runs)) => *runs += 1,
                None => self.failures.push((failure, 1)),
            }
        }
        for note in words::history::notes(history) {
            match self.notes.iter().position(|(known, _)| *known == note) {
                Some(at) => self.notes[at].1 += 1,
                None if self.notes.len() < NOTES_MAX => self.notes.push((note, 1)),
                None => {}
            }
        }
        let has_lost = history.violations().any(|anomaly| anomaly.kind == kind::LOST);
        self.may_be_late |=
            has_lost && !history.lost_after_healing && history.application.is_none();
        self.unrepeated += u64::from(history.repeated == Some(false));
        self.unmet += u64::from(record.checks.iter().any(|check| !check.held));
        let unchecked = self.unchecked.iter().chain(&history.unchecked);
        self.unchecked = words::distinct(unchecked.cloned());
    }

    /// The guarantees that every run with evidence has measured.
    pub fn measured(&self) -> &[String] {
        self.measured.as_deref().unwrap_or_default()
    }

    /// Leaves "no duplicates" out of the guarantees of a set, unless it is the only one to name.
    pub fn omit_duplicates_of_a_set(&mut self) {
        let is_set = self.workload == "set";
        let Some(measured) = self.measured.as_mut().filter(|_| is_set) else { return };
        if words::history::main_guarantees(measured).len() > 1 {
            let omitted = words::history::guarantee_against(kind::DUPLICATED);
            measured.retain(|guarantee| guarantee != omitted);
        }
    }

    /// The total that an anomaly counts towards. The first anomaly of its kind creates it.
    fn total_of(&mut self, anomaly: &Anomaly) -> &mut AnomalyTotal {
        let known = self.anomalies.iter().position(|total| {
            total.kind == anomaly.kind
                && total.output == anomaly.output
                && total.allowed == anomaly.allowed
        });
        let at = known.unwrap_or(self.anomalies.len());
        if known.is_none() {
            self.anomalies.push(AnomalyTotal {
                kind: anomaly.kind.clone(),
                output: anomaly.output.clone(),
                allowed: anomaly.allowed,
                size: Spread::default(),
                has_unacknowledged: false,
            });
        }
        &mut self.anomalies[at]
    }

    /// The run to show: the worst broken one; or else one that casts doubt on the others; or else,
    /// of the first that held, the one with the median downtime.
    pub fn example(&self) -> Option<&Record> {
        let mut held: Vec<&Record> = self.candidates.iter().collect();
        sort_by_key(&mut held, |record| {
            record.history.as_ref().map(|history| history.times().downtime.at_least_ns())
        });
        let in_doubt = self.inconclusive.as_ref().filter(|record| record.casts_doubt());
        let median = held.get(held.len() / 2).copied();
        self.worst.as_ref().or(in_doubt).or(median).or(self.inconclusive.as_ref())
    }

    /// The worst broken run. One that the scenario does not expect comes first.
    pub fn worst(&self) -> Option<&Record> {
        self.worst.as_ref()
    }

    /// The inconclusive run that explains most.
    pub fn inconclusive(&self) -> Option<&Record> {
        self.inconclusive.as_ref()
    }
}

/// How bad a broken run is. Severities compare by these fields in this order, and the greater one
/// is worse.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Severity {
    is_unexpected: bool,
    kinds_of_violation: usize,
    largest_violation: u64,
}

fn severity(record: &Record) -> Severity {
    let mut sizes = Vec::new();
    if let Some(history) = &record.history {
        sizes.extend(history.violations().map(|anomaly| history.size_of(anomaly)));
    }
    Severity {
        is_unexpected: !words::history::is_as_expected(record),
        kinds_of_violation: sizes.len(),
        largest_violation: sizes.into_iter().max().unwrap_or(0),
    }
}

//! Adds up the runs of a row that names its system, in measures that mean the same for runs with a
//! history and runs with a reference run.
//!
//! These sums are kept apart from the quantities of the row, because they differ for a run with a
//! reference run. Such a run adds nothing to a measure that it has no evidence for, although its
//! record has a zero there. Its overhead counts per input, since it has no acknowledged writes.

use crate::format::quantity::{Number, Quantity, Unit};
use crate::format::record::{BETWEEN_HOSTS, Record, Recovery, SERVICE, Time};
use crate::format::system::System;
use crate::summary::spread::Spread;
use std::ops::Index;

/// The most names, versions or timeouts that are kept of runs that differ in them.
const TEXTS_MAX: usize = 4;

/// A column of the comparison of systems.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Metric {
    Lost,
    Duplicates,
    TwoLeaders,
    Downtime,
    /// Bytes between nodes per acknowledged write or offered input, without faults.
    Overhead,
}

impl Metric {
    /// The title of the column.
    pub fn title(self) -> &'static str {
        match self {
            Metric::Lost => "writes lost",
            Metric::Duplicates => "duplicates",
            Metric::TwoLeaders => "two leaders",
            Metric::Downtime => "downtime",
            Metric::Overhead => "bytes per write",
        }
    }
}

impl Metric {
    pub const ALL: [Metric; 5] =
        [Metric::Lost, Metric::Duplicates, Metric::TwoLeaders, Metric::Downtime, Metric::Overhead];

    /// The unit of the metric's values.
    pub fn unit(self) -> Unit {
        self.quantity().unit()
    }

    /// The quantity that the metric is in a run with a history.
    fn quantity(self) -> Quantity {
        match self {
            Metric::Lost => Quantity::Lost,
            Metric::Duplicates => Quantity::Duplicates,
            Metric::TwoLeaders => Quantity::SplitBrain,
            Metric::Downtime => Quantity::Stopped,
            Metric::Overhead => Quantity::BytesPerWrite,
        }
    }

    fn read(self, record: &Record) -> Option<Number> {
        if record.history.is_some() {
            self.quantity().read(record)
        } else {
            self.of_stream(record).map(Number::Exactly)
        }
    }

    /// The value in a run that has a reference run. Its record has zeros where evidence is missing.
    fn of_stream(self, record: &Record) -> Option<u64> {
        let value = match self {
            Metric::Lost => record.counts.lost,
            Metric::Duplicates => record.counts.duplicates,
            Metric::TwoLeaders => return None,
            Metric::Downtime => longest_downtime(record)?,
            Metric::Overhead => return bytes_per_input(record),
        };
        (value > 0 || !record.is_unproven()).then_some(value)
    }
}

/// The longest downtime of any fault, as under a workload, also in old records.
/// A gap also counts if its inputs were rejected, since a client would see that as an outage.
fn longest_downtime(record: &Record) -> Option<u64> {
    let recoveries = || record.faults.iter().filter_map(|fault| fault.recovery);
    if record.last_recovery()?.disruption.is_some() {
        let known = |recovery: Recovery| match recovery.downtime() {
            Time::Ns(ns) => Some(ns),
            Time::None => Some(0),
            Time::MoreThanNs(_) => None,
        };
        return recoveries().try_fold(0, |longest, recovery| Some(known(recovery)?.max(longest)));
    }
    let has_gaps = record.counts.lost > 0 || record.refused.is_some_and(|refused| refused > 0);
    if has_gaps && record.last_recovery()?.r3 == Time::None {
        // No output ended the last gap.
        return None;
    }
    let (disruptive, harmless): (Vec<_>, Vec<_>) =
        recoveries().partition(|recovery| has_gaps || record.is_late(recovery));
    match disruptive.iter().filter_map(|recovery| recovery.downtime().at_least_ns()).max() {
        // Harm without any gap between outputs: the fault came before the first of them.
        Some(0) => None,
        Some(longest) => Some(longest),
        None => (!harmless.is_empty()).then_some(0),
    }
}

/// Only simulated services count packets. Strategies have modelled sizes, which are no bytes on a wire.
fn bytes_per_input(record: &Record) -> Option<u64> {
    let traffic = &record.overhead.traffic;
    if record.run.world != SERVICE || traffic.is_empty() {
        return None;
    }
    traffic.get(BETWEEN_HOSTS).map_or(0, |between| between.bytes).checked_div(record.inputs?)
}

/// The system of a row, and its measures.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct SystemRuns {
    names: Vec<String>,
    versions: Vec<String>,
    timeouts: Vec<String>,
    /// Whether any run tested a model.
    pub is_model: bool,
    numbers: [Spread; Metric::ALL.len()],
}

impl SystemRuns {
    pub(crate) fn add(&mut self, record: &Record, system: &System) {
        note(&mut self.names, Some(&system.name));
        note(&mut self.versions, system.version.as_ref());
        note(&mut self.timeouts, system.timeouts.as_ref());
        self.is_model |= system.model;
        for metric in Metric::ALL {
            if let Some(number) = metric.read(record) {
                self.numbers[metric as usize].add(number);
            }
        }
    }

    /// The name of the system. This and the next two list the alternatives if runs differ.
    pub fn name(&self) -> String {
        self.names.join(" or ")
    }

    /// Empty if no run has one.
    pub fn version(&self) -> String {
        self.versions.join(" or ")
    }

    /// Empty if no run has any.
    pub fn timeouts(&self) -> String {
        self.timeouts.join(" or ")
    }
}

impl Index<Metric> for SystemRuns {
    type Output = Spread;

    fn index(&self, metric: Metric) -> &Spread {
        &self.numbers[metric as usize]
    }
}

fn note(texts: &mut Vec<String>, text: Option<&String>) {
    if let Some(text) = text.filter(|text| !texts.contains(text) && texts.len() <= TEXTS_MAX) {
        texts.push(if texts.len() < TEXTS_MAX { text.clone() } else { "others".to_owned() });
    }
}

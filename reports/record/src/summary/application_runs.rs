//! Adds up the runs of an application, output by output.
//!
//! The shards of a sweep can be merged in any order, so nothing here depends on the order of the
//! records.

use crate::format::application::{Application, Output};
use crate::format::history::History;
use crate::format::quantity::Quantity;
use crate::format::reading::Reading;
use crate::format::record::{Guarantee, Record, Status};
use crate::summary::spread::Spread;
use crate::words::step_run::{LONG_CRASH, OUTAGE, OVERLAP, SLOW_CALL};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Index;

/// What the runs of an application showed, beyond the sums over its outputs.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct ApplicationRuns {
    /// The outputs by their names.
    pub outputs: BTreeMap<String, OutputRuns>,
    /// The number of runs at whose end servers still held work.
    pub runs_with_held_work: u64,
    /// The amount of that work in the run that had most, and what it was.
    pub most_held: (u64, Vec<String>),
    /// The shortest time for which a run that held has waited for redeliveries, ns.
    pub least_quiet_ns: Option<u64>,
    /// The number of runs in which an input was never acknowledged.
    pub runs_with_unacknowledged: u64,
    /// The remedies of all runs.
    pub remedies: BTreeSet<String>,
    /// The places that the inputs change, and that no output names.
    pub unwatched: BTreeSet<String>,
    /// The downtimes of the runs with a fault of minutes, which all other times leave out.
    pub long_downtime: Spread,
}

/// Whether a sweep has chosen a fault of minutes for a run. Its times are then mostly the length of
/// that fault, and would hide those of all other runs.
pub(crate) fn has_long_fault(record: &Record) -> bool {
    let mut trial = record.history.iter().flat_map(|history| &history.steps.trial);
    trial.any(|tried| [OUTAGE, SLOW_CALL, LONG_CRASH].contains(&tried.fault.as_str()))
}

/// One output over the runs of a row.
#[derive(Clone, PartialEq, Debug)]
pub struct OutputRuns {
    pub claimed: Guarantee,
    /// Whether the claim also covers the inputs that were resent.
    pub end_to_end: bool,
    /// The weakest guarantee of any run; `None` if no run showed one.
    pub observed: Option<Guarantee>,
    /// The number of runs that showed a guarantee.
    pub judged: u64,
    /// Whether any run had an anomaly that the claim forbids.
    pub is_broken: bool,
    /// The columns that any run left out of the comparison.
    pub left_out: BTreeSet<String>,
    /// The longest time between two reads of the output in any run, ns.
    pub period_ns: u64,
    /// If it was discovered, the lines that add it to a scenario.
    pub definition: Vec<String>,
    numbers: BTreeMap<Quantity, Spread>,
}

impl ApplicationRuns {
    pub(crate) fn add(&mut self, record: &Record, history: &History, application: &Application) {
        for output in &application.outputs {
            let runs = self.outputs.entry(output.name.clone());
            runs.or_insert_with(|| OutputRuns::new(output)).add(record, history, output);
        }
        if !application.held.is_empty() {
            self.runs_with_held_work += 1;
            let held = (history.stuck.unwrap_or(0), application.held.clone());
            if held > self.most_held {
                self.most_held = held;
            }
        }
        if record.status == Status::Held && !record.faults.is_empty() {
            let quiet_ns = application.quiet_ns;
            self.least_quiet_ns = Some(self.least_quiet_ns.unwrap_or(quiet_ns).min(quiet_ns));
        }
        if has_long_fault(record) {
            let downtime = Reading::of(Quantity::Stopped, record);
            self.long_downtime.add_reading(downtime, record.weight_ppm());
        }
        self.remedies.extend(application.remedies.iter().cloned());
        self.unwatched.extend(application.unwatched.iter().cloned());
        let is_partial = (1..application.offered).contains(&application.acknowledged);
        self.runs_with_unacknowledged += u64::from(is_partial);
    }
}

impl OutputRuns {
    fn new(output: &Output) -> OutputRuns {
        OutputRuns {
            claimed: output.claimed,
            end_to_end: output.end_to_end,
            observed: None,
            judged: 0,
            is_broken: false,
            left_out: BTreeSet::new(),
            period_ns: 0,
            definition: output.definition.clone(),
            numbers: Quantity::OF_OUTPUTS.map(|quantity| (quantity, Spread::default())).into(),
        }
    }

    fn add(&mut self, record: &Record, history: &History, output: &Output) {
        if let Some(observed) = output.observed {
            self.observed = Some(self.observed.unwrap_or(observed).weaker(observed));
            self.judged += 1;
        }
        self.is_broken |=
            history.violations().any(|anomaly| anomaly.output.as_ref() == Some(&output.name));
        self.period_ns = self.period_ns.max(output.period_ns);
        self.left_out.extend(output.left_out.iter().cloned());
        // Nothing is down during an overlap, so such a run lacks no time.
        let has_only_overlaps = record.faults.iter().all(|fault| fault.kind == OVERLAP);
        let is_untimed = has_only_overlaps && !record.faults.is_empty() || has_long_fault(record);
        for (quantity, spread) in &mut self.numbers {
            if is_untimed && matches!(quantity, Quantity::Stopped | Quantity::NormalAgain) {
                continue;
            }
            spread.add_reading(Reading::of_output(*quantity, record, output), record.weight_ppm());
        }
    }
}

impl Index<Quantity> for OutputRuns {
    type Output = Spread;

    /// One of [`Quantity::OF_OUTPUTS`] over all runs.
    fn index(&self, quantity: Quantity) -> &Spread {
        &self.numbers[&quantity]
    }
}

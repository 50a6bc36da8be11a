//! What the two main reference runs say about every other run of an application.

use super::columns::{check_names, stable_view, with_sums};
use super::schedule::{OutputSchedule, PeriodicJob};
use super::shape::OutputShape;
use super::{places, stated};
use crate::plan::ReferenceVariation;
use crate::plan::references::{ReferenceRuns, final_rows};
use crate::rows::wording;
use aftermath_core::application::cells::{
    BESIDE, DIGEST, PATH, graphql_error, is_beside, is_count,
};
use aftermath_core::application::{Application, Goal, Output, OutputLog, Row, View, counted};
use aftermath_core::servers::Holdings;
use aftermath_core::workload::{LoadPlan, Recorded};
use aftermath_systems::protocol::{MILLISECOND, Nanos};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Faults can come until this long after the last row, so that they reach its acknowledgement, ns.
const AFTER_LAST_ROW_NS: Nanos = 500 * MILLISECOND;

const RESTLESS: &str = "cannot be judged, because the outputs or the servers never stop changing \
    without faults; leave out rows such as heartbeats, and `ignore` columns that keep changing";

pub struct ExpectedOutputs {
    /// The run of the scenario as it is written.
    pub plain: Arc<Recorded>,
    /// The run with another seed, other delays and other ids.
    pub shifted: Arc<Recorded>,
    pub shape: OutputShape,
    /// What the servers hold at the end of a run without faults.
    pub normal_holdings: Holdings,
    /// For each output of a scheduler that may have rows, its jobs. Its `shape` compares nothing.
    pub schedules: BTreeMap<usize, Result<OutputSchedule, String>>,
}

impl ExpectedOutputs {
    /// # Errors
    /// Returns why a reference run has no result.
    pub fn new(
        application: &Application,
        references: ReferenceRuns,
    ) -> Result<ExpectedOutputs, String> {
        let plain = references(&ReferenceVariation::Plain)?;
        if application.is_scheduler() {
            return Ok(ExpectedOutputs::of_scheduler(&application.outputs, plain));
        }
        let shifted = references(&ReferenceVariation::Shifted)?;
        let outputs = application.outputs.iter().enumerate();
        let views =
            Vec::from_iter(outputs.map(|(number, it)| view_of(it, number, &plain, &shifted)));
        let views = require_changes(&application.outputs, views, &plain);
        let mut normal_holdings = plain.application.holdings.clone();
        normal_holdings.merge(shifted.application.holdings.clone());
        let shape =
            OutputShape::new(&application.outputs, views, [&plain, &shifted].map(Arc::clone));
        Ok(ExpectedOutputs { plain, shifted, shape, normal_holdings, schedules: BTreeMap::new() })
    }

    fn of_scheduler(outputs: &[Output], plain: Arc<Recorded>) -> ExpectedOutputs {
        let ticking = outputs.iter().enumerate().filter(|(_, output)| !output.must_be_empty());
        let schedules =
            ticking.map(|(number, it)| (number, OutputSchedule::of(it, number, &plain)));
        let views = vec![Err(String::new()); outputs.len()];
        ExpectedOutputs {
            shape: OutputShape::new(outputs, views, [&plain, &plain].map(Arc::clone)),
            schedules: schedules.collect(),
            normal_holdings: Holdings::default(),
            shifted: Arc::clone(&plain),
            plain,
        }
    }

    fn periodic_jobs(&self) -> impl Iterator<Item = &PeriodicJob> {
        self.schedules.values().flatten().flat_map(|schedule| schedule.jobs.values())
    }

    /// Tells a run which rows to wait for, and lets its load cover all work on the inputs.
    pub fn inform(&self, plan: &mut LoadPlan) {
        let own = plan.application_mut();
        own.times.length_ns = (self.last_row_ns() + AFTER_LAST_ROW_NS).max(own.times.length_ns);
        let sent = self.plain.application.sent.iter().enumerate();
        own.rejected =
            sent.filter(|(_, sent)| sent.is_rejected).map(|(message, _)| message).collect();
        let replies = self.plain.application.replies.iter();
        let with_errors = replies.filter(|(_, replies)| graphql_error(&replies[0]).is_some());
        own.with_errors = with_errors.map(|(message, _)| *message).collect();
        own.window_ns = self.periodic_jobs().map(PeriodicJob::window_ns).max().unwrap_or(0);
        own.normal_holdings = self.normal_holdings.clone();
        for (output, view) in self.shape.views.iter().enumerate() {
            own.goals[output] = view.as_ref().ok().map(|view| Goal {
                rows: view.reduce(final_rows(&self.plain, output)),
                view: view.clone(),
            });
        }
    }

    /// When the last row before the probe arrived in the plain run. The load of a scheduler covers two
    /// ticks of each job instead.
    pub fn last_row_ns(&self) -> Nanos {
        if !self.schedules.is_empty() {
            return self.periodic_jobs().map(PeriodicJob::second_tick_ns).max().unwrap_or(0);
        }
        let observation = &self.plain.application;
        let times =
            observation.outputs.iter().flat_map(|log| &log.changes).map(|change| change.at_ns);
        let probe_ns = observation.probe_ns.unwrap_or(self.plain.load_end_ns);
        times.filter(|at_ns| *at_ns <= probe_ns).max().unwrap_or(0)
    }
}

fn view_of(
    output: &Output,
    number: usize,
    plain: &Recorded,
    shifted: &Recorded,
) -> Result<View, String> {
    let written = View::of(output);
    let log = &plain.application.outputs[number];
    if let Some(omission) = omission(output, log) {
        return Err(format!("{omission}; {}", wording::READ_ALL_PAGES));
    }
    if output.must_be_empty() {
        return Ok(written);
    }
    // The inputs may delete the rows that were there before them.
    let had_rows = !log.initial_rows().is_empty();
    if log.rows.iter().all(is_beside) && !had_rows {
        return Err(format!(
            "is empty even without faults, so no loss could be detected{}",
            why_idle(plain)
        ));
    }
    let digests = |run| counted(final_rows(run, number).iter().filter_map(|row| row.get(DIGEST)));
    if is_rewritten_binary(log) && digests(plain) != digests(shifted) {
        return Err("has a binary file that the inputs rewrite, as a database does, with other \
                    bytes in each run; write [outputs] with an `http` or a `command` that reads its data"
            .to_string());
    }
    if let Some(run) = [plain, shifted].iter().find(|run| run.application.quiet_for_ns.is_none()) {
        let last_ns = |log: &OutputLog| log.changes.last().map(|change| change.at_ns);
        let logs = &run.application.outputs;
        if output.is_discovered
            && last_ns(&logs[number]) == logs.iter().map(last_ns).max().flatten()
        {
            return Err("never stops changing, even without faults; `ignore` the columns that do \
                        so, in [discovered]"
                .to_string());
        }
        return Err(RESTLESS.to_string());
    }
    if let Some(why) = other_rejections(plain, shifted) {
        return Err(why);
    }
    if stated::without_faults(output, final_rows(shifted, number)).is_some() {
        return Err("lacks its stated `rows` in a run without faults that has other delays and \
                    other ids; state only columns that follow from the inputs"
            .to_string());
    }
    let runs = [&log.rows[..], final_rows(shifted, number)];
    let view = stable_view(&written, &runs)?;
    check_names(&written, &view, &runs)?;
    Ok(with_sums(view, output, &runs))
}

/// Rejects each view that shows nothing of the inputs, and puts its output's name into each error.
///
/// A discovered output may be a table in which the inputs change only generated values, such as the id
/// of the latest event. It is compared by its other columns and its links, if another output changes.
fn require_changes(
    outputs: &[Output],
    views: Vec<Result<View, String>>,
    plain: &Recorded,
) -> Vec<Result<View, String>> {
    let logs = &plain.application.outputs;
    let mut each = views.iter().zip(logs);
    let has_change = each.any(|(view, log)| view.as_ref().is_ok_and(|it| !is_unchanged(it, log)));
    let mut checked = Vec::new();
    for ((output, log), mut view) in outputs.iter().zip(logs).zip(views) {
        let may_stay = output.must_be_empty() || (output.is_discovered && has_change);
        if !may_stay && view.as_ref().is_ok_and(|view| is_unchanged(view, log)) {
            view = Err(format!(
                "is the same before and after the inputs, so no loss could be detected{}",
                why_idle(plain)
            ));
        }
        checked.push(view.map_err(|why| explained(output, &why)));
    }
    checked
}

/// The whole sentence about an output that cannot be compared. `why` follows its name.
fn explained(output: &Output, why: &str) -> String {
    let name = &output.name;
    // The logs at the end of a reason must stay there.
    let (why, logs) = why.split_at(why.find('\n').unwrap_or(why.len()));
    if output.is_discovered && why != RESTLESS {
        let line = places::dropping_line(name);
        format!("the discovered output `{name}` {why}; if it has no data, write {line}{logs}")
    } else {
        format!("the output `{name}` {why}{logs}")
    }
}

/// Whether a discovered file that is no text has had several contents.
pub fn is_rewritten_binary(log: &OutputLog) -> bool {
    let mut first_digests = BTreeMap::new();
    log.changes.iter().flat_map(|change| &change.rows).chain(&log.rows).any(|row| {
        let Some((path, digest)) = row.get(PATH).zip(row.get(DIGEST)) else { return false };
        *first_digests.entry(path).or_insert(digest) != digest
    })
}

fn is_unchanged(view: &View, log: &OutputLog) -> bool {
    // Polls do not show the fields beside a list.
    let polled: Vec<Row> = log.rows.iter().filter(|row| !is_beside(row)).cloned().collect();
    let initial = view.reduce(log.initial_rows());
    !initial.is_empty() && counted(initial) == counted(view.reduce(&polled))
}

/// Why a reference run has not read all rows of an output. Both signs of that are fields beside a
/// list, which the scenario may ignore.
pub fn omission(output: &Output, log: &OutputLog) -> Option<String> {
    let omission = log.omission.clone().or_else(|| uncounted_rows(&log.rows))?;
    if View::of(output).shows(BESIDE) { Some(omission) } else { None }
}

/// Says so if a response counts more rows than it has.
fn uncounted_rows(rows: &[Row]) -> Option<String> {
    let listed = rows.len().checked_sub(1)?;
    let mut counts = rows.last().filter(|row| is_beside(row))?.iter();
    let (column, count) = counts.find(|(column, text)| {
        is_count(column) && text.parse().is_ok_and(|count: usize| count > listed)
    })?;
    Some(format!("has {listed} rows, although its `{column}` is {count}"))
}

/// What may explain why the inputs of a run have led to nothing.
fn why_idle(run: &Recorded) -> String {
    let observation = &run.application;
    let rejection = observation.sent.iter().find_map(|sent| sent.error.as_ref());
    let cause = match (rejection, observation.holdings.backlog.first_key_value()) {
        (Some(why), _) => format!("an input was rejected: {why}"),
        (None, Some((what, count))) => {
            format!("the servers still held {}", wording::held(*count, what))
        }
        (None, None) => {
            "check that the application reads these inputs and writes this output, and \
                         give a slow one `ready`, or a longer `drain_within`; if it must end empty, \
                         write `rows = []`"
                .to_string()
        }
    };
    format!("; {cause}{}", observation.log_endings)
}

/// An input that only the shifted run rejects relies on a time or on the value of a sequence.
fn other_rejections(plain: &Recorded, shifted: &Recorded) -> Option<String> {
    let mut pairs = plain.application.sent.iter().zip(&shifted.application.sent);
    let (one, other) = pairs.find(|(one, other)| one.is_rejected != other.is_rejected)?;
    let why = one.error.as_ref().or(other.error.as_ref())?;
    Some(format!(
        "cannot be judged, because one run without faults accepted an input that another rejected \
         ({why}); make the inputs independent of the time and of auto-incremented ids"
    ))
}

//! The figures of runs that are judged by their history. They need nothing but records.

mod cycle;
mod downtime;
mod frame;
mod leaders;
mod timeline;
mod witness;

use super::sequence::sequence;
use crate::scene::Scene;
use crate::sections::case_name;
use aftermath_record::record::{Computer, Record, Status};
use aftermath_record::summary::{LINES_MAX, Row};
use aftermath_record::words::{self, capital, seed_name};
use aftermath_terminal::history_summary::{self, witness_meaning};
use aftermath_terminal::systems::scenario_title;
use std::cmp::Reverse;

/// The most witnesses of one run that get a picture.
const WITNESSES_MAX: usize = 2;
/// The most cases whose downtime one figure compares.
const COMPARED_MAX: usize = 40;

/// The figures of one case.
pub(crate) struct CaseScenes<'a> {
    pub row: &'a Row,
    /// The run that they show.
    pub record: &'a Record,
    /// `None`: the run has no operations.
    pub timeline: Option<Scene>,
    pub witnesses: Vec<Scene>,
    /// The calls around a fault at a step, if the run has one.
    pub sequence: Option<Scene>,
}

/// The figures of the cases of a scenario, or of the worst [`LINES_MAX`] cases.
pub(crate) fn cases(rows: &[Row]) -> Vec<CaseScenes<'_>> {
    worst(rows, LINES_MAX).into_iter().filter_map(|row| case(row, rows)).collect()
}

/// The downtime of each run of a scenario; `None` if there is nothing to compare.
pub(crate) fn downtimes(rows: &[Row]) -> Option<Scene> {
    let runs: u64 = rows.iter().map(|row| row.runs).sum();
    (runs > 1).then(|| downtime::downtime(&worst(rows, COMPARED_MAX), rows)).flatten()
}

fn case<'a>(row: &'a Row, rows: &[Row]) -> Option<CaseScenes<'a>> {
    let record = row.history.as_ref()?.example()?;
    let history = record.history.as_deref()?;
    let seed = seed_name((record.run.seed, record.run.stratum));
    let scenario = scenario_title(std::slice::from_ref(row));
    let title = format!("{scenario}: {}, {seed}", case_name(row, rows));
    let has_operations =
        history.intervals.iter().any(|interval| interval.ok > 0 || interval.errors > 0);
    let timeline = has_operations.then(|| {
        let downtime = history_summary::duration(history.times().downtime);
        let downtime = downtime.map_or_else(String::new, |time| format!("; downtime {time}"));
        let mut text = format!("{}{downtime}.", capital(&words::happened(record)));
        if history.application.is_some() {
            text += " The plots show only the inputs; the downtime is that of the outputs.";
        }
        if record.computer.as_ref().is_some_and(Computer::is_busy) {
            text += " The machine was busy, so times are unreliable.";
        }
        timeline::timeline(record, history, &title, &text)
    });
    // A cycle is worth its picture even where the level allows it.
    let allowed = history.anomalies.iter().filter(|it| it.allowed && !it.cycle.is_empty());
    let proven = history.violations().chain(allowed).filter(|anomaly| !anomaly.witness.is_empty());
    let witnesses = proven.take(WITNESSES_MAX).map(|anomaly| {
        let found = history_summary::finding_phrase(anomaly, anomaly.count as f64);
        let title = format!("{title}: {found}{}", if anomaly.allowed { ", allowed" } else { "" });
        let meaning = witness_meaning(history, anomaly);
        if anomaly.cycle.is_empty() {
            witness::witness(&anomaly.witness, &title, meaning)
        } else {
            cycle::cycle(anomaly, &title, meaning)
        }
    });
    Some(CaseScenes {
        row,
        record,
        timeline,
        witnesses: witnesses.collect(),
        sequence: sequence(record),
    })
}

/// At most `most` rows, in their order. Those that fail are chosen first, then inconclusive ones,
/// then those that are broken as expected.
fn worst(rows: &[Row], most: usize) -> Vec<&Row> {
    let rank = |row: &Row| -> (Status, Status) {
        let verdict = row.history.as_ref().and_then(|runs| runs.verdict);
        (verdict.unwrap_or(row.verdict()), row.status)
    };
    let mut chosen: Vec<usize> = (0..rows.len()).collect();
    chosen.sort_by_key(|at| Reverse(rank(&rows[*at])));
    chosen.truncate(most);
    chosen.sort_unstable();
    chosen.into_iter().map(|at| &rows[at]).collect()
}

#[cfg(test)]
mod tests;

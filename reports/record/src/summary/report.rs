//! Adds up many runs, one at a time: rows with their numbers, and a few whole runs to show. Of the
//! other runs only these numbers are kept, so millions of runs fit.

use crate::format::quantity::Quantity;
use crate::format::record::{CaseResult, FORMAT_VERSION, Record, RunIdentity, Status};
use crate::format::timeline::{Timeline, TracedRun};
use crate::summary::coverage::{self, Coverage};
use crate::summary::measure::Axes;
use crate::summary::overview::{Overview, SHOWN_MAX};
use crate::summary::row::{Row, TUPLE};
use crate::summary::success::PassDecision;
use crate::summary::swept_runs::is_swept;
use crate::words::outcome::Delivery;
use std::collections::{BTreeMap, BTreeSet};

/// Broken runs of all scenarios that a report keeps.
pub const BROKEN_MAX: usize = 10;
/// Broken runs of a scenario that a report keeps.
pub const BROKEN_OF_SCENARIO_MAX: usize = 50;
/// Broken runs of a scenario that are shown in pictures.
pub const TOLD_MAX: usize = 6;
/// Cases with a history that get figures, of each scenario.
pub const LINES_MAX: usize = 12;

/// Runs that are taken in one after another, in the order in which they are to be shown.
#[derive(Default)]
pub struct Summary {
    rows: Vec<Row>,
    /// The index in `rows` of each row.
    index: BTreeMap<RowKey, usize>,
    /// The number of each scenario, in the order in which runs first name them.
    scenarios: BTreeMap<String, usize>,
    /// The same for each pair of scenario and case.
    cases: BTreeMap<(String, String), usize>,
    /// The position of each row in the report.
    order: Vec<Position>,
    runs: u64,
    broken: Option<Failures>,
    broken_of: BTreeMap<String, Failures>,
    warnings: BTreeSet<String>,
    coverage: Vec<Coverage>,
}

/// The fields that the runs of a row have in common.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct RowKey {
    scenario: String,
    case: String,
    strategy: String,
    options: BTreeMap<String, String>,
    planted: Option<String>,
    is_swept: bool,
}

/// Where a row stands in the report. Rows are sorted by these fields, in this order.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Position {
    scenario: usize,
    case: usize,
    row: usize,
}

/// Everything that tables, figures and pages show.
#[derive(Clone, PartialEq, Debug)]
pub struct Report {
    /// One row a scenario, case, strategy and set of options. Scenarios and the cases within them
    /// stand in the order in which the runs first name them, so do strategies within a case.
    pub rows: Vec<Row>,
    pub cases: Vec<CaseResult>,
    pub runs: u64,
    /// The number of planned runs, if known.
    pub planned: Option<u64>,
    /// Whether missing runs are a failure. In the report of one shard they are not.
    pub requires_all_runs: bool,
    /// The decision of a command that knows more than the cases, as `check` and `pick` do.
    pub own_decision: Option<PassDecision>,
    /// Some of the broken runs.
    pub broken: Failures,
    /// Some of the broken runs of each scenario.
    pub broken_of: BTreeMap<String, Failures>,
    /// The available timelines of the runs that figures show: see [`Report::wanted`].
    pub timelines: Vec<TracedRun>,
    /// The result of a comparison with a baseline, if there was one.
    pub baseline: Option<BaselineCheck>,
    /// The distinct warnings of all runs, each after the name of its scenario.
    pub warnings: Vec<String>,
    /// The axes of the trade-off figures.
    pub axes: Axes,
    /// Of each scenario and strategy that has an aimed swarm.
    pub coverage: Vec<Coverage>,
}

/// The result of a comparison with a baseline.
#[derive(Clone, PartialEq, Debug)]
pub struct BaselineCheck {
    /// Why the check failed, in a few words: "2 cases changed". `None` if it did not.
    pub failure: Option<String>,
    /// Broken cases and exceeded budgets, one line each.
    pub wrong: Vec<String>,
    /// `None` if only budgets were checked.
    pub changes: Option<BaselineChanges>,
}

/// The changes since a baseline was written.
#[derive(Clone, PartialEq, Debug)]
pub struct BaselineChanges {
    /// What the check demands of them: "nothing has changed".
    pub condition: &'static str,
    /// The changes that people read first.
    pub digest: Vec<Section>,
    /// Every change with its exact values, one line each.
    pub all: Vec<String>,
    /// Those of them that fail the check.
    pub failing: Vec<String>,
}

/// A line of text, and the lines that belong below it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Section {
    pub title: String,
    pub lines: Vec<String>,
}

impl Summary {
    pub fn add(&mut self, record: &Record) {
        let at = self.row_of(record);
        self.rows[at].add(record);
        self.runs += 1;
        if let Some(run) = &record.coverage {
            coverage::add(&mut self.coverage, &record.run.scenario, run);
        }
        for warning in &record.warnings {
            self.warnings.insert(format!("{}: {warning}", record.run.scenario));
        }
        if record.status == Status::Broken {
            self.broken.get_or_insert_with(|| Failures::new(BROKEN_MAX)).add(record, at);
            let of_scenario = self.broken_of.entry(record.run.scenario.clone());
            of_scenario.or_insert_with(|| Failures::new(BROKEN_OF_SCENARIO_MAX)).add(record, at);
        }
    }

    /// The index of the row that a record belongs to. The first record of a row creates it.
    fn row_of(&mut self, record: &Record) -> usize {
        let RunIdentity { scenario, case, strategy, options, planted, .. } = record.run.clone();
        let key = RowKey { scenario, case, strategy, options, planted, is_swept: is_swept(record) };
        if let Some(row) = self.index.get(&key) {
            return *row;
        }
        let next_scenario = self.scenarios.len();
        let scenario = *self.scenarios.entry(key.scenario.clone()).or_insert(next_scenario);
        let next_case = self.cases.len();
        let case = *self.cases.entry((key.scenario.clone(), key.case.clone())).or_insert(next_case);
        let row = self.rows.len();
        self.order.push(Position { scenario, case, row });
        self.rows.push(Row::new(record));
        self.index.insert(key, row);
        row
    }

    /// Judges each swept case by its table of steps. That verdict replaces those in `cases`, because
    /// a shard can judge only its own runs. A sweep that lacks runs gets no verdict.
    fn judge_sweeps(&mut self, cases: &mut Vec<CaseResult>) {
        cases.retain(|case| {
            let mut rows = self.rows.iter().filter(|row| row.is_of(case)).peekable();
            rows.peek().is_none() || !rows.all(Row::is_swept)
        });
        for row in &mut self.rows {
            let Some(table) = row.step_table() else { continue };
            let is_incomplete = table.is_incomplete();
            row.status = table.status();
            row.lacks_runs = is_incomplete;
            if !is_incomplete {
                cases.push(verdict_of_runs(row));
            }
        }
    }

    /// The report of all that was taken in, with these judgements of cases.
    pub fn finish(mut self, mut cases: Vec<CaseResult>, planned: Option<u64>) -> Report {
        self.judge_sweeps(&mut cases);
        for row in &mut self.rows {
            let checks = cases.iter().filter(|case| row.is_of(case)).flat_map(|case| &case.checks);
            let unmet = checks.filter(|check| !check.held);
            let verdict = judgement(&cases, row).map(|case| case.status);
            // Such a check lacks evidence, as that of a mark that no run has reached.
            if verdict == Some(Status::Inconclusive) {
                row.checks_open = unmet.map(crate::words::failed_check).collect();
            } else {
                row.checks_broken = unmet.count() as u64;
            }
            row.has_unaccepted_loss = row.losses_to_accept > 0
                && judgement(&cases, row)
                    .is_some_and(|case| case.status == Status::Broken && !case.accepts_loss);
            row.case_verdict = verdict;
            if let Some(runs) = &mut row.history {
                runs.verdict = verdict;
            }
        }
        Row::share_options(&mut self.rows);
        self.order.sort_unstable();
        let mut rows: Vec<Option<Row>> = self.rows.into_iter().map(Some).collect();
        Report {
            rows: self.order.iter().filter_map(|position| rows[position.row].take()).collect(),
            cases,
            runs: self.runs,
            planned,
            requires_all_runs: false,
            own_decision: None,
            broken: self.broken.unwrap_or_else(|| Failures::new(BROKEN_MAX)),
            broken_of: self.broken_of,
            timelines: Vec::new(),
            baseline: None,
            warnings: self.warnings.into_iter().collect(),
            axes: Axes::default(),
            coverage: self.coverage,
        }
    }
}

impl Report {
    /// The runs that pictures show: the most typical of each line of an overview, and the first
    /// broken ones.
    pub fn wanted(&self) -> Vec<RunIdentity> {
        self.wanted_by(Row::typical)
    }

    /// [`Report::wanted`] with another way to choose the typical run of a row.
    pub fn wanted_by(&self, typical: impl Fn(&Row) -> RunIdentity) -> Vec<RunIdentity> {
        let mut wanted = BTreeSet::new();
        for rows in by_scenario(&self.rows) {
            let lines = Overview::of(rows, SHOWN_MAX).lines;
            // The record of a history has all that its pictures show.
            let shown = lines.iter().flat_map(|line| &line.rows);
            wanted.extend(shown.filter(|row| row.history.is_none()).map(|row| typical(row)));
            wanted.extend(self.pictured_broken(rows));
        }
        wanted.into_iter().collect()
    }

    /// The runs that have a diagram: of each scenario one that shows how a strategy recovers, and
    /// the first broken ones.
    pub fn shown_runs(&self) -> Vec<RunIdentity> {
        let mut shown = Vec::new();
        for rows in by_scenario(&self.rows) {
            shown.extend(self.example(rows).map(|traced| traced.run.clone()));
            shown.extend(self.pictured_broken(rows));
        }
        shown
    }

    /// The broken runs of a scenario that pictures show.
    fn pictured_broken(&self, rows: &[Row]) -> impl Iterator<Item = RunIdentity> {
        let broken = self.broken_runs(&rows[0].scenario).filter(|record| record.history.is_none());
        broken.take(TOLD_MAX).map(|record| record.run.clone())
    }

    /// The typical run of a row that shows best how a strategy recovers: one with duplicates, but
    /// few of them.
    pub fn example(&self, rows: &[Row]) -> Option<&TracedRun> {
        let lines = Overview::of(rows, SHOWN_MAX).lines;
        let rows = lines.iter().flat_map(|line| &line.rows);
        let rows = rows.filter(|row| row.status != Status::Broken && !row.is_unproven());
        let traced = rows.filter_map(|row| Some((*row, self.typical(row)?)));
        let traced = traced.filter(|(_, traced)| !traced.timeline.lanes.is_empty());
        traced.min_by_key(|(row, _)| rank_as_example(row)).map(|(_, traced)| traced)
    }

    /// The most typical run of a row among those that have a timeline.
    pub fn typical(&self, row: &Row) -> Option<&TracedRun> {
        // A run that failed has an empty timeline.
        let drawn = self.timelines.iter().filter(|traced| traced.timeline != Timeline::default());
        let of_row: Vec<&TracedRun> = drawn.filter(|traced| row.has(&traced.run)).collect();
        let has_timeline = |seed, stratum| {
            of_row.iter().any(|traced| (traced.run.seed, traced.run.stratum) == (seed, stratum))
        };
        let nearest = row.nearest(has_timeline)?;
        of_row.into_iter().find(|traced| (traced.run.seed, traced.run.stratum) == nearest)
    }

    pub fn timeline(&self, run: &RunIdentity) -> Option<&Timeline> {
        self.timelines.iter().find(|traced| traced.run == *run).map(|traced| &traced.timeline)
    }

    /// The report of these records.
    pub fn of(records: &[Record], cases: &[CaseResult]) -> Report {
        let mut summary = Summary::default();
        for record in records {
            summary.add(record);
        }
        summary.finish(cases.to_vec(), None)
    }

    /// The judgement of the case that a row is of, if all of its runs are there.
    pub fn case_of(&self, row: &Row) -> Option<&CaseResult> {
        judgement(&self.cases, row)
    }

    /// Notes how many runs a command planned. If it made fewer, the cases that it did not judge
    /// lack runs.
    pub fn plan(&mut self, runs: u64) {
        self.planned = Some(runs);
        for row in &mut self.rows {
            row.set_lacks_runs(self.runs < runs && row.case_verdict.is_none());
        }
    }

    /// How a row ends: as its case was judged, which may expect a broken run, or else as its runs
    /// were. While runs are missing, it is inconclusive at best.
    pub fn verdict_of(&self, row: &Row) -> Status {
        if row.is_swept() {
            return row.status;
        }
        let verdict = self.case_of(row).map_or(row.verdict(), |case| case.status);
        if row.lacks_runs { verdict.max(Status::Inconclusive) } else { verdict }
    }

    /// The broken runs of a scenario, as far as they are kept.
    pub fn broken_runs(&self, scenario: &str) -> impl Iterator<Item = &Record> {
        self.broken_of.get(scenario).into_iter().flat_map(Failures::shown)
    }

    /// The broken runs of a row, as far as they are kept; the first one always is.
    pub fn broken_in<'a>(&'a self, row: &'a Row) -> impl Iterator<Item = &'a Record> {
        self.broken_runs(&row.scenario).filter(|record| row.has(&record.run))
    }
}

/// How well a row shows a recovery; less is better. Duplicates show the replay, and few of them
/// keep the diagram readable.
fn rank_as_example(row: &Row) -> (u8, u128) {
    let outcome = row.outcome();
    let rank = match outcome.delivery {
        Delivery::AtLeastOnce if !outcome.wrong => 0,
        Delivery::ExactlyOnce if !outcome.wrong => 2,
        Delivery::NoEffect => 3,
        _ => 1,
    };
    (rank, row[Quantity::Duplicates].total)
}

/// The status of a row as the verdict on its case.
fn verdict_of_runs(row: &Row) -> CaseResult {
    let runs = row.by_status.iter();
    CaseResult {
        format_version: FORMAT_VERSION,
        scenario: row.scenario.clone(),
        case: row.case.clone(),
        strategy: row.strategy.clone(),
        status: row.status,
        runs: runs
            .map(|(status, runs)| (crate::words::status(*status).to_owned(), *runs))
            .collect(),
        checks: Vec::new(),
        accepts_loss: false,
        is_expected_uncovered: false,
    }
}

/// The judgement of a row's case. Merged records may have several, of different seeds; a broken
/// one then counts.
fn judgement<'a>(cases: &'a [CaseResult], row: &Row) -> Option<&'a CaseResult> {
    cases.iter().filter(|case| row.is_of(case)).min_by_key(|case| case.status != Status::Broken)
}

/// A bounded sample of broken runs. Every broken row gets one before any gets two.
#[derive(Clone, PartialEq, Debug)]
pub struct Failures {
    limit: usize,
    /// The kept runs, by the number of earlier broken runs in their row, and then in all rows. The
    /// last entry gives way first.
    kept: BTreeMap<(u64, u64), Record>,
    /// The number of broken runs so far, by the index of their row.
    of_row: BTreeMap<usize, u64>,
    count: u64,
}

impl Failures {
    fn new(limit: usize) -> Failures {
        Failures { limit, kept: BTreeMap::new(), of_row: BTreeMap::new(), count: 0 }
    }

    fn add(&mut self, record: &Record, row: usize) {
        let nth = self.of_row.entry(row).or_default();
        let place = (*nth, self.count);
        *nth += 1;
        self.count += 1;
        let last = self.kept.last_key_value().map(|(place, _)| *place);
        if self.kept.len() >= self.limit && last < Some(place) {
            return;
        }
        self.kept.insert(place, record.clone());
        if self.kept.len() > self.limit {
            self.kept.pop_last();
        }
    }

    /// Those that are kept, in the order in which they came.
    pub fn shown(&self) -> impl Iterator<Item = &Record> {
        let mut shown: Vec<_> = self.kept.iter().map(|((_, at), record)| (at, record)).collect();
        shown.sort_unstable_by_key(|(at, _)| **at);
        shown.into_iter().map(|(_, record)| record)
    }

    /// How many more there are.
    pub fn left_out(&self) -> u64 {
        self.count - self.kept.len() as u64
    }

    pub fn count(&self) -> u64 {
        self.count
    }
}

/// The rows of each scenario, in their order.
pub fn by_scenario(rows: &[Row]) -> Vec<&[Row]> {
    rows.chunk_by(|a, b| a.scenario == b.scenario).collect()
}

/// The causes of overhead that occur, without the dataflow itself.
pub fn causes(rows: &[Row]) -> Vec<&str> {
    let all: BTreeSet<&str> =
        rows.iter().flat_map(|row| row.traffic.keys()).map(String::as_str).collect();
    all.into_iter().filter(|cause| *cause != TUPLE).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::record::ValueClass;
    use crate::sample::{self, record};

    #[test]
    fn runs_group_and_the_worst_is_kept() {
        let mut a = record("s", "c", "amnesia", 1);
        a.counts.lost = 4;
        a.observed.gap = true;
        let mut b = record("s", "c", "amnesia", 2);
        b.counts.lost = 7;
        b.observed.value = ValueClass::Converges;
        b.observed.memory_bounded = Some(false);
        b.status = Status::Broken;
        let other_scenario = record("t", "c", "amnesia", 1);
        let mut tuned = record("s", "c", "amnesia", 1);
        tuned.run.options.insert("m_ms".into(), "250".into());
        let rows = Report::of(&[a, other_scenario, b, tuned], &[]).rows;
        let names: Vec<_> = rows.iter().map(|r| (&*r.scenario, r.label(), r.runs)).collect();
        let amnesia = || "amnesia".to_owned();
        assert_eq!(
            names,
            [("s", amnesia(), 2), ("s", "amnesia m_ms=250".to_owned(), 1), ("t", amnesia(), 1)]
        );
        assert_eq!(by_scenario(&rows).len(), 2);
        let row = &rows[0];
        let lost = row[Quantity::Lost];
        assert_eq!((lost.total, lost.min, lost.max), (11, 4, 7));
        assert_eq!(row.status, Status::Broken);
        assert!(row.observed.gap && row.observed.value == ValueClass::Converges);
        assert_eq!(row.observed.memory_bounded, Some(false));
    }

    #[test]
    fn every_broken_row_is_seen_before_any_is_seen_twice() {
        let mut records: Vec<_> = (0..5).map(|seed| record("s", "c", "a", seed)).collect();
        records.push(record("s", "c", "b", 9));
        records.iter_mut().for_each(|r| r.status = Status::Broken);
        let mut failures = Failures::new(2);
        records
            .iter()
            .for_each(|record| failures.add(record, usize::from(record.run.strategy == "b")));
        let names: Vec<_> = failures.shown().map(|r| (&*r.run.strategy, r.run.seed)).collect();
        assert_eq!((names, failures.left_out()), (vec![("a", 0), ("b", 9)], 4));
    }

    #[test]
    fn checks_of_the_case_break_the_row() {
        let report = Report::of(&sample::three_strategies(), &sample::three_strategies_cases());
        let rows = report.rows;
        let broken: Vec<_> = rows.iter().filter(|r| r.checks_broken > 0).collect();
        assert_eq!(broken.len(), 1);
        assert_eq!((broken[0].status, broken[0].verdict()), (Status::Held, Status::Broken));
    }
}

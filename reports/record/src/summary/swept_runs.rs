//! Adds up the runs of the sweep of a cluster, and lays them over its plan as a table of steps.
//!
//! Shards can be merged in any order, so nothing here depends on the order of the records. Of the
//! runs with the same step, fault and kind of outcome, only one record is kept.

use crate::format::history::History;
use crate::format::program_steps::{KnownAs, SweepPlan, TriedStep};
use crate::format::record::{Record, Status};
use crate::summary::progress::Progress;
use crate::summary::step_table::{StepCell, StepOutcome, StepRow, StepTable};
use crate::summary::symptom::Symptom;
use crate::words::distinct;
use crate::words::step_run::{Ending, RESTART_ERROR, cause_without_numbers, effects};
use aftermath_units::sorting::sort_by_key;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// The runs of a swept case.
#[derive(Clone, PartialEq, Debug, Default)]
pub(crate) struct SweptRuns {
    /// The run without faults of each seed, which has the plan.
    first_runs: BTreeMap<u64, Record>,
    /// The seeds of all other runs.
    seeds: BTreeSet<u64>,
    singles: BTreeMap<Place, Trials>,
    /// The runs with two faults, by the place of the second.
    pairs: BTreeMap<Place, Trials>,
    /// Whether one of those begins with another fault than `restart-error`.
    has_asked_pair: bool,
    /// The number of runs with two faults that the runs with one have announced.
    planned_pairs: u64,
    /// The number of runs whose recovery no second fault could try to its end.
    missed_recoveries: u64,
    /// The number of runs that differed when they were made again.
    unrepeated: u64,
    /// The number of runs with faults that have each note.
    notes: BTreeMap<String, u64>,
}

/// A cell of the table.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct Place {
    role: String,
    step: String,
    fault: String,
}

/// The seed and the stratum of a run, which give its position in the sweep.
type Position = (u64, Option<u32>);

/// The kind of an effect, and the output of an application that has it.
type EffectKind = (String, Option<String>);

/// The runs of one cell.
#[derive(Clone, PartialEq, Debug)]
struct Trials {
    earliest: Position,
    /// The outcomes by their ending and the kinds of their effects, so the worst comes first.
    outcomes: BTreeMap<OutcomeKey, StepOutcome>,
    /// The number of further places that the runs of each outcome stand for, by their cell.
    stands_for: BTreeMap<(OutcomeKey, Place), u64>,
}

type OutcomeKey = (Ending, Vec<EffectKind>, String, Progress, Option<KnownAs>);

impl Place {
    fn of(tried: &TriedStep) -> Place {
        let TriedStep { role, step, fault } = tried.clone();
        Place { role, step, fault }
    }
}

/// Whether a run belongs into a table of steps. A first run that did not hold does not: no trial
/// follows it, and it is explained like any other run.
pub(crate) fn is_swept(record: &Record) -> bool {
    record.history.as_ref().is_some_and(|history| {
        let is_first = history.steps.sweep.is_some() && record.status == Status::Held;
        is_first || !history.steps.trial.is_empty()
    })
}

impl SweptRuns {
    pub(crate) fn add(&mut self, record: &Record, history: &History) {
        let Some(place) = history.steps.trial.last().map(Place::of) else {
            self.first_runs.insert(record.run.seed, record.clone());
            return;
        };
        self.seeds.insert(record.run.seed);
        self.planned_pairs = self.planned_pairs.saturating_add(history.steps.second_runs);
        self.missed_recoveries += u64::from(history.steps.misses_recovery);
        self.unrepeated += u64::from(history.repeated == Some(false));
        for note in &history.notes {
            *self.notes.entry(note.clone()).or_default() += 1;
        }
        self.has_asked_pair |=
            matches!(&history.steps.trial[..], [first, _, ..] if first.fault != RESTART_ERROR);
        let cells = if history.steps.trial.len() > 1 { &mut self.pairs } else { &mut self.singles };
        cells
            .entry(place)
            .or_insert_with(|| Trials {
                earliest: position(record),
                outcomes: BTreeMap::new(),
                stands_for: BTreeMap::new(),
            })
            .add(record, history);
    }

    /// The number of runs that have no fault, because they only list the steps.
    pub(crate) fn count_first_runs(&self) -> u64 {
        self.first_runs.len() as u64
    }

    pub(crate) fn table(&self) -> StepTable<'_> {
        let first_runs = self.first_runs.values();
        let plans: Vec<&SweepPlan> =
            first_runs.filter_map(|record| record.history.as_ref()?.steps.sweep.as_ref()).collect();
        let left_out = plans.iter().flat_map(|plan| &plan.not_tried).cloned();
        let pairs = with_trials(Vec::new(), &self.pairs);
        let done_pairs: u64 = pairs.iter().flat_map(|row| &row.cells).map(StepCell::runs).sum();
        StepTable {
            first_run: self.first_runs.values().next(),
            singles: with_trials(planned_rows(&plans), &self.singles),
            pairs,
            has_asked_pair: self.has_asked_pair,
            missing_pairs: self.planned_pairs.saturating_sub(done_pairs),
            missed_recoveries: self.missed_recoveries,
            has_second_faults: plans.iter().any(|plan| plan.has_second_faults),
            shared: plans.iter().map(|plan| plan.shared).fold(0, u64::saturating_add),
            beyond_limit: plans.iter().map(|plan| plan.beyond_limit).fold(0, u64::saturating_add),
            lacks_plan: self.seeds.iter().any(|seed| !self.first_runs.contains_key(seed)),
            unsurveyed_timers: plans
                .iter()
                .map(|plan| plan.unsurveyed_timers)
                .fold(0, u64::saturating_add),
            has_failed_survey: plans.iter().any(|plan| plan.has_failed_survey),
            edited_file: plans.iter().find_map(|plan| plan.edited_file.as_deref()),
            known_findings: distinct(plans.iter().flat_map(|plan| &plan.known_findings).cloned()),
            left_out: distinct(left_out),
            unrepeated: self.unrepeated,
            notes: self.notes_of_trials(),
        }
    }

    fn notes_of_trials(&self) -> Vec<(&str, u64)> {
        let first = self.first_runs.values().next().and_then(|record| record.history.as_ref());
        let is_new = |note: &String| first.is_none_or(|history| !history.notes.contains(note));
        let new = self.notes.iter().filter(|(note, _)| is_new(note));
        let mut notes: Vec<(&str, u64)> = new.map(|(note, runs)| (note.as_str(), *runs)).collect();
        sort_by_key(&mut notes, |(_, runs)| Reverse(*runs));
        notes
    }
}

impl Trials {
    fn add(&mut self, record: &Record, history: &History) {
        self.earliest = self.earliest.min(position(record));
        let ending = Ending::of(record, history);
        let effects = effects(record, history);
        let kinds =
            effects.iter().map(|effect| (effect.kind.clone(), effect.output.clone())).collect();
        let (cause, progress) = match ending.status() {
            Status::Held => (String::new(), Progress::default()),
            _ => (cause_without_numbers(record, history), Progress::of(&history.steps)),
        };
        let key: OutcomeKey =
            (ending, kinds, cause.clone(), progress.clone(), history.steps.known.clone());
        for tried in &history.steps.stands_for {
            *self.stands_for.entry((key.clone(), Place::of(tried))).or_default() += 1;
        }
        let new = StepOutcome {
            ending,
            runs: 0,
            effects,
            cause,
            progress,
            record: record.clone(),
            symptoms: BTreeSet::new(),
        };
        let known = self.outcomes.entry(key).or_insert_with(|| new.clone());
        if rank_as_example(&new) > rank_as_example(known) {
            *known = StepOutcome {
                runs: known.runs,
                symptoms: std::mem::take(&mut known.symptoms),
                ..new
            };
        }
        known.runs += 1;
        known.symptoms.extend(Symptom::of(record));
        known.symptoms.extend(Symptom::of_merged_request(record));
    }
}

/// The run with the largest effects stands for an outcome, and of equal ones the earliest.
fn rank_as_example(outcome: &StepOutcome) -> (Vec<u64>, Reverse<Position>) {
    (outcome.sizes(), Reverse(position(&outcome.record)))
}

fn position(record: &Record) -> Position {
    (record.run.seed, record.run.stratum)
}

/// The rows of the plans, without outcomes. The plans of several seeds add up.
fn planned_rows<'a>(plans: &[&'a SweepPlan]) -> Vec<StepRow<'a>> {
    let mut rows = Vec::new();
    for step in plans.iter().flat_map(|plan| &plan.steps) {
        let row = row_of(&mut rows, &step.role, &step.name);
        row.count = Some(row.count.unwrap_or(0).saturating_add(step.count));
        for planned in &step.faults {
            let cell = cell_of(row, &planned.fault);
            cell.planned = cell.planned.saturating_add(planned.runs);
        }
    }
    rows
}

/// Enters trials into their rows. Steps that no plan has follow in the order of their runs.
fn with_trials<'a>(
    mut rows: Vec<StepRow<'a>>,
    trials: &'a BTreeMap<Place, Trials>,
) -> Vec<StepRow<'a>> {
    let mut in_order: Vec<(&Place, &Trials)> = trials.iter().collect();
    sort_by_key(&mut in_order, |(_, trials)| trials.earliest);
    for (place, trials) in in_order {
        let cell = cell_of(row_of(&mut rows, &place.role, &place.step), &place.fault);
        cell.outcomes = trials.outcomes.values().collect();
        for ((key, other), places) in &trials.stands_for {
            let cell = cell_of(row_of(&mut rows, &other.role, &other.step), &other.fault);
            cell.stood_for.push((&trials.outcomes[key], *places));
        }
    }
    for cell in rows.iter_mut().flat_map(|row| &mut row.cells) {
        cell.planned = cell.planned.max(cell.runs() + cell.places_stood_for());
    }
    rows
}

/// The row of a step. A new one stands after the last of its role.
fn row_of<'r, 'a>(
    rows: &'r mut Vec<StepRow<'a>>,
    role: &'a str,
    name: &'a str,
) -> &'r mut StepRow<'a> {
    if let Some(at) = rows.iter().position(|row| row.role == role && row.name == name) {
        return &mut rows[at];
    }
    let at = rows.iter().rposition(|row| row.role == role).map_or(rows.len(), |last| last + 1);
    rows.insert(at, StepRow { role, name, count: None, cells: Vec::new() });
    &mut rows[at]
}

fn cell_of<'r, 'a>(row: &'r mut StepRow<'a>, fault: &'a str) -> &'r mut StepCell<'a> {
    let known = row.cells.iter().position(|cell| cell.fault == fault);
    let at = known.unwrap_or(row.cells.len());
    if known.is_none() {
        row.cells.push(StepCell { fault, planned: 0, outcomes: Vec::new(), stood_for: Vec::new() });
    }
    &mut row.cells[at]
}

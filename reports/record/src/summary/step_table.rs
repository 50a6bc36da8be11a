//! The table of steps of a swept case: what was planned at each step, and how those runs ended.
//!
//! The runs of a sweep are no sample, because each has a fault of its own. A mean or a share of
//! broken runs would therefore mislead, and one run cannot make up for another: the case holds only
//! if every planned run is there and has held.
//!
//! A *place* is one fault at one point. If several places leave the same state, one run stands for
//! all of them. Cells count places, and totals count runs.

use crate::format::program_steps::KnownAs;
use crate::format::record::{Record, Status};
use crate::summary::progress::Progress;
use crate::summary::symptom::Symptom;
use crate::words::step_run::{
    ERROR_REPLY, Effect, Ending, LONG_CRASH, LOST_REPLY, LOST_REQUEST, OUTAGE, OVERLAP,
    RESTART_ERROR, SLOW_CALL,
};
use aftermath_units::sorting::sort_by_key;
use std::collections::BTreeSet;

/// The usual faults of a sweep, in the order of their columns. Any other follows them.
const COLUMN_ORDER: [&str; 13] = [
    "process-crash",
    LOST_REPLY,
    "power-loss",
    LOST_REQUEST,
    ERROR_REPLY,
    OVERLAP,
    "process-stop",
    "pause",
    "machine-loss",
    OUTAGE,
    SLOW_CALL,
    LONG_CRASH,
    RESTART_ERROR,
];

/// How a sweep has ended, from the best to the worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum SweepOutcome {
    Held,
    /// The runs that were made have held, and `--limit`, a shard or an interruption has left others out.
    HeldSoFar,
    /// There was no place for the faults that were asked for.
    Untested,
    Inconclusive,
    Broken,
}

impl SweepOutcome {
    /// The verdict on a case with this outcome.
    pub fn status(self) -> Status {
        match self {
            SweepOutcome::Held => Status::Held,
            SweepOutcome::HeldSoFar | SweepOutcome::Untested | SweepOutcome::Inconclusive => {
                Status::Inconclusive
            }
            SweepOutcome::Broken => Status::Broken,
        }
    }
}

/// The plan of a sweep with its results. [`Row::step_table`](super::Row::step_table) makes one.
pub struct StepTable<'a> {
    /// The run without faults that listed the steps.
    pub first_run: Option<&'a Record>,
    /// The steps with the runs that have one fault: role by role, in the order of the program.
    pub singles: Vec<StepRow<'a>>,
    /// The runs that have two faults, by the step of the second.
    pub pairs: Vec<StepRow<'a>>,
    /// Whether one of those begins with another fault than `restart-error`, which always makes pairs.
    pub has_asked_pair: bool,
    /// The number of planned runs with two faults that have no record.
    pub missing_pairs: u64,
    /// The number of runs whose recovery no second fault could try to its end.
    pub missed_recoveries: u64,
    /// Whether second faults were asked for.
    pub has_second_faults: bool,
    /// The number of planned places that get no run of their own.
    pub shared: u64,
    /// The number of planned runs that `--limit` leaves out.
    pub beyond_limit: u64,
    /// Whether the first run of a seed is missing, so that it is unknown what else is.
    pub lacks_plan: bool,
    /// The number of timers for whose steps no run has been planned yet.
    pub unsurveyed_timers: u64,
    /// Whether a run that lists the steps of a timer has failed.
    pub has_failed_survey: bool,
    /// A file of the programs that was edited during the sweep.
    pub edited_file: Option<&'a str>,
    /// The names of the findings that its baseline expects.
    pub known_findings: Vec<String>,
    /// What no shard tries, as clauses.
    pub left_out: Vec<String>,
    /// The number of runs that differed when they were made again.
    pub unrepeated: u64,
    /// The notes that only runs with faults have, each with its number of runs, the most frequent
    /// first.
    pub notes: Vec<(&'a str, u64)>,
}

/// One step of a role.
pub struct StepRow<'a> {
    pub role: &'a str,
    pub name: &'a str,
    /// How often the role made the step without faults; `None` if no plan has the step.
    pub count: Option<u64>,
    /// The faults that apply to the step.
    pub cells: Vec<StepCell<'a>>,
}

/// The runs with one fault at one step.
pub struct StepCell<'a> {
    pub fault: &'a str,
    /// The number of places in all shards; 0 if an option has left them out.
    pub planned: u64,
    /// The kinds of outcome of its own runs, the worst first.
    pub outcomes: Vec<&'a StepOutcome>,
    /// The outcomes that stand for places without a run, each with the number of those places.
    pub stood_for: Vec<(&'a StepOutcome, u64)>,
}

/// The runs of a cell that ended alike, apart from their numbers. Those that did not hold also have
/// the same cause, and the same position in the program.
#[derive(Clone, PartialEq, Debug)]
pub struct StepOutcome {
    pub ending: Ending,
    pub runs: u64,
    /// The run that stands for them: the one with the largest effects.
    pub record: Record,
    /// The effects in that run.
    pub effects: Vec<Effect>,
    /// What the runs say about their cause, without numbers; empty if they held.
    pub(crate) cause: String,
    /// How far the program had come at the fault; unknown if the runs held.
    pub(crate) progress: Progress,
    /// The symptoms of all its runs.
    pub(crate) symptoms: BTreeSet<Symptom>,
}

impl<'a> StepTable<'a> {
    /// All cells, those of pairs last.
    pub fn cells(&self) -> impl Iterator<Item = &StepCell<'a>> {
        self.singles.iter().chain(&self.pairs).flat_map(|row| &row.cells)
    }

    /// The number of runs with this ending.
    pub fn count(&self, ending: Ending) -> u64 {
        let outcomes = self.cells().flat_map(|cell| &cell.outcomes);
        outcomes.filter(|outcome| outcome.ending == ending).map(|outcome| outcome.runs).sum()
    }

    /// The number of runs with a fault that have a record.
    pub fn runs(&self) -> u64 {
        self.cells().map(StepCell::runs).sum()
    }

    /// The number of places that have no run, because another run stands for them.
    pub fn places_stood_for(&self) -> u64 {
        self.cells().map(StepCell::places_stood_for).sum()
    }

    /// The number of planned runs that have no record. One of them may stand for several places.
    pub fn missing_runs(&self) -> u64 {
        let places = self.cells().map(StepCell::missing_runs).fold(0, u64::saturating_add);
        let without_run = self.shared.saturating_sub(self.places_stood_for());
        let runs = places.saturating_sub(without_run).max(places.min(1));
        runs.saturating_add(self.missing_pairs)
    }

    /// The number of cells that got no run, although their fault was tried at other steps.
    pub fn untried_cells(&self) -> u64 {
        let columns = columns(&self.singles);
        self.cells().filter(|cell| cell.planned == 0 && columns.contains(&cell.fault)).count()
            as u64
    }

    /// Whether a cell lacks runs, or may lack them.
    pub fn is_incomplete(&self) -> bool {
        self.lacks_plan
            || self.unsurveyed_timers > 0
            || self.missing_runs() > 0
            || self.untried_cells() > 0
    }

    /// Whether runs are missing that the options of the sweep ask for.
    pub fn lacks_asked_runs(&self) -> bool {
        self.lacks_plan || self.unsurveyed_timers > 0 || self.missing_runs() > self.beyond_limit
    }

    /// Whether second faults or only `restart-error` were asked for, and no second fault has followed. A
    /// part of a sweep cannot tell, because the other parts may have some.
    pub fn lacks_pairs(&self) -> bool {
        let has_only_crashes = columns(&self.singles) == [RESTART_ERROR] && self.pairs.is_empty();
        (has_only_crashes || self.has_second_faults && !self.has_asked_pair)
            && !self.is_incomplete()
    }

    /// How the sweep of the case has ended. The terminal, the files and the exit code all come from
    /// this function. The first row that applies counts:
    ///
    /// | the sweep has | outcome |
    /// |---|---|
    /// | a program that was edited meanwhile | inconclusive |
    /// | a broken run | broken |
    /// | an inconclusive run, a timer that it failed to list, or a recovery that no second fault could try | inconclusive |
    /// | no planned run, or no pair although it was asked for pairs | untested |
    /// | fewer runs than its plan | held so far |
    /// | none of these | held |
    pub fn outcome(&self) -> SweepOutcome {
        self.outcome_of(|_| true)
    }

    /// The [outcome](Self::outcome) without the runs that a baseline accepts. The case stays broken
    /// for its reader, and this decides whether it fails a check.
    pub fn outcome_beyond_baseline(&self) -> SweepOutcome {
        self.outcome_of(|outcome| !outcome.is_accepted())
    }

    /// Whether every planned fault has been injected and judged, so that a finding which the sweep
    /// lacks is gone.
    pub fn has_tried_everything(&self) -> bool {
        let mut outcomes = self.cells().flat_map(|cell| &cell.outcomes);
        self.outcome_of(|_| false) == SweepOutcome::Held
            && outcomes.all(|it| Symptom::is_evidence(&it.record))
    }

    /// The findings of the baseline that no run has met. A part of a sweep cannot tell.
    pub fn unseen_findings(&self) -> Vec<&str> {
        if !self.has_tried_everything() {
            return Vec::new();
        }
        let outcomes = self.cells().flat_map(|cell| &cell.outcomes);
        let seen = BTreeSet::from_iter(outcomes.filter_map(|it| Some(&it.known()?.name)));
        self.known_findings.iter().filter(|name| !seen.contains(name)).map(String::as_str).collect()
    }

    fn outcome_of(&self, counts: impl Fn(&StepOutcome) -> bool) -> SweepOutcome {
        let has = |ending| {
            self.cells().flat_map(|cell| &cell.outcomes).any(|it| it.ending == ending && counts(it))
        };
        let has_gap = self.missed_recoveries > 0 || self.has_failed_survey;
        if self.edited_file.is_some() {
            SweepOutcome::Inconclusive
        } else if has(Ending::Broken) {
            SweepOutcome::Broken
        } else if has(Ending::Stuck) || has(Ending::Inconclusive) || has_gap {
            SweepOutcome::Inconclusive
        } else if (self.runs() == 0 && self.missing_runs() == 0) || self.lacks_pairs() {
            SweepOutcome::Untested
        } else if self.is_incomplete() {
            SweepOutcome::HeldSoFar
        } else {
            SweepOutcome::Held
        }
    }

    /// The [outcome](Self::outcome) as the verdict on the case.
    pub fn status(&self) -> Status {
        self.outcome().status()
    }
}

/// The faults that have a planned run in any of these rows, in the order of their columns.
pub fn columns<'a>(rows: &[StepRow<'a>]) -> Vec<&'a str> {
    let in_use = rows.iter().flat_map(|row| &row.cells).filter(|cell| cell.planned > 0);
    let mut faults: Vec<&str> = in_use.map(|cell| cell.fault).collect();
    sort_by_key(&mut faults, |fault| column_rank(fault));
    faults.dedup();
    faults
}

/// The key by which faults are sorted into columns.
pub(super) fn column_rank(fault: &str) -> (usize, &str) {
    let usual = COLUMN_ORDER.iter().position(|known| *known == fault);
    (usual.unwrap_or(COLUMN_ORDER.len()), fault)
}

impl<'a> StepRow<'a> {
    /// The cell of a fault; `None` if the fault does not apply to the step.
    pub fn cell(&self, fault: &str) -> Option<&StepCell<'a>> {
        self.cells.iter().find(|cell| cell.fault == fault)
    }
}

impl<'a> StepCell<'a> {
    /// The number of its own runs that have a record.
    pub fn runs(&self) -> u64 {
        self.outcomes.iter().map(|outcome| outcome.runs).sum()
    }

    /// The number of its places for which another run stands.
    pub fn places_stood_for(&self) -> u64 {
        self.stood_for.iter().map(|(_, places)| places).sum()
    }

    /// The number of planned places for which no record stands.
    pub fn missing_runs(&self) -> u64 {
        self.planned - self.runs() - self.places_stood_for()
    }

    /// Each outcome in the cell with its number of places, the worst first. Its own runs come
    /// before those that stand for a place.
    pub fn results(&self) -> Vec<(&'a StepOutcome, u64)> {
        let mut results: Vec<_> = self.outcomes.iter().map(|own| (*own, own.runs)).collect();
        for &(outcome, places) in &self.stood_for {
            match results.iter_mut().find(|(known, _)| std::ptr::eq(*known, outcome)) {
                Some((_, count)) => *count += places,
                None => results.push((outcome, places)),
            }
        }
        sort_by_key(&mut results, |(outcome, _)| outcome.ending);
        results
    }
}

impl StepOutcome {
    /// The finding of the baseline that its runs have met.
    pub fn known(&self) -> Option<&KnownAs> {
        self.record.history.as_ref()?.steps.known.as_ref()
    }

    /// Whether the baseline accepts its runs.
    pub fn is_accepted(&self) -> bool {
        self.record.history.as_ref().is_some_and(|history| history.steps.is_accepted())
    }

    /// Whether another outcome has the same ending and the same kinds of effect on the same
    /// outputs.
    pub fn is_like(&self, other: &StepOutcome) -> bool {
        let own = self.effects.iter().map(|effect| (&effect.kind, &effect.output));
        let others = other.effects.iter().map(|effect| (&effect.kind, &effect.output));
        self.ending == other.ending && own.eq(others)
    }

    /// The size of each effect.
    pub fn sizes(&self) -> Vec<u64> {
        self.effects.iter().map(|effect| effect.size).collect()
    }
}

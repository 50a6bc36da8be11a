//! Picks the cheapest case and strategy that meets the requirements, and confirms it on fresh seeds.
//!
//! The cheapest of many candidates may have met a limit by luck. Each confirmation therefore uses
//! seeds that no earlier step has used, and a candidate that fails it gives way to the next. So
//! does one that misses a requirement when another machine fails or at the worst instant of its cycle,
//! or a limit on recovery when its faults come late in the stream.

mod designs;
mod measurable;
mod requirements;
pub mod results;

pub use aftermath_runner::explore::harder_faults::{
    Unstepped, delay_faults, seeds_to_step, spread_faults, step_fault, untried_machines,
};
pub use designs::Designs;
pub use measurable::{is_application, why_unmeasurable};
pub use requirements::{Fit, Miss, Requirements};

use aftermath_record::measure::Extent;
use aftermath_record::quantity::Quantity;
use aftermath_record::record::Record;
use aftermath_record::summary::{Report, Row};
use aftermath_runner::explore::campaign::Outcome;
use requirements::depends_on_fault;
use std::ops::Range;

/// The runs of one case and strategy over a range of seeds, judged by the requirements.
pub struct Trial {
    pub row: Row,
    pub seeds: Range<u64>,
    pub fit: Fit,
}

pub struct Candidate {
    pub first: Trial,
    /// The trial on fresh seeds, if the candidate got that far.
    pub confirmation: Option<Trial>,
    /// The trial at the other machines, if the candidate was confirmed and its fault is not tried at
    /// each anyway.
    pub elsewhere: Option<Elsewhere>,
    /// The trial with a stepped fault, if the candidate was confirmed and its fault is not stepped
    /// anyway.
    pub stepped: Option<Stepped>,
    /// The trial with late faults, if the candidate was confirmed and a limit asks for one.
    pub late: Option<Late>,
}

/// The seeds of a confirmation again, with the fault at each protected machine. The later trials have
/// it there too.
pub enum Elsewhere {
    Tried {
        trial: Box<Trial>,
        /// The operators and coordinators that are not protected, and were left out.
        untried: Vec<String>,
    },
    /// The fault cannot be moved; the text says why.
    Impossible(&'static str),
}

/// Seeds from the first of a confirmation on, with the fault stepped through a cycle of the job.
pub enum Stepped {
    Tried(Box<Trial>),
    /// The fault cannot be stepped; the text says why.
    Impossible(String),
}

/// A confirmation again, with the faults late in the stream. They are stepped if there is room.
pub enum Late {
    Tried {
        /// The time by which every fault came later, ns.
        delay_ns: u64,
        trial: Box<Trial>,
    },
    /// The faults cannot be delayed; the text says why.
    Impossible(&'static str),
}

impl Candidate {
    /// The trial that decides about the candidate.
    pub fn last(&self) -> &Trial {
        match (&self.late, &self.stepped, &self.elsewhere) {
            (Some(Late::Tried { trial, .. }), ..)
            | (_, Some(Stepped::Tried(trial)), _)
            | (.., Some(Elsewhere::Tried { trial, .. })) => trial,
            _ => self.confirmation.as_ref().unwrap_or(&self.first),
        }
    }

    /// The range of a quantity in the first trial, or in a harder one if that found a worse run.
    pub fn extent(&self, quantity: Quantity) -> Option<Extent> {
        let mut worst = Extent::of(&self.first.row, quantity)?;
        if !depends_on_fault(quantity) {
            return Some(worst);
        }
        let mut harder = Vec::new();
        if let Some(Elsewhere::Tried { trial, .. }) = &self.elsewhere {
            harder.extend(Extent::of(&trial.row, quantity));
        }
        if let Some(Stepped::Tried(trial)) = &self.stepped {
            harder.extend(Extent::of(&trial.row, quantity));
        }
        for extent in harder {
            if extent.cost() > worst.cost() {
                worst = extent;
            }
        }
        Some(worst)
    }

    fn name(&self) -> (String, String) {
        (self.first.row.case.clone(), self.first.row.strategy.clone())
    }

    fn is_confirmed(&self) -> bool {
        self.confirmation.is_some() && self.last().fit == Fit::Meets
    }
}

impl Trial {
    /// Judges further runs of the case and strategy of `row`.
    fn again(
        requirements: &Requirements,
        row: &Row,
        seeds: Range<u64>,
        outcome: &Outcome,
    ) -> Trial {
        let outcome = designs::renamed(outcome, |_, _| row.case.clone());
        let report = Report::of(&outcome.records, &outcome.cases);
        let (row, fit) = match &report.rows[..] {
            [fresh]
                if fresh.full_label() == row.full_label() && report.case_of(fresh).is_some() =>
            {
                (fresh, requirements.fit(&report, fresh, &outcome.records))
            }
            [fresh] if fresh.full_label() != row.full_label() => {
                (row, Fit::Excluded(DRAWN.to_owned()))
            }
            [] | [_] => (row, Fit::Undecided("some runs could not be made".to_owned())),
            _ => (row, Fit::Excluded(DRAWN.to_owned())),
        };
        Trial { row: row.clone(), seeds, fit }
    }
}

/// All candidates, the cheapest first.
pub struct Ranking {
    pub candidates: Vec<Candidate>,
}

impl Ranking {
    /// Judges the rows of the report of `records`, which are the runs of `seeds`.
    pub fn of(
        requirements: &Requirements,
        report: &Report,
        records: &[Record],
        seeds: &Range<u64>,
    ) -> Ranking {
        let mut candidates = Vec::new();
        for row in &report.rows {
            let mut fit = requirements.fit(report, row, records);
            let shares_case =
                |other: &&Row| (&other.case, &other.strategy) == (&row.case, &row.strategy);
            if report.rows.iter().filter(shares_case).count() > 1 {
                fit = Fit::Excluded(DRAWN.to_owned());
            }
            let first = Trial { row: row.clone(), seeds: seeds.clone(), fit };
            candidates.push(Candidate {
                first,
                confirmation: None,
                elsewhere: None,
                stepped: None,
                late: None,
            });
        }
        let mut ranking = Ranking { candidates };
        ranking.sort(requirements.least);
        ranking
    }

    fn sort(&mut self, least: Quantity) {
        let cost = |candidate: &Candidate| {
            candidate.extent(least).map_or([f64::INFINITY; 2], |extent| [extent.worst, extent.mean])
        };
        self.candidates.sort_by(|a, b| {
            let a = cost(a);
            let b = cost(b);
            a[0].total_cmp(&b[0]).then(a[1].total_cmp(&b[1]))
        });
    }

    /// Tries the candidates that meet the requirements on `count` fresh seeds each, from seed
    /// `from` on, until one is confirmed. `run` runs the case of a row, and returns `None` to stop.
    /// Another call continues with the candidates and seeds that are left.
    pub fn confirm(
        &mut self,
        requirements: &Requirements,
        (mut from, count): (u64, u64),
        mut run: impl FnMut(&Row, Range<u64>) -> Option<Outcome>,
    ) {
        for candidate in
            self.candidates.iter_mut().filter(|candidate| candidate.first.fit == Fit::Meets)
        {
            let row = &candidate.first.row;
            let seeds = from..from.saturating_add(count);
            from = seeds.end;
            if candidate.confirmation.is_none() {
                let Some(outcome) = run(row, seeds.clone()) else { return };
                candidate.confirmation = Some(Trial::again(requirements, row, seeds, &outcome));
            }
            if candidate.is_confirmed() {
                return;
            }
        }
    }

    /// Tries the confirmed candidate with its fault at each protected machine. `run` repeats a trial in
    /// that way, and returns the runs with the machines that it left out, or `None` if there is no
    /// need. Returns whether the next candidate must be confirmed.
    pub fn fails_elsewhere(
        &mut self,
        requirements: &Requirements,
        run: impl FnOnce(&Trial) -> Result<Option<(Outcome, Vec<String>)>, &'static str>,
    ) -> bool {
        let confirmed = self.candidates.iter_mut().find(|candidate| candidate.is_confirmed());
        let Some(candidate) = confirmed.filter(|candidate| candidate.elsewhere.is_none()) else {
            return false;
        };
        let name = candidate.name();
        let Some(fresh) = &candidate.confirmation else { return false };
        candidate.elsewhere = match run(fresh) {
            Ok(tried) => tried.map(|(outcome, untried)| {
                let trial = Trial::again(requirements, &fresh.row, fresh.seeds.clone(), &outcome);
                Elsewhere::Tried { trial: Box::new(trial), untried }
            }),
            Err(why) => Some(Elsewhere::Impossible(why)),
        };
        !self.is_cheapest(requirements, &name)
    }

    /// Sorts the candidates anew, and returns whether this one is the first that still meets the
    /// requirements.
    fn is_cheapest(&mut self, requirements: &Requirements, name: &(String, String)) -> bool {
        self.sort(requirements.least);
        let cheapest = self.candidates.iter().find(|candidate| candidate.last().fit == Fit::Meets);
        cheapest.is_some_and(|cheapest| cheapest.name() == *name)
    }

    /// Tries the confirmed candidate at the worst instant for its fault. `run` repeats a trial in
    /// that way, and returns the runs with their seeds. Returns whether the candidate has failed or is no longer the cheapest,
    /// so that the next one must be confirmed.
    pub fn fails_stepped(
        &mut self,
        requirements: &Requirements,
        run: impl FnOnce(&Trial) -> Result<(Outcome, Range<u64>), Unstepped>,
    ) -> bool {
        let confirmed = self.candidates.iter_mut().find(|candidate| candidate.is_confirmed());
        let Some(candidate) = confirmed.filter(|candidate| candidate.stepped.is_none()) else {
            return false;
        };
        let name = candidate.name();
        let fresh = candidate.last();
        let tried = |trial| Some(Stepped::Tried(Box::new(trial)));
        candidate.stepped = match run(fresh) {
            Ok((outcome, seeds)) => tried(Trial::again(requirements, &fresh.row, seeds, &outcome)),
            Err(Unstepped::Needless) => None,
            Err(Unstepped::TooShort(why)) if requirements.limits_fault() => tried(Trial {
                row: fresh.row.clone(),
                seeds: fresh.seeds.clone(),
                fit: Fit::Undecided(why),
            }),
            Err(Unstepped::TooShort(why)) => Some(Stepped::Impossible(why)),
            Err(Unstepped::Impossible(why)) => Some(Stepped::Impossible(why.to_owned())),
        };
        !self.is_cheapest(requirements, &name)
    }

    /// Tries the confirmed candidate with late faults, if a limit is on its recovery. `run` repeats a
    /// trial in that way, and returns the delay with the runs and their seeds, or why there is none. Returns whether
    /// the candidate has failed, so that the next one must be confirmed.
    pub fn fails_late(
        &mut self,
        requirements: &Requirements,
        run: impl FnOnce(&Trial) -> Result<(u64, Outcome, Range<u64>), &'static str>,
    ) -> bool {
        if !requirements.limits_recovery() {
            return false;
        }
        let confirmed = self.candidates.iter_mut().find(|candidate| candidate.is_confirmed());
        let Some(candidate) = confirmed else { return false };
        let fresh = match (&candidate.elsewhere, &candidate.confirmation) {
            (Some(Elsewhere::Tried { trial, .. }), _) => trial,
            (_, Some(fresh)) => fresh,
            (_, None) => return false,
        };
        let late = run(fresh).map_or_else(Late::Impossible, |(delay_ns, outcome, seeds)| {
            let trial = Trial::again(requirements, &fresh.row, seeds, &outcome);
            Late::Tried { delay_ns, trial: Box::new(trial) }
        });
        candidate.late = Some(late);
        !candidate.is_confirmed()
    }

    /// The confirmed candidate.
    pub fn pick(&self) -> Option<&Candidate> {
        self.candidates.iter().find(|candidate| candidate.is_confirmed())
    }

    /// The candidate that misses its limits by the least, preferring those that give the guarantee.
    pub fn nearest_miss(&self) -> Option<(&Candidate, &Miss)> {
        let misses = self.candidates.iter().filter_map(|candidate| match &candidate.last().fit {
            Fit::Misses(miss) => Some((candidate, miss)),
            _ => None,
        });
        misses.min_by(|(_, a), (_, b)| {
            a.of_guarantee.cmp(&b.of_guarantee).then(a.excess.total_cmp(&b.excess))
        })
    }

    /// The candidates that lack the evidence for a decision.
    pub fn undecided(&self) -> impl Iterator<Item = &Candidate> {
        self.candidates.iter().filter(|candidate| matches!(candidate.last().fit, Fit::Undecided(_)))
    }
}

/// Why a case with `draw` is no candidate.
const DRAWN: &str = "each seed draws other options";

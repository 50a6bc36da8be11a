//! Trials: each candidate is a scenario file, which is read and run. So each result is a valid
//! scenario, and the final file repeats the run.

use super::explanation::Description;
use super::{Limits, ShrinkError};
use crate::subject::{JudgedRun, Size, Subject};
use aftermath_judge::record::RunId;
use aftermath_judge::signature::{Signature, broken_claims};
use aftermath_record::grounds::Property;
use aftermath_record::record::{Record, Status};
use aftermath_scenario::config::{Expect, Scenario};
use aftermath_scenario::{Diagnostics, Heading};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;

/// How one kind of case gets smaller. Its methods are about the first case of a scenario.
pub trait Reducer {
    fn subject<'a>(&'a self, scenario: &'a Scenario) -> Box<dyn Subject + 'a>;

    /// Whether a valid scenario may be tried.
    fn admits(&self, scenario: &Scenario) -> bool;

    /// Proposes each of its candidates once. Returns `None` if the search is over.
    fn round(&self, trials: &mut Trials) -> Option<()>;

    /// Makes the run of the smallest scenario, and describes it for the comment of its file.
    fn describe(&self, scenario: &Scenario, id: RunId) -> (JudgedRun, Description);
}

/// Writes a scenario without the known cause of its violation.
pub type Control = fn(&Scenario, &Heading) -> String;

/// The state of one search for a smaller scenario.
pub struct Trials<'a> {
    pub reducer: &'a dyn Reducer,
    limits: &'a Limits<'a>,
    /// The run of every candidate. Its faults are written out, so it has no stratum.
    pub id: RunId,
    pub expect: Expect,
    /// The violation that a smaller scenario must show.
    pub wanted: Signature,
    /// An anomaly that it must show too. A failed node leads a signature, and without this the
    /// writes that were lost beside it could be shrunk away.
    anomaly: Option<String>,
    /// The respect in which it must miss a demanded guarantee, which a signature does not tell.
    missed: Option<Property>,
    /// If set, a smaller scenario must pass this control run.
    pub control: Option<Control>,
    /// If set, no scenario may be larger than this in any respect. It follows the smallest one.
    pub size_max: Option<Size>,
    /// The smallest scenario so far.
    pub best: Scenario,
    /// Runs that were made.
    pub used: u32,
    /// The scenarios that were run, by their text: how large those that show the violation are.
    known: BTreeMap<String, Option<Size>>,
}

impl<'a> Trials<'a> {
    /// Starts from a scenario whose one case is that of the run `found`, written out.
    ///
    /// # Errors
    /// If the run is not broken.
    pub fn new(
        reducer: &'a dyn Reducer,
        limits: &'a Limits<'a>,
        best: Scenario,
        found: &Record,
    ) -> Result<Trials<'a>, ShrinkError> {
        let not_broken = || ShrinkError::NotBroken(Box::new(found.clone()));
        let wanted = Signature::of(found).ok_or_else(not_broken)?;
        let case = best.every_case().next().expect("the scenario has the case of the run");
        Ok(Trials {
            reducer,
            limits,
            id: RunId { seed: found.run.seed, stratum: None },
            expect: expect(case.expect(), &wanted),
            wanted,
            anomaly: anomalies(found).next().filter(|_| found.is_unproven()).map(str::to_owned),
            missed: missed_first(found),
            control: None,
            size_max: None,
            best,
            used: 0,
            known: BTreeMap::new(),
        })
    }

    /// Tries rounds of candidates until one finds nothing new. Returns false if the budget or an
    /// interruption ended the search before, so that more may be left out.
    pub fn search(&mut self) -> bool {
        let reducer = self.reducer;
        let mut reached = BTreeSet::new();
        while reached.insert(self.best_text("")) {
            if reducer.round(self).is_none() {
                return false;
            }
        }
        true
    }

    /// Whether a candidate is valid, shows the violation, and is small enough. Then it becomes the
    /// smallest. `None`: the search is over.
    pub fn shows(&mut self, text: &str) -> Option<bool> {
        if self.is_over() {
            return None;
        }
        let size = match self.known.get(text) {
            Some(None) => return Some(false),
            known => known.copied().flatten(),
        };
        let Some(scenario) = self.admitted(text) else { return Some(false) };
        let size = match size {
            Some(size) => Some(size),
            None => self.try_out(&scenario)?,
        };
        self.known.insert(text.to_string(), size);
        let Some(size) = size.filter(|size| self.is_small_enough(size)) else { return Some(false) };
        self.best = scenario;
        // Small growths must not add up.
        let shortest = |max: Size| Size { length_ns: size.length_ns.min(max.length_ns), ..size };
        self.size_max = self.size_max.map(shortest);
        Some(true)
    }

    /// Runs a candidate, and returns its size if it can be kept. `None`: the search is over.
    fn try_out(&mut self, scenario: &Scenario) -> Option<Option<Size>> {
        let JudgedRun { record, size, .. } = self.counted_run(scenario);
        if self.violation(&record).is_none() || !self.is_small_enough(&size) {
            return Some(None);
        }
        // Only candidates that would be kept need the control run, and these are few.
        let Some(control) = self.control else { return Some(Some(size)) };
        let passes = self.passes(&control(scenario, &self.heading("")))?;
        Some(passes.then_some(size))
    }

    /// Whether a scenario is valid, and its run neither broken nor unproven. `None`: the search is
    /// over.
    pub fn passes(&mut self, text: &str) -> Option<bool> {
        if self.is_over() {
            return None;
        }
        let Ok(scenario) = self.read(text) else { return Some(false) };
        let record = self.counted_run(&scenario).record;
        Some(record.status != Status::Broken && record.unproven.is_none())
    }

    /// Counts a run that is about to be made against the budget.
    pub fn count_run(&mut self) {
        self.used += 1;
        (self.limits.progress)(self.used);
    }

    fn counted_run(&mut self, scenario: &Scenario) -> JudgedRun {
        self.count_run();
        self.reducer.subject(scenario).run(self.id)
    }

    /// Reads and runs a scenario outside the budget.
    ///
    /// # Errors
    /// If it is not valid.
    pub fn repeat(&self, text: &str) -> Result<Record, ShrinkError> {
        let scenario = self.read(text).map_err(ShrinkError::Refused)?;
        Ok(self.reducer.subject(&scenario).run(self.id).record)
    }

    /// The signature of a run, if it shows the wanted violation.
    pub fn violation(&self, record: &Record) -> Option<Signature> {
        let shows = |wanted: &str| anomalies(record).any(|kind| kind == wanted);
        let has_anomaly = self.anomaly.as_deref().is_none_or(shows);
        if !has_anomaly || missed_first(record) != self.missed {
            return None;
        }
        Signature::of(record).filter(|shown| self.wanted.is_shown_by(shown))
    }

    /// Whether the budget is used up, or the search is stopped.
    pub fn is_over(&self) -> bool {
        self.used >= self.limits.budget || self.limits.stop.load(Ordering::Relaxed)
    }

    fn is_small_enough(&self, size: &Size) -> bool {
        self.size_max.is_none_or(|max| size.is_within(&max))
    }

    /// What a candidate's file needs beside its configuration.
    pub fn heading<'h>(&'h self, about: &'h str) -> Heading<'h> {
        let seeds = self.id.seed..self.id.seed.saturating_add(1);
        Heading { about, seeds, expect: &self.expect, directory: self.limits.directory() }
    }

    /// The file of the smallest scenario so far.
    pub fn best_text(&self, about: &str) -> String {
        self.reducer.subject(&self.best).to_toml(&self.heading(about))
    }

    /// The scenario of a candidate, if it is valid and may be tried.
    pub fn admitted(&self, text: &str) -> Option<Scenario> {
        self.read(text).ok().filter(|scenario| self.reducer.admits(scenario))
    }

    /// # Errors
    /// Those of the scenario's reader.
    pub fn read(&self, text: &str) -> Result<Scenario, Diagnostics> {
        let path = self.limits.path.display().to_string();
        let read =
            aftermath_scenario::parse(text, &path, self.limits.directory(), &self.best.registry)?;
        Ok(Scenario { demanded: self.best.demanded, ..read })
    }
}

fn missed_first(record: &Record) -> Option<Property> {
    broken_claims(&record.missed_demand()?, &record.shown_guarantee()).first().copied()
}

/// The kinds of anomaly by which the history of a run is broken.
fn anomalies(record: &Record) -> impl Iterator<Item = &str> {
    record.history.iter().flat_map(|history| history.violations()).map(|anomaly| &*anomaly.kind)
}

/// The expectations of a run that the violation is about.
fn expect(expect: &Expect, signature: &Signature) -> Expect {
    let run = expect.run.iter().filter(|(quantity, _)| signature.expects(quantity.name()));
    Expect {
        run: run.cloned().collect(),
        observed: expect.observed.filter(|_| signature.expects("observed")),
        ..Expect::default()
    }
}

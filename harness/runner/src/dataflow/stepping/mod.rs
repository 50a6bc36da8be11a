//! Steps a fault through one cycle of a job, to find its best, mean and worst case.
//!
//! A step is an ordinary run of the case, with a fixed instant, target and phases of timers, and
//! with a reference run of its own. The steps of a seed are numbered like strata. Each is chosen
//! from the results of those before it, so all of them are made together.
//!
//! | question | file |
//! |---|---|
//! | In which order are the steps chosen? | `search` |
//! | How long is the cycle if checkpoints are slow? | `extent` |
//! | At which known instants may a result jump? | `landmarks` |
//! | At which instants does a checkpoint enter its next stage? | `stages` |
//! | Which offsets between checkpoints and windows are the worst? | `offsets` |
//! | When has a job with windows caught up? | `catch_up` |
//! | How old is the last heartbeat? | `heartbeat` |
//! | Where is the next step, and what does each weigh? | `curve` |
//! | How does a step become a configuration? | `placement` |

mod catch_up;
mod curve;
mod extent;
mod heartbeat;
mod landmarks;
mod offsets;
mod placement;
mod search;
mod stages;

use super::subject::StrategySubject;
use crate::subject::{Cleared, JudgedRun, Subject};
use aftermath_core::hosts::RunError;
use aftermath_core::seed::Seed;
use aftermath_judge::record::RunId;
use aftermath_record::format::step::Step;
use aftermath_record::record::Record;
use aftermath_record::timeline::Timeline;
use aftermath_scenario::config::{Case, Scenario, Worlds};
use aftermath_scenario::{Heading, case_setting};
use aftermath_streams::sharing::PhasedReference;
use aftermath_systems::protocol::Nanos;
use std::borrow::Cow;
use std::cell::{OnceCell, RefCell};
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};

/// A case with a stepped fault, under one strategy.
pub struct SteppedSubject<'a> {
    scenario: &'a Scenario,
    case: &'a Case,
    worlds: Worlds,
    /// The number of the first step among the runs of a seed.
    first: u32,
    /// The seed whose steps were made last, with their runs.
    made: RefCell<Option<(u64, Vec<JudgedRun>)>>,
}

/// The case of one run. If the case has a stepped fault, that is placed where this run has it.
pub struct PlacedCase<'a> {
    pub case: Cow<'a, Case>,
    written: &'a Case,
    step: Option<Step>,
}

impl<'a> PlacedCase<'a> {
    /// The case of a run. For a stepped fault, this makes all steps of the run's seed.
    pub fn of(scenario: &Scenario, case: &'a Case, id: RunId) -> PlacedCase<'a> {
        if case.config.stepped_fault().is_none() {
            return PlacedCase { case: Cow::Borrowed(case), written: case, step: None };
        }
        PlacedCase::at(case, SteppedSubject::new(scenario, case, Worlds::Events).step(id))
    }

    /// The case of a step that is known, such as that of a record.
    pub fn at(case: &'a Case, step: Step) -> PlacedCase<'a> {
        let placed = Case { config: placement::placed(&case.config, step), ..case.clone() };
        PlacedCase { case: Cow::Owned(placed), written: case, step: Some(step) }
    }

    /// Makes the record of a run of [`PlacedCase::case`] one of the case as it was written.
    pub fn describe(&self, scenario: &Scenario, record: &mut Record) {
        if self.step.is_some() {
            record.step = self.step;
            record.setting = case_setting(self.written, scenario.folder());
        }
    }
}

impl<'a> SteppedSubject<'a> {
    pub fn new(scenario: &'a Scenario, case: &'a Case, worlds: Worlds) -> SteppedSubject<'a> {
        SteppedSubject { scenario, case, worlds, first: 0, made: RefCell::default() }
    }

    /// The same steps, if the runs of other failures come before them.
    pub(super) fn numbered_from(self, first: u32) -> SteppedSubject<'a> {
        SteppedSubject { first, ..self }
    }

    /// Returns `None` if `stop` was set before the last step.
    fn make_steps(&self, seed: u64, stop: &AtomicBool) -> Option<Vec<JudgedRun>> {
        let config = &self.case.config;
        let (reference, phased) = PhasedReference::record(config, Seed(seed));
        let phased = if self.worlds.of_seed(seed) == Worlds::Events {
            phased.map(RefCell::new)
        } else {
            None
        };
        // Once it is stopped, one run stands in for all further steps, so that the search ends at
        // once. Its result is then dropped.
        let stand_in = OnceCell::new();
        let runs = search::make_steps(self.case, Seed(seed), &reference, &|number, step| {
            let placed = PlacedCase::at(self.case, step);
            let make = || {
                let subject = self.subject(&placed);
                // Unless a step moves the checkpoints, its reference run differs only in heartbeats.
                if step.checkpoint_phase_ns.is_none()
                    && let Some(phased) = &phased
                    && let Some(known) = phased.borrow_mut().at_phase(step.heartbeat_phase_ns)
                {
                    subject.set_reference(seed, known);
                }
                subject.run(RunId { seed, stratum: Some(self.first + number) })
            };
            let is_stopped = stop.load(Ordering::Relaxed);
            let mut run = if is_stopped { stand_in.get_or_init(make).clone() } else { make() };
            placed.describe(self.scenario, &mut run.record);
            run
        });
        stand_in.get().is_none().then_some(runs)
    }

    pub(super) fn step(&self, id: RunId) -> Step {
        self.run(id).record.step.expect("every run is a step")
    }

    fn subject<'b>(&'b self, placed: &'b PlacedCase) -> StrategySubject<'b> {
        StrategySubject::new(self.scenario, &placed.case, self.worlds)
    }

    fn unplaced(&self) -> StrategySubject<'a> {
        StrategySubject::new(self.scenario, self.case, self.worlds)
    }
}

impl Subject for SteppedSubject<'_> {
    fn preflight(&self, id: RunId) -> Result<Cleared, RunError> {
        self.unplaced().preflight(id)
    }

    fn run(&self, id: RunId) -> JudgedRun {
        self.run_unless(id, &AtomicBool::new(false)).expect("nothing stops it")
    }

    fn run_unless(&self, id: RunId, stop: &AtomicBool) -> Option<JudgedRun> {
        let mut made = self.made.borrow_mut();
        if made.as_ref().is_none_or(|(seed, _)| *seed != id.seed) {
            *made = Some((id.seed, self.make_steps(id.seed, stop)?));
        }
        made.as_ref().map(|(_, runs)| runs[(id.stratum.unwrap_or(0) - self.first) as usize].clone())
    }

    fn trace(&self, id: RunId) -> Result<(String, String), RunError> {
        self.subject(&PlacedCase::at(self.case, self.step(id))).trace(id)
    }

    fn timeline(&self, id: RunId, stretch: Option<&Range<Nanos>>) -> Option<Timeline> {
        self.subject(&PlacedCase::at(self.case, self.step(id))).timeline(id, stretch)
    }

    fn to_toml(&self, heading: &Heading) -> String {
        self.unplaced().to_toml(heading)
    }
}

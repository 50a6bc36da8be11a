//! Shrinks a broken run of a strategy, in the event world. No candidate may be larger than the
//! smallest one so far in any respect.
//!
//! With a planted bug, a candidate that would be kept also runs without the bug, and is dropped if
//! that run is broken, too: then something else than the bug breaks it. A strategy of one's own has
//! no such control run: a built-in strategy promises something else, and a strategy that fails
//! without any fault is the best result of all.

mod explanation;
mod operators;
mod steps;

use super::failures::FailuresSubject;
use super::stepping::PlacedCase;
use super::subject::StrategySubject;
use crate::shrink::explanation::Description;
use crate::shrink::trials::{Reducer, Trials};
use crate::shrink::{Limits, ShrinkError, Shrunk, smallest};
use crate::subject::{JudgedRun, Subject};
use aftermath_core::seed::Seed;
use aftermath_judge::plan::settled;
use aftermath_judge::record::RunId;
use aftermath_judge::signature::Signature;
use aftermath_scenario::config::{Case, RunConfig, Scenario, Worlds};
use aftermath_scenario::{Heading, write};
use aftermath_streams::drawn::drawn_case;
use aftermath_streams::plan::RunPlan;
use aftermath_streams::sharing::SharedReference;

/// Shrinks the whole scenario of a run.
///
/// # Errors
/// When it is not broken, or cannot be written out.
pub fn shrink(
    scenario: &Scenario,
    case: &Case,
    id: RunId,
    limits: &Limits,
) -> Result<Shrunk, ShrinkError> {
    let mut case = match FailuresSubject::of(scenario, case, Worlds::Events, &Default::default()) {
        Some(failures) => failures.placed(id, None),
        None => PlacedCase::of(scenario, &drawn_case(case, id.seed), id).case.into_owned(),
    };
    let (found, log) = StrategySubject::new(scenario, &case, Worlds::Events).run_and_log(id);
    case.config = written_out(&case.config, &log.plan, id);
    drop(log);
    let is_planted = case.config.plant.is_some();
    let written = Scenario { cases: vec![case], ..scenario.clone() };
    let reducer = StrategyReducer::default();
    let mut trials = Trials::new(&reducer, limits, written, &found.record)?;
    trials.size_max = Some(found.size);
    // Beyond the claims of a swarm the run may show more once its faults are written out.
    let text = trials.best_text("");
    let wanted = Signature::of(&trials.repeat(&text)?);
    let wanted = wanted.filter(|shown| shown.includes(&trials.wanted));
    trials.wanted = wanted.ok_or(ShrinkError::Different(text))?;
    if is_planted && trials.passes(&without_bug(&trials.best, &trials.heading(""))) == Some(true) {
        trials.control = Some(without_bug);
    }
    smallest(trials, &found)
}

/// The configuration with the drawn faults written down.
fn written_out(config: &RunConfig, plan: &RunPlan, id: RunId) -> RunConfig {
    let written = plan.drawn.as_ref().map_or(&config.faults, |drawn| &drawn.faults);
    let faults = settled(written, config, Seed(id.seed), id.stratum.unwrap_or(0));
    RunConfig { faults, swarm: None, ..config.clone() }.with_plain_faults()
}

fn without_bug(scenario: &Scenario, heading: &Heading) -> String {
    write(heading, &RunConfig { plant: None, ..scenario.cases[0].config.clone() })
}

#[derive(Default)]
struct StrategyReducer {
    /// Most trials change faults only.
    reference: SharedReference,
}

impl StrategyReducer {
    fn strategy<'a>(&self, scenario: &'a Scenario) -> StrategySubject<'a> {
        StrategySubject::sharing(scenario, &scenario.cases[0], Worlds::Events, &self.reference)
    }
}

impl Reducer for StrategyReducer {
    fn subject<'a>(&'a self, scenario: &'a Scenario) -> Box<dyn Subject + 'a> {
        Box::new(self.strategy(scenario))
    }

    fn admits(&self, scenario: &Scenario) -> bool {
        scenario.cases.len() == 1
    }

    fn round(&self, trials: &mut Trials) -> Option<()> {
        steps::round(trials)
    }

    fn describe(&self, scenario: &Scenario, id: RunId) -> (JudgedRun, Description) {
        let (run, log) = self.strategy(scenario).run_and_log(id);
        let description = explanation::describe(&scenario.cases[0], &run.record, &log);
        (run, description)
    }
}

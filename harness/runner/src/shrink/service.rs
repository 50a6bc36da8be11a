//! Shrinks a broken run of a service: fewer faults, settings and inputs, as long as the run shows
//! the same violation. The code of the service stays as it is.

use super::explanation::Description;
use super::tree::{TreeShrinker, document, reduce_list};
use super::trials::{Reducer, Trials};
use super::{Limits, ShrinkError, Shrunk, smallest};
use crate::subject::generated::of_seed;
use crate::subject::references::ReferenceCache;
use crate::subject::{JudgedRun, Subject, of_service};
use aftermath_core::seed::Seed;
use aftermath_judge::plan::settled_service;
use aftermath_judge::plan::swarm::hosts::most_down;
use aftermath_judge::record::RunId;
use aftermath_record::record::Record;
use aftermath_record::words::{capital, plural};
use aftermath_scenario::config::{
    FaultAt, FaultConfig, Kept, Scenario, ServiceCase, ServiceConfig,
};
use aftermath_scenario::write_service;
use aftermath_terminal::explain::{Explanation, explain};
use toml::Table;

/// A fault at a point is tried at so many of the first points, which need the fewest inputs.
const FIRST_POINTS: u64 = 12;

pub(super) struct ServiceReducer {
    /// The step of each round that changes the scenario's tables: [`settings`] or [`faults`].
    step: fn(&mut Trials) -> Option<()>,
    /// The limit of the swarm that generated the faults. Beyond it, a correct service may fail.
    at_most_down: Option<u32>,
    references: ReferenceCache,
}

impl ServiceReducer {
    /// The reducer for the whole scenario of a case.
    pub(super) fn of(case: &ServiceCase) -> ServiceReducer {
        let at_most_down = case.config.swarm.as_ref().and_then(|swarm| swarm.at_most_down);
        ServiceReducer { step: settings, at_most_down, references: ReferenceCache::default() }
    }
}

/// Shrinks the whole scenario of a run.
///
/// # Errors
/// When it is not broken, or cannot be written out.
pub fn shrink(
    scenario: &Scenario,
    case: &ServiceCase,
    id: RunId,
    limits: &Limits,
) -> Result<Shrunk, ShrinkError> {
    let reducer = ServiceReducer::of(case);
    let mut case = of_seed(scenario, case, id.seed, &reducer.references).into_owned();
    let found = of_service(scenario, &case, &reducer.references).run(id);
    case.config.faults = settled_service(&case.config, Seed(id.seed), id.stratum.unwrap_or(0));
    let written = Scenario { services: vec![case], ..scenario.clone() };
    smallest(Trials::new(&reducer, limits, written, &found.record)?, &found)
}

/// Shrinks only the faults and the inputs of a broken run, so that the result can be written as a
/// change of the same test. Returns it, the runs that were made, and whether it is the smallest.
pub fn shrink_schedule(
    scenario: &Scenario,
    case: &ServiceCase,
    found: &Record,
    at_most_down: Option<u32>,
    limits: &Limits,
) -> (ServiceConfig, u32, bool) {
    let reducer =
        ServiceReducer { step: faults, at_most_down, references: ReferenceCache::default() };
    let written = Scenario { services: vec![case.clone()], ..scenario.clone() };
    let Ok(mut trials) = Trials::new(&reducer, limits, written, found) else {
        return (case.config.clone(), 0, false);
    };
    let is_smallest = trials.search();
    (best(&trials).clone(), trials.used, is_smallest)
}

impl Reducer for ServiceReducer {
    fn subject<'a>(&'a self, scenario: &'a Scenario) -> Box<dyn Subject + 'a> {
        of_service(scenario, &scenario.services[0], &self.references)
    }

    fn admits(&self, scenario: &Scenario) -> bool {
        scenario.services.first().is_some_and(|case| {
            self.at_most_down.is_none_or(|limit| most_down(&case.config.faults) <= limit as usize)
        })
    }

    fn round(&self, trials: &mut Trials) -> Option<()> {
        earlier_points(trials)?;
        (self.step)(trials)?;
        inputs(trials)
    }

    fn describe(&self, scenario: &Scenario, id: RunId) -> (JudgedRun, Description) {
        let run = self.subject(scenario).run(id);
        let description = describe(&scenario.services[0].config, &run);
        (run, description)
    }
}

/// Describes the run of a service or a cluster for the comment of its file.
pub(super) fn describe(config: &ServiceConfig, run: &JudgedRun) -> Description {
    let Explanation { claimed, observed, faults, .. } = explain(&run.record);
    let service = config.service.name;
    let label = config.label();
    let noun = if config.workload().is_some() { "operation" } else { "input" };
    let inputs = plural(run.size.tuples, noun);
    let setting = vec![
        if let Some(application) = config.application() {
            let inputs = plural(application.messages.len() as u64, "input");
            format!("The application runs in virtual time, with {inputs}.")
        } else if config.cluster().is_some() {
            format!("The cluster runs the workload {label} in virtual time, with {inputs}.")
        } else {
            format!("The service is {service}, run as {label}, with {inputs}.")
        },
        format!("Claimed: {claimed}. Observed: {observed}."),
    ];
    let events = faults.iter().map(|fault| format!("{}.", capital(fault))).collect();
    Description { setting, events }
}

fn best<'a>(trials: &'a Trials) -> &'a ServiceConfig {
    &trials.best.services[0].config
}

fn shows_config(trials: &mut Trials, config: &ServiceConfig) -> Option<bool> {
    trials.shows(&write_service(&trials.heading(""), config))
}

/// Shrinks every key of the scenario.
fn settings(trials: &mut Trials) -> Option<()> {
    let tree = document(&trials.best_text(""));
    TreeShrinker { tree, shows: &mut |tree| trials.shows(&tree.to_string()) }.round()
}

/// Shrinks the faults only. None loses its duration, which would make it longer.
fn faults(trials: &mut Trials) -> Option<()> {
    let mut rest = document(&trials.best_text(""));
    let tree = Table::from_iter(rest.remove_entry("fault"));
    let mut shows = |tree: &Table| {
        let faults = tree.get("fault").and_then(|faults| faults.as_array());
        let mut faults = faults.into_iter().flatten();
        if faults.any(|fault| fault.get("at").is_some() && fault.get("for").is_none()) {
            return Some(false);
        }
        trials.shows(&Table::from_iter(rest.clone().into_iter().chain(tree.clone())).to_string())
    };
    TreeShrinker { tree, shows: &mut shows }.round()
}

/// Bisection misses early points, since neighbouring ones are of different kinds.
fn earlier_points(trials: &mut Trials) -> Option<()> {
    for index in 0..best(trials).faults.len() {
        for nth in 1..=FIRST_POINTS {
            let mut config = best(trials).clone();
            let FaultConfig {
                at: FaultAt::Send { send: point } | FaultAt::FileOperation { file_operation: point },
                ..
            } = &mut config.faults[index]
            else {
                break;
            };
            if std::mem::replace(point, nth) <= nth || shows_config(trials, &config)? {
                break;
            }
        }
    }
    Some(())
}

fn inputs(trials: &mut Trials) -> Option<()> {
    let config = best(trials).clone();
    reduce_list(config.kept.of(config.input.tuples()), |kept| match kept {
        // No numbers would mean all inputs.
        [] => Some(false),
        _ => shows_config(trials, &ServiceConfig { kept: Kept::numbers(kept), ..config.clone() }),
    })
}

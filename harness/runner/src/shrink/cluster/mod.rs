//! Shrinks a broken run of a deterministic cluster: fewer and shorter faults, less idle time, and a
//! smaller load. Scripts and variables stay, because with others it would be another system.
//!
//! A run takes seconds, so the number of trials is what counts. The search therefore uses what each
//! run has shown, such as when its faults started, and takes its steps only once.
//!
//! | module | contents |
//! |---|---|
//! | `steps` | the order in which candidates are proposed |
//! | `search` | tries a candidate, and keeps it if its violation can be trusted |
//! | `changes` | says what was shortened |
//! | `stretches` | the times between the events of a schedule, and how one is shortened |
//! | `broken_run` | a run, with what it says about its faults and its violation |
//! | `schedule` | the faults and the load of a scenario on one time line |

mod broken_run;
mod changes;
mod schedule;
mod search;
mod steps;
mod stretches;

pub use changes::Change;
pub use search::Improvement;

use super::service::{ServiceReducer, describe};
use super::trials::Trials;
use super::{Limits, ShrinkError, Shrunk, write_up};
use crate::subject::generated::of_seed;
use crate::subject::references::ReferenceCache;
use aftermath_core::seed::Seed;
use aftermath_judge::plan::settled_service;
use aftermath_judge::record::RunId;
use aftermath_scenario::config::{Scenario, ServiceCase};
use broken_run::BrokenRun;
use search::Search;

const STILL_OPTIONAL: &str = "Some faults are still optional, because the violation vanished \
    without that key. A run can hold without them, so check its notes.";

/// Shrinks a run, and returns the result with the settings that have changed. `on_improvement` gets
/// each smaller scenario as soon as it is found.
///
/// # Errors
/// When the run is not broken, does not repeat, or cannot be written out.
pub fn shrink(
    scenario: &Scenario,
    case: &ServiceCase,
    id: RunId,
    limits: &Limits,
    on_improvement: &dyn Fn(&Improvement),
) -> Result<(Shrunk, Vec<Change>), ShrinkError> {
    let reducer = ServiceReducer::of(case);
    let mut case = of_seed(scenario, case, id.seed, &ReferenceCache::default()).into_owned();
    case.config.faults = settled_service(&case.config, Seed(id.seed), id.stratum.unwrap_or(0));
    let written = Scenario { services: vec![case], ..scenario.clone() };
    let found = BrokenRun::make(&written, id);
    let trials = Trials::new(&reducer, limits, written, &found.judged.record)?;

    let mut search = Search::new(trials, &found, on_improvement);
    let is_smallest = steps::take_all(&mut search).is_some();
    search.require_started_faults();

    let best = &search.best;
    let changes = changes::between(&found, best);
    let mut description = describe(&best.schedule.config, &best.judged);
    description.setting.extend(changes::sentence(&changes));
    if best.schedule.config.faults.iter().any(|fault| fault.is_optional) {
        description.setting.push(STILL_OPTIONAL.to_string());
    }
    match write_up(&search.trials, &found.judged, &best.judged, description, is_smallest) {
        Ok(shrunk) => Ok((shrunk, changes)),
        Err(ShrinkError::Different(_)) => Err(ShrinkError::NotRepeated),
        Err(error) => Err(error),
    }
}

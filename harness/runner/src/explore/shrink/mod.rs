//! Makes a broken run the smallest scenario that still shows the same violation, with its story.
//!
//! The search changes the TOML text of the scenario: it removes tables, keys and elements of lists,
//! and makes numbers smaller. Each candidate is written as a scenario, read and run with the same
//! seed, and kept if the run has the same [`Signature`] and a planted bug is still the cause. So
//! the result is always a valid scenario, and its file shows the same violation.

mod operators;
mod service;
mod steps;
mod story;
mod tree;
mod trial;

pub(super) use service::shrink_schedule;
pub use steps::document;
pub use tree::TreeShrinker;
pub use trial::judge;

use crate::dataflow::plan::RunPlan;
use crate::explore::drawn::drawn_case;
use crate::judge::record::RunId;
use crate::judge::signature::Signature;
use crate::plan::settled;
use aftermath_core::seed::Seed;
use aftermath_record::record::Record;
use aftermath_record::words::status;
use aftermath_scenario::Diagnostics;
use aftermath_scenario::config::{AnyCase, Case, Expect, InputConfig, RunConfig, Scenario};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::AtomicBool;
use trial::Trials;

pub struct Limits<'a> {
    /// Most runs.
    pub budget: u32,
    /// The file that the caller will write. Recorded streams are named from its folder, which must
    /// exist.
    pub path: &'a Path,
    /// Ends the search.
    pub stop: &'a AtomicBool,
    /// Called after each run with their number.
    pub progress: &'a dyn Fn(u32),
}

impl Limits<'_> {
    fn directory(&self) -> &Path {
        let parent = self.path.parent().filter(|parent| !parent.as_os_str().is_empty());
        parent.unwrap_or(Path::new("."))
    }
}

/// How large a run is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Size {
    pub faults: u64,
    /// Tuples that the source emits.
    pub tuples: u64,
    /// Different keys of generated tuples.
    pub keys: Option<u64>,
    pub operators: u64,
    /// Machines, including sources, sinks and coordinators.
    pub machines: u64,
    /// Length of the run, ns.
    pub length_ns: u64,
}

impl Size {
    fn of(config: &RunConfig, plan: &RunPlan, length_ns: u64) -> Size {
        let written = plan.drawn.as_ref().map_or(&config.faults, |drawn| &drawn.faults);
        let tasks = plan.systems.operators.iter().filter(|operator| operator.operator().is_some());
        Size {
            faults: written.len() as u64,
            tuples: plan.systems.workload.inputs.len() as u64,
            keys: match config.input {
                InputConfig::Generated { keys, .. } => Some(u64::from(keys)),
                _ => None,
            },
            operators: tasks.count() as u64,
            machines: plan.systems.nodes.len() as u64,
            length_ns,
        }
    }

    /// Whether nothing is larger than in another run. The length may grow by a sixteenth: each
    /// setting that is removed changes it a little.
    fn is_within(&self, other: &Size) -> bool {
        self.faults <= other.faults
            && self.tuples <= other.tuples
            && self.keys <= other.keys
            && self.operators <= other.operators
            && self.machines <= other.machines
            && self.length_ns <= other.length_ns + other.length_ns / 16
    }
}

/// A small scenario that shows a violation.
#[derive(Clone, Debug)]
pub struct Shrunk {
    /// The file: the story as a comment, and the scenario.
    pub text: String,
    pub signature: Signature,
    pub before: Size,
    pub after: Size,
    pub evaluations: u32,
    /// Whether nothing more can be left out. Otherwise the budget was used up, or the search was
    /// stopped.
    pub is_smallest: bool,
    /// The record of the file's run.
    pub record: Record,
}

impl Shrunk {
    /// Whether the search ended by itself or by its budget.
    pub fn is_done(&self, budget: u32) -> bool {
        self.is_smallest || self.evaluations >= budget
    }
}

#[derive(Debug, thiserror::Error)]
pub enum Unshrunk {
    #[error("the run is {}, so there is nothing to shrink", status(.0.status))]
    NotBroken(Box<Record>),
    /// The reader refuses the scenario with the drawn faults.
    #[error("the faults generated from this seed cannot be written as a scenario:\n{0}")]
    Refused(Diagnostics),
    /// The written scenario does not show the violation: a bug of aftermath.
    #[error(
        "the scenario written from the broken run does not reproduce its violation, which is a \
         bug in aftermath:\n{0}"
    )]
    Different(String),
}

/// Shrinks a run; of a strategy, in the event world.
///
/// # Errors
/// When it is not broken, or cannot be written out.
pub fn shrink<'a>(
    scenario: &Scenario,
    case: impl Into<AnyCase<'a>>,
    id: RunId,
    limits: &Limits,
) -> Result<Shrunk, Unshrunk> {
    match case.into() {
        AnyCase::Strategy(case) => strategy(scenario, &drawn_case(case, id.seed), id, limits),
        AnyCase::Service(case) => service::shrink(scenario, case, id, limits),
    }
}

fn strategy(
    scenario: &Scenario,
    case: &Case,
    id: RunId,
    limits: &Limits,
) -> Result<Shrunk, Unshrunk> {
    let (found, log) = judge(scenario, case, id);
    let Some(signature) = Signature::of(&found) else {
        return Err(Unshrunk::NotBroken(Box::new(found)));
    };
    let before = Size::of(&case.config, &log.plan, found.length_ns);
    let mut trials = Trials {
        limits,
        registry: &scenario.registry,
        seed: id.seed,
        expect: expect(&case.expect, &signature),
        wanted: signature.clone(),
        needs_bug: false,
        best: written_out(&case.config, &log.plan, id),
        size: before,
        used: 0,
        known: BTreeMap::new(),
        twin: None,
    };
    // Beyond the claims of a swarm the run may show more once its faults are written out.
    let text = trials.text("", &trials.best);
    let path = limits.path.display().to_string();
    let file_id = RunId { seed: id.seed, stratum: None };
    let first = trials.read(&text, &path).map_err(Unshrunk::Refused)?;
    let (first, _) = judge(&first, &first.cases[0], file_id);
    let wanted = Signature::of(&first).filter(|shown| shown.includes(&signature));
    let Some(wanted) = wanted else { return Err(Unshrunk::Different(text)) };
    trials.wanted = wanted;
    let planted = trials.best.clone();
    trials.needs_bug = planted.plant.is_some() && trials.fails_without_bug(&planted) == Some(false);
    let is_smallest = steps::shrink(&mut trials).is_some();

    let text = trials.text("", &trials.best);
    let read = trials.read(&text, &path).map_err(Unshrunk::Refused)?;
    let (record, log) = judge(&read, &read.cases[0], file_id);
    let about = story::headline(&record);
    let after = Size::of(&read.cases[0].config, &log.plan, record.length_ns);
    let evaluations = trials.used;
    let found = story::Origin {
        expect: &trials.expect,
        record: &found,
        before,
        after,
        evaluations,
        is_smallest,
    };
    let story = story::story(&found, &read.cases[0], &record, &log);
    let text = format!("{story}\n{}", trials.text(&about, &trials.best));
    // The text that the caller gets is read and run once more.
    let read = trials.read(&text, &path).map_err(Unshrunk::Refused)?;
    let (record, _) = judge(&read, &read.cases[0], file_id);
    let shown = Signature::of(&record).filter(|shown| trials.wanted.is_shown_by(shown));
    let Some(signature) = shown else { return Err(Unshrunk::Different(text)) };
    Ok(Shrunk { text, signature, before, after, evaluations, is_smallest, record })
}

/// The configuration with the drawn faults written down.
fn written_out(config: &RunConfig, plan: &RunPlan, id: RunId) -> RunConfig {
    let written = plan.drawn.as_ref().map_or(&config.faults, |drawn| &drawn.faults);
    let faults = settled(written, config, Seed(id.seed), id.stratum.unwrap_or(0));
    RunConfig { faults, swarm: None, ..config.clone() }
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

//! Searches for a fault schedule that breaks a service, within a budget of runs.
//!
//! By default, crash points of the reference run alternate with swarm schedules; `aimed` has the
//! other order. In both, the first failure is the same on any number of threads. It is then shrunk.

mod aimed;
mod coverage;
mod diagram;
mod preemption;

pub(super) use aimed::cluster::{Aimer as ClusterAimer, PlannedRun, Progress, Schedule, Sightings};
pub use coverage::{Coverage, Tried};
pub use preemption::PREEMPTION;

use super::crash_points::{CrashPoint, DOWN_NS, crash_points};
use crate::shrink::Limits;
use crate::shrink::service::shrink_schedule;
use crate::subject::activity::Activity;
use crate::subject::generated::{NO_TARGET, with_faults};
use crate::subject::of_service;
use crate::subject::references::ReferenceCache;
use aftermath_core::faults::FaultSettings;
use aftermath_core::hosts::RunError;
use aftermath_core::seed::Seed;
use aftermath_judge::judgement::{CaseVerdict, Expected};
use aftermath_judge::plan::swarm::hosts::{self, Topology};
use aftermath_judge::record::RunId;
use aftermath_judge::threads::in_order;
use aftermath_record::record::{CaseResult, Record, Status};
use aftermath_scenario::config::{Expect, FaultConfig, Scenario, ServiceCase, Swarm};
use aftermath_scenario::{Heading, write_service};
use std::ops::Range;
use std::path::Path;
use std::sync::OnceLock;
use std::sync::atomic::AtomicBool;

/// The most seeds that an exploration uses, since each costs a reference run.
const SEEDS_MAX: u64 = 16;
/// The number of consecutive swarm schedules that share a seed.
const PER_SEED: usize = 8;

/// The limits of an exploration.
#[derive(Clone, Debug)]
pub struct Budget {
    /// The most runs with faults.
    pub runs: usize,
    /// The most runs for shrinking a failure.
    pub shrink_runs: u32,
    /// The seeds of the inputs and of the service's own randomness; at least one.
    pub seeds: Range<u64>,
    pub jobs: usize,
    /// Whether the likeliest faults come first, with the options of the disk.
    pub is_aimed: bool,
    /// Whether the aimed order also has the fault [`CLIENT_VANISH`].
    pub lets_clients_vanish: bool,
}

/// The name of the fault.
pub const CLIENT_VANISH: &str = "client-vanish";

/// The result of exploring one case under one variant.
#[derive(Clone, Debug)]
pub struct Findings {
    pub verdict: CaseResult,
    pub coverage: Coverage,
    /// The failure; else the first run that may hide one; else a typical run.
    pub example: Example,
}

/// One run with everything written out.
#[derive(Clone, Debug)]
pub struct Example {
    pub case: ServiceCase,
    pub record: Record,
    /// The messages around its faults, as text; empty if the run held.
    pub diagram: String,
    /// Set if the run is broken.
    pub shrinking: Option<Shrinking>,
}

/// How a failure was shrunk.
#[derive(Clone, Debug)]
pub struct Shrinking {
    /// The number of faults of the run that was found.
    pub faults_before: usize,
    pub runs: u32,
    /// Whether shrinking ended before its budget did.
    pub is_smallest: bool,
}

impl Example {
    /// A scenario file that repeats the run.
    pub fn file(&self) -> String {
        let seed = self.record.run.seed;
        let expect = &self.case.expect;
        let seeds = seed..seed + 1;
        let directory = Path::new(".");
        write_service(&Heading { about: "", seeds, expect, directory }, &self.case.config)
    }
}

/// Explores a case within the fault model of its swarm. `on_run` is called after each run with
/// faults, from any thread.
///
/// # Errors
/// Returns why the case cannot be explored, with a hint.
pub fn explore(
    scenario: &Scenario,
    case: &ServiceCase,
    budget: &Budget,
    on_run: &(dyn Fn() + Sync),
) -> Result<Findings, RunError> {
    let swarm = case.config.swarm.as_ref().ok_or("an exploration needs `[faults.swarm]`")?;
    if case.expect.status.is_some() {
        return Err("an exploration cannot expect a status for all of its runs; remove it".into());
    }
    let references = ReferenceCache::default();
    let seed = budget.seeds.start;
    let fault_free = with_faults(scenario, case, Vec::new());
    let id = RunId { seed, stratum: None };
    of_service(scenario, &fault_free, &references).preflight(id)?;
    let seeds = (budget.seeds.end - seed).min(SEEDS_MAX);
    let topologies = (0..seeds).map(|_| OnceLock::new()).collect();
    let others = preemption::other_kinds(swarm);
    let mut search =
        Search { scenario, fault_free: &fault_free, swarm, seed, references, topologies, on_run };
    // The expectations are about runs with faults.
    let plain = ServiceCase { expect: Expect::default(), ..fault_free.clone() };
    let record = search.judge(&plain, seed);
    let reference = Run { faults: Vec::new(), record };
    let mut expected = Expected::default();
    let mut coverage = Coverage::default();
    // No fault can add anything if the run without faults does not hold.
    let runs = if reference.record.status == Status::Held {
        check_bounds(&case.expect, &reference.record)?;
        expected = Expected::of(case);
        let activity = Activity::of(scenario, &fault_free, seed, &search.references)?;
        let kinds = swarm.kinds();
        let topology = activity.topology().within(swarm)?;
        if !kinds.iter().any(|kind| topology.has_target(kind)) {
            return Err(NO_TARGET.into());
        }
        search.topologies[0] = OnceLock::from(topology.clone());
        let (runs, tried) = if budget.is_aimed {
            search.swarm = &others;
            preemption::with_aimed_runs(&search, &kinds, budget)
        } else {
            let mut points = crash_points(&activity, &kinds, DOWN_NS);
            points.retain(|point| {
                topology.nodes.iter().any(|node| point.fault.place == hosts::host(node))
            });
            search.alternate(&points, budget)
        };
        let mut kinds = kinds;
        let vanishing = FaultSettings::vanishing().entry();
        if budget.lets_clients_vanish && kinds.iter().all(|kind| kind.name != vanishing.name) {
            kinds.push(vanishing);
        }
        coverage = Coverage::of(&runs, tried, &kinds);
        runs
    } else {
        vec![reference]
    };
    let mut verdict = CaseVerdict::default();
    runs.iter().for_each(|run| verdict.add(&expected, &run.record));
    let verdict = verdict.result(&expected, runs[0].record.run.case_name());
    let telling = runs.iter().min_by_key(|run| match run.record.status {
        Status::Broken => 0,
        _ if run.record.casts_doubt() => 1,
        Status::Held => 2,
        _ => 3,
    });
    // The runs that shrink a failure are no part of the budget.
    search.on_run = &|| ();
    let example = search.example(telling.unwrap_or(&runs[0]), budget.shrink_runs);
    Ok(Findings { verdict, coverage, example })
}

/// Rejects a bound on a quantity that a harmless fault leaves unmeasured. With inputs, such a run
/// would miss the bound; under a workload it is inconclusive.
fn check_bounds(expect: &Expect, reference: &Record) -> Result<(), RunError> {
    match expect.bounds().find(|(quantity, _)| quantity.read(reference).is_none()) {
        Some((quantity, _)) if reference.history.is_none() => Err(RunError::from(format!(
            "an exploration cannot bound `{}`, which only some faults give a value; bound it in a \
             test with a written fault",
            quantity.name()
        ))),
        _ => Ok(()),
    }
}

struct Search<'a> {
    scenario: &'a Scenario,
    /// The case without faults.
    fault_free: &'a ServiceCase,
    swarm: &'a Swarm,
    /// The first seed, which the crash points belong to.
    seed: u64,
    references: ReferenceCache,
    /// One for each seed.
    topologies: Vec<OnceLock<Topology>>,
    on_run: &'a (dyn Fn() + Sync),
}

struct Run {
    faults: Vec<FaultConfig>,
    record: Record,
}

impl Run {
    fn is_broken(&self) -> bool {
        self.record.status == Status::Broken
    }
}

impl Search<'_> {
    fn seeds(&self) -> Range<u64> {
        self.seed..self.seed + self.topologies.len() as u64
    }

    /// Makes the runs of the default order. Even ones take the next crash point, as long as there
    /// is one.
    fn alternate(&self, points: &[CrashPoint], budget: &Budget) -> (Vec<Run>, Tried) {
        let run = |nth: usize| {
            let (seed, faults) = match points.get(nth / 2) {
                Some(point) if nth.is_multiple_of(2) => (self.seed, vec![point.fault.clone()]),
                _ => self.random(nth - nth.div_ceil(2).min(points.len())),
            };
            self.run(seed, faults)
        };
        let runs = in_order(budget.runs, budget.jobs, run, Run::is_broken);
        let tried = Tried::of_points(points, runs.len().div_ceil(2).min(points.len()));
        (runs, tried)
    }

    /// The seed and the faults of the swarm schedule with this number.
    fn random(&self, schedule: usize) -> (u64, Vec<FaultConfig>) {
        let draw = |index: usize| {
            let seed = self.seed + index as u64;
            let topology = self.topologies[index].get_or_init(|| {
                let activity = Activity::of(self.scenario, self.fault_free, seed, &self.references);
                // Any schedule then reports what is wrong with the reference run.
                let first = || self.topologies[0].get().cloned().unwrap_or_default();
                activity
                    .ok()
                    .and_then(|activity| activity.topology().within(self.swarm).ok())
                    .unwrap_or_else(first)
            });
            let stream = Seed(seed).stream(&format!("swarm/{schedule}"));
            (seed, hosts::draw(self.swarm, topology, stream))
        };
        // Another seed may not use what the kinds of fault need. The first one does.
        let drawn = Some(draw(schedule / PER_SEED % self.topologies.len()));
        drawn.filter(|(_, faults)| !faults.is_empty()).unwrap_or_else(|| draw(0))
    }

    /// What the hosts do under these faults, if the run has a result.
    fn survey(&self, seed: u64, faults: &[FaultConfig]) -> Option<Activity> {
        let case = with_faults(self.scenario, self.fault_free, faults.to_vec());
        Activity::surveyed(self.scenario, &case, seed, &self.references).ok()
    }

    fn run(&self, seed: u64, faults: Vec<FaultConfig>) -> Run {
        let case = with_faults(self.scenario, self.fault_free, faults);
        let record = self.judge(&case, seed);
        (self.on_run)();
        Run { faults: case.config.faults, record }
    }

    fn judge(&self, case: &ServiceCase, seed: u64) -> Record {
        of_service(self.scenario, case, &self.references).run(RunId { seed, stratum: None }).record
    }

    /// Writes a run out, shrunk if it is broken.
    fn example(&self, run: &Run, shrink_runs: u32) -> Example {
        let (pruned, spent) =
            if run.is_broken() { aimed::prune(self, run, shrink_runs) } else { (None, 0) };
        let faults_before = run.faults.len();
        let run = pruned.as_ref().unwrap_or(run);
        let scenario = self.scenario;
        let mut record = run.record.clone();
        let mut case = with_faults(scenario, self.fault_free, run.faults.clone());
        case.generated = None;
        let seed = record.run.seed;
        let mut shrinking = None;
        if record.status == Status::Broken {
            let path = Path::new(&scenario.path);
            let stop = &AtomicBool::new(false);
            let limits = Limits { budget: shrink_runs - spent, path, stop, progress: &|_| () };
            let limit = self.swarm.at_most_down;
            let (config, runs, is_smallest) =
                shrink_schedule(scenario, &case, &record, limit, &limits);
            shrinking = Some(Shrinking { faults_before, runs: runs + spent, is_smallest });
            let small = ServiceCase { config, ..case.clone() };
            let again = self.judge(&small, seed);
            if again.status == Status::Broken {
                case = small;
                record = again;
            } else {
                let why = "the failure did not repeat, so the service is not deterministic";
                record.reasons.push(why.to_string());
            }
        }
        let activity = (record.status != Status::Held && !record.faults.is_empty())
            .then(|| Activity::of(scenario, &case, seed, &self.references).ok());
        let diagram = activity.flatten().map(|activity| diagram::draw(&activity, &record));
        Example { case, record, diagram: diagram.unwrap_or_default(), shrinking }
    }
}

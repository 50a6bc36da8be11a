//! Runs all seeds of all cases, on all cores. Each run is single-threaded and independent of the
//! others, so the records do not depend on how many run at once.
//!
//! A campaign keeps hashes and outputs, but no traces. `replay` runs one run again with its trace.

use crate::admission::take_turn;
use crate::dataflow::plan::RunPlan;
use crate::dataflow::world::{HOSTS_MAX, agreement, trace};
use crate::explore::aim;
use crate::explore::drawn::drawn_case;
use crate::explore::generated::{of_seed, rehearse};
use crate::explore::real_runs::RealRuns;
use crate::explore::service::ServiceSubject;
use crate::explore::subject::{JudgedRun, StrategySubject, Subject};
use crate::explore::threads::at_once;
use crate::explore::twins::Twins;
use crate::explore::workload::WorkloadSubject;
use crate::judge::judgement::{CaseVerdict, Expected};
use crate::judge::record::RunId;
use crate::plan::strata;
use aftermath_core::hosts::{Feature, NoRun};
use aftermath_core::seed::Seed;
use aftermath_record::record::{CaseName, CaseResult, Record};
use aftermath_record::story::{Story, ToldRun};
use aftermath_scenario::config::{AnyCase, Case, Scenario, ServiceCase, Worlds};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

/// Most runs of a campaign that keeps its records in memory.
pub const KEPT_MAX: u64 = 5_000_000;

pub struct Campaign<'a> {
    pub scenarios: &'a [Scenario],
    /// Seeds, if not the scenarios' own.
    pub seeds: Option<Range<u64>>,
    /// Only these strategies; all if empty.
    pub strategies: Vec<String>,
    /// How many runs at once.
    pub jobs: usize,
    /// The world to run in, if not the scenarios' own.
    pub worlds: Option<Worlds>,
}

#[derive(Default)]
pub struct Outcome {
    /// In the order of the scenarios, cases and seeds.
    pub records: Vec<Record>,
    /// One verdict for each case and strategy.
    pub cases: Vec<CaseResult>,
    /// Runs in which two worlds differ: bugs of aftermath. Their records are broken.
    pub disagreements: Vec<Disagreement>,
    /// The timelines of real runs, for [`add_recorded`](super::tell::add_recorded).
    pub stories: Vec<ToldRun>,
}

/// A run in which two worlds differ.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Disagreement {
    /// The command that runs it again.
    pub replay: String,
    pub difference: String,
}

/// One case under one strategy, with all of its seeds.
pub struct Block<'a> {
    pub scenario: &'a Scenario,
    pub case: AnyCase<'a>,
    pub seeds: Range<u64>,
    /// The strata of each seed, if the case is stratified.
    pub strata: Option<u32>,
    pub worlds: Worlds,
    /// The number of its first unit in the campaign.
    first_unit: u64,
    /// The number of its first run in the campaign.
    first_run: u64,
}

/// All runs of one seed of a block. They are compared with the same run without faults.
pub struct Unit<'a> {
    /// Its number in the campaign, from 0.
    pub number: u64,
    /// The number of its block.
    pub block: usize,
    /// The numbers of its runs in the campaign.
    pub runs: Range<u64>,
    of: &'a Block<'a>,
    seed: u64,
}

/// Why a campaign cannot be run.
#[derive(Debug, thiserror::Error)]
pub enum Refused {
    #[error(transparent)]
    TooLarge(#[from] TooLarge),
    /// `--world` for a backend that has no choice of simulator: the text names the scenario and
    /// says what to do.
    #[error("{0}")]
    NoWorld(String),
    /// A service that cannot be judged: the text says why and what to do.
    #[error("{0}")]
    Service(NoRun),
}

/// Checks that the backend of a case supports `--world`.
///
/// # Errors
/// [`Refused::NoWorld`] if it has no choice of simulator.
pub fn require_world(scenario: &Scenario, case: &ServiceCase) -> Result<(), Refused> {
    let backend = case.config.service.hosts.capabilities();
    backend.require(Feature::World).map_err(|error| {
        Refused::NoWorld(format!("{}: {}; omit `--world`", scenario.path, error.message))
    })
}

/// A case has more machines than turmoil can simulate.
#[derive(Debug, thiserror::Error)]
#[error(
    "case `{case}` under {strategy} has {machines} machines, but the turmoil world supports at \
     most {HOSTS_MAX} (the cost of a tick is cubic in their number); use `--world events`"
)]
pub struct TooLarge {
    case: String,
    strategy: String,
    machines: usize,
}

impl<'a> Campaign<'a> {
    /// All runs of these scenarios, on all cores. If one has a cluster, runs are made one at a
    /// time, because they would change each other's timing.
    pub fn of(scenarios: &'a [Scenario]) -> Campaign<'a> {
        let mut cases = scenarios.iter().flat_map(|scenario| &scenario.services);
        let has_cluster = cases.any(|case| case.config.cluster.is_some());
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let jobs = if has_cluster { 1 } else { cores };
        Campaign { scenarios, seeds: None, strategies: Vec::new(), jobs, worlds: None }
    }
}

impl Campaign<'_> {
    /// All cases under all strategies, in the order in which reports show them.
    pub fn blocks(&self) -> Vec<Block<'_>> {
        let (mut first_unit, mut first_run) = (0, 0);
        let mut blocks = Vec::new();
        for scenario in self.scenarios {
            let seeds = self.seeds.clone().unwrap_or_else(|| scenario.seeds.clone());
            let worlds = self.worlds.unwrap_or(scenario.worlds);
            let wanted = |case: &AnyCase| {
                let named = |name: &String| case.uses(name);
                self.strategies.is_empty() || self.strategies.iter().any(named)
            };
            for case in scenario.every_case().filter(wanted) {
                let (strata, seeds) = (strata(case.faults()), seeds.clone());
                let block = Block { scenario, case, seeds, strata, worlds, first_unit, first_run };
                first_unit = first_unit.saturating_add(block.seeds.end - block.seeds.start);
                first_run = first_run.saturating_add(block.runs());
                blocks.push(block);
            }
        }
        blocks
    }

    pub fn runs(&self) -> u64 {
        self.blocks().iter().map(Block::runs).fold(0, u64::saturating_add)
    }

    /// Whether every case can be run and judged. Services are run once with the first seed.
    ///
    /// # Errors
    /// The first case that cannot, and what to do.
    pub fn check(&self) -> Result<(), Refused> {
        let twins = Twins::default();
        for block in self.blocks().iter().filter(|block| block.runs() > 0) {
            let (scenario, seeds) = (block.scenario, &block.seeds);
            match block.case {
                AnyCase::Service(case) => {
                    if self.worlds.is_some() {
                        require_world(scenario, case)?;
                    }
                    let case = &of_seed(scenario, case, seeds.start, &twins);
                    rehearse(scenario, case, seeds.start, &twins).map_err(Refused::Service)?;
                }
                AnyCase::Strategy(_) if block.worlds == Worlds::Events => {}
                AnyCase::Strategy(case) if case.draws.is_some() => {
                    seeds.clone().try_for_each(|seed| check_size(&drawn_case(case, seed)))?;
                }
                AnyCase::Strategy(case) => check_size(case)?,
            }
        }
        Ok(())
    }

    /// Runs everything. `done` is called after each run, from any thread.
    pub fn run(&self, done: &(dyn Fn(&Record) + Sync)) -> Outcome {
        self.run_until(done, &AtomicBool::new(false))
    }

    /// The same, but starts no run after `stop` is set. Runs that have begun are finished.
    pub fn run_until(&self, done: &(dyn Fn(&Record) + Sync), stop: &AtomicBool) -> Outcome {
        self.run_with(None, done, stop)
    }

    /// The same, with real runs of workloads made by `real`. The caller must report its
    /// [`errors`](RealRuns::errors): the cases that they name have no records and no verdict.
    pub fn run_with(
        &self,
        real: Option<&RealRuns>,
        done: &(dyn Fn(&Record) + Sync),
        stop: &AtomicBool,
    ) -> Outcome {
        let blocks = self.blocks();
        let finished: Mutex<BTreeMap<u64, Vec<JudgedRun>>> = Mutex::default();
        let keep = |unit: &Unit, runs: Vec<JudgedRun>| {
            runs.iter().for_each(|run| done(&run.record));
            finished.lock().expect("no run panicked").insert(unit.number, runs);
        };
        let is_service = |block: &Block| matches!(block.case, AnyCase::Service(_));
        let units: Box<dyn Iterator<Item = Unit> + Send> = match blocks.iter().any(is_service) {
            // Cases of a service share the runs of a seed without faults.
            true => Box::new(units_by_seed(&blocks)),
            false => Box::new(blocks.iter().enumerate().flat_map(|(at, block)| block.units(at))),
        };
        run_units_with(real, units, threads(&blocks, self.jobs), &keep, &|| {
            stop.load(Ordering::Relaxed)
        });
        let mut finished = finished.into_inner().expect("no run panicked");
        let mut outcome = Outcome::default();
        for block in &blocks {
            let expected = Expected::of(block.case);
            let mut verdict = CaseVerdict::default();
            let units = block.first_unit..block.first_unit + block.seeds.end - block.seeds.start;
            for run in units.filter_map(|unit| finished.remove(&unit)).flatten() {
                verdict.add(&expected, &run.record);
                outcome.disagreements.extend(Disagreement::of(&run));
                let identity = &run.record.run;
                outcome
                    .stories
                    .extend(run.story.map(|story| ToldRun { run: identity.clone(), story }));
                outcome.records.push(run.record);
            }
            // A case that an interrupted campaign has not finished gets no verdict.
            if verdict.runs() == block.runs() {
                outcome.cases.push(verdict.result(&expected, block.name()));
            }
        }
        outcome
    }
}

impl Disagreement {
    pub fn of(run: &JudgedRun) -> Option<Disagreement> {
        let replay = run.record.replay.clone();
        Some(Disagreement { replay, difference: run.difference.clone()? })
    }
}

impl Block<'_> {
    pub fn name(&self) -> CaseName {
        CaseName {
            scenario: self.scenario.name.clone(),
            case: self.case.name().to_string(),
            strategy: self.case.label().to_string(),
        }
    }

    /// Its subject, if its runs are judged by their history.
    pub fn workload(&self) -> Option<WorkloadSubject<'_>> {
        let AnyCase::Service(case) = self.case else { return None };
        WorkloadSubject::of(self.scenario, case)
    }

    /// Runs one run again, in the event world, and tells what went between its machines. Under a
    /// workload the timeline is empty, since the record has all that reports draw.
    pub fn tell(&self, id: RunId) -> Story {
        if self.workload().is_some() {
            return Story::default();
        }
        let (scenario, worlds) = (self.scenario, Worlds::Events);
        match self.case {
            AnyCase::Strategy(case) => {
                let subject =
                    StrategySubject { scenario, case: &drawn_case(case, id.seed), worlds };
                subject.tell(id, &subject.expected(id.seed), None)
            }
            AnyCase::Service(case) => {
                let case = &of_seed(scenario, case, id.seed, &Twins::default());
                let subject = ServiceSubject { scenario, case };
                subject.tell(id, &subject.expected(id.seed), None)
            }
        }
    }

    /// Runs one run again. Returns its hash and all of its events.
    ///
    /// # Errors
    /// When a service told nothing.
    pub fn trace(&self, id: RunId) -> Result<(String, String), NoRun> {
        match self.case {
            AnyCase::Strategy(case) => {
                let (config, seed) = (&drawn_case(case, id.seed).config, Seed(id.seed));
                let plan = aim::plan(config, seed, id.stratum.unwrap_or(0));
                let (log, _) = agreement::run(self.worlds.of_seed(id.seed), &plan, true);
                Ok((format!("{:016x}", log.hash), trace::render(&log, &trace::WHOLE)))
            }
            AnyCase::Service(case) => {
                let scenario = self.scenario;
                let case = &of_seed(scenario, case, id.seed, &Twins::default());
                let Some(subject) = WorkloadSubject::of(scenario, case) else {
                    return ServiceSubject { scenario, case }.trace(id);
                };
                let run = subject.run(id, None);
                let events = run.trace(&trace::WHOLE);
                run.result.map(|_| (run.record.trace_hash, events))
            }
        }
    }

    fn runs_of_seed(&self) -> u64 {
        u64::from(self.strata.unwrap_or(1))
    }

    pub fn runs(&self) -> u64 {
        (self.seeds.end - self.seeds.start).saturating_mul(self.runs_of_seed())
    }

    fn unit(&self, block: usize, nth: u64) -> Option<Unit<'_>> {
        let seed = self.seeds.start.checked_add(nth).filter(|seed| *seed < self.seeds.end)?;
        let first = self.first_run + nth * self.runs_of_seed();
        let runs = first..first + self.runs_of_seed();
        Some(Unit { number: self.first_unit + nth, block, runs, of: self, seed })
    }

    fn units(&self, block: usize) -> impl Iterator<Item = Unit<'_>> {
        (0..self.seeds.end - self.seeds.start).filter_map(move |nth| self.unit(block, nth))
    }
}

/// The first seed of every block, then the second, and so on: half of a campaign then says
/// something about every case.
pub fn units_by_seed<'a>(blocks: &'a [Block<'a>]) -> impl Iterator<Item = Unit<'a>> + Send {
    let mut unfinished: Vec<(usize, &Block)> = blocks.iter().enumerate().collect();
    let of_seed = move |nth| {
        unfinished.retain(|(_, block)| nth < block.seeds.end - block.seeds.start);
        let units = unfinished.iter().filter_map(|(number, block)| block.unit(*number, nth));
        units.collect::<Vec<Unit>>()
    };
    (0..).map(of_seed).take_while(|units| !units.is_empty()).flatten()
}

/// How many of `jobs` threads the memory allows for the runs of these blocks.
pub fn threads(blocks: &[Block], jobs: usize) -> usize {
    let inputs = blocks.iter().map(|block| match block.case {
        AnyCase::Strategy(case) => case.config.input.tuples(),
        AnyCase::Service(_) => 0,
    });
    crate::admission::threads(jobs, inputs.max().unwrap_or(0))
}

/// Runs units on so many threads. `finished` is called after each, from any thread. No unit is
/// started once `stopped` says so; those that have begun are finished.
pub fn run_units<'a>(
    units: impl Iterator<Item = Unit<'a>> + Send,
    jobs: usize,
    finished: &(dyn Fn(&Unit, Vec<JudgedRun>) + Sync),
    stopped: &(dyn Fn() -> bool + Sync),
) {
    run_units_with(None, units, jobs, finished, stopped);
}

/// The same, with real runs of workloads made by `real`. A unit whose case cannot be set up is not
/// passed to `finished`.
pub fn run_units_with<'a>(
    real: Option<&RealRuns>,
    units: impl Iterator<Item = Unit<'a>> + Send,
    jobs: usize,
    finished: &(dyn Fn(&Unit, Vec<JudgedRun>) + Sync),
    stopped: &(dyn Fn() -> bool + Sync),
) {
    let (units, twins) = (Mutex::new(units), Twins::default());
    let next = || units.lock().expect("no run panicked").next();
    at_once(jobs, &|| {
        while !stopped()
            && !real.is_some_and(RealRuns::cannot_write)
            && let Some(unit) = next()
        {
            if let Some(runs) = take_turn(jobs, || unit.run(&twins, real)) {
                finished(&unit, runs);
            }
        }
    });
}

impl Unit<'_> {
    fn run(&self, twins: &Twins, real: Option<&RealRuns>) -> Option<Vec<JudgedRun>> {
        let &Block { scenario, case, worlds, .. } = self.of;
        Some(match case {
            AnyCase::Strategy(case) => {
                let case = &drawn_case(case, self.seed);
                let subject = StrategySubject { scenario, case, worlds };
                self.compared(&subject, &subject.expected(self.seed))
            }
            AnyCase::Service(case) => {
                let case = &of_seed(scenario, case, self.seed, twins);
                if let Some(subject) = WorkloadSubject::of(scenario, case) {
                    let runs = self.ids().map(|id| match real {
                        Some(real) => real.run(&subject, id),
                        None => Some(subject.run(id, None)),
                    });
                    return runs.map(|run| Some(JudgedRun::of(run?.record))).collect();
                }
                let subject = ServiceSubject { scenario, case };
                twins.with(&subject, self.seed, |twin| self.compared(&subject, twin))
            }
        })
    }

    fn compared<S: Subject>(&self, subject: &S, expected: &S::Expected) -> Vec<JudgedRun> {
        self.ids().map(|id| subject.run(id, expected)).collect()
    }

    fn ids(&self) -> impl Iterator<Item = RunId> {
        let (seed, strata) = (self.seed, self.of.strata);
        (0..strata.unwrap_or(1)).map(move |nth| RunId { seed, stratum: strata.map(|_| nth) })
    }
}

/// Whether turmoil can run a case.
///
/// # Errors
/// When it has too many machines.
pub fn check_size(case: &Case) -> Result<(), TooLarge> {
    let machines = RunPlan::twin(&case.config, Seed(0)).systems.nodes.len();
    let (case, strategy) = (case.name.clone(), case.strategy.clone());
    if machines > HOSTS_MAX { Err(TooLarge { case, strategy, machines }) } else { Ok(()) }
}

//! Runs all seeds of all cases, on all cores. Each run is single-threaded, and shares at most its
//! reference run with others, so the records do not depend on how many run at once.
//!
//! A campaign keeps hashes and outputs, but no traces. `replay` runs one run again with its trace.

#[cfg(feature = "applications")]
use super::application_steps::SteppedApplication;
use super::interrupt::INTERRUPTED;
use crate::explore::choice::{Shared, family, timeline, with_sharing, with_subject};
use crate::explore::cluster_search::ClusterSearch;
use crate::explore::real_runs::RealRuns;
#[cfg(feature = "applications")]
use crate::subject::generated::of_seed;
use crate::subject::references::ReferenceCache;
use crate::subject::{Cleared, JudgedRun};
use aftermath_core::hosts::{Feature, RunError};
use aftermath_judge::admission::take_turn;
use aftermath_judge::judgement::{CaseVerdict, Expected};
use aftermath_judge::plan::runs_of_seed;
use aftermath_judge::record::RunId;
use aftermath_judge::threads::at_once;
use aftermath_record::format::step::Step;
use aftermath_record::record::{CaseName, CaseResult, Record, Status};
use aftermath_record::timeline::{Timeline, TracedRun};
use aftermath_scenario::config::{AnyCase, Scenario, Worlds};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

/// Most runs of a campaign that keeps its records in memory.
pub const KEPT_MAX: u64 = 5_000_000;

/// The most units that one thread takes at once.
const BATCH_MAX: u64 = 16;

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
    /// The timelines of real runs, for [`add_recorded`](super::timelines::add_recorded).
    pub timelines: Vec<TracedRun>,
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
    /// The strata or steps of each seed, if the case spreads a fault over several runs.
    pub strata: Option<u32>,
    pub worlds: Worlds,
    /// The number of the first block whose reference runs are likely to be those of this one.
    family: usize,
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

/// Checks that the backend of a case supports `--world`.
///
/// # Errors
/// Returns the reason with a hint if it has no choice of simulator.
pub fn require_world(scenario: &Scenario, case: AnyCase) -> Result<(), RunError> {
    let required = case.capabilities().require(Feature::World);
    required.map_err(|error| format!("{}: {}; omit `--world`", scenario.path, error.message).into())
}

impl<'a> Campaign<'a> {
    /// All runs of these scenarios, on all cores. If one has a cluster in real time, runs are made
    /// one at a time, because they would change each other's timing.
    pub fn of(scenarios: &'a [Scenario]) -> Campaign<'a> {
        let cases = scenarios.iter().flat_map(Scenario::every_case);
        let has_real_time = cases.filter_map(AnyCase::cluster).any(|spec| !spec.deterministic);
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let jobs = if has_real_time { 1 } else { cores };
        Campaign { scenarios, seeds: None, strategies: Vec::new(), jobs, worlds: None }
    }
}

impl Campaign<'_> {
    /// All cases under all strategies, in the order in which reports show them.
    pub fn blocks(&self) -> Vec<Block<'_>> {
        let mut first_unit = 0;
        let mut first_run = 0;
        let mut blocks = Vec::new();
        for scenario in self.scenarios {
            let seeds = self.seeds.clone().unwrap_or_else(|| scenario.seeds.clone());
            let worlds = self.worlds.unwrap_or(scenario.worlds);
            let wanted = |case: &AnyCase| {
                let named = |name: &String| case.uses(name);
                self.strategies.is_empty() || self.strategies.iter().any(named)
            };
            let mut families = BTreeMap::new();
            for case in scenario.every_case().filter(wanted) {
                let own = blocks.len();
                let family =
                    family(case, worlds).map_or(own, |key| *families.entry(key).or_insert(own));
                let strata = runs_of_seed(case);
                let seeds = seeds.clone();
                let block =
                    Block { scenario, case, seeds, strata, worlds, family, first_unit, first_run };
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
    pub fn check(&self) -> Result<(), RunError> {
        let references = ReferenceCache::default();
        for block in self.blocks().iter().filter(|block| block.runs() > 0) {
            if self.worlds.is_some() {
                require_world(block.scenario, block.case)?;
            }
            block.preflight(&references)?;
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
        let units: Box<dyn Iterator<Item = Unit> + Send> = if blocks.iter().any(Block::is_service) {
            Box::new(units_by_seed(&blocks))
        } else {
            Box::new(units_by_family(&blocks))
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
                outcome.timelines.extend(
                    run.timeline.map(|timeline| TracedRun { run: identity.clone(), timeline }),
                );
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

impl Outcome {
    /// Judges again the cases whose losses something other than their scenario accepts, such as a
    /// baseline. `is_accepted` gets a case with its runs that have [such a loss](Record::has_loss_to_accept).
    pub fn accept_losses(
        &mut self,
        blocks: &[Block],
        is_accepted: impl Fn(&CaseName, &[&Record]) -> bool,
    ) {
        for case in self.cases.iter_mut().filter(|case| case.status == Status::Broken) {
            let name = case.name();
            let own = || self.records.iter().filter(|record| record.run.case_name() == name);
            let losses = Vec::from_iter(own().filter(|record| record.has_loss_to_accept()));
            if !losses.is_empty()
                && is_accepted(&name, &losses)
                && let Some(block) = blocks.iter().find(|block| block.name() == name)
            {
                let expected = Expected { is_loss_accepted: true, ..Expected::of(block.case) };
                *case = CaseVerdict::of(&expected, own()).result(&expected, name.clone());
            }
        }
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

    fn is_service(&self) -> bool {
        matches!(self.case, AnyCase::Service(_))
    }

    fn preflight(&self, references: &ReferenceCache) -> Result<(), RunError> {
        let &Block { scenario, case, worlds, .. } = self;
        if let Some(search) = ClusterSearch::of(scenario, case) {
            return search.preflight(self.seeds.start).map(|_| ());
        }
        for seed in self.seeds.clone() {
            let id = RunId { seed, stratum: None };
            let cleared = with_subject(scenario, case, seed, worlds, references, |subject| {
                subject.preflight(id)
            })?;
            if cleared == Cleared::AllSeeds {
                break;
            }
        }
        Ok(())
    }

    /// Makes one run again, in the event world, and returns its timeline if it has one.
    pub fn timeline(&self, id: RunId) -> Option<Timeline> {
        self.timeline_of_step(id, None)
    }

    /// The same, but faster for a step of a stepped fault if that is given.
    pub fn timeline_of_step(&self, id: RunId, step: Option<Step>) -> Option<Timeline> {
        // A workload has none, and drawing the faults of its swarm would cost two runs.
        if self.case.has_history() {
            return None;
        }
        timeline(self.scenario, self.case, id, step)
    }

    /// Makes one run again. Returns its hash and all of its events.
    ///
    /// # Errors
    /// Returns an error if the run has no result.
    pub fn trace(&self, id: RunId) -> Result<(String, String), RunError> {
        let &Block { scenario, case, worlds, .. } = self;
        let references = &ReferenceCache::default();
        with_subject(scenario, case, id.seed, worlds, references, |subject| subject.trace(id))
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
}

/// The first seed of every block, then the second, and so on: half of a campaign then says
/// something about every case.
pub fn units_by_seed<'a>(blocks: &'a [Block<'a>]) -> impl Iterator<Item = Unit<'a>> + Send {
    seed_by_seed(families(blocks).flatten().collect())
}

/// One family after the other, so that an interrupted run has whole cases.
fn units_by_family<'a>(blocks: &'a [Block<'a>]) -> impl Iterator<Item = Unit<'a>> + Send {
    families(blocks).flat_map(seed_by_seed)
}

/// The blocks of each family, with their numbers.
fn families<'a>(
    blocks: &'a [Block<'a>],
) -> impl Iterator<Item = Vec<(usize, &'a Block<'a>)>> + Send {
    let mut families: BTreeMap<usize, Vec<_>> = BTreeMap::new();
    for (number, block) in blocks.iter().enumerate() {
        families.entry(block.family).or_default().push((number, block));
    }
    families.into_values()
}

fn seed_by_seed<'a>(
    mut unfinished: Vec<(usize, &'a Block<'a>)>,
) -> impl Iterator<Item = Unit<'a>> + Send {
    let of_seed = move |nth| {
        unfinished.retain(|(_, block)| nth < block.seeds.end - block.seeds.start);
        let units = unfinished.iter().filter_map(|(number, block)| block.unit(*number, nth));
        units.collect::<Vec<Unit>>()
    };
    (0..).map(of_seed).take_while(|units| !units.is_empty()).flatten()
}

/// How many of `jobs` threads the memory allows for the runs of these blocks.
pub fn threads(blocks: &[Block], jobs: usize) -> usize {
    let strategies = blocks.iter().filter(|block| !block.is_service());
    let inputs = strategies.map(|block| block.case.input().tuples());
    aftermath_judge::admission::threads(jobs, inputs.max().unwrap_or(0))
}

/// Runs units on so many threads. `finished` is called after each, from any thread. No unit is
/// started once `stopped` says so; those that have begun are finished. `real` makes the real runs of
/// workloads. A unit whose case cannot be set up is not passed to `finished`.
pub fn run_units_with<'a>(
    real: Option<&RealRuns>,
    units: impl Iterator<Item = Unit<'a>> + Send,
    jobs: usize,
    finished: &(dyn Fn(&Unit, Vec<JudgedRun>) + Sync),
    stopped: &(dyn Fn() -> bool + Sync),
) {
    resume_units(real, units, &|_| false, jobs, finished, stopped);
}

/// The same, but without the units that an earlier session has `done`. They are passed nevertheless,
/// because an aimed search of a cluster goes on from their results.
pub fn resume_units<'a>(
    real: Option<&RealRuns>,
    units: impl Iterator<Item = Unit<'a>> + Send,
    done: &(dyn Fn(&Unit) -> bool + Sync),
    jobs: usize,
    finished: &(dyn Fn(&Unit, Vec<JudgedRun>) + Sync),
    stopped: &(dyn Fn() -> bool + Sync),
) {
    let without_files = RealRuns::default();
    let searches = Searches { real: real.unwrap_or(&without_files), by_block: Mutex::default() };
    let units = units.inspect(|unit| searches.enter(unit, done(unit))).filter(|unit| !done(unit));
    let units = Mutex::new(units.peekable());
    let references = ReferenceCache::default();
    // Units that share a reference run go to one thread, unless the others would then be idle.
    let next = || {
        let mut units = units.lock().expect("no run panicked");
        let first = units.next()?;
        let alike = (first.of.family, first.seed);
        let seeds = &first.of.seeds;
        let more = ((seeds.end - seeds.start) / jobs.max(1) as u64).min(BATCH_MAX - 1);
        let others = (0..more).map_while(|_| units.next_if(|it| (it.of.family, it.seed) == alike));
        Some(Vec::from_iter(std::iter::once(first).chain(others)))
    };
    let goes_on = || !stopped() && !real.is_some_and(RealRuns::cannot_write);
    at_once(jobs, &|| {
        while goes_on()
            && let Some(batch) = next()
        {
            take_turn(jobs, || {
                let shared = (batch.len() > 1).then(Shared::default);
                for (_, unit) in
                    batch.iter().enumerate().take_while(|(nth, _)| *nth == 0 || goes_on())
                {
                    let runs = match searches.of(unit) {
                        Some(search) => {
                            search.run(unit.seed, searches.real, &goes_on).map(|run| vec![run])
                        }
                        None => unit.run((&references, shared.as_ref()), real),
                    };
                    if let Some(runs) = runs {
                        finished(unit, runs);
                    }
                }
            });
        }
    });
    searches.conclude();
}

/// The aimed searches of the clusters of a campaign.
struct Searches<'a, 'r> {
    real: &'r RealRuns,
    by_block: Mutex<BTreeMap<usize, Arc<ClusterSearch<'a>>>>,
}

impl<'a> Searches<'a, '_> {
    /// The search to which a unit belongs, if any.
    fn of(&self, unit: &Unit<'a>) -> Option<Arc<ClusterSearch<'a>>> {
        let Block { scenario, case, .. } = *unit.of;
        case.cluster()?;
        let mut searches = self.by_block.lock().expect("no run panicked");
        let search = match searches.entry(unit.block) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => entry.insert(Arc::new(ClusterSearch::of(scenario, case)?)),
        };
        Some(Arc::clone(search))
    }

    /// Tells the search of a unit that this is its next run.
    fn enter(&self, unit: &Unit<'a>, is_done: bool) {
        match self.of(unit) {
            Some(search) if is_done => search.recall(unit.seed, self.real),
            Some(search) => search.announce(unit.seed),
            None => {}
        }
    }

    fn conclude(&self) {
        for search in self.by_block.lock().expect("no run panicked").values() {
            self.real.add_notes(search.conclude());
        }
    }
}

impl Unit<'_> {
    fn run(
        &self,
        references: (&ReferenceCache, Option<&Shared>),
        real: Option<&RealRuns>,
    ) -> Option<Vec<JudgedRun>> {
        let &Block { scenario, case, worlds, .. } = self.of;
        #[cfg(feature = "applications")]
        if let (AnyCase::Service(case), Some(steps)) = (case, self.of.strata) {
            let case = &of_seed(scenario, case, self.seed, references.0);
            if let Some(stepped) = SteppedApplication::of(scenario, case) {
                return stepped.run(self.seed, steps, real.unwrap_or(&RealRuns::default()));
            }
        }
        with_sharing(scenario, case, (self.seed, worlds), references, |subject| {
            let run = |id| match (subject.as_recorded(), real) {
                (Some(workload), Some(real)) => Some(workload.judged(real.run(workload, id)?)),
                (Some(workload), None) => Some(workload.judged(workload.run_and_confirm(id, None))),
                (None, _) => subject.run_unless(id, &INTERRUPTED),
            };
            let mut runs = Vec::new();
            for id in self.ids() {
                if !runs.is_empty() && INTERRUPTED.load(Ordering::Relaxed) {
                    return None;
                }
                runs.push(run(id)?);
            }
            Some(runs)
        })
    }

    fn ids(&self) -> impl Iterator<Item = RunId> {
        let seed = self.seed;
        let strata = self.of.strata;
        (0..strata.unwrap_or(1)).map(move |nth| RunId { seed, stratum: strata.map(|_| nth) })
    }
}

//! Lets a machine fail at every protocol point: between any two effects of any handler of every
//! machine that may fail. At each point one run crashes the process, and another loses the machine.
//! A sweep of pairs has two failures a run: a first one at each kind of points, where the machine
//! may also pause, and a second one at every point until recovery. [`Faults`] selects other kinds
//! of failures, and sources.
//!
//! A base run without these failures goes from tick to tick. Before each tick with points it is
//! forked, once for each failure. The fork runs until its state equals the run without faults
//! again, or to its end, and is judged like any run. A sample of the runs is repeated from the
//! start, and both verdicts must be the same.

mod cycle;
mod failure;
mod fork;
mod kinds;
mod pairs;
mod points;
mod reference;
mod rejoin;
mod run;
mod verdict;

pub use aftermath_judge::threads::part;
pub use cycle::{CyclePoint, CyclePoints};
pub use failure::{Failure, Lengths, written};
pub use fork::{Forked, SweepContext};
pub use kinds::{FAULTS, Faults, KILLS, KINDS};
pub use points::{Address, Point, PointKind, Points, Role, points, victims};
pub use run::SweptRun;
pub use verdict::{Breach, Verdict};

use crate::judge::stopped;
use crate::plan::RunPlan;
use crate::world::run::run;
use aftermath_core::seed::Seed;
use aftermath_core::sorting::sort_by_key;
use aftermath_judge::admission::take_turn;
use aftermath_judge::threads::at_once;
use aftermath_record::evidence::Unproven;
use aftermath_record::record::Status;
use aftermath_scenario::config::Case;
use aftermath_systems::protocol::Nanos;
use run::Share;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use verdict::judge;

/// A sweep of a case under one strategy.
pub struct Sweep<'a> {
    pub case: &'a Case,
    pub seed: u64,
    pub lengths: Lengths,
    /// How many forks in a million are also run from start to end.
    pub audit_millionths: u32,
    /// Places to take at most, one of every kind first; all if not set.
    pub limit: Option<usize>,
    /// Pairs of failures instead of single ones: about so many, as many of each first failure.
    pub pairs: Option<usize>,
    /// How many forks at once.
    pub jobs: usize,
    /// Whether the verdicts will be held to a [demand](Verdict::demand).
    pub has_demand: bool,
}

#[derive(Debug)]
pub struct Swept {
    /// All places and their kinds.
    pub points: Points,
    /// How many of them are the same as the one before.
    pub merged: usize,
    /// In the order of places.
    pub found: Vec<SweptRun>,
    /// Whether it was stopped early.
    pub interrupted: bool,
    /// The `drain_within` of all runs, if a scenario that repeats one must state it, ns.
    pub drain_within_ns: Option<Nanos>,
}

impl Swept {
    /// Why the sweep shows no guarantee: a run may hide a violation, or all runs are inconclusive.
    pub fn inconclusive(&self) -> Option<String> {
        let verdicts = self.found.iter().filter_map(|run| run.verdict.as_ref());
        let is_undecided = verdicts.clone().all(|verdict| verdict.status == Status::Inconclusive);
        let mut inconclusive = verdicts.filter(|verdict| verdict.status == Status::Inconclusive);
        let cause = inconclusive.find(|verdict| {
            is_undecided || verdict.unproven.is_some_and(Unproven::may_hide_a_violation)
        });
        cause.map(|verdict| verdict.reasons.join("; "))
    }
}

impl Sweep<'_> {
    /// Checks that the case is small enough: a sweep keeps every event of its base run.
    ///
    /// # Errors
    /// The limit that the case exceeds, and what to do.
    pub fn check_size(&self) -> Result<(), String> {
        let config = &self.case.config;
        let seed = Seed(self.seed);
        for (name, has_faults) in [("the reference run", false), ("the run", true)] {
            let plan = if has_faults {
                RunPlan::build(config, seed, 0)
            } else {
                RunPlan::reference(config, seed)
            };
            let log = run(&Rc::new(plan), false);
            let events = log.handlers();
            let limit = log.plan.limits.swept_events;
            let too_long = (events > limit).then(|| {
                format!(
                    "{name} has {events} events, but a sweep supports at most {limit}; use fewer \
                     tuples, or raise `memory_limit_mb`"
                )
            });
            if let Some(why) = stopped::of(name, &log).or(too_long) {
                return Err(format!(
                    "case `{}` under {}: {why}",
                    self.case.name, self.case.strategy
                ));
            }
        }
        Ok(())
    }

    /// Runs the sweep. It starts no fork after `stop` is set. `done` is called after each fork,
    /// from any thread.
    pub fn run(&self, stop: &AtomicBool, done: &(dyn Fn() + Sync)) -> Swept {
        self.run_with(&Faults::default(), stop, done)
    }

    /// The same with other kinds of failures, or other machines.
    pub fn run_with(&self, faults: &Faults, stop: &AtomicBool, done: &(dyn Fn() + Sync)) -> Swept {
        self.run_shard(faults, (0, 1), stop, done)
    }

    /// The same for one shard, given by its index and the number of shards. The places, or with
    /// pairs the first failures, are dealt out to the shards in turn.
    pub fn run_shard(
        &self,
        faults: &Faults,
        shard: (usize, usize),
        stop: &AtomicBool,
        done: &(dyn Fn() + Sync),
    ) -> Swept {
        let shares: Mutex<BTreeMap<usize, (_, _, Vec<SweptRun>)>> = Mutex::default();
        let next = AtomicUsize::new(0);
        let interrupted = AtomicBool::new(false);
        at_once(self.jobs, &|| {
            loop {
                let part = next.fetch_add(1, Ordering::Relaxed);
                if part >= self.jobs.max(1) {
                    return;
                }
                let config = &self.case.config;
                let share = take_turn(self.jobs, || {
                    let mut context = SweepContext::with(config, self.seed, self.lengths, faults);
                    if !self.counts_inputs(&context.plan) {
                        context.reference.reference_facts.prefer_the_ledger();
                    }
                    let share =
                        Share { sweep: self, shard, part, stop, interrupted: &interrupted, done };
                    let found = match self.pairs {
                        None => share.single(&mut context),
                        Some(most) => share.pairs(&mut context, most),
                    };
                    (context.drain_within_ns(), context.points, found)
                });
                shares.lock().expect("no fork panicked").insert(part, share);
            }
        });
        let mut points = Points::default();
        let mut drain_within_ns = None;
        let mut found = Vec::new();
        for (drain, all, of_part) in shares.into_inner().expect("no fork panicked").into_values() {
            points = all;
            drain_within_ns = drain;
            found.extend(of_part);
        }
        // Stable: one share finds all pairs with the same first failure, in order.
        sort_by_key(&mut found, |found: &SweptRun| (found.point, found.failures[0].kind));
        let merged = points.list.iter().filter(|point| point.same_as_before).count();
        Swept { points, merged, found, interrupted: interrupted.into_inner(), drain_within_ns }
    }

    /// The verdict of the case with only its own faults.
    pub fn base_verdict(&self) -> Verdict {
        let config = &self.case.config;
        let seed = Seed(self.seed);
        let reference = reference::ReferenceRun::run(&Rc::new(RunPlan::reference(config, seed)));
        let plan = Rc::new(RunPlan::build(config, seed, 0));
        judge(&run(&plan, false), plan.faults.len(), &reference)
    }

    /// Whether an account of inputs could change the status of a fork. It takes a second run from
    /// start to end, which for a window is ten times the work of the fork. Amnesia claims to lose
    /// inputs, and has no replay or saved state through which one could count twice.
    fn counts_inputs(&self, plan: &RunPlan) -> bool {
        self.has_demand || !plan.has_only_amnesia || self.case.config.plant.is_some()
    }

    /// Runs the failures from start to end, as a scenario would, with a plan of their own.
    fn run_whole(&self, context: &mut SweepContext, failures: &[Failure]) -> Verdict {
        let mut config = self.case.config.clone();
        config.faults.extend(written(&context.plan.systems, failures, self.lengths));
        config.drain_within_ns = context.drain_within_ns().or(config.drain_within_ns);
        let plan = RunPlan::build(&config, Seed(self.seed), 0);
        context.reference.open_whole();
        judge(&run(&Rc::new(plan), false), context.own_faults(), &context.reference)
    }
}

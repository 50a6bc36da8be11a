//! Lets a machine fail at every protocol point: between any two effects of any handler of every
//! machine that may fail. At each point one run crashes the process, and another loses the machine.
//! A sweep of pairs has two failures a run: a first one at each kind of points, where the machine
//! may also pause, and a second one at every point until recovery.
//!
//! A base run without these failures goes from tick to tick. Before each tick with points it is
//! forked, once for each failure. The fork runs until its state equals the run without faults
//! again, or to its end, and is judged like any run. A sample of the runs is repeated from the
//! start, and both verdicts must be the same.

mod cells;
mod failure;
mod fork;
mod pairs;
mod points;
mod rejoin;
mod run;
mod twin;
mod verdict;

pub use aftermath_reports::sweep::Seen;
pub use cells::{Gathered, cells};
pub use failure::{Failure, KILLS, KINDS, Lengths, written};
pub use fork::{Forked, SweepContext};
pub use pairs::part;
pub use points::{Address, Point, PointKind, Points, Role, points, victims};
pub use run::SweptRun;
pub use verdict::Verdict;

use crate::explore::threads::at_once;
use crate::plan::RunPlan;
use crate::scenario::config::Case;
use crate::seed::Seed;
use crate::world::run::run;
use aftermath_reports::evidence::Unproven;
use aftermath_reports::record::Status;
use run::Share;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use twin::Twin;
use verdict::judge;

/// A sweep of a case under one strategy.
pub struct Sweep<'a> {
    pub case: &'a Case,
    pub seed: u64,
    pub lengths: Lengths,
    /// How many forks in a million are also run from start to end.
    pub audit_millionths: u32,
    /// Places to take at most, spread evenly; all if not set.
    pub limit: Option<usize>,
    /// Pairs of failures instead of single ones: about so many, as many of each first failure.
    pub pairs: Option<usize>,
    /// How many forks at once.
    pub jobs: usize,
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
    /// Runs the sweep. It starts no fork after `stop` is set. `done` is called after each fork,
    /// from any thread.
    pub fn run(&self, stop: &AtomicBool, done: &(dyn Fn() + Sync)) -> Swept {
        let shares: Mutex<BTreeMap<usize, (Points, Vec<SweptRun>)>> = Mutex::default();
        let next = AtomicUsize::new(0);
        let interrupted = AtomicBool::new(false);
        at_once(self.jobs, &|| {
            loop {
                let part = next.fetch_add(1, Ordering::Relaxed);
                if part >= self.jobs.max(1) {
                    return;
                }
                let mut context = SweepContext::new(&self.case.config, self.seed, self.lengths);
                let share = Share { sweep: self, part, stop, interrupted: &interrupted, done };
                let found = match self.pairs {
                    None => share.single(&mut context),
                    Some(most) => share.pairs(&mut context, most),
                };
                let share = (context.points, found);
                shares.lock().expect("no fork panicked").insert(part, share);
            }
        });
        let mut points = Points::default();
        let mut found = Vec::new();
        for (all, of_part) in shares.into_inner().expect("no fork panicked").into_values() {
            points = all;
            found.extend(of_part);
        }
        // Stable: one share finds all pairs with the same first failure, in order.
        found.sort_by_key(|found: &SweptRun| (found.point, found.failures[0].kind));
        let merged = points.list.iter().filter(|point| point.same_as_before).count();
        Swept { points, merged, found, interrupted: interrupted.into_inner() }
    }

    /// Runs the failures from start to end, as a scenario would, with a plan of their own.
    fn run_whole(&self, twin: &mut Twin, failures: &[Failure]) -> Verdict {
        let mut config = self.case.config.clone();
        config.faults.extend(written(&twin.log.plan.systems, failures, self.lengths));
        let plan = RunPlan::build(&config, Seed(self.seed), 0);
        twin.open_whole();
        judge(&run(&Rc::new(plan), false), twin)
    }
}

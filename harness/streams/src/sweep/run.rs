//! One thread's share of a sweep: every nth place of a case.

use super::failure::{Failure, draw};
use super::fork::{BaseRun, SweepContext};
use super::verdict::Verdict;
use super::{Sweep, pairs};
use aftermath_record::record::Status;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};

/// A run with one failure, or two.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SweptRun {
    /// The place of the first failure, by its number.
    pub point: usize,
    /// The failures, one or two.
    pub failures: Vec<Failure>,
    /// `None`: the last failure never happened.
    pub verdict: Option<Verdict>,
    /// Whether the place came after the time at which everything heals, so that no fault hits
    /// there.
    pub late: bool,
    /// Whether the fork stopped where it had rejoined its reference run.
    pub early: bool,
    /// If the run was repeated from the start: how the verdict differs, if it does.
    pub audit: Option<Option<String>>,
}

impl SweptRun {
    /// Whether the run shows nothing about one of its failures, which had no effect.
    pub fn is_void(&self) -> bool {
        self.verdict.as_ref().is_some_and(|it| it.missed && it.status != Status::Broken)
    }
}

/// The part of one thread: every nth place.
pub struct Share<'a> {
    pub sweep: &'a Sweep<'a>,
    /// The index of the shard whose places the threads share, and the number of shards.
    pub shard: (usize, usize),
    /// Its number; there are as many as jobs.
    pub part: usize,
    pub stop: &'a AtomicBool,
    /// Is set if `stop` left something to do.
    pub interrupted: &'a AtomicBool,
    pub done: &'a (dyn Fn() + Sync),
}

impl Share<'_> {
    /// Lets machines fail once.
    pub fn single(&self, context: &mut SweepContext) -> Vec<SweptRun> {
        let mut found = Vec::new();
        let mut base_run = context.base_run();
        let mut kinds: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
        for kind in context.faults.last.iter().copied() {
            let places = context.faults.places(kind, &context.points, self.sweep.limit);
            places.into_iter().for_each(|number| kinds.entry(number).or_default().push(kind));
        }
        for (number, kinds) in self.own(kinds.into_iter()) {
            let point = context.points.list[number];
            if self.is_over() {
                break;
            }
            context.advance(&mut base_run, number);
            for kind in kinds {
                let failures = vec![Failure { address: point.address, kind }];
                found.push(self.fork(context, &base_run, number, failures));
            }
        }
        found
    }

    /// Lets machines fail twice: at most so many pairs, the same number for each first failure.
    pub fn pairs(&self, context: &mut SweepContext, most: usize) -> Vec<SweptRun> {
        let firsts = pairs::firsts(context);
        let all = firsts.len();
        let mut found = Vec::new();
        let mut unharmed = context.base_run();
        for (nth, (number, first)) in self.own(firsts.into_iter().enumerate()) {
            let most = super::part(most, nth, all);
            if most == 0 {
                continue;
            }
            context.advance(&mut unharmed, number);
            let mut base_run = unharmed.clone();
            context.arm(&mut base_run.world, first, true);
            let seconds = pairs::seconds(context, base_run.clone(), (number, first));
            let seconds = pairs::sample((self.sweep.seed, &context.faults), first, seconds, most);
            for (point, kind) in seconds {
                if self.is_over() {
                    return found;
                }
                base_run.advance_to(&context.plan, &point);
                let failures = vec![first, Failure { address: point.address, kind }];
                found.push(self.fork(context, &base_run, number, failures));
            }
        }
        found
    }

    /// The items that fall to this thread of this shard.
    fn own<I: Iterator>(&self, all: I) -> impl Iterator<Item = I::Item> + use<I> {
        let (index, shards) = self.shard;
        all.skip(index).step_by(shards).skip(self.part).step_by(self.sweep.jobs.max(1))
    }

    fn is_over(&self) -> bool {
        let is_over = self.stop.load(Ordering::Relaxed);
        self.interrupted.fetch_or(is_over, Ordering::Relaxed);
        is_over
    }

    /// Forks a run that is just before the last of the failures, and judges the fork.
    fn fork(
        &self,
        context: &mut SweepContext,
        base_run: &BaseRun,
        point: usize,
        failures: Vec<Failure>,
    ) -> SweptRun {
        let mut fork = base_run.clone();
        let late = !context.arm(&mut fork.world, failures[failures.len() - 1], false);
        let mut found =
            SweptRun { point, failures, verdict: None, late, early: false, audit: None };
        if !late {
            // The seed and the addresses decide which runs are repeated from the start.
            let drawn = draw(self.sweep.seed, &found.failures) % 1_000_000;
            let is_audited = drawn < u64::from(self.sweep.audit_millionths);
            if !is_audited {
                fork.skip_hashes();
            }
            let forked = context.run(fork, found.failures.len());
            found.early = forked.early;
            if let Some(verdict) = &forked.verdict
                && is_audited
            {
                let whole = self.sweep.run_whole(context, &found.failures);
                found.audit = Some(verdict.differs(&whole));
            }
            found.verdict = forked.verdict;
        }
        (self.done)();
        found
    }
}

//! Tries candidates, and keeps the smallest one so far.
//!
//! Showing the same violation is not enough, because a smaller scenario can ask more of a system
//! than the original did. So no candidate may have more hosts down at once than the original run,
//! and none gives the cluster less time to recover or to deliver a late write.

use super::broken_run::BrokenRun;
use super::schedule::{SHORTEST, Schedule};
use super::stretches::Respite;
use crate::shrink::trials::Trials;
use aftermath_judge::record::RunId;
use aftermath_record::quantity::Quantity;
use aftermath_scenario::config::ServiceConfig;
use aftermath_scenario::{Heading, write_service};
use aftermath_systems::protocol::Nanos;
use std::collections::BTreeSet;

/// A scenario that is smaller than all before it.
pub struct Improvement<'a> {
    /// Its file, which repeats the violation.
    pub text: &'a str,
    /// The runs that were made until it was found.
    pub runs: u32,
    pub faults: u64,
    pub operations: u64,
    /// The length of its load.
    pub load_ns: Nanos,
}

/// What a search may change, beside removing faults and bursts.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Scope {
    /// Nothing. An expectation bounds a time or a rate, which another load would measure differently.
    Removals,
    /// The times of the faults. An application has inputs in place of a load.
    Times,
    /// Those times, and the load.
    TimesAndLoad,
}

/// The state of the search for a smaller cluster run.
pub struct Search<'a> {
    pub trials: Trials<'a>,
    pub best: BrokenRun,
    pub scope: Scope,
    found: &'a BrokenRun,
    /// The files of the candidates that were run and not kept.
    rejected: BTreeSet<String>,
    on_improvement: &'a dyn Fn(&Improvement),
}

impl<'a> Search<'a> {
    pub fn new(
        trials: Trials<'a>,
        found: &'a BrokenRun,
        on_improvement: &'a dyn Fn(&Improvement),
    ) -> Search<'a> {
        let counts_anomalies = |quantity: &Quantity| {
            matches!(quantity, Quantity::Lost | Quantity::Duplicates | Quantity::Unexpected)
        };
        let scope = if !trials.expect.run.iter().all(|(quantity, _)| counts_anomalies(quantity)) {
            Scope::Removals
        } else if found.schedule.config.application().is_some() {
            Scope::Times
        } else {
            Scope::TimesAndLoad
        };
        let rejected = BTreeSet::new();
        Search { trials, best: found.clone(), scope, found, rejected, on_improvement }
    }

    /// Whether a candidate shows the violation under the current seed or one of the next
    /// `other_seeds`. Then it becomes the best. `None`: the search is over.
    pub fn shows(&mut self, candidate: &Schedule, other_seeds: u64) -> Option<bool> {
        let config = self.complete(candidate);
        let current = self.best.seed();
        if self.text(&config, current) == self.text(&self.best.schedule.config, current) {
            return Some(true);
        }
        for seed in current..=current.saturating_add(other_seeds) {
            if let Some(run) = self.counted_run(&config, seed)? {
                self.keep(run);
                return Some(true);
            }
        }
        Some(false)
    }

    /// Whether the best scenario shows the violation under another seed too. `None`: the search is
    /// over.
    pub fn shows_under(&mut self, seed: u64) -> Option<bool> {
        let config = self.best.schedule.config.clone();
        Some(self.counted_run(&config, seed)?.is_some())
    }

    /// Leaves only those faults optional that never started. A test whose faults are optional could
    /// pass without them, so this takes a run even if the search is over.
    pub fn require_started_faults(&mut self) {
        let mut config = self.best.schedule.config.clone();
        for (fault, period) in config.faults.iter_mut().zip(&self.best.schedule.periods) {
            fault.is_optional = !period.has_started;
        }
        if config.faults != self.best.schedule.config.faults
            && let Some(run) = self.run(&config, self.best.seed())
        {
            self.keep(run);
        }
    }

    /// The configuration that is run for a candidate.
    fn complete(&self, candidate: &Schedule) -> ServiceConfig {
        let mut candidate = candidate.clone();
        for (fault, period) in candidate.config.faults.iter_mut().zip(&candidate.periods) {
            fault.is_optional &= !period.has_started;
        }

        let original = &self.found.schedule;
        if self.scope != Scope::TimesAndLoad {
            candidate.config.change_load_times(|load| *load = original.load());
            return candidate.config;
        }
        // The time that the load loses at its end goes to the final reads. Otherwise a write that is
        // only late could count as lost, now or after the bug is fixed.
        candidate.config.drain_within_ns = match original.tail_ns().checked_sub(candidate.tail_ns())
        {
            None | Some(0) => original.config.drain_within_ns,
            Some(cut_ns) => Some(self.found.drain_ns + cut_ns.next_multiple_of(SHORTEST)),
        };
        candidate.config
    }

    /// Makes a run within the budget, unless it is known to fail. `None`: the search is over.
    fn counted_run(&mut self, config: &ServiceConfig, seed: u64) -> Option<Option<BrokenRun>> {
        let text = self.text(config, seed);
        if self.rejected.contains(&text) || self.trials.read(&text).is_err() {
            return Some(None);
        }
        if self.trials.is_over() {
            return None;
        }
        self.trials.count_run();
        let run = self.run(config, seed);
        if run.is_none() {
            self.rejected.insert(text);
        }
        Some(run)
    }

    /// Runs the file of a configuration. Returns the run if it may be kept.
    fn run(&self, config: &ServiceConfig, seed: u64) -> Option<BrokenRun> {
        let scenario = self.trials.read(&self.text(config, seed)).ok()?;
        let run = BrokenRun::make(&scenario, RunId { seed, stratum: None });
        let shows = self.trials.violation(&run.judged.record).is_some();
        let asks_no_more = run.most_down <= self.found.most_down
            && Respite::of(&run.schedule).is_at_least(&Respite::of(&self.best.schedule));
        (shows && asks_no_more).then_some(run)
    }

    fn keep(&mut self, run: BrokenRun) {
        self.trials.id.seed = run.seed();
        self.trials.best.services[0].config = run.schedule.config.clone();
        self.best = run;
        (self.on_improvement)(&Improvement {
            text: &self.text(&self.best.schedule.config, self.best.seed()),
            runs: self.trials.used,
            faults: self.best.judged.size.faults,
            operations: self.best.judged.size.tuples,
            load_ns: self.best.schedule.load_end_ns(),
        });
    }

    fn text(&self, config: &ServiceConfig, seed: u64) -> String {
        let seeds = seed..seed.saturating_add(1);
        write_service(&Heading { seeds, ..self.trials.heading("") }, config)
    }
}

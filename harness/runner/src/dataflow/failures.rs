//! Tries the [failures](aftermath_scenario::config::Failure) of a case one by one.
//!
//! Their runs are numbered like strata, one failure after the other. So they share a row of the
//! result, which has the weakest guarantee and the worst times of them all.

use super::monthly::{Tried, monthly};
use super::stepping::{PlacedCase, SteppedSubject};
use super::subject::StrategySubject;
use crate::subject::{Cleared, JudgedRun, Subject};
use aftermath_core::hosts::RunError;
use aftermath_core::seed::Seed;
use aftermath_judge::plan::{runs_of_seed, settled};
use aftermath_judge::record::RunId;
use aftermath_record::format::step::Step;
use aftermath_record::record::{Record, Status};
use aftermath_record::timeline::Timeline;
use aftermath_scenario::config::{Case, Failure, FaultAt, Scenario, Worlds};
use aftermath_scenario::{Heading, case_setting};
use aftermath_streams::judge::impact::IDLE_MACHINE;
use aftermath_streams::sharing::SharedReference;
use aftermath_systems::protocol::Nanos;
use std::cell::RefCell;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};

/// A case with failures, under one strategy.
pub struct FailuresSubject<'a> {
    scenario: &'a Scenario,
    case: &'a Case,
    worlds: Worlds,
    reference: &'a SharedReference,
    /// Each failure with the numbers of its runs.
    failures: Vec<(Failure, Range<u32>)>,
    /// The seed whose runs were made last, with those runs.
    made: RefCell<Option<(u64, Vec<JudgedRun>)>>,
}

impl<'a> FailuresSubject<'a> {
    /// `None` if all faults of the case are in every run.
    pub fn of(
        scenario: &'a Scenario,
        case: &'a Case,
        worlds: Worlds,
        reference: &'a SharedReference,
    ) -> Option<FailuresSubject<'a>> {
        let mut failures = Vec::new();
        let mut first = 0;
        for failure in case.config.failures() {
            let runs = runs_of_seed((&case.with_failure(failure.clone())).into()).unwrap_or(1);
            failures.push((failure, first..first + runs));
            first += runs;
        }
        let made = RefCell::default();
        (first > 0).then_some(FailuresSubject { scenario, case, worlds, reference, failures, made })
    }

    fn subject<'b>(&'b self, case: &'b Case) -> StrategySubject<'b> {
        StrategySubject::sharing(self.scenario, case, self.worlds, self.reference)
    }

    /// The case of a run, with its failure at one machine, and the number of the failure's first run.
    fn case_of(&self, id: RunId) -> (Case, u32) {
        let number = id.stratum.unwrap_or(0);
        let found = self.failures.iter().find(|(_, runs)| runs.contains(&number));
        let (mut failure, runs) = found.expect("the run is one of the case").clone();
        let is_stepped =
            matches!(self.case.config.faults[failure.fault].at, FaultAt::Stepped { .. });
        // Steps try the instances themselves.
        if failure.instances > 1
            && !is_stepped
            && let Some(target) = &mut failure.target
        {
            target.instance = self.busiest_instance(&target.operator, id.seed);
        }
        let mut case = self.case.with_failure(failure);
        let config = &mut case.config;
        if config.faults.iter().any(|fault| matches!(fault.at, FaultAt::Strata { .. })) {
            config.faults = settled(&config.faults, config, Seed(id.seed), number - runs.start);
        }
        (case, runs.start)
    }

    /// Of instances that are alike, the busiest has most to lose and takes longest to catch up.
    fn busiest_instance(&self, operator: &str, seed: u64) -> u16 {
        let reference = self.subject(self.case).reference(seed);
        let systems = &reference.log.plan.systems;
        let planned = systems.operators.iter().filter(|planned| planned.name == operator);
        let instances = planned.flat_map(|it| &it.instances).map(|id| systems.instance(*id));
        let busiest =
            instances.max_by_key(|it| reference.log.nodes[it.replicas[0].index()].handlers);
        busiest.map_or(0, |instance| instance.index)
    }

    /// The case of a run, without anything that is left to choose. If the run is a step, knowing that
    /// `step` saves making the others.
    pub fn placed(&self, id: RunId, step: Option<Step>) -> Case {
        let (case, first) = self.case_of(id);
        if case.config.stepped_fault().is_none() {
            return case;
        }
        let step = step.unwrap_or_else(|| {
            SteppedSubject::new(self.scenario, &case, Worlds::Events).numbered_from(first).step(id)
        });
        PlacedCase::at(&case, step).case.into_owned()
    }

    /// Makes a record of the [placed](Self::placed) case one of the case as it was written.
    pub fn describe(&self, id: RunId, record: &mut Record) {
        let has_rates = self.failures.iter().any(|(failure, _)| failure.per_month.is_some());
        // These parts of a record depend on the other runs of its seed.
        if has_rates || self.case.config.stepped_fault().is_some() || is_idle(record) {
            *record = self.run(id).record;
        }
        self.name(record);
    }

    fn name(&self, record: &mut Record) {
        record.setting = case_setting(self.case, self.scenario.folder());
        let number = record.run.stratum.unwrap_or(0);
        let mut failures = self.failures.iter().filter(|(_, runs)| runs.contains(&number));
        record.failed_machine = failures.next().and_then(|(failure, _)| {
            let target = failure.target.as_ref()?;
            let mut name = target.operator.clone();
            if self.case.config.instances(&name) > failure.instances {
                name += &format!("/{}", target.instance);
            }
            Some(if failure.is_of_standby() { format!("the standby of {name}") } else { name })
        });
    }

    /// The runs of one failure. Returns `None` if `stop` was set before the last.
    fn runs_of(
        &self,
        numbers: &Range<u32>,
        (seed, may_be_idle): (u64, bool),
        stop: &AtomicBool,
    ) -> Option<Vec<JudgedRun>> {
        let case_of = |id| {
            let mut case = self.case_of(id).0;
            case.config.failure.iter_mut().for_each(|failure| failure.may_be_idle &= may_be_idle);
            case
        };
        let ids = numbers.clone().map(|number| RunId { seed, stratum: Some(number) });
        let case = case_of(RunId { seed, stratum: Some(numbers.start) });
        if case.config.stepped_fault().is_some() {
            let steps = SteppedSubject::new(self.scenario, &case, self.worlds);
            let steps = steps.numbered_from(numbers.start);
            return ids.map(|id| steps.run_unless(id, stop)).collect();
        }
        let run = |id| (!stop.load(Ordering::Relaxed)).then(|| self.subject(&case_of(id)).run(id));
        ids.map(run).collect()
    }

    /// Returns `None` if `stop` was set before the last run.
    fn make_runs(&self, seed: u64, stop: &AtomicBool) -> Option<Vec<JudgedRun>> {
        let mut runs = Vec::new();
        for of_fault in self.failures.chunk_by(|(a, _), (b, _)| a.fault == b.fault) {
            let make = |may_be_idle| -> Option<Vec<JudgedRun>> {
                let all =
                    of_fault.iter().map(|(_, it)| self.runs_of(it, (seed, may_be_idle), stop));
                Some(all.collect::<Option<Vec<_>>>()?.concat())
            };
            let own = make(true)?;
            // A fault that disturbs no machine at all has tested none.
            let has_effect = |run: &JudgedRun| {
                run.record.status != Status::Inconclusive && !is_idle(&run.record)
            };
            let is_untested =
                own.iter().any(|run| is_idle(&run.record)) && !own.iter().any(has_effect);
            runs.extend(if is_untested { make(false)? } else { own });
        }
        let tried = self.failures.iter().filter_map(|(failure, numbers)| {
            let runs = &runs[numbers.start as usize..numbers.end as usize];
            Some(Tried { per_month: failure.count_per_month()?, runs })
        });
        let tried: Vec<Tried> = tried.collect();
        let nuisances = self.case.config.without_failures().faults.len();
        let month = (!tried.is_empty())
            .then(|| monthly(&tried, nuisances, &self.subject(self.case).reference(seed).log))
            .flatten();
        for run in &mut runs {
            run.record.monthly = month;
            self.name(&mut run.record);
        }
        Some(runs)
    }
}

fn is_idle(record: &Record) -> bool {
    record.faults.iter().any(|fault| fault.met == [IDLE_MACHINE])
}

impl Subject for FailuresSubject<'_> {
    fn preflight(&self, id: RunId) -> Result<Cleared, RunError> {
        self.subject(self.case).preflight(id)
    }

    fn run(&self, id: RunId) -> JudgedRun {
        self.run_unless(id, &AtomicBool::new(false)).expect("nothing stops it")
    }

    fn run_unless(&self, id: RunId, stop: &AtomicBool) -> Option<JudgedRun> {
        let mut made = self.made.borrow_mut();
        if made.as_ref().is_none_or(|(seed, _)| *seed != id.seed) {
            *made = Some((id.seed, self.make_runs(id.seed, stop)?));
        }
        made.as_ref().map(|(_, runs)| runs[id.stratum.unwrap_or(0) as usize].clone())
    }

    fn trace(&self, id: RunId) -> Result<(String, String), RunError> {
        self.subject(&self.placed(id, None)).trace(id)
    }

    fn timeline(&self, id: RunId, stretch: Option<&Range<Nanos>>) -> Option<Timeline> {
        self.subject(&self.placed(id, None)).timeline(id, stretch)
    }

    fn to_toml(&self, heading: &Heading) -> String {
        self.subject(self.case).to_toml(heading)
    }
}

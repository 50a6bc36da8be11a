//! Makes a run of a cluster, and keeps what it says about its faults and its violation.

use super::schedule::{Period, Schedule};
use crate::subject::JudgedRun;
use crate::subject::recorded::RecordedSubject;
use aftermath_core::cluster::{MAJORITY, MINORITY, RANDOM};
use aftermath_core::faults::{ClusterEffect, Effect, Left};
use aftermath_core::hosts::InjectedFault;
use aftermath_core::seed::Seed;
use aftermath_core::workload::{LoadPlan, LongOutage, Recorded};
use aftermath_judge::plan::load_run;
use aftermath_judge::record::RunId;
use aftermath_record::record::Record;
use aftermath_scenario::config::{FaultAt, FaultConfig, Scenario, ServiceConfig};
use aftermath_systems::protocol::{MILLISECOND, Nanos};
use std::collections::BTreeSet;

/// A run that may show the violation.
#[derive(Clone)]
pub struct BrokenRun {
    /// Its faults, with the times that they had.
    pub schedule: Schedule,
    pub judged: JudgedRun,
    /// The time that the cluster had after the load.
    pub drain_ns: Nanos,
    /// The most hosts that were killed, stopped or paused at one time.
    pub most_down: usize,
    pub symptom: Option<Symptom>,
}

/// What a run says about the time of its violation.
#[derive(Clone, Copy)]
pub enum Symptom {
    /// The violation had shown by this time, as a stale read or an exit does.
    ShownBy(Nanos),
    /// The violation showed only after the load. Its cause is probably near this time, such as that
    /// of a lost write.
    CausedNear(Nanos),
}

impl BrokenRun {
    /// Runs the only case of a scenario, whose faults are written out.
    pub fn make(scenario: &Scenario, id: RunId) -> BrokenRun {
        let case = &scenario.services[0];
        let subject = RecordedSubject::of(scenario, case).expect("real runs are recorded");
        let plan = subject.plan(id);
        let run = subject.run_with_history(id, None);
        let nothing = Recorded::default();
        let recorded = run.result.as_ref().unwrap_or(&nothing);
        BrokenRun {
            schedule: schedule(&case.config, &plan, recorded),
            drain_ns: plan.drain_ns,
            most_down: most_down(&plan, recorded),
            symptom: symptom(&run.record, recorded),
            judged: subject.judged(run),
        }
    }

    pub fn seed(&self) -> u64 {
        self.judged.record.run.seed
    }
}

fn schedule(config: &ServiceConfig, plan: &LoadPlan, recorded: &Recorded) -> Schedule {
    let mut schedule = Schedule { config: config.clone(), periods: Vec::new() };
    // A fault of several nodes is planned as one fault for each of them.
    let mut first = 0;
    for fault in &mut schedule.config.faults {
        let alone = ServiceConfig { faults: vec![fault.clone()], ..config.clone() };
        let count = load_run(&alone, plan.traffic.clone(), Seed(plan.seed), 0).faults.len();
        let injected = recorded.faults.get(first..first + count).unwrap_or_default();
        let previous_start = schedule.periods.last().map_or(0, |period| period.start);
        schedule.periods.push(period(fault, injected, previous_start, recorded.load_end_ns));
        // Otherwise the fault would draw something else once an earlier one is removed.
        if draws_from_seed(fault) {
            fault.draws.get_or_insert(first as u64);
        }
        first += count;
    }
    schedule
}

/// The period of a fault. Written times count instead of the measured ones, which are a little
/// later, so that the times of a shortened schedule stay round.
fn period(
    fault: &FaultConfig,
    injected: &[InjectedFault],
    previous_start: Nanos,
    load_end_ns: Nanos,
) -> Period {
    let started = injected.iter().filter_map(|fault| fault.at).min();
    let start = match (&fault.at, started) {
        (FaultAt::Instant(at), _) => at.ns(),
        (FaultAt::After { after }, _) => previous_start + after.ns(),
        (_, Some(at_ns)) => at_ns - at_ns % MILLISECOND,
        (FaultAt::Step { during: Some([from, _]), .. }, None) => from.ns(),
        (_, None) => load_end_ns,
    };
    let until = injected.iter().map(|fault| fault.until).max().unwrap_or(0);
    let end = match fault.for_ns {
        _ if started.is_none() => start,
        Some(for_ns) => start + for_ns,
        // A command is over when its script is.
        None if until < load_end_ns => until.next_multiple_of(MILLISECOND).max(start),
        None => start,
    };
    let was_left_out = injected.iter().any(|fault| fault.left_out.is_some());
    let was_due = started.is_some() || was_left_out || matches!(fault.at, FaultAt::Instant(_));
    Period { start, end, was_due, has_started: started.is_some() }
}

/// Whether the seed chooses the target of a fault, or what it does to disks, links or threads.
fn draws_from_seed(fault: &FaultConfig) -> bool {
    let targets = fault.place.targets().iter().map(|target| target.operator.as_str());
    let ends = fault.place.ends().into_iter().flatten().map(|end| end.operator.as_str());
    let is_drawn = |name: &str| [RANDOM, MAJORITY, MINORITY].contains(&name);
    let draws_effect = match fault.settings.effect() {
        Effect::Crash { leaves, .. } => {
            matches!(leaves, Left::Synced | Left::SizeOrData | Left::Chosen)
        }
        Effect::Preempt { .. } | Effect::Cluster(ClusterEffect::StallThread) => true,
        effect @ Effect::Cluster(_) => effect.is_of_chance(),
        _ => false,
    };
    draws_effect || targets.chain(ends).any(is_drawn)
}

fn most_down(plan: &LoadPlan, recorded: &Recorded) -> usize {
    let mut outages = Vec::new();
    for (planned, injected) in plan.faults.iter().zip(&recorded.faults) {
        if let Effect::Crash { .. } | Effect::Terminate { .. } | Effect::Pause { .. } =
            planned.settings.effect()
            && let Some(at_ns) = injected.at
        {
            outages.push((at_ns..injected.until, injected.place.as_str()));
        }
    }
    let mut most = 0;
    for (outage, _) in &outages {
        let at_once = outages.iter().filter(|(other, _)| other.contains(&outage.start));
        let hosts: BTreeSet<&str> = at_once.flat_map(|(_, place)| place.split(", ")).collect();
        most = most.max(hosts.len());
    }
    most
}

fn symptom(record: &Record, recorded: &Recorded) -> Option<Symptom> {
    if let Some(anomaly) = record.history.as_ref()?.violations().next() {
        let times: Vec<Nanos> = (anomaly.witness.iter())
            .map(|operation| operation.completed_ns.unwrap_or(operation.invoked_ns))
            .collect();
        let during_load = times.iter().copied().filter(|ns| *ns < recorded.load_end_ns).max()?;
        if times.iter().all(|ns| *ns <= during_load) {
            return Some(Symptom::ShownBy(during_load));
        }
        return Some(Symptom::CausedNear(during_load));
    }
    if let Some(exit) = recorded.ended.first() {
        return Some(Symptom::ShownBy(exit.at));
    }
    let last_success = recorded.history.iter().rfind(|operation| operation.is_ok())?;
    let never_recovered = recorded.long_outage == Some(LongOutage::Permanent);
    never_recovered.then_some(Symptom::CausedNear(last_success.completed_ns))
}

//! Steps the fault of a case through one cycle of its job. Seeds only draw the instant of a fault,
//! and can all miss the few seconds before a commit in which it costs a whole interval.

use aftermath_record::quantity::Quantity;
use aftermath_record::summary::Row;
use aftermath_record::words::time;
use aftermath_scenario::config::{Case, Expect, FaultAt, FaultConfig, RunConfig, Scenario};
use aftermath_scenario::values::Time;
use aftermath_systems::protocol::Nanos;
use std::collections::BTreeMap;

/// Why the fault of a case is not stepped.
pub enum Unstepped {
    /// The scenario steps it already, so every trial has met its worst instant.
    Needless,
    /// Such a case has no cycle to step through. The text says why, as a clause.
    Impossible(&'static str),
    /// The stream cannot hold a cycle and a recovery. The text says what to do.
    TooShort(String),
}

/// The seeds that show how much the worst case depends on the offsets that a seed draws.
const SEEDS_OF_OFFSETS: u64 = 8;

/// The seeds on which the faults of a scenario must be stepped to find their worst cost. Steps move
/// one checkpoint against one window. Each seed draws the offsets of all others.
pub fn seeds_to_step(scenario: &Scenario) -> u64 {
    let draws_offsets = |config: &RunConfig| {
        let has_own_clock = |operator: &&String| {
            let (strategy, options) = config.strategy_of(operator);
            !(strategy.build)(options).built_in().is_coordinated()
        };
        let clocks = config.protect.iter().filter(has_own_clock).count();
        config.cluster.timing.phases.checkpoint.is_none()
            && (clocks > 1 || !config.window_closes().is_empty())
    };
    if scenario.cases.iter().any(|case| draws_offsets(&case.config)) { SEEDS_OF_OFFSETS } else { 1 }
}

/// Steps the faults of a scenario that has one design, whose runs so far are `row`. Expectations are
/// removed, because they are about the faults as they were written.
///
/// # Errors
/// Why the fault of some case cannot be stepped, or that none needs to be.
pub fn step_fault(scenario: &mut Scenario, row: &Row) -> Result<(), Unstepped> {
    let mut outcome = Err(Unstepped::Needless);
    for case in &mut scenario.cases {
        match step_case(case, row[Quantity::NormalAgain].max) {
            Ok(()) => outcome = Ok(()),
            Err(Unstepped::Needless) => {}
            Err(why) => return Err(why),
        }
    }
    outcome
}

fn step_case(case: &mut Case, recovery: Nanos) -> Result<(), Unstepped> {
    let config = &mut case.config;
    let is_stepped = |fault: &FaultConfig| matches!(fault.at, FaultAt::Stepped { .. });
    let mut failures = config.faults.iter().filter(|fault| config.is_failure(fault));
    if config.stepped_fault().is_some() && failures.all(is_stepped) {
        return Err(Unstepped::Needless);
    }
    if case.draws.is_some() || config.swarm.is_some() {
        return Err(Unstepped::Impossible("each seed draws faults or settings"));
    }
    let mut faults = Vec::new();
    let owners = config.owners();
    // The faults of each failure, and first those that are in every run.
    let mut groups = BTreeMap::<_, Vec<FaultConfig>>::new();
    for (fault, owner) in config.faults.iter().zip(owners) {
        groups.entry(owner).or_default().push(fault.clone());
    }
    let has_failures = groups.keys().any(Option::is_some);
    for (owner, group) in groups {
        if (owner.is_none() && has_failures) || group.iter().any(is_stepped) {
            if owner.is_none() && group.iter().any(|it| it.is_spread()) {
                return Err(Unstepped::Impossible("another fault is spread over several runs"));
            }
            faults.extend(group);
        } else {
            faults.extend(stepped(config, group, recovery)?);
        }
    }
    if faults.is_empty() {
        return Err(Unstepped::Impossible("the case has no fault"));
    }
    config.faults = faults;
    case.expect = Expect::default();
    Ok(())
}

/// Steps the first of the faults of one run. The others follow it at their usual distance, but
/// lasting nuisances stay where they are.
fn stepped(
    config: &RunConfig,
    faults: Vec<FaultConfig>,
    recovery: Nanos,
) -> Result<Vec<FaultConfig>, Unstepped> {
    let starts = earliest_starts(&faults);
    let starts = starts.ok_or(Unstepped::Impossible("a fault waits for a protocol point"))?;
    let is_nuisance =
        |fault: &FaultConfig| fault.is_lasting_nuisance() && !config.is_failure(fault);
    let has_failure = !faults.iter().all(is_nuisance);
    let (nuisances, mut faults): (Vec<_>, Vec<_>) =
        starts.into_iter().zip(faults).partition(|(_, it)| has_failure && is_nuisance(it));
    faults.sort_by_key(|(start, _)| *start);
    let (first, last) = (faults[0].0, faults[faults.len() - 1].0);
    let cycle = config.cycle_ns();
    let needed = cycle + (last - first) + recovery;
    let length = config.input.length_ns(config.pace);
    // The steps may start earlier than the fault, but not before the first checkpoint.
    let earliest = cycle.min(first);
    let from = length.saturating_sub(needed + cycle).clamp(earliest, first);
    if from + needed >= length {
        return Err(Unstepped::TooShort(format!(
            "the stream is too short to try the fault at every instant of a cycle of {}; make the \
             input longer than {}",
            time(cycle as f64),
            time((from + needed + cycle) as f64)
        )));
    }
    // The targets of the other faults do not move, and would be hit twice.
    let is_alone = faults.len() == 1;
    let mut previous = None;
    for (start, fault) in &mut faults {
        fault.at = match previous.replace(*start) {
            Some(previous) => FaultAt::After { after: Time(*start - previous) },
            None => FaultAt::Stepped {
                stepped_from: Time(from),
                span: None,
                steps: None,
                any_instance: Some(is_alone && names_only_an_operator(fault)),
            },
        };
    }
    Ok(nuisances.into_iter().chain(faults).map(|(_, fault)| fault).collect())
}

fn names_only_an_operator(fault: &FaultConfig) -> bool {
    matches!(fault.place.targets(), [target] if target.instance == 0 && target.replica.is_none())
}

/// The earliest time at which each fault can start, ns. `None` if one has no time.
fn earliest_starts(faults: &[FaultConfig]) -> Option<Vec<Nanos>> {
    let mut starts = Vec::new();
    let mut start: Nanos = 0;
    for fault in faults {
        start = match &fault.at {
            FaultAt::Instant(at)
            | FaultAt::Between { between: [at, _] }
            | FaultAt::Strata { start: at, .. } => at.ns(),
            FaultAt::After { after } => start.saturating_add(after.ns()),
            _ => return None,
        };
        starts.push(start);
    }
    Some(starts)
}

//! Steps the fault of a case through one cycle of its job. Seeds only draw the instant of a fault,
//! and can all miss the few seconds before a commit in which it costs a whole interval.

use aftermath_record::quantity::Quantity;
use aftermath_record::summary::Row;
use aftermath_record::words::time;
use aftermath_scenario::config::{Expect, FaultAt, FaultConfig, Scenario};
use aftermath_scenario::values::Time;
use aftermath_systems::protocol::Nanos;

/// Why the fault of a case is not stepped.
pub enum Unstepped {
    /// The scenario steps it already, so every trial has met its worst instant.
    Needless,
    /// Such a case has no cycle to step through. The text says why, as a clause.
    Impossible(&'static str),
    /// The stream cannot hold a cycle and a recovery. The text says what to do.
    TooShort(String),
}

/// Steps the first fault of a scenario that has one case, whose runs so far are `row`. The other
/// faults follow it at their usual distance. Expectations are removed, because they are about the
/// faults as they were written.
///
/// # Errors
/// Why the scenario was left as it is.
pub fn step_fault(scenario: &mut Scenario, row: &Row) -> Result<(), Unstepped> {
    let case = scenario.cases.first_mut();
    let case = case.ok_or(Unstepped::Impossible("there is no case"))?;
    let config = &mut case.config;
    if config.stepped_fault().is_some() {
        return Err(Unstepped::Needless);
    }
    if case.draws.is_some() || config.swarm.is_some() {
        return Err(Unstepped::Impossible("each seed draws faults or settings"));
    }
    let starts = earliest_starts(&config.faults);
    let starts = starts.ok_or(Unstepped::Impossible("a fault waits for a protocol point"))?;
    let mut faults: Vec<_> = starts.into_iter().zip(config.faults.iter().cloned()).collect();
    faults.sort_by_key(|(start, _)| *start);
    let (Some((first, _)), Some((last, _))) = (faults.first(), faults.last()) else {
        return Err(Unstepped::Impossible("the case has no fault"));
    };
    let cycle = config.cycle_ns();
    let needed = cycle + (last - first) + row[Quantity::NormalAgain].max;
    let length = config.input.length_ns(config.pace);
    // The steps may start earlier than the fault, but not before the first checkpoint.
    let earliest = cycle.min(*first);
    let from = length.saturating_sub(needed + cycle).clamp(earliest, *first);
    if from + needed >= length {
        return Err(Unstepped::TooShort(format!(
            "the stream is too short to try the fault at every instant of a cycle of {}; make the \
             input longer than {}",
            time(cycle as f64),
            time((from + needed + cycle) as f64)
        )));
    }
    let mut previous = None;
    for (start, fault) in &mut faults {
        fault.at = match previous.replace(*start) {
            Some(previous) => FaultAt::After { after: Time(*start - previous) },
            None => FaultAt::Stepped {
                stepped_from: Time(from),
                span: None,
                steps: None,
                any_instance: Some(names_only_an_operator(fault)),
            },
        };
    }
    config.faults = faults.into_iter().map(|(_, fault)| fault).collect();
    // The targets of the other faults do not move, and would be hit twice.
    if config.faults.len() > 1
        && let FaultAt::Stepped { any_instance, .. } = &mut config.faults[0].at
    {
        *any_instance = Some(false);
    }
    case.expect = Expect::default();
    Ok(())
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

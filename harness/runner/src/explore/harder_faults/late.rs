//! Moves the faults of a case late into its stream. A recovery that is fast after seconds of uptime
//! can be slow after more, when the state or the log has grown.

use aftermath_record::quantity::Quantity;
use aftermath_record::summary::Row;
use aftermath_scenario::config::{Expect, FaultAt, FaultConfig, Scenario};
use aftermath_systems::protocol::Nanos;

/// A delay is a multiple of this, unless the case has a checkpoint interval.
const MILLISECOND: Nanos = 1_000_000;

/// Delays the faults of a scenario that has one case, whose runs so far are `row`. Returns the
/// delay, ns. Expectations are removed, because they are about the faults as they were written.
///
/// # Errors
/// Why the faults cannot be delayed, as a clause.
pub fn delay_faults(scenario: &mut Scenario, row: &Row) -> Result<Nanos, &'static str> {
    const DRAWN: &str = "each seed draws faults or settings";
    let mut stepped_span = 0;
    let (faults, expect, length, step) = if let Some(case) = scenario.cases.first_mut() {
        let config = &mut case.config;
        if case.draws.is_some() || config.swarm.is_some() {
            return Err(DRAWN);
        }
        let stepped = config.faults.iter().find_map(|fault| config.stepped_instants(fault));
        stepped_span = stepped.map_or(0, |instants| instants.end - instants.start);
        // Whole intervals keep the age of the last checkpoint.
        let interval = config.cluster.timing.interval.ns();
        (&mut config.faults, &mut case.expect, config.input.length_ns(config.pace), interval)
    } else {
        let case = scenario.services.first_mut().ok_or("there is no case")?;
        let config = &mut case.config;
        if case.draws.is_some() || config.swarm.is_some() {
            return Err(DRAWN);
        }
        if config.application().is_some() {
            return Err("the inputs of an application have fixed times");
        }
        if config.workload().is_some() {
            return Err("a workload ends with its faults");
        }
        (&mut config.faults, &mut case.expect, config.input.length_ns(config.pace), MILLISECOND)
    };
    if faults.is_empty() {
        return Err("the case has only a rescaling");
    }
    // The recovery must fit into the stream, also if it takes longer than before.
    let room = (length / 4).max(row[Quantity::NormalAgain].max.saturating_mul(2));
    let last = last_end(faults, stepped_span).ok_or("a fault waits for a protocol point")?;
    let delay = length.saturating_sub(room).saturating_sub(last) / step * step;
    if delay == 0 {
        return Err("the stream ends too soon after the faults");
    }
    for fault in faults {
        match &mut fault.at {
            FaultAt::Instant(at)
            | FaultAt::Strata { start: at, .. }
            | FaultAt::Stepped { stepped_from: at, .. } => at.0 += delay,
            FaultAt::Between { between } => between.iter_mut().for_each(|at| at.0 += delay),
            _ => {}
        }
    }
    *expect = Expect::default();
    Ok(delay)
}

/// The latest time at which a fault starts, or one with a length ends, ns. `None` if one has no time.
fn last_end(faults: &[FaultConfig], stepped_span: Nanos) -> Option<Nanos> {
    let mut start: Nanos = 0;
    let mut last: Nanos = 0;
    for fault in faults {
        start = match &fault.at {
            FaultAt::Instant(at) | FaultAt::Between { between: [_, at] } => at.ns(),
            FaultAt::Strata { start, span, .. } => start.ns().saturating_add(span.ns()),
            FaultAt::Stepped { stepped_from, .. } => stepped_from.ns().saturating_add(stepped_span),
            FaultAt::After { after } => start.saturating_add(after.ns()),
            _ => return None,
        };
        last = last.max(start.saturating_add(fault.for_ns.unwrap_or(0)));
    }
    Some(last)
}

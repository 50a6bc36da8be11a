//! Moves the faults of a case late into its stream. A recovery that is fast after seconds of uptime
//! can be slow after more, when the state or the log has grown.

use aftermath_record::quantity::Quantity;
use aftermath_record::summary::Row;
use aftermath_scenario::config::{Case, Expect, FaultAt, FaultConfig, Scenario, ServiceCase};
use aftermath_systems::protocol::Nanos;

/// A delay is a multiple of this, unless the case has a checkpoint interval.
const MILLISECOND: Nanos = 1_000_000;

const DRAWN: &str = "each seed draws faults or settings";

/// The faults of one case, and the stream in which they can move.
struct Movable<'a> {
    faults: Vec<&'a mut FaultConfig>,
    expect: &'a mut Expect,
    /// The time through which a fault is stepped, ns.
    stepped_span: Nanos,
    length: Nanos,
    /// The delay is a multiple of this, ns.
    step: Nanos,
}

/// Delays the faults of a scenario that has one design, whose runs so far are `row`. Returns the
/// delay, ns. Expectations are removed, because they are about the faults as they were written.
///
/// # Errors
/// Why the faults cannot be delayed, as a clause.
pub fn delay_faults(scenario: &mut Scenario, row: &Row) -> Result<Nanos, &'static str> {
    let of_services = scenario.services.iter_mut().map(of_service);
    let cases = scenario.cases.iter_mut().map(of_stream_job).chain(of_services);
    let cases: Vec<Movable> = cases.collect::<Result<_, _>>()?;
    let mut delay = Nanos::MAX;
    for Movable { faults, stepped_span, length, step, .. } in &cases {
        if faults.is_empty() {
            return Err("the case has only a rescaling");
        }
        // The recovery must fit into the stream, also if it takes longer than before.
        let room = (length / 4).max(row[Quantity::NormalAgain].max.saturating_mul(2));
        let last = last_end(faults, *stepped_span).ok_or("a fault waits for a protocol point")?;
        delay = delay.min(length.saturating_sub(room).saturating_sub(last) / step * step);
    }
    if delay == 0 {
        return Err("the stream ends too soon after the faults");
    }
    for case in cases {
        for fault in case.faults {
            match &mut fault.at {
                FaultAt::Instant(at)
                | FaultAt::Strata { start: at, .. }
                | FaultAt::Stepped { stepped_from: at, .. } => at.0 += delay,
                FaultAt::Between { between } => between.iter_mut().for_each(|at| at.0 += delay),
                _ => {}
            }
        }
        *case.expect = Expect::default();
    }
    Ok(delay)
}

fn of_stream_job(case: &mut Case) -> Result<Movable<'_>, &'static str> {
    let config = &mut case.config;
    if case.draws.is_some() || config.swarm.is_some() {
        return Err(DRAWN);
    }
    let stepped = config.faults.iter().filter_map(|fault| config.stepped_instants(fault));
    let stepped_span = stepped.map(|instants| instants.end - instants.start).max().unwrap_or(0);
    // A nuisance that never ends also surrounds the later faults, and stays where it is.
    let is_endless = |it: &FaultConfig| it.is_lasting_nuisance() && it.for_ns.is_none();
    let moves_all = config.faults.iter().all(is_endless)
        || config.faults.iter().any(|fault| matches!(fault.at, FaultAt::After { .. }));
    Ok(Movable {
        length: config.input.length_ns(config.pace),
        // Whole intervals keep the age of the last checkpoint.
        step: config.cluster.timing.interval.ns(),
        faults: config.faults.iter_mut().filter(|it| moves_all || !is_endless(it)).collect(),
        expect: &mut case.expect,
        stepped_span,
    })
}

fn of_service(case: &mut ServiceCase) -> Result<Movable<'_>, &'static str> {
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
    Ok(Movable {
        length: config.input.length_ns(config.pace),
        step: MILLISECOND,
        faults: config.faults.iter_mut().collect(),
        expect: &mut case.expect,
        stepped_span: 0,
    })
}

/// The latest time at which a fault starts, or one with a length ends, ns. `None` if one has no time.
fn last_end(faults: &[&mut FaultConfig], stepped_span: Nanos) -> Option<Nanos> {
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

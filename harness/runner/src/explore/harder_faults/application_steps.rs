//! Steps the fault of an application through its checkpoints.

use super::worst_instant::Unstepped;
use aftermath_record::quantity::Quantity;
use aftermath_record::summary::Row;
use aftermath_scenario::config::{Expect, FaultAt, ServiceCase};
use aftermath_scenario::values::Time;
use aftermath_systems::protocol::Nanos;

/// The steps start after one part in so many of the input.
const PARTS: Nanos = 10;

const TOO_SHORT: &str = "the input is too short; make it last for two checkpoints and a recovery";

/// Steps the only fault of a case through most of its input. `row` has its runs so far.
///
/// # Errors
/// Why the case was left as it is.
pub fn step_fault(case: &mut ServiceCase, row: &Row) -> Result<(), Unstepped> {
    let config = &mut case.config;
    let spec = config.cluster().filter(|spec| spec.deterministic);
    let Some((spec, application)) = spec.and_then(|spec| Some((spec, spec.application.as_ref()?)))
    else {
        let why =
            "only the faults of a dataflow, or of an application in virtual time, can be stepped";
        return Err(Unstepped::Impossible(why));
    };
    if config.faults.iter().any(|fault| matches!(fault.at, FaultAt::Stepped { .. })) {
        return Err(Unstepped::Needless);
    }
    if case.draws.is_some() || config.swarm.is_some() {
        return Err(Unstepped::Impossible("each seed draws faults or settings"));
    }
    let last_input_ns = application.last_input_ns();
    let is_about_times = spec.computing.is_some();
    let [fault] = &mut config.faults[..] else {
        return Err(Unstepped::Impossible(
            "the case has several faults; step one with `stepped_from`",
        ));
    };
    if fault.at.is_awaited() {
        return Err(Unstepped::Impossible("the fault waits for a step"));
    }
    if fault.at == FaultAt::Instant(Time(0)) {
        return Err(Unstepped::Impossible("the fault starts with the run"));
    }
    let from_ns = last_input_ns / PARTS;
    let recovery_ns = row[Quantity::NormalAgain].max.max(fault.for_ns.unwrap_or(0));
    if from_ns.saturating_add(recovery_ns.saturating_mul(2)) >= last_input_ns {
        // Most applications have a second of input, and no checkpoint. Their pick stands with this
        // remark. A scenario with `[computing]` is about its times, so there they must be known.
        return Err(if is_about_times {
            Unstepped::TooShort(TOO_SHORT.to_string())
        } else {
            Unstepped::Impossible(TOO_SHORT)
        });
    }
    let stepped_from = Time(from_ns);
    fault.at = FaultAt::Stepped { stepped_from, span: None, steps: None, any_instance: None };
    case.expect = Expect::default();
    Ok(())
}

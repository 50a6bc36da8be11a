//! The faults of a run: as `[[fault]]` tables write them, or how `[faults]` lets each seed draw
//! them.

mod context;
mod failures;
mod place;
mod stepped;
mod swarm;
mod when;

pub use context::FaultContext;
pub use failures::check as check_failures;
pub use place::reject_groups;
pub use stepped::check as check_stepped;
pub use swarm::{of_cluster as cluster_swarm, of_service as service_swarm};
pub use when::{instant, reject_optional, reject_repetition};

use crate::config::{FaultAt, FaultConfig};
use crate::settings::Settings;
use crate::swarm::Swarm;
use aftermath_core::faults::ALL;
use aftermath_core::hosts::{Capabilities, FaultLimit, Feature};
use aftermath_systems::options::format_duration;
use aftermath_systems::protocol::{Nanos, SECOND};
use aftermath_tables::diagnostic::Problem;
use serde_json::Value;

/// A fault may last until so long after the stream, ns.
const AFTER_END_MAX: Nanos = 600 * SECOND;

/// The faults of a case, or how they are drawn.
pub fn read(settings: &Settings, context: &FaultContext) -> (Vec<FaultConfig>, Option<Swarm>) {
    let written = settings.get("fault").and_then(Value::as_array);
    let swarm = swarm::of_strategy(settings, context);
    let mut faults: Vec<FaultConfig> = Vec::new();
    for number in 0..written.map_or(0, Vec::len) {
        let Some(fault) = fault(settings, number, context) else { continue };
        let path = format!("fault.{number}");
        let is_alone = |fault: &FaultConfig| {
            fault.per_month.is_some() || fault.place.names().any(|name| context.is_any(name))
        };
        let clash = |other: &FaultConfig| {
            if is_alone(other) && is_alone(&fault) {
                return None;
            }
            let target = other.clash(&fault, |operator| context.replicas(operator))?;
            Some((other.clone(), target))
        };
        if let Some((other, target)) = faults.iter().find_map(clash) {
            let at = match other.at {
                FaultAt::Instant(at) => format_duration(at.ns()),
                _ => "a time that depends on the run".to_string(),
            };
            let message =
                format!("conflicting faults: `{target}` already has a fault at that time");
            let help = format!(
                "the other is `{}` at {at}; end it earlier with `for`, or name another machine",
                other.settings.entry().name
            );
            settings.key_error(&path, Problem::new(message).help(help));
        }
        if let Some(wrong) = far_away(&fault, number, context.stream_ns) {
            settings.key_error("fault", wrong);
        }
        faults.push(fault);
    }
    (faults, swarm)
}

fn fault(settings: &Settings, number: usize, context: &FaultContext) -> Option<FaultConfig> {
    let path = format!("fault.{number}");
    let entry = ALL.iter().find(|fault| {
        settings.get(&format!("{path}.{}", fault.name)).is_some_and(Value::is_object)
    });
    let place = entry.filter(|fault| Capabilities::STRATEGIES.injects(fault));
    let place = place.and_then(|fault| {
        place::read(settings, &format!("{path}.{}", fault.name), fault.place, context)
    });
    let at = when::read(settings, number, place.as_ref(), context);
    let said: FaultConfig = settings.read(&path)?;
    let backend = Capabilities::STRATEGIES;
    let feature = Feature::fault(&said.settings);
    if let Err(error) = backend.require(feature) {
        let mut offending = format!("{path}.{}", feature.name());
        if let Some(FaultLimit::Setting { key, .. }) = (backend.fault_limit)(said.settings.effect())
        {
            offending = format!("{offending}.{key}");
        }
        settings.key_error(&offending, Problem::new(error.message).help(error.hint));
        return None;
    }
    let has_no_disk = |name: &&str| {
        context.flow.graph.sinks().any(|sink| sink == *name)
            && !context.fallible_sinks.contains(name)
    };
    if said.kind().is_of_storage()
        && let Some(sink) = said.place.names().find(has_no_disk)
    {
        let help = "only a transactional sink under `checkpoint-rollback` has one; try \
                    `slow-node` or `process-crash`";
        let wrong = Problem::new(format!("`{sink}` has no simulated disk")).help(help);
        settings.error(&format!("{path}.{}.node", feature.name()), wrong);
        return None;
    }
    let mut at = at?;
    if let FaultAt::Stepped { any_instance: any_instance @ None, .. } = &mut at {
        let node = settings.text(&format!("{path}.{}.node", said.settings.entry().name));
        // The targets of other faults do not move, and may be meant to meet this one.
        let is_only_fault = settings.get("fault.1").is_none();
        *any_instance = Some(is_only_fault && node.is_some_and(|node| !node.contains('/')));
    }
    Some(FaultConfig { place: place?, at, ..said })
}

/// The instant of the fault before this one is known only if it waits for nothing.
fn awaits(settings: &Settings, number: usize) -> bool {
    let at = settings.read(&format!("fault.{number}.at"));
    at.is_some_and(|at: FaultAt| at.is_awaited())
}

/// A fault long after the end of the stream has no effect, and heartbeats go on until then.
pub fn far_away(fault: &FaultConfig, number: usize, stream_ns: Option<Nanos>) -> Option<Problem> {
    let end = stream_ns?;
    let start = match fault.at {
        FaultAt::Instant(at) | FaultAt::Between { between: [_, at] } => at.ns(),
        FaultAt::Strata { start, span, .. } => start.ns().saturating_add(span.ns()),
        FaultAt::Stepped { stepped_from, .. } => stepped_from.ns(),
        FaultAt::After { after } => after.ns(),
        FaultAt::Repeated { first, .. } => first.ns().saturating_add(fault.at.repeats_for()),
        _ => 0,
    };
    let last = start.saturating_add(fault.for_ns.unwrap_or(0));
    let end_text = format_duration(end);
    // If it starts that late, a shorter `for` would not help.
    let problem = if start > end.saturating_add(AFTER_END_MAX) {
        let start = format_duration(start);
        Problem::new(format!("fault {number} comes at {start}, and the stream ends at {end_text}"))
            .help("give it an earlier `at`, or make the input longer")
    } else {
        let last = format_duration(last);
        Problem::new(format!(
            "fault {number} lasts until {last}, and the stream ends at {end_text}"
        ))
        .help("remove `for` to heal the fault when the stream ends")
    };
    (last > end.saturating_add(AFTER_END_MAX)).then_some(problem)
}

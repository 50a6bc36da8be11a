//! What `thread-stall`, `preemption` and `message-delay` need of their target, start and length.

use crate::config::{FaultAt, FaultConfig};
use crate::settings::Settings;
use aftermath_core::cluster::{ClusterSpec, MAJORITY, MINORITY, STEP_NODE, STEP_PEER};
use aftermath_core::faults::{ClusterEffect, Effect};
use aftermath_core::points::LOG_PREFIX;
use aftermath_tables::diagnostic::Problem;

/// A problem, with the key of the fault at which it is shown.
type Located = (String, Problem);

/// Checks the fault at `path`, if it is of these kinds. Returns `None` after an error.
pub fn check(
    settings: &Settings,
    path: &str,
    fault: &FaultConfig,
    spec: &ClusterSpec,
) -> Option<()> {
    let error = match fault.settings.effect() {
        Effect::Preempt { .. } => drawn_group(fault, spec),
        Effect::Cluster(ClusterEffect::StallThread) => {
            drawn_group(fault, spec).or_else(|| several_nodes(fault, spec))
        }
        Effect::Cluster(ClusterEffect::DelayMessage) => drawn_group(fault, spec)
            .or_else(|| several_nodes(fault, spec))
            .or_else(|| message_error(fault, spec)),
        _ => None,
    };
    let Some((key, problem)) = error else { return Some(()) };
    settings.key_error(&format!("{path}.{key}"), problem);
    None
}

/// The nodes that a fault targets. A name such as `leader` stands for itself.
fn nodes(fault: &FaultConfig, spec: &ClusterSpec) -> Vec<String> {
    fault.place.targets().iter().flat_map(|target| spec.expand(&target.operator)).collect()
}

/// The simulator keeps one node for each fault of a plan. A role or a list becomes one fault for
/// each node, but `majority` and `minority` stay one fault.
fn drawn_group(fault: &FaultConfig, spec: &ClusterSpec) -> Option<Located> {
    let is_group =
        |name: &String| [MAJORITY, MINORITY].contains(&name.as_str()) && !spec.has_name(name);
    let group = nodes(fault, spec).into_iter().find(is_group)?;
    let name = fault.settings.entry().name;
    let problem = Problem::new(format!("`{name}` cannot target `{group}`"));
    Some((format!("{name}.node"), problem.help("name nodes, a role, `leader` or `random`")))
}

/// Only one node makes a step, so the others would be hit at calls that the scenario does not name.
fn several_nodes(fault: &FaultConfig, spec: &ClusterSpec) -> Option<Located> {
    if !matches!(fault.at, FaultAt::Step { .. }) || nodes(fault, spec).len() == 1 {
        return None;
    }
    let name = fault.settings.entry().name;
    let problem = Problem::new(format!("`{name}` at a step hits one node"));
    let help = format!("name the node that makes the step, or write \"{STEP_NODE}\"");
    Some((format!("{name}.node"), problem.help(help)))
}

fn message_error(fault: &FaultConfig, spec: &ClusterSpec) -> Option<Located> {
    let name = fault.settings.entry().name;
    if fault.for_ns.is_none() {
        let problem = Problem::new(format!("`{name}` needs the length of the delay"));
        return Some((name.to_string(), problem.help("add for = \"50ms\" to the fault")));
    }
    match own_step(fault, spec) {
        Some(step) if is_send(step) => None,
        Some(step) if !step.starts_with(LOG_PREFIX) => {
            let problem = Problem::new(format!("the step \"{step}\" sends no message to delay"));
            let help = "name the sender and its step, such as \"COMMIT to db1\" or \
                        \"answer COMMIT from api1\"";
            Some(("at.step".to_string(), problem.help(help)))
        }
        _ if spec.nodes().count() == 1 => {
            let problem = Problem::new(format!(
                "this `{name}` waits for a message to another node, and the {} has only one",
                spec.noun()
            ));
            let help = "name the message to a client, with at = { step = \"NAME\" }";
            Some((name.to_string(), problem.help(help)))
        }
        _ => None,
    }
}

/// The step at which a fault starts, if only the fault's own target can make it.
fn own_step<'f>(fault: &'f FaultConfig, spec: &ClusterSpec) -> Option<&'f str> {
    let FaultAt::Step { step, node, .. } = &fault.at else { return None };
    let targets = nodes(fault, spec);
    let is_own = match node.0.first() {
        Some(maker) => targets == [STEP_NODE] || spec.expand(&maker.operator) == targets,
        None => targets != [STEP_PEER],
    };
    is_own.then_some(step)
}

/// Whether a step has the name of a send: "COMMIT to db1" or "answer COMMIT from api1".
fn is_send(step: &str) -> bool {
    !step.starts_with(LOG_PREFIX)
        && (step.starts_with("answer ") || step.rsplit(' ').nth(1) == Some("to"))
}

//! Faults of a cluster that start at a step of a program: `at = { step = "…" }`.

use super::calls;
use crate::config::{FaultAt, FaultConfig};
use crate::settings::Settings;
use aftermath_core::cluster::{ClusterSpec, FOLLOWER, LEADER, STEP_NODE, STEP_PEER};
use aftermath_core::points::LOG_PREFIX;
use aftermath_tables::diagnostic::{Problem, suggest};

/// Checks the trigger of the fault with this number. Returns `None` after an error.
pub fn check(
    settings: &Settings,
    number: usize,
    fault: &FaultConfig,
    spec: &ClusterSpec,
) -> Option<()> {
    let effect = fault.settings.effect();
    let name = fault.settings.entry().name;
    let error = match &fault.at {
        FaultAt::Step { step, .. } if step.trim().is_empty() => {
            let help =
                "write a name that `aftermath sweep` lists, such as \"XACK orders to queue1\"";
            Some(("at.step".to_string(), Problem::new("the name of the step is empty").help(help)))
        }
        FaultAt::Step { step, node, .. } => {
            let trigger = node.0.first().map(ToString::to_string);
            let trigger = trigger.as_deref();
            let own_error = if effect.needs_step() {
                node_error(fault, trigger, spec).or_else(|| calls::error(fault, step, spec))
            } else {
                None
            };
            own_error.or_else(|| trigger_error(fault, trigger, spec))
        }
        _ if effect.needs_step() => {
            let help = "write at = { step = \"NAME\" } for a request that `aftermath sweep` lists";
            Some((
                "at".to_string(),
                Problem::new(format!("`{name}` needs the step that it hits")).help(help),
            ))
        }
        _ => None,
    };
    let error = error.or_else(|| relative_target_error(settings, number, fault, spec));
    let Some((key, problem)) = error else { return Some(()) };
    settings.key_error(&format!("fault.{number}.{key}"), problem);
    None
}

/// A problem, with the key of the fault at which it is shown.
type Located = (String, Problem);

/// Checks that a fault of one call targets the one node that makes the call.
fn node_error(fault: &FaultConfig, trigger: Option<&str>, spec: &ClusterSpec) -> Option<Located> {
    let name = fault.settings.entry().name;
    let wrong_node = Problem::new(format!("`{name}` hits the node that makes the step"));
    if has_relative_target(fault, STEP_PEER, spec) {
        return Some((format!("{name}.node"), wrong_node.help("write node = \"step-node\"")));
    }
    if trigger.is_some() && !has_relative_target(fault, STEP_NODE, spec) {
        let help = "remove `node` from `at`, or target \"step-node\"";
        return Some(("at.node".to_string(), wrong_node.help(help)));
    }
    let nodes = fault.place.targets().iter().flat_map(|target| spec.expand(&target.operator));
    let problem = Problem::new(format!("`{name}` hits one node"));
    let problem = problem.help("name the node that makes the step");
    (nodes.count() > 1).then(|| (format!("{name}.node"), problem))
}

/// Whether a fault targets `step-node` or `step-peer`, whichever `name` is.
fn has_relative_target(fault: &FaultConfig, name: &str, spec: &ClusterSpec) -> bool {
    spec.is_relative_to_step(name) && fault.place.names().any(|target| target == name)
}

/// Checks that there is a step to which `step-node` and `step-peer` can refer. That is the fault's
/// own, or that of the fault which it follows by `after`.
fn relative_target_error(
    settings: &Settings,
    number: usize,
    fault: &FaultConfig,
    spec: &ClusterSpec,
) -> Option<Located> {
    let name = fault.place.names().find(|name| spec.is_relative_to_step(name))?;
    let first = (0..=number).rfind(|at| settings.get(&format!("fault.{at}.at.after")).is_none())?;
    let Some(step) = settings.text(&format!("fault.{first}.at.step")) else {
        let problem = Problem::new(format!("`{name}` needs a fault that starts at a step"));
        return Some((
            "at".to_string(),
            problem.help("write at = { step = \"NAME\" }, or name a node"),
        ));
    };
    if step.starts_with(LOG_PREFIX) && has_relative_target(fault, STEP_PEER, spec) {
        let problem = Problem::new("a log line has no `step-peer`");
        return Some((
            "at".to_string(),
            problem.help("name a send or a receipt, or target \"step-node\""),
        ));
    }
    None
}

/// Checks that the nodes whose steps count are known before the run. `trigger` is `at.node`.
fn trigger_error(
    fault: &FaultConfig,
    trigger: Option<&str>,
    spec: &ClusterSpec,
) -> Option<Located> {
    let targets: Vec<&str> =
        fault.place.targets().iter().map(|target| target.operator.as_str()).collect();
    let is_probed = |name: &&str| [LEADER, FOLLOWER].contains(name) && !spec.has_name(name);
    if let Some(name) = fault.place.names().find(is_probed) {
        let problem = Problem::new(format!("a fault at a step cannot target `{name}`"));
        let help = "the node is paused at the step, so no probe can ask it: name a node";
        return Some(("at.step".to_string(), problem.help(help)));
    }
    match trigger {
        Some(name) if !spec.has_name(name) => {
            let roles = spec.roles.iter().map(|role| role.name.clone());
            let known: Vec<String> = spec.nodes().map(|(node, _)| node).chain(roles).collect();
            let help = suggest(name, known.iter().map(String::as_str), "nodes and roles");
            let message = format!("the {} has no node or role `{name}`", spec.noun());
            Some(("at.node".to_string(), Problem { message, help }))
        }
        None if fault.place.names().any(|name| spec.is_relative_to_step(name)) => None,
        None if targets.is_empty() || !targets.iter().all(|name| spec.has_name(name)) => {
            let problem = Problem::new("the target does not say which node makes the step");
            let help = "name that node in `at`, with node = \"NAME\", or target \"step-node\"";
            Some(("at.step".to_string(), problem.help(help)))
        }
        Some(_) | None => None,
    }
}

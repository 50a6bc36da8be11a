//! Faults of a cluster that start at a step of a program: `at = { step = "…" }`.

use crate::config::{FaultAt, FaultConfig};
use crate::settings::Settings;
use aftermath_core::cluster::{ClusterSpec, FOLLOWER, LEADER};
use aftermath_core::faults::{ClusterEffect, Effect};
use aftermath_tables::diagnostic::{Problem, suggest};

/// Checks the trigger of the fault at `path`. Returns `None` after an error.
pub fn check(
    settings: &Settings,
    path: &str,
    fault: &FaultConfig,
    spec: &ClusterSpec,
) -> Option<()> {
    let is_lost_reply = fault.settings.effect() == Effect::Cluster(ClusterEffect::LoseReply);
    let error = match &fault.at {
        FaultAt::Step { step, .. } if step.trim().is_empty() => {
            let help =
                "write a name that `aftermath sweep` lists, such as \"XACK orders to queue1\"";
            Some(("at.step", Problem::new("the name of the step is empty").help(help)))
        }
        FaultAt::Step { node, .. } => {
            let trigger = node.0.first().map(ToString::to_string);
            let trigger = trigger.as_deref();
            let own_error =
                if is_lost_reply { lost_reply_error(fault, trigger, spec) } else { None };
            own_error.or_else(|| trigger_error(fault, trigger, spec))
        }
        _ if is_lost_reply => {
            let help = "write at = { step = \"NAME\" } for a request that `aftermath sweep` lists";
            Some(("at", Problem::new("`lost-reply` needs the step whose reply is lost").help(help)))
        }
        _ => None,
    };
    let Some((key, problem)) = error else { return Some(()) };
    settings.key_error(&format!("{path}.{key}"), problem);
    None
}

/// A problem, with the key of the fault at which it is shown.
type Located = (&'static str, Problem);

fn lost_reply_error(
    fault: &FaultConfig,
    trigger: Option<&str>,
    spec: &ClusterSpec,
) -> Option<Located> {
    if trigger.is_some() {
        let problem = Problem::new("`lost-reply` hits the node that makes the step");
        return Some(("at.node", problem.help("remove `node` from `at`")));
    }
    let nodes = fault.place.targets().iter().flat_map(|target| spec.expand(&target.operator));
    if nodes.count() > 1 {
        let problem = Problem::new("`lost-reply` hits one node");
        return Some(("lost-reply.node", problem.help("name the node that makes the step")));
    }
    let problem = Problem::new("`lost-reply` has no duration");
    fault.for_ns.map(|_| ("for", problem.help("remove `for`")))
}

/// Checks that the nodes whose steps count are known before the run. `trigger` is `at.node`.
fn trigger_error(
    fault: &FaultConfig,
    trigger: Option<&str>,
    spec: &ClusterSpec,
) -> Option<Located> {
    let targets: Vec<&str> =
        fault.place.targets().iter().map(|target| target.operator.as_str()).collect();
    let ends = fault.place.ends().into_iter().flatten().map(|end| end.operator.as_str());
    let is_probed = |name: &&str| [LEADER, FOLLOWER].contains(name) && !spec.has_name(name);
    if let Some(name) = targets.iter().copied().chain(ends).find(is_probed) {
        let problem = Problem::new(format!("a fault at a step cannot target `{name}`"));
        let help = "the node stands still at the step, so no probe can ask it: name a node";
        return Some(("at.step", problem.help(help)));
    }
    match trigger {
        Some(name) if !spec.has_name(name) => {
            let roles = spec.roles.iter().map(|role| role.name.clone());
            let known: Vec<String> = spec.nodes().map(|(node, _)| node).chain(roles).collect();
            let help = suggest(name, known.iter().map(String::as_str), "nodes and roles");
            let message = format!("the cluster has no node or role `{name}`");
            Some(("at.node", Problem { message, help }))
        }
        None if targets.is_empty() || !targets.iter().all(|name| spec.has_name(name)) => {
            let problem = Problem::new("the target does not say which node makes the step");
            Some(("at.step", problem.help("name that node in `at`, with node = \"NAME\"")))
        }
        Some(_) | None => None,
    }
}

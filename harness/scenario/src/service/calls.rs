//! What `lost-reply`, `lost-request`, `error-reply` and `overlap` need of their step and length.

use crate::config::FaultConfig;
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::faults::{ClusterEffect, Effect, Rival};
use aftermath_core::points::LOG_PREFIX;
use aftermath_core::servers::Protocol;
use aftermath_tables::diagnostic::{Problem, suggest};

/// A problem, with the key of the fault at which it is shown.
type Located = (String, Problem);

/// Checks a fault of these kinds that starts at `step`.
pub fn error(fault: &FaultConfig, step: &str, spec: &ClusterSpec) -> Option<Located> {
    let effect = fault.settings.effect();
    let name = fault.settings.entry().name;
    if let Some(message) = step_error(effect, step, spec) {
        let help = "name a request that `aftermath sweep` lists";
        return Some(("at.step".to_string(), Problem::new(message).help(help)));
    }
    if matches!(effect, Effect::Cluster(ClusterEffect::ErrorReply { .. })) {
        return None;
    }
    if effect.fails_request() {
        let problem = Problem::new(format!("`{name}` has no duration"));
        return fault.for_ns.map(|_| ("for".to_string(), problem.help("remove `for`")));
    }
    if fault.for_ns.is_none() {
        let problem =
            Problem::new(format!("`{name}` needs the time for which it holds an input up"));
        return Some((name.to_string(), problem.help("add for = \"1s\" to the fault")));
    }
    let Rival::Named(id) = fault.settings.rival()? else { return None };
    let ids = spec.application.as_ref()?.messages.iter().map(|message| message.id.as_str());
    if ids.clone().any(|known| known == id) {
        return None;
    }
    let help = suggest(id, ["copy", "next"].into_iter().chain(ids), "values");
    Some((format!("{name}.with"), Problem { message: format!("no input has the id `{id}`"), help }))
}

fn step_error(effect: Effect, step: &str, spec: &ClusterSpec) -> Option<String> {
    let is_log_line = step.starts_with(LOG_PREFIX);
    let receiver = match step.rsplitn(3, ' ').collect::<Vec<_>>()[..] {
        [host, "to", _] if !is_log_line => Some(host),
        _ => None,
    };
    let is_stand_in = |node: &String| {
        spec.server_at(node).and_then(|server| server.protocol).is_some_and(Protocol::is_stand_in)
    };
    match effect {
        Effect::Cluster(ClusterEffect::LoseReply) if is_log_line => {
            Some("a log line has no reply to lose".to_string())
        }
        Effect::Cluster(ClusterEffect::LoseRequest) if receiver.is_none() => {
            Some(format!("the step \"{step}\" sends no request to lose"))
        }
        Effect::Cluster(ClusterEffect::ErrorReply { .. })
            if !receiver.is_some_and(|name| spec.expand(name).iter().any(is_stand_in)) =>
        {
            Some(format!("the step \"{step}\" is no call to a stand-in"))
        }
        _ => None,
    }
}

//! `[[action]]`: what an operator may do to a cluster at any time, and the faults that name an action.

use super::nodes::check_script;
use crate::settings::Settings;
use crate::workload_sections::ActionTable;
use aftermath_core::cluster::{Action, ClusterSpec, FOLLOWER, LEADER, RANDOM};
use aftermath_tables::diagnostic::{Problem, suggest};
use serde_json::Value;

/// Reads the actions of a cluster whose nodes are known.
pub fn read(settings: &Settings, spec: &ClusterSpec) -> Vec<Action> {
    let mut actions: Vec<Action> = Vec::new();
    for number in 0..count(settings, "action") {
        let path = format!("action.{number}");
        check_script(settings, &format!("{path}.run"));
        check_script(settings, &format!("{path}.repair"));
        let Some(table) = settings.read::<ActionTable>(&path) else { continue };
        let Some(name) = table.name else { continue };
        if let Some(problem) = invalid_name(&name, &actions) {
            settings.error(&format!("{path}.name"), problem);
        }
        if let Some(problem) = invalid_node(&table.node, spec) {
            settings.error(&format!("{path}.node"), problem);
        }
        actions.push(Action {
            name,
            run: table.run.unwrap_or_default(),
            node: table.node,
            timeout_ns: table.timeout.ns(),
            restarts: table.restart,
            repair: table.repair,
        });
    }
    actions
}

/// Checks that each fault `command` has either a script or the name of one of these actions.
pub fn check_commands(settings: &Settings, actions: &[Action]) {
    for number in 0..count(settings, "fault") {
        let path = format!("fault.{number}.command");
        if !settings.get(&path).is_some_and(Value::is_object) {
            continue;
        }
        let run = format!("{path}.run");
        let action = format!("{path}.action");
        match (settings.get(&run), settings.get(&action)) {
            (Some(_), None) => {}
            (None, Some(_)) => check_reference(settings, &action, actions),
            (Some(_), Some(_)) => {
                let problem = Problem::new("`run` and `action` are mutually exclusive");
                settings.key_error(&action, problem.help("keep one of them"));
            }
            (None, None) => {
                let help = "write run = \"SCRIPT\", or action = \"NAME\" for a table [[action]]";
                settings.key_error(&run, Problem::new(format!("`{run}` is missing")).help(help));
            }
        }
    }
}

fn count(settings: &Settings, key: &str) -> usize {
    settings.get(key).and_then(Value::as_array).map_or(0, Vec::len)
}

fn check_reference(settings: &Settings, path: &str, actions: &[Action]) {
    let Some(name) = settings.text(path) else { return };
    if actions.iter().any(|action| action.name == name) {
        return;
    }
    let help = if actions.is_empty() {
        Some("add a table [[action]] with `name` and `run`".to_string())
    } else {
        suggest(name, actions.iter().map(|action| action.name.as_str()), "actions")
    };
    settings.error(path, Problem { message: format!("the scenario has no action `{name}`"), help });
}

fn invalid_name(name: &str, earlier: &[Action]) -> Option<Problem> {
    let is_plain = name.chars().all(|c| c.is_ascii_alphanumeric() || "-_ ".contains(c));
    if name.trim().is_empty() || !is_plain {
        let problem = Problem::new(format!("an action cannot be called `{name}`"));
        return Some(problem.help("use letters, digits, spaces, `-` and `_`"));
    }
    let is_taken = earlier.iter().any(|action| action.name == name);
    is_taken.then(|| Problem::new(format!("two actions are called `{name}`")).help("rename one"))
}

fn invalid_node(name: &str, spec: &ClusterSpec) -> Option<Problem> {
    if name == RANDOM || spec.has_name(name) {
        return None;
    }
    if [LEADER, FOLLOWER].contains(&name) {
        let probed = spec.nodes().filter(|(_, role)| role.leads.is_some()).count();
        let problem = Problem::new(format!("`{name}` cannot be found without a leader probe"));
        let help = "add `leads` to [[nodes]]: a script that succeeds while the node leads";
        return (probed == 0).then(|| problem.help(help));
    }
    let mut known: Vec<String> = spec.nodes().map(|(node, _)| node).collect();
    known.extend(spec.roles.iter().map(|role| role.name.clone()));
    known.extend([LEADER, FOLLOWER, RANDOM].map(String::from));
    let help = suggest(name, known.iter().map(String::as_str), "targets");
    Some(Problem { message: format!("the {} has no node or role `{name}`", spec.noun()), help })
}

//! The names in the target of a fault. The nodes of a cluster are known from the file; the hosts of
//! a service only when it has run.

use crate::settings::Settings;
use aftermath_core::cluster::{
    CLIENTS, ClusterSpec, FOLLOWER, LEADER, MAJORITY, MINORITY, OTHERS, RANDOM, STEP_NODE,
    STEP_PEER,
};
use aftermath_core::faults::{ClusterEffect, Effect, FaultEntry};
use aftermath_tables::diagnostic::{Problem, list, suggest};
use serde_json::Value;
use std::collections::BTreeSet;

/// A name, and its path in the settings.
type Name<'a> = (String, &'a str);

/// The name or the list of names at a path.
fn names<'a>(settings: &'a Settings, path: &str) -> Vec<Name<'a>> {
    let one = settings.text(path).map(|name| (path.to_string(), name));
    let list = settings.get(path).and_then(Value::as_array).into_iter().flatten().enumerate();
    let list = list.filter_map(|(nth, name)| Some((format!("{path}.{nth}"), name.as_str()?)));
    one.into_iter().chain(list).collect()
}

/// The paths of the two ends of the link fault whose table is at `table`.
fn end_paths(settings: &Settings, table: &str) -> [String; 2] {
    let is_both_ways = settings.get(&format!("{table}.between")).is_some();
    let keys = if is_both_ways { ["between.0", "between.1"] } else { ["from", "to"] };
    keys.map(|key| format!("{table}.{key}"))
}

/// Whether the target at `table` names hosts, each once.
pub fn are_hosts(settings: &Settings, table: &str) -> bool {
    let [from, to] = end_paths(settings, table);
    let all = [format!("{table}.node"), from, to].map(|path| names(settings, &path)).concat();
    for (place, (path, name)) in all.iter().enumerate() {
        let error = if let Some((host, _)) = name.split_once('/') {
            let error = Problem::new(format!("`{name}` names no host: hosts have no replicas"));
            error.help(format!("write \"{host}\""))
        } else if all[..place].iter().any(|(_, other)| other == name) {
            Problem::new(format!("`{name}` is named twice")).help("name another host")
        } else {
            continue;
        };
        settings.error(path, error);
        return false;
    }
    true
}

/// Whether the target at `table` names nodes of the cluster, with links between its ends.
pub fn are_nodes(settings: &Settings, table: &str, kind: &FaultEntry, spec: &ClusterSpec) -> bool {
    let node = names(settings, &format!("{table}.node"));
    let [from, to] = end_paths(settings, table).map(|path| names(settings, &path));
    let checked = group(spec, &node, false)
        .and_then(|_| fits(spec, kind, &node))
        .and_then(|()| link(spec, table, &from, &to));
    checked.map_err(|(path, error)| settings.error(&path, error)).is_ok()
}

/// An error, and the path at which it is shown.
type Located = (String, Problem);

/// Checks that a kind of fault can hit these nodes or clients.
fn fits(spec: &ClusterSpec, kind: &FaultEntry, names: &[Name]) -> Result<(), Located> {
    let effect = (kind.default)().effect();
    let fault = kind.name;
    for (path, name) in names {
        let (message, help) =
            if spec.is_client(name) && !["process-crash", "pause"].contains(&fault) {
                (
                    format!("`{fault}` cannot hit a client"),
                    "a client can have `process-crash`, `pause` and the faults of links",
                )
            } else if !spec.has_name(name) && (effect.starts_with_run() || effect.splits_nodes()) {
                (format!("`{fault}` cannot target `{name}`"), "name nodes or a role")
            } else {
                continue;
            };
        return Err((path.clone(), Problem::new(message).help(help)));
    }
    let count: usize = names.iter().map(|(_, name)| spec.expand(name).len()).sum();
    let error = match (effect, names.first()) {
        (_, None) => return Ok(()),
        (Effect::Cluster(ClusterEffect::LateStart), _) if count == spec.nodes().count() => {
            Problem::new("all nodes would start late").help("the load needs one: name fewer nodes")
        }
        (Effect::Cluster(shape), _) if count < shape.nodes_min() => {
            let message =
                format!("`{fault}` needs at least {} nodes, not {count}", shape.nodes_min());
            Problem::new(message).help("name a role or a list of nodes, or use `partition`")
        }
        _ => return Ok(()),
    };
    Err((names[0].0.clone(), error))
}

/// The nodes of a list, with roles expanded. `leader` and the like stand for themselves.
fn group(spec: &ClusterSpec, names: &[Name], is_link: bool) -> Result<BTreeSet<String>, Located> {
    let mut group = BTreeSet::new();
    for (path, name) in names {
        if let Some(error) = unknown(spec, name, is_link) {
            return Err((path.clone(), error));
        }
        if *name == OTHERS && names.len() > 1 {
            let error = Problem::new("`others` cannot be part of a list");
            return Err((path.clone(), error.help("write it as one whole end of the link")));
        }
        for node in spec.expand(name) {
            if !group.insert(node.clone()) {
                let error = Problem::new(format!("`{node}` is named twice"));
                return Err((path.clone(), error.help("name each node or its role once")));
            }
        }
    }
    Ok(group)
}

fn unknown(spec: &ClusterSpec, name: &str, is_link: bool) -> Option<Problem> {
    let probed = spec.nodes().filter(|(_, role)| role.leads.is_some()).count();
    let (message, help) = match name {
        LEADER | FOLLOWER if probed == 0 => (
            format!("`{name}` cannot be found without a leader probe"),
            Some("add `leads` to [[nodes]]: a script that succeeds while the node leads".into()),
        ),
        FOLLOWER if probed == 1 => (
            "there is no `follower`: only one node has a leader probe".to_string(),
            Some("name a node, or raise `count`".into()),
        ),
        OTHERS if !is_link => (
            "`others` can only be one end of a link".to_string(),
            Some("name nodes, a role, `leader` or `follower`".into()),
        ),
        _ if spec.has_name(name) || spec.is_client(name) => return None,
        MINORITY if spec.members().len() < 3 => (
            "there is no `minority` of fewer than three nodes".to_string(),
            Some("name a node, or raise `count`".into()),
        ),
        LEADER | FOLLOWER | OTHERS | RANDOM | MAJORITY | MINORITY => return None,
        STEP_NODE | STEP_PEER => return None,
        _ => {
            let roles = spec.roles.iter().map(|role| role.name.clone());
            let mut known: Vec<String> = spec.nodes().map(|(node, _)| node).chain(roles).collect();
            let help = nodes_of_role(spec, name);
            known.extend([LEADER, FOLLOWER, RANDOM, MAJORITY, MINORITY, CLIENTS].map(String::from));
            if spec.deterministic {
                known.extend([STEP_NODE, STEP_PEER].map(String::from));
            }
            known.extend(is_link.then(|| OTHERS.to_string()));
            let help = help.or_else(|| suggest(name, known.iter().map(String::as_str), "targets"));
            (format!("the {} has no node or role `{name}`", spec.noun()), help)
        }
    };
    Some(Problem { message, help })
}

/// Lists the nodes of a role if `name` is that role with a number. They are all equally near to it.
fn nodes_of_role(spec: &ClusterSpec, name: &str) -> Option<String> {
    let is_number = |text: &str| text.parse::<u64>().is_ok();
    let mut roles = spec.roles.iter().map(|role| role.name.as_str());
    let role = roles.find(|role| name.strip_prefix(role).is_some_and(is_number))?;
    let nodes = spec.expand(role);
    let nodes: Vec<&str> = nodes.iter().map(String::as_str).collect();
    Some(format!("the nodes of the role `{role}` are {}", list(&nodes)))
}

fn link(spec: &ClusterSpec, table: &str, from: &[Name], to: &[Name]) -> Result<(), Located> {
    let senders = group(spec, from, true)?;
    let receivers = group(spec, to, true)?;
    let Some((path, _)) = to.first() else { return Ok(()) };
    // Delay and loss may affect all links within a role, but a partition has two sides.
    let needs_sides = table.ends_with(".partition") || senders.len().max(receivers.len()) == 1;
    if let Some(shared) = senders.intersection(&receivers).next().filter(|_| needs_sides) {
        let error = Problem::new(format!("`{shared}` is at both ends of the link"));
        let help = "name different nodes, or write \"others\" for all nodes but those at one end";
        return Err((path.clone(), error.help(help)));
    }
    let all = spec.nodes().count();
    let is_all_against_others = |one: &BTreeSet<String>, other: &BTreeSet<String>| {
        let nodes = other.iter().filter(|name| !spec.is_client(name)).map(|name| match &**name {
            MAJORITY if !spec.has_name(name) => spec.members().len() / 2 + 1,
            _ => 1,
        });
        one.contains(OTHERS) && nodes.sum::<usize>() >= all
    };
    if is_all_against_others(&senders, &receivers) || is_all_against_others(&receivers, &senders) {
        let error = Problem::new("`others` is empty: the other end has all nodes");
        return Err((path.clone(), error.help("name fewer nodes, or raise `count`")));
    }
    Ok(())
}

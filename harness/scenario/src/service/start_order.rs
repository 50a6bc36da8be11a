//! The key `after` of `[[nodes]]`: the roles that are set up before a role starts.

use crate::settings::Settings;
use aftermath_core::cluster::ClusterSpec;
use aftermath_tables::diagnostic::{Problem, suggest};
use std::collections::BTreeSet;

/// Checks that each name is a role or a server, and that no role waits for itself.
pub fn check(settings: &Settings, spec: &ClusterSpec) {
    let mut has_cycle = false;
    for (number, role) in spec.roles.iter().enumerate() {
        let path = format!("nodes.{number}.after");
        let written: Vec<String> = settings.read(&path).unwrap_or_default();
        for (index, name) in written.iter().enumerate() {
            let problem = if spec.roles.iter().all(|other| other.name != *name) {
                unknown(spec, name)
            } else if let Some(chain) = chain(spec, name, &role.name, &mut BTreeSet::new())
                && !has_cycle
            {
                has_cycle = true;
                let cycle = format!("{} after {}", role.name, chain.join(" after "));
                Problem::new(format!("`after` forms a cycle: {cycle}"))
                    .help("none of these roles could start: remove one of the entries")
            } else {
                continue;
            };
            settings.error(&format!("{path}.{index}"), problem);
        }
    }
}

fn unknown(spec: &ClusterSpec, name: &str) -> Problem {
    let help = match spec.nodes().find(|(node, _)| node == name) {
        Some((_, role)) => Some(format!("`after` takes roles: write \"{}\"", role.name)),
        None => suggest(name, spec.roles.iter().map(|role| role.name.as_str()), "roles"),
    };
    Problem { message: format!("the {} has no role `{name}`", spec.noun()), help }
}

/// The roles through which `from` waits for `to`, with both of them.
fn chain<'s>(
    spec: &'s ClusterSpec,
    from: &str,
    to: &str,
    visited: &mut BTreeSet<&'s str>,
) -> Option<Vec<&'s str>> {
    let role = spec.roles.iter().find(|role| role.name == from)?;
    if from == to {
        return Some(vec![&role.name]);
    }
    if !visited.insert(&role.name) {
        return None;
    }
    let mut rest = role.after.iter().find_map(|next| chain(spec, next, to, visited))?;
    rest.insert(0, &role.name);
    Some(rest)
}

//! The variables that a job gets from its container, from ConfigMaps or from an `.env` file, as the
//! keys that they set.

use super::frameworks::{has_own_prefix, is_of_framework};
use crate::entries::{Entry, lines};
use crate::manifests::{self, Container, Variable};
use crate::placeholders::{names_in, relaxed, resolve_as_compose};
use crate::settings::Settings;
use crate::yaml::Node;
use std::collections::{BTreeMap, BTreeSet};

/// A container's own variables override those of the ConfigMaps among `documents` that it imports.
pub fn of_container(container: &Container, documents: &[&Node]) -> Vec<Entry> {
    let mut entries = Vec::new();
    for (config_map, prefix) in container.imports(documents) {
        entries.extend(of_config_map(config_map, prefix));
    }
    entries.extend(container.variables.iter().map(|variable| entry_of("", variable)));
    entries.extend(container.options());
    entries
}

/// The variables for the files in `holder`, if no container is known to run them. Of several
/// containers, those count that set a key of the framework or a name that a placeholder uses.
pub fn for_files(settings: &mut Settings, holder: &Node, documents: &[&Node]) -> Vec<Entry> {
    let mut containers = manifests::containers(documents);
    if containers.iter().any(|container| container.mounts(holder, documents)) {
        containers.retain(|container| container.mounts(holder, documents));
    }
    if let [only] = &containers[..] {
        return of_container(only, documents);
    }
    let names: BTreeSet<String> =
        holder.entries().iter().flat_map(|entry| names_in(&entry.value)).collect();
    let mut taken: BTreeMap<String, Entry> = BTreeMap::new();
    for container in &containers {
        // Within one container, the last value of a name counts.
        let entries = of_container(container, documents).into_iter();
        let own: BTreeMap<String, Entry> =
            entries.map(|entry| (relaxed(&entry.key), entry)).collect();
        for (name, entry) in own {
            if !names.contains(&name) && !is_of_framework(&entry.key) && name != "quarkus.profile" {
                continue;
            }
            let first = taken.entry(name).or_insert_with(|| entry.clone());
            if first.value != entry.value {
                settings.warn(format!(
                    "{} and {} give a variable different values in two containers. The scenario \
                     has the first. If that is not the job's, remove it from a copy of the file.",
                    settings.place(first),
                    settings.place(&entry).to_lowercase()
                ));
            }
        }
    }
    taken.into_values().collect()
}

/// The data of a ConfigMap as variables whose names start with `prefix`.
pub fn of_config_map(config_map: &Node, prefix: &str) -> Vec<Entry> {
    let variables = config_map.get("data").map(manifests::variables).unwrap_or_default();
    variables.iter().map(|variable| entry_of(prefix, variable)).collect()
}

/// The variables of an `env_file` of Compose, or of a script that exports them. A text with other keys
/// than variables, or without a variable for Kafka Streams, is no such file.
pub fn of_env_file(text: &str) -> Option<Vec<Entry>> {
    let mut entries = Vec::new();
    for (start, line) in lines(text) {
        let line = line.trim_ascii();
        let assignment = line.strip_prefix("export ").unwrap_or(line).split_once(['=', ':']);
        let Some((name, value)) = assignment.filter(|_| !line.starts_with('#')) else { continue };
        if name.contains('.') {
            return None;
        }
        let variable =
            Variable { name: name.trim_ascii(), value: unquoted(value), span: start..start };
        entries.push(entry_of("", &variable));
        entries.extend(manifests::jvm_options(&variable));
    }
    entries.iter().any(|entry| has_own_prefix(&entry.key)).then_some(entries)
}

/// The value of a variable without its quotes, and without a comment after it.
fn unquoted(value: &str) -> &str {
    let value = value.trim_ascii();
    for quote in ['"', '\''] {
        if let Some((inside, _)) = value.strip_prefix(quote).and_then(|rest| rest.split_once(quote))
        {
            return inside;
        }
    }
    value.split(" #").next().unwrap_or_default()
}

/// The frameworks read the variable `A_B` as the key `a.b`.
fn entry_of(prefix: &str, variable: &Variable) -> Entry {
    let name = format!("{prefix}{}", variable.name);
    let key = if name.contains('.') {
        name
    } else {
        let key = relaxed(&name).replace("quarkus.kafka.streams.", "quarkus.kafka-streams.");
        key.replace(".consumerproperties.", ".consumer-properties.")
            .replace(".producerproperties.", ".producer-properties.")
    };
    let start = variable.span.start;
    let mut entry = Entry::new(&key, variable.value, Some(start..start));
    resolve_as_compose(&mut entry);
    entry
}

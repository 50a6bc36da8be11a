//! The variables that a job gets from its container and from ConfigMaps, as the keys that they set.

use crate::engine_config::entries::Entry;
use crate::engine_config::manifests::{self, Container, Variable};
use crate::engine_config::placeholders::{relaxed, resolve_as_compose};
use crate::engine_config::yaml::Node;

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

/// The data of a ConfigMap as variables whose names start with `prefix`.
pub fn of_config_map(config_map: &Node, prefix: &str) -> Vec<Entry> {
    let variables = config_map.get("data").map(manifests::variables).unwrap_or_default();
    variables.iter().map(|variable| entry_of(prefix, variable)).collect()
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

//! The settings of a case, for people who have its report and not its file.

use super::config::{FaultConfig, RunConfig, ServiceConfig};
use super::write::{fault_keys, keys, lines, service_keys};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// These are told even if they are defaults: what becomes of duplicates, and the periods and
/// delays by which recoveries are measured.
const TOLD: [&str; 11] = [
    "protection.dedup",
    "sink.kind",
    "sink.reads",
    "network.tick",
    "network.latency",
    "timing.heartbeat",
    "timing.misses",
    "timing.redirect",
    "timing.interval",
    "storage.latency",
    "faults.swarm.most",
];

/// By section of a scenario, its keys with their values as scenarios write them; of each fault, all
/// of them in one line. `top` are keys that are in no section. Strategy, options and planted bug
/// are told elsewhere. `folder` is the scenario's: a recorded stream is named from there, as its
/// author did, or by its name alone if that would be the path on some computer.
pub fn setting(config: &RunConfig, folder: &Path) -> BTreeMap<String, Vec<String>> {
    by_section(keys(config, |file| named(file, folder), &TOLD), &config.faults)
}

/// The same of a service or an engine. Its variant is told elsewhere.
pub fn service_setting(config: &ServiceConfig, folder: &Path) -> BTreeMap<String, Vec<String>> {
    let told: &[&str] = match config.engine {
        Some(_) => &[],
        None => &["network.latency", "service.claims"],
    };
    let mut all = service_keys(config, |file| named(file, folder), told);
    if let Some(Value::Object(service)) = all.get_mut("service") {
        service.shift_remove("variants");
    }
    if let Some(Value::Object(engine)) = all.get_mut("engine") {
        engine.shift_remove("promises");
        let words = engine.get_mut("consumer").and_then(Value::as_array_mut).into_iter().flatten();
        // The path of a program is one on some computer; in a line for a shell, too.
        for word in words {
            let parts = word.as_str().unwrap_or_default().split(' ');
            let names = parts.map(|part| match part.strip_prefix('/') {
                Some(path) => path.rsplit('/').next().unwrap_or(path),
                None => part,
            });
            *word = names.collect::<Vec<_>>().join(" ").into();
        }
    }
    by_section(all, &config.faults)
}

fn named(file: &Path, folder: &Path) -> PathBuf {
    let name = || file.file_name().unwrap_or_default().as_ref();
    file.strip_prefix(folder).ok().filter(|file| file.is_relative()).unwrap_or_else(name).into()
}

fn by_section(run: Map<String, Value>, faults: &[FaultConfig]) -> BTreeMap<String, Vec<String>> {
    let mut all = BTreeMap::new();
    for (name, value) in run {
        match (name.as_str(), value) {
            ("strategy" | "mixture" | "plant" | "fault", _) => {}
            (_, table @ Value::Object(_)) => drop(all.insert(name, lines(&table))),
            (_, value) => drop(all.insert("top".to_string(), lines(&json!({ name: value })))),
        }
    }
    if !faults.is_empty() {
        let faults = faults.iter().map(|fault| lines(&fault_keys(fault)).join(", "));
        all.insert("fault".to_string(), faults.collect());
    }
    all
}

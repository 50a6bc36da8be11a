//! The settings of a case, for people who have its report and not its file.

use crate::config::{Case, Draws, FaultConfig, RunConfig, ServiceCase, ServiceConfig};
use crate::write::{fault_keys, keys, lines, service_keys};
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
/// of them in one line. `top` are keys that are in no section. Strategy, options, planted bug
/// and system are told elsewhere. `folder` is the scenario's: a recorded stream is named from there, as its
/// author did, or by its name alone if that would be the path on some computer.
pub fn setting(config: &RunConfig, folder: &Path) -> BTreeMap<String, Vec<String>> {
    by_section(keys(config, |file| named(file, folder), &TOLD), &config.faults)
}

/// The same of a case. All its runs have one setting, also if their seeds draw parts of it.
pub fn case_setting(case: &Case, folder: &Path) -> BTreeMap<String, Vec<String>> {
    let Some(draws) = &case.draws else { return setting(&case.config, folder) };
    draws.setting().get_or_init(|| drawn_setting(&**draws, folder)).clone()
}

fn drawn_setting(draws: &dyn Draws, folder: &Path) -> BTreeMap<String, Vec<String>> {
    let mut all = setting(draws.first(), folder);
    all.retain(|section, lines| {
        let key = |line: &str| format!("{section}.{}", line.split(' ').next().unwrap_or_default());
        lines.retain(|line| ["top", "fault"].contains(&&**section) || !draws.is_open(&key(line)));
        !lines.is_empty()
    });
    all.insert("draw".to_string(), draws.lines());
    all
}

/// The same of a service, an engine or a cluster. All runs of a case have one setting, also if
/// parts of it are generated. Its variant is recorded elsewhere.
pub fn service_setting(case: &ServiceCase, folder: &Path) -> BTreeMap<String, Vec<String>> {
    if let Some(generated) = &case.generated {
        return generated.setting.clone();
    }
    let mut all = hosts_setting(&case.config, folder);
    all.extend(case.draws.as_ref().map(|draws| ("draw".to_string(), draws.lines())));
    all
}

fn hosts_setting(config: &ServiceConfig, folder: &Path) -> BTreeMap<String, Vec<String>> {
    if config.cluster.is_some() {
        return cluster_setting(config);
    }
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

/// The settings of a cluster without its scripts, which are long and name paths of one machine.
fn cluster_setting(config: &ServiceConfig) -> BTreeMap<String, Vec<String>> {
    let told = ["client.timeout", "workload.rate_per_s"];
    let mut run = service_keys(config, Path::to_path_buf, &told);
    run.shift_remove("needs");
    if let Some(Value::Object(client)) = run.get_mut("client") {
        client.shift_remove("run");
    }
    let mut nodes = run.shift_remove("nodes").unwrap_or_default();
    let mut roles = Vec::new();
    for role in nodes.as_array_mut().into_iter().flatten() {
        if let Value::Object(keys) = role {
            keys.retain(|key, _| ["role", "count", "restart"].contains(&key.as_str()));
        }
        roles.push(lines(role).join(", "));
    }
    let mut all = by_section(run, &config.faults);
    all.insert("nodes".to_string(), roles);
    all.values_mut().flatten().for_each(|line| *line = without_folders(line));
    all
}

/// Shortens each absolute path in a text to its last component. URLs stay.
pub fn without_folders(text: &str) -> String {
    let is_separator = |c: char| c.is_whitespace() || "\"'`=:,;()<>|&".contains(c);
    // TOML may write a line break within a string as an escape.
    let words = text.split_inclusive("\\n").flat_map(|line| line.split_inclusive(is_separator));
    let mut short = String::new();
    for word in words {
        let path = word.trim_end_matches(is_separator).trim_end_matches('/');
        let is_path = word.starts_with('/') && !word.starts_with("//");
        short += &word[path.rfind('/').filter(|_| is_path).map_or(0, |slash| slash + 1)..];
    }
    short
}

fn named(file: &Path, folder: &Path) -> PathBuf {
    let name = || file.file_name().unwrap_or_default().as_ref();
    file.strip_prefix(folder).ok().filter(|file| file.is_relative()).unwrap_or_else(name).into()
}

fn by_section(run: Map<String, Value>, faults: &[FaultConfig]) -> BTreeMap<String, Vec<String>> {
    let mut all: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (name, value) in run {
        match (name.as_str(), value) {
            ("strategy" | "mixture" | "plant" | "fault" | "system", _) => {}
            (_, table @ Value::Object(_)) => drop(all.insert(name, lines(&table))),
            (_, value) => {
                all.entry("top".to_string()).or_default().extend(lines(&json!({ name: value })))
            }
        }
    }
    if !faults.is_empty() {
        let faults = faults.iter().map(|fault| lines(&fault_keys(fault)).join(", "));
        all.insert("fault".to_string(), faults.collect());
    }
    all
}

//! The settings of a case, for people who have its report and not its file.

use crate::config::{Case, Draws, RunConfig, ServiceCase, ServiceConfig};
use crate::document::for_each_value;
use crate::misplaced::APPLICATION_KEYS;
use crate::secrets::Secrets;
use crate::write::{keys, lines, service_keys};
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
/// of them in one line. `top` are keys that are in no section. Strategy, options, planted bug,
/// system and real job are told elsewhere. `folder` is the scenario's: a recorded stream is named from there, as its
/// author did, or by its name alone if that would be the path on some computer.
pub fn setting(config: &RunConfig, folder: &Path) -> BTreeMap<String, Vec<String>> {
    by_section(keys(config, |file| named(file, folder), &TOLD))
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
    if let Some(secrets) = Secrets::of_case(config) {
        return cluster_setting(config, &secrets);
    }
    let told: &[&str] = match config.engine() {
        Some(_) => &[],
        None => &["network.latency", "service.guarantee"],
    };
    let mut all = service_keys(config, |file| named(file, folder), told);
    if let Some(Value::Object(service)) = all.get_mut("service") {
        service.shift_remove("variants");
    }
    if let Some(Value::Object(engine)) = all.get_mut("engine") {
        engine.shift_remove("guarantee");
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
    by_section(all)
}

/// The settings of a cluster without its secrets, and without its scripts, which are long and name
/// paths of one machine.
fn cluster_setting(config: &ServiceConfig, secrets: &Secrets) -> BTreeMap<String, Vec<String>> {
    let told = ["client.timeout", "workload.rate_per_s"];
    let mut run = service_keys(config, Path::to_path_buf, &told);
    for (name, table) in &mut run {
        for_each_value(name, table, &mut |path, value| {
            if let Some(masked) = secrets.masked(path, value) {
                *value = masked.into();
            }
        });
    }
    let entries = take_entries(&mut run);
    run.shift_remove("needs");
    run.shift_remove("action");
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
    let mut all = by_section(run);
    if !roles.is_empty() {
        all.insert("nodes".to_string(), roles);
    }
    all.values_mut().flatten().for_each(|line| *line = without_folders(line));
    all.extend(entries);
    all
}

/// Takes `[servers]`, `[inputs]` and `[outputs]` out of a run, and returns a line for each entry.
fn take_entries(run: &mut Map<String, Value>) -> BTreeMap<String, Vec<String>> {
    let mut all = BTreeMap::new();
    for section in APPLICATION_KEYS {
        let Some(Value::Object(mut entries)) = run.shift_remove(*section) else { continue };
        for entry in entries.values_mut().filter_map(Value::as_object_mut) {
            shorten_entry(entry);
        }
        all.insert(section.to_string(), lines(&Value::Object(entries)));
    }
    all
}

/// Leaves out the scripts and the data of an entry, and puts each other text on one line.
fn shorten_entry(entry: &mut Map<String, Value>) {
    entry.retain(|key, _| !["schema", "reply", "body", "values"].contains(&key.as_str()));
    for (key, value) in entry {
        for_each_value("", value, &mut |_, value| {
            let Value::String(text) = value else { return };
            *text = match key.as_str() {
                "command" => "…".to_string(),
                "use" | "schema_file" | "file" | "settings" => without_folders(text),
                _ => text.split_whitespace().collect::<Vec<_>>().join(" "),
            };
        });
    }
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

fn by_section(run: Map<String, Value>) -> BTreeMap<String, Vec<String>> {
    let mut all: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (name, value) in run {
        match (name.as_str(), value) {
            ("strategy" | "mixture" | "plant" | "system" | "real_job", _) => {}
            ("fault", Value::Array(faults)) => {
                all.insert(name, faults.iter().map(|fault| lines(fault).join(", ")).collect());
            }
            ("service" | "workload", table) => {
                // Records keep the former name, so that baselines find no changed setting.
                let stored = |line: String| match line.strip_prefix("guarantee = ") {
                    Some(value) => format!("claims = {value}"),
                    None => line,
                };
                all.insert(name, lines(&table).into_iter().map(stored).collect());
            }
            (_, table @ Value::Object(_)) => drop(all.insert(name, lines(&table))),
            (_, value) => {
                all.entry("top".to_string()).or_default().extend(lines(&json!({ name: value })))
            }
        }
    }
    all
}

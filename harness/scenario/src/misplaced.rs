//! Errors for keys of clusters and workloads in files about something else.

use crate::settings::Settings;
use aftermath_tables::diagnostic::Problem;
use std::fmt;

/// The keys of a run that clusters have.
pub const CLUSTER_KEYS: &[&str] = &[
    "system",
    "nodes",
    "servers",
    "inputs",
    "outputs",
    "discovered",
    "client",
    "action",
    "vars",
    "needs",
    "pass_through",
    "here",
    "deterministic",
    "computing",
    "observe_leaders",
    "observe_steps",
    "needs_operator",
    "workload",
    "fault",
    "faults",
    "drain_within",
];

/// The keys of a run that only clusters have.
fn cluster_keys() -> impl Iterator<Item = &'static &'static str> {
    let shared = ["system", "workload", "fault", "faults", "drain_within"];
    CLUSTER_KEYS.iter().filter(move |key| !shared.contains(key) && !APPLICATION_KEYS.contains(key))
}

/// The tables of clusters with servers, and of applications.
pub const APPLICATION_KEYS: &[&str] = &["servers", "inputs", "outputs", "discovered"];

/// Rejects the keys of clusters and workloads in a file about strategies.
pub fn reject_workload(settings: &Settings) {
    for key in cluster_keys().chain(&["workload"]) {
        if let Some(error) = settings.get(key).and_then(|_| misplaced(key, "a dataflow")) {
            settings.key_error(key, error);
        }
    }
}

/// Rejects the tables of applications in a file about strategies. They are emptied, since the keys in
/// them need no errors of their own.
pub fn reject_application(settings: &mut Settings) {
    for key in APPLICATION_KEYS {
        if let Some(error) = settings.get(key).and_then(|_| misplaced(key, "a dataflow")) {
            settings.key_error(key, error);
            settings.value[*key] = serde_json::json!({});
        }
    }
}

/// The error for a key of clusters or workloads in a file about `subject`; `None` for other keys.
pub fn misplaced(key: &str, subject: impl fmt::Display) -> Option<Problem> {
    let (users, help) = match key {
        "workload" => ("clusters and services", "write [input], or test [[nodes]] or a [service]"),
        "nodes" => ("clusters", "put [[nodes]] in a separate scenario file"),
        "deterministic" => (
            "clusters",
            "remove it: simulated runs are always deterministic, and real engines never are",
        ),
        "inputs" => ("applications", "did you mean `input`?"),
        "outputs" | "discovered" => ("applications", "remove it: the outputs are known without it"),
        _ if key == "servers" || cluster_keys().any(|own| *own == key) => {
            ("clusters", "remove it, or add [[nodes]]")
        }
        _ => return None,
    };
    Some(Problem::new(format!("`{key}` is for {users}, and this is {subject}")).help(help))
}

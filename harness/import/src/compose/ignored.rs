//! Lists the keys of a service that have no effect in a scenario.

use super::kinds::Kind;
use super::project::Service;
use serde_json::Value;

const NEVER_RESTARTS: &str = "restart: no";

/// The starts of the keys whose absence can at most keep a run from starting. Any other key could
/// change a verdict, such as a limit of memory or a root that is read-only.
#[rustfmt::skip]
const HARMLESS: [&str; 20] = [
    ":ro", "annotations", "attach", "depends_on", "deploy.labels", "deploy.placement", "develop",
    "healthcheck", "labels", "logging", "network_mode", "networks", "platform", "ports", "profiles",
    "pull_policy", "shm_size", "stdin_open", "tty", "x-",
];

/// A restart is what every scenario has.
pub fn could_change_verdict(key: &str) -> bool {
    key != "restart" && !HARMLESS.iter().any(|start| key.starts_with(start))
}

/// `left_out` has what its role has not taken of its mounts and its user.
pub fn keys(service: &Service, kind: Kind, has_probe: bool, left_out: Vec<String>) -> Vec<String> {
    let mut ignored = left_out;
    ignored.extend(service.others.keys().cloned());
    let deploy = service
        .deploy
        .iter()
        .filter(|(key, it)| *key != "replicas" && **it != Value::Object(Default::default()));
    ignored.extend(deploy.map(|(key, _)| format!("deploy.{key}")));
    match &service.healthcheck {
        Some(check) if has_probe => {
            ignored.extend(check.others.keys().map(|key| format!("healthcheck.{key}")));
        }
        Some(_) => ignored.push("healthcheck".to_string()),
        None => {}
    }
    let is_stand_in = kind == Kind::MailCatcher;
    let is_server = is_stand_in || matches!(kind, Kind::Server(_));
    let keys = [
        ("depends_on", is_server && !service.depends_on.is_empty()),
        ("environment", is_stand_in && service.environment.values().any(Option::is_some)),
        ("command", is_stand_in && service.command.as_ref().is_some_and(|it| !it.is_empty())),
        ("volumes", is_stand_in && !service.volumes.is_empty()),
        (":ro of mounts", service.volumes.iter().any(|mount| mount.read_only)),
        ("networks", service.networks.keys().any(|name| name != "default")),
        ("ports", !service.ports.is_empty()),
        ("replicas", is_server && service.count() > 1),
        ("restart", service.restart.as_ref().is_some_and(|policy| policy != "no")),
        (NEVER_RESTARTS, service.restart.as_deref() == Some("no") && kind != Kind::Task),
    ];
    ignored
        .extend(keys.into_iter().filter(|(_, is_ignored)| *is_ignored).map(|(key, _)| key.into()));
    ignored.sort();
    ignored
}

//! Lists the keys of a service that have no effect in a scenario.

use super::kinds::Kind;
use super::project::Service;
use super::roles::Role;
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

pub fn keys(service: &Service, role: &Role) -> Vec<String> {
    let mut ignored: Vec<String> = service.others.keys().cloned().collect();
    let deploy = service
        .deploy
        .iter()
        .filter(|(key, it)| *key != "replicas" && **it != Value::Object(Default::default()));
    ignored.extend(deploy.map(|(key, _)| format!("deploy.{key}")));
    match &service.healthcheck {
        Some(check) if role.ready.is_some() => {
            ignored.extend(check.others.keys().map(|key| format!("healthcheck.{key}")));
        }
        Some(_) => ignored.push("healthcheck".to_string()),
        None => {}
    }
    let is_stand_in = role.kind == Kind::MailCatcher;
    let keys = [
        ("depends_on", role.is_server() && !service.depends_on.is_empty()),
        ("environment", is_stand_in && !role.vars.is_empty()),
        ("command", is_stand_in && role.start.is_some()),
        ("volumes", is_stand_in && !service.volumes.is_empty()),
        (":ro of mounts", service.volumes.iter().any(|mount| mount.read_only)),
        ("networks", service.networks.keys().any(|name| name != "default")),
        ("ports", !service.ports.is_empty()),
        ("replicas", role.is_server() && role.count > 1),
        ("restart", service.restart.as_ref().is_some_and(|policy| policy != "no")),
        (NEVER_RESTARTS, service.restart.as_deref() == Some("no") && role.kind != Kind::Task),
        ("user", service.user.is_some() && role.uid.is_none()),
    ];
    ignored
        .extend(keys.into_iter().filter(|(_, is_ignored)| *is_ignored).map(|(key, _)| key.into()));
    ignored.extend(role.mounts.ignored.iter().cloned());
    ignored.sort();
    ignored
}

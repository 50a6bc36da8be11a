//! Makes a role of each service.

use super::kinds::{self, Kind};
use super::mounts::{self, Mounts};
use super::project::{Project, Service};
use aftermath_core::cluster::{FOLLOWER, LEADER, OTHERS};
use aftermath_core::image::script_of_words;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The longest name of a role.
const NAME_MAX: usize = 32;

/// The highest user id of a node.
const UID_MAX: u32 = 65_534;

pub struct Role {
    pub service: String,
    pub name: String,
    pub kind: Kind,
    pub image: String,
    /// Whether Compose builds the image.
    pub is_built: bool,
    pub count: u32,
    pub entrypoint: Option<String>,
    pub start: Option<String>,
    pub ready: Option<String>,
    pub workdir: Option<String>,
    pub uid: Option<u32>,
    pub after: BTreeSet<String>,
    pub hosts: BTreeSet<String>,
    pub vars: BTreeMap<String, String>,
    pub mounts: Mounts,
    /// The first port at which it listens, as far as the file says.
    pub port: Option<u16>,
    /// The keys of the service that have no effect.
    pub ignored: Vec<String>,
}

impl Role {
    pub fn is_server(&self) -> bool {
        matches!(self.kind, Kind::Server(_) | Kind::MailCatcher)
    }
}

/// Why a scenario has no role for a service; `None` if it has one.
pub fn why_left_out(service: &Service) -> Option<&'static str> {
    let uses_docker = service.volumes.iter().any(|mount| mount.source.ends_with("docker.sock"));
    if service.count() == 0 {
        Some("it has no replicas")
    } else if uses_docker && service.ports.is_empty() && service.build.is_none() {
        Some("it works on Docker itself")
    } else {
        None
    }
}

/// The roles for a scenario in the folder `out`.
pub fn of(project: &Project, out: &Path) -> Result<Vec<Role>, String> {
    let absolute = std::path::absolute(Path::new(".").join(out)).map_err(|it| it.to_string())?;
    let out = absolute.canonicalize().unwrap_or(absolute);
    let mut roles = Vec::new();
    for (name, service) in project.services.iter().filter(|(_, it)| why_left_out(it).is_none()) {
        let role = role(name, service, project, &out);
        roles.push(role.map_err(|why| format!("the service `{name}` {why}"))?);
    }
    if roles.iter().all(|role| role.kind != Kind::Program) {
        return Err("it has only servers and tasks, and no application to test; add its service, \
                    or turn its profile on with COMPOSE_PROFILES"
            .to_string());
    }
    check_names(&roles)?;
    order(&mut roles);
    Ok(roles)
}

fn role(name: &str, service: &Service, project: &Project, out: &Path) -> Result<Role, String> {
    let image = match (&service.image, &service.build) {
        (Some(image), _) => image.clone(),
        (None, Some(_)) => format!("{}-{name}", project.name),
        (None, None) => return Err("has neither `image` nor `build`; add one of them".to_string()),
    };
    if let Some(mode) = service.others.get("network_mode").filter(|mode| *mode != "bridge") {
        return Err(format!(
            "has the `network_mode` {mode}, and each node has a network of its own; remove that \
             key, and let the services call each other by name"
        ));
    }
    let kind = kinds::of(name, service, project);
    let mut role = Role {
        service: name.to_string(),
        name: host_label(name),
        kind,
        image,
        is_built: service.build.is_some(),
        count: service.count(),
        entrypoint: service.entrypoint.as_deref().map(script_of_words),
        start: service.command.as_deref().filter(|it| !it.is_empty()).map(script_of_words),
        ready: probe(service).filter(|_| kind == Kind::Program),
        workdir: service.working_dir.clone(),
        uid: service.user.as_deref().and_then(uid),
        after: service.depends_on.keys().map(|other| host_label(other)).collect(),
        hosts: host_names(name, service, project),
        vars: (service.environment.iter())
            .filter_map(|(name, value)| Some((name.clone(), value.clone()?)))
            .collect(),
        mounts: mounts::of(service, kind, project, out),
        port: port(service),
        ignored: Vec::new(),
    };
    role.hosts.remove(&role.name);
    role.ignored = ignored(service, &role);
    let is_usable = |host: &String| {
        let is_name = host.chars().all(|next| next.is_ascii_alphanumeric() || "-_.".contains(next));
        is_name && host != "localhost"
    };
    let (usable, others): (BTreeSet<String>, _) = role.hosts.into_iter().partition(is_usable);
    role.hosts = usable;
    role.ignored.extend(others.iter().map(|host| format!("the host name {host}")));
    Ok(role)
}

/// The name of a role for that of a service.
pub fn host_label(name: &str) -> String {
    let label = name.to_lowercase().replace(|next: char| !next.is_ascii_alphanumeric(), "-");
    let is_taken = [LEADER, FOLLOWER, OTHERS, "c"].contains(&label.as_str());
    let starts_with_letter = label.starts_with(|first: char| first.is_ascii_lowercase());
    let label = if is_taken || !starts_with_letter { format!("app-{label}") } else { label };
    label.chars().take(NAME_MAX).collect()
}

/// All names by which other services can call a service.
fn host_names(name: &str, service: &Service, project: &Project) -> BTreeSet<String> {
    let mut names = BTreeSet::from([name.to_string()]);
    names.extend(service.hostname.iter().chain(&service.container_name).cloned());
    names.extend(service.networks.values().flatten().flat_map(|network| network.aliases.clone()));
    let links = project.services.values().flat_map(|other| &other.links);
    let aliases = links.filter_map(|link| link.split_once(':'));
    names.extend(aliases.filter(|(linked, _)| *linked == name).map(|(_, alias)| alias.to_string()));
    names
}

fn probe(service: &Service) -> Option<String> {
    let check = service.healthcheck.as_ref().filter(|check| !check.disable)?;
    match &check.test[..] {
        [form, words @ ..] if form == "CMD" && !words.is_empty() => Some(script_of_words(words)),
        [form, words @ ..] if form == "CMD-SHELL" && !words.is_empty() => Some(words.join(" ")),
        _ => None,
    }
}

fn uid(user: &str) -> Option<u32> {
    match user.split(':').next()? {
        "root" => Some(0),
        number => number.parse().ok().filter(|uid| *uid <= UID_MAX),
    }
}

fn port(service: &Service) -> Option<u16> {
    let exposed = service
        .expose
        .iter()
        .filter_map(|port| port.to_string().trim_matches('"').split('/').next()?.parse().ok());
    service.ports.iter().map(|port| port.target).chain(exposed).next()
}

fn ignored(service: &Service, role: &Role) -> Vec<String> {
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
        ("networks", service.networks.keys().any(|name| name != "default")),
        ("ports", !service.ports.is_empty()),
        ("replicas", role.is_server() && role.count > 1),
        ("restart", service.restart.is_some()),
        ("user", service.user.is_some() && role.uid.is_none()),
    ];
    ignored
        .extend(keys.into_iter().filter(|(_, is_ignored)| *is_ignored).map(|(key, _)| key.into()));
    ignored.extend(role.mounts.ignored.iter().cloned());
    ignored.sort();
    ignored
}

/// Each name must mean one host. The nodes of the role `web` are `web1`, `web2` and so on.
fn check_names(roles: &[Role]) -> Result<(), String> {
    let mut owners: BTreeMap<String, &str> = BTreeMap::new();
    for role in roles {
        let nodes = (1..=role.count).map(|number| format!("{}{number}", role.name));
        for name in nodes.chain([role.name.clone()]) {
            if let Some(other) = owners.insert(name.clone(), &role.service) {
                return Err(format!(
                    "the services `{other}` and `{}` would both have a host called `{name}`; rename \
                     one of them",
                    role.service
                ));
            }
        }
    }
    Ok(())
}

/// Leaves in `after` only the roles that are no servers, for which every role waits anyway. A program
/// also waits for each task from its own image, such as its migrations, unless that waits for it.
fn order(roles: &mut [Role]) {
    let own: BTreeSet<String> =
        roles.iter().filter(|role| !role.is_server()).map(|role| role.name.clone()).collect();
    for role in roles.iter_mut() {
        let is_server = role.is_server();
        role.after.retain(|name| own.contains(name) && !is_server);
    }
    let tasks = roles.iter().filter(|role| role.kind == Kind::Task);
    let tasks = Vec::from_iter(tasks.map(|role| (role.name.clone(), role.image.clone())));
    for (task, task_image) in tasks {
        for number in 0..roles.len() {
            let Role { name, kind, image, .. } = &roles[number];
            if *kind == Kind::Program
                && *image == task_image
                && !waits_for(roles, &task, name, 0)
                && !waits_for(roles, name, &task, 0)
            {
                roles[number].after.insert(task.clone());
            }
        }
    }
}

/// Compose rejects a cycle, but saved JSON may have been edited, so the depth is limited.
fn waits_for(roles: &[Role], waiting: &str, awaited: &str, depth: usize) -> bool {
    let mut earlier = roles.iter().filter(|role| role.name == waiting).flat_map(|role| &role.after);
    depth < roles.len()
        && earlier.any(|name| name == awaited || waits_for(roles, name, awaited, depth + 1))
}

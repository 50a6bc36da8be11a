//! Makes a role of each service.

use super::ignored;
use super::kinds::{self, Kind};
use super::mounts::{self, Mounts};
use super::project::{Project, Service};
use aftermath_core::cluster::{FOLLOWER, LEADER, OTHERS};
use aftermath_core::image::{OWN_HEALTH_CHECK, script_of_health_check, script_of_words};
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
    pub has_init: bool,
    pub stop_signal: Option<String>,
    pub grace: Option<String>,
    pub after: BTreeSet<String>,
    pub hosts: BTreeSet<String>,
    pub vars: BTreeMap<String, String>,
    pub mounts: Mounts,
    /// The ports at which it listens, as far as the file says.
    pub ports: Vec<u16>,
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
        ready: probe(name, service, project).filter(|_| kind == Kind::Program),
        workdir: service.working_dir.clone(),
        uid: service.user.as_deref().and_then(uid),
        has_init: service.init,
        stop_signal: service.stop_signal.clone(),
        grace: service.stop_grace_period.as_deref().map(span).transpose()?,
        after: service.depends_on.keys().map(|other| host_label(other)).collect(),
        hosts: host_names(name, service, project),
        vars: (service.environment.iter())
            .filter_map(|(name, value)| Some((name.clone(), value.clone()?)))
            .collect(),
        mounts: mounts::of(service, kind, project, out)?,
        ports: ports(service),
        ignored: Vec::new(),
    };
    role.hosts.remove(&role.name);
    let mut left_out = role.mounts.ignored.clone();
    left_out.extend((service.user.is_some() && role.uid.is_none()).then(|| "user".to_string()));
    role.ignored = ignored::keys(service, kind, role.ready.is_some(), left_out);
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

fn probe(name: &str, service: &Service, project: &Project) -> Option<String> {
    match &service.healthcheck {
        Some(check) if check.disable => None,
        Some(check) if !check.test.is_empty() => script_of_health_check(&check.test),
        _ => project.awaits(name, "service_healthy").then(|| OWN_HEALTH_CHECK.to_string()),
    }
}

/// A time as a scenario writes it, for one such as "1m30s".
fn span(written: &str) -> Result<String, String> {
    let is_unit = |next: char| next.is_alphabetic();
    let numbers = written.split(is_unit).filter(|number| !number.is_empty());
    let units = written.split(|next| !is_unit(next)).filter(|unit| !unit.is_empty());
    let parts = numbers.zip(units).map(|(number, unit)| {
        let lengths_ms = [("h", 3_600_000.0), ("m", 60_000.0), ("s", 1_000.0), ("ms", 1.0)];
        let (_, ms) = lengths_ms.into_iter().find(|(name, _)| *name == unit)?;
        Some(number.parse::<f64>().ok()? * ms)
    });
    let ms = parts.sum::<Option<f64>>().filter(|ms| *ms >= 0.0 && written.ends_with(is_unit));
    let ms = ms.ok_or(format!("has the `stop_grace_period` {written}; write one such as 30s"))?;
    let ms = (ms as u64).max(1);
    Ok(if ms.is_multiple_of(1_000) { format!("{}s", ms / 1_000) } else { format!("{ms}ms") })
}

fn uid(user: &str) -> Option<u32> {
    match user.split(':').next()? {
        "root" => Some(0),
        number => number.parse().ok().filter(|uid| *uid <= UID_MAX),
    }
}

fn ports(service: &Service) -> Vec<u16> {
    let exposed = service
        .expose
        .iter()
        .filter_map(|port| port.to_string().trim_matches('"').split('/').next()?.parse().ok());
    service.ports.iter().map(|port| port.target).chain(exposed).collect()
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
        let before_task = awaited_by(roles, &task);
        for number in 0..roles.len() {
            let Role { name, kind, image, .. } = &roles[number];
            if *kind == Kind::Program
                && *image == task_image
                && !before_task.contains(name)
                && !awaited_by(roles, name).contains(&task)
            {
                roles[number].after.insert(task.clone());
            }
        }
    }
}

/// All roles for which one waits, directly or not. Saved JSON may have been edited into a cycle.
fn awaited_by(roles: &[Role], waiting: &str) -> BTreeSet<String> {
    let after = BTreeMap::from_iter(roles.iter().map(|role| (role.name.as_str(), &role.after)));
    let mut awaited = BTreeSet::new();
    let mut open = vec![waiting];
    while let Some(name) = open.pop() {
        for earlier in after[name] {
            if awaited.insert(earlier.clone()) {
                open.push(earlier);
            }
        }
    }
    awaited
}

//! `[[nodes]]`, `[client]`, `[vars]` and `[needs]`: a cluster of real processes.

use super::images;
use super::plain_values::{is_plain_absolute, var_text};
use crate::recipes::invalid_variable;
use crate::run::Reader;
use crate::settings::Settings;
use crate::values::Span;
use crate::workload_sections::{Client, ComputingTable, Nodes};
use aftermath_core::ServiceEntry;
use aftermath_core::cluster::{ClientSpec, ClusterSpec, FOLLOWER, HOSTS_MAX, LEADER, OTHERS, Role};
use aftermath_core::computing::Computing;
use aftermath_core::workload::Workload;
use aftermath_tables::diagnostic::{Problem, suggest};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::PathBuf;

/// The longest name of a role. A host name has at most 63 characters.
const ROLE_MAX: usize = 32;

/// The folder that scripts know as `$HERE`.
pub fn folder(settings: &Settings, reader: &Reader) -> PathBuf {
    let mut folder = reader.recordings.folder().to_path_buf();
    if let Some(here) = settings.text("here") {
        folder.push(here);
        if !folder.is_dir() {
            let error = Problem::new(format!("there is no folder `{here}`"));
            settings.error("here", error.help("write its path from the folder of this file"));
        }
    }
    folder
}

/// Reads the cluster without its servers and actions; `None` if its roles have an error.
pub fn read(settings: &Settings, folder: PathBuf) -> Option<ClusterSpec> {
    let vars = vars(settings);
    let needs = needs(settings);
    let client: Client = settings.read("client").unwrap_or_default();
    check_script(settings, "client.run");
    check_script(settings, "system.version_from");
    let version_from = settings.text("system.version_from").map(str::to_string);
    let tables = settings.get("nodes").map_or(Some(0), |tables| tables.as_array().map(Vec::len))?;
    if tables == 0 && settings.get("nodes").is_some() {
        let help = "write a table [[nodes]] with `start`";
        settings.error("nodes", Problem::new("a cluster needs at least one node").help(help));
    }
    let roles: Vec<Option<Role>> = (0..tables).map(|number| role(settings, number)).collect();
    let roles: Vec<Role> = roles.into_iter().collect::<Option<_>>()?;
    let count = client.count.unwrap_or(roles.first().map_or(1, |role| role.count));
    let client =
        ClientSpec { run: client.run.unwrap_or_default(), count, final_read: client.final_read };
    let is_on = |path| settings.get(path).is_some_and(|value| *value == true);
    Some(ClusterSpec {
        folder,
        archiving: Default::default(),
        roles,
        client,
        actions: Vec::new(),
        vars,
        needs,
        pass_through: pass_through(settings),
        version_from,
        deterministic: is_on("deterministic"),
        computing: computing(settings),
        needs_leaders: is_on("observe_leaders") || is_on("workload.single_leader"),
        observes_steps: is_on("observe_steps"),
        needs_operator: settings.read("needs_operator").unwrap_or_default(),
        application: None,
    })
}

/// The paths in `pass_through`. Only a run can tell whether they exist.
pub fn pass_through(settings: &Settings) -> Vec<String> {
    let paths: Vec<String> = settings.read("pass_through").unwrap_or_default();
    for (nth, path) in paths.iter().enumerate() {
        if path.trim().is_empty() || path.contains('\0') || path.starts_with('$') {
            let error = Problem::new("this is not the path of a file, a folder or a socket");
            let help = "write for example \"dev/redis.sock\", \"~/.m2\" or \"/var/cache/models\"";
            settings.error(&format!("pass_through.{nth}"), error.help(help));
        }
    }
    paths
}

fn computing(settings: &Settings) -> Option<Computing> {
    settings.get("computing")?;
    let ComputingTable { cores, disk_bytes_per_s } = settings.read("computing")?;
    Some(Computing { cores, disk_bytes_per_s })
}

/// The backend of a cluster, which tables call by its workload.
pub fn entry(
    settings: &Settings,
    reader: &Reader,
    spec: &ClusterSpec,
    workload: Option<&Workload>,
) -> Option<ServiceEntry> {
    if workload.is_some_and(|it| it.single_leader)
        && spec.roles.iter().all(|role| role.leads.is_none())
    {
        let error = Problem::new("`single_leader` cannot be checked without a leader probe");
        let help = "add `leads` to [[nodes]]: a script that succeeds while the node leads";
        settings.key_error("workload.single_leader", error.help(help));
    }
    let Some(backend) = reader.registry.clusters() else {
        let help = if cfg!(target_os = "linux") {
            "use the program `aftermath` with its feature `real`"
        } else {
            "clusters run on Linux only, because each node needs its own namespaces"
        };
        settings.key_error("nodes", Problem::new("this program cannot run clusters").help(help));
        return None;
    };
    Some(ServiceEntry {
        name: workload.map_or("application", |workload| workload.model.name()),
        summary: "A cluster of real processes.",
        variants: &[],
        hosts: backend(spec.clone()),
    })
}

/// Reads one table `[[nodes]]`; `None` if the names of its nodes are not known.
fn role(settings: &Settings, number: usize) -> Option<Role> {
    let path = format!("nodes.{number}");
    let parsed: Nodes = settings.read(&path)?;
    for key in ["start", "ready", "leads", "setup", "prepare"] {
        check_script(settings, &format!("{path}.{key}"));
    }
    for (nth, folder) in parsed.private.iter().enumerate() {
        if !is_plain_absolute(folder) {
            let error = Problem::new(format!("`{folder}` cannot be a private folder"));
            let help = "write an absolute path below the root, without `..`: \"/var/lib/app\"";
            settings.error(&format!("{path}.private.{nth}"), error.help(help));
        }
    }
    let image = images::read(settings, &path);
    check_combinations(settings, &path);
    let variables = images::vars(settings, &path, image.is_some());
    let hosts = images::hosts(settings, &path);
    if let Some(error) = invalid_role(&parsed.role, "role") {
        settings.error(&format!("{path}.role"), error);
        return None;
    }
    let is_wrong = |key| settings.get(&format!("{path}.{key}")).is_some_and(Value::is_null);
    if ["role", "count", "leads"].into_iter().any(is_wrong) {
        return None;
    }
    Some(Role {
        name: parsed.role,
        count: parsed.count,
        start: parsed.start.unwrap_or_default(),
        ready: parsed.ready,
        leads: parsed.leads,
        setup: parsed.setup,
        prepare: parsed.prepare,
        uid: parsed.uid,
        private: parsed.private,
        restart_ns: parsed.restart.map(Span::ns),
        ready_within_ns: parsed.ready_within.ns(),
        after: parsed.after,
        variables,
        image,
        is_once: parsed.once,
        hosts,
        ..Role::default()
    })
}

/// Reports the keys of a role that exclude each other.
fn check_combinations(settings: &Settings, path: &str) {
    let is_unset = |value: &Value| *value == false || value.as_array().is_some_and(Vec::is_empty);
    let has = |key: &str| settings.get(&format!("{path}.{key}")).is_some_and(|it| !is_unset(it));
    let exclusions = [
        ("image", "private", "list the folder in `volumes`"),
        ("image", "prepare", "put its commands into `start`"),
        ("once", "ready", "remove it: the node is ready when `start` has succeeded"),
        ("once", "leads", "remove it: the node runs no program that could lead"),
        ("once", "setup", "put its commands into `start`"),
    ];
    for (first, second, help) in exclusions {
        if has(first) && has(second) {
            let problem = Problem::new(format!("`{first}` and `{second}` are mutually exclusive"));
            settings.key_error(&format!("{path}.{second}"), problem.help(help));
        }
    }
}

/// The problem of a name that cannot be that of a role. `noun` is "role" or "server".
pub fn invalid_role(name: &str, noun: &str) -> Option<Problem> {
    let is_host_name = name.len() <= ROLE_MAX
        && name.starts_with(|c: char| c.is_ascii_lowercase())
        && name.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-');
    let help = if !is_host_name {
        format!(
            "nodes are named after their {noun}, so use at most {ROLE_MAX} lowercase letters, digits \
             and hyphens, and start with a letter"
        )
    } else if [LEADER, FOLLOWER, OTHERS].contains(&name) {
        "faults use this word for the nodes that they find when they start: choose another".into()
    } else if name == "c" {
        "clients are called c1, c2 and so on: choose another name".into()
    } else {
        return None;
    };
    Some(Problem::new(format!("a {noun} cannot be called `{name}`")).help(help))
}

/// Whether there are few enough nodes, and each name means one role, node or client.
pub fn has_distinct_names(settings: &Settings, spec: &ClusterSpec) -> bool {
    let clients = (1..=spec.client.count).map(|number| (format!("c{number}"), "a client".into()));
    let mut owners: BTreeMap<String, String> = clients.collect();
    let mut total = 0;
    for (number, role) in spec.roles.iter().enumerate() {
        let path = |key: &str| match role.server {
            Some(_) => format!("servers.{}", role.name),
            None => format!("nodes.{number}.{key}"),
        };
        total += role.count;
        if total > HOSTS_MAX {
            let error = Problem::new(format!("a cluster has at most {HOSTS_MAX} nodes"));
            settings.error(&path("count"), error);
            return false;
        }
        let name = &role.name;
        let nodes = (1..=role.count).map(|i| (format!("{name}{i}"), format!("a node of `{name}`")));
        for (name, owner) in [(name.clone(), "a role".to_string())].into_iter().chain(nodes) {
            if let Some(earlier) = owners.insert(name.clone(), owner) {
                let error = Problem::new(format!("`{name}` is already the name of {earlier}"));
                if role.server.is_some() {
                    settings.key_error(&path("role"), error.help("give the server another name"));
                } else {
                    let help = "give each [[nodes]] its own `role`, such as role = \"worker\"";
                    settings.error(&path("role"), error.help(help));
                }
                return false;
            }
        }
    }
    true
}

/// Rejects a script that no shell can run, or that would succeed without doing anything.
pub fn check_script(settings: &Settings, path: &str) {
    let error = match settings.text(path) {
        Some(script) if script.trim().is_empty() => {
            Problem::new(format!("`{path}` is empty")).help("write a script for `sh`")
        }
        Some(script) if script.contains('\0') => {
            Problem::new(format!("`{path}` contains a NUL character")).help("remove it")
        }
        _ => return,
    };
    settings.error(path, error);
}

fn vars(settings: &Settings) -> BTreeMap<String, String> {
    let mut vars = BTreeMap::new();
    for (name, value) in settings.get("vars").and_then(Value::as_object).into_iter().flatten() {
        let path = format!("vars.{name}");
        if let Some(error) = invalid_var(settings, name) {
            settings.key_error(&path, error);
        } else if let Some(text) = var_text(settings, &path, value) {
            vars.insert(name.clone(), text);
        }
    }
    vars
}

fn invalid_var(settings: &Settings, name: &str) -> Option<Problem> {
    if let Some(problem) = invalid_variable(name) {
        return Some(problem);
    }
    // A misspelt name in `set` would silently test the file's own setting again.
    let declared = settings.document.value["vars"].as_object();
    if settings.is_set("vars") || declared.is_some_and(|vars| vars.contains_key(name)) {
        return None;
    }
    let names = declared.into_iter().flatten().map(|(name, _)| name.as_str());
    let known = declared.and_then(|_| suggest(name, names, "it has"));
    let help = "a case can set only variables that have a default in [vars]";
    let help = known.map_or(help.to_string(), |known| format!("{help}; {known}"));
    Some(Problem::new(format!("[vars] has no variable `{name}`")).help(help))
}

fn needs(settings: &Settings) -> BTreeMap<String, String> {
    let needs: BTreeMap<String, String> = settings.read("needs").unwrap_or_default();
    for name in needs.keys().filter(|name| name.trim().is_empty() || name.contains('\0')) {
        let error = Problem::new("this is not the name of a program or a file");
        let help = "write for example etcd = \"apt install etcd-server\"";
        settings.key_error(&format!("needs.{name}"), error.help(help));
    }
    needs
}

//! Writes the scenario, and the account that tells its reader how it was made.

use super::ignored::could_change_verdict;
use super::kinds::Kind;
use super::project::Project;
use super::roles::{Role, why_left_out};
use super::secrets::Found;
use std::collections::BTreeSet;
use toml::Value;

/// Most web frameworks listen here unless they are told otherwise.
const USUAL_PORT: u16 = 8000;

/// The ports at which servers speak HTTP by custom.
const HTTP_PORTS: [u16; 10] = [80, 3000, 3001, 4000, 5000, 8000, 8001, 8080, 8081, 8888];

const WIDTH: usize = 80;

pub fn scenario(roles: &[Role]) -> String {
    let url = placeholder_url(roles);
    let mut text = format!(
        "\
# EDIT: replace this input by a request that makes your application do its work.
# Without [outputs], aftermath watches all that the input changes.
[inputs.requests]
http = \"POST {url}\"
# body = {{ reference = \"{{id}}\", amount = 5 }}

# A run can reach no third party. Remove the marks to give one a stand-in.
# [servers.payments]
# use = \"http\"
# hosts = [\"api.stripe.com\"]
"
    );
    let (servers, nodes): (Vec<&Role>, Vec<&Role>) =
        roles.iter().partition(|role| role.is_server());
    for role in servers.into_iter().chain(nodes) {
        text += &table(role);
    }
    text
}

/// The address of the program that is most likely to take the application's requests. One that speaks
/// HTTP comes first, then one that has a role of the project behind it, and then one that is built here.
fn placeholder_url(roles: &[Role]) -> String {
    let programs = roles.iter().filter(|role| role.kind == Kind::Program);
    let likelihood = |role: &&Role| {
        (http_port(role).is_some(), !role.after.is_empty(), role.is_built, !role.ports.is_empty())
    };
    let role =
        programs.rev().max_by_key(likelihood).expect("a project without a program is rejected");
    let port = http_port(role).or(role.ports.first().copied()).unwrap_or(USUAL_PORT);
    format!("http://{}:{port}/", role.name)
}

/// A port of the role that is customary for HTTP, or that its health check asks in HTTP.
fn http_port(role: &Role) -> Option<u16> {
    let checked = role.ready.as_ref().and_then(|script| {
        let authority = script.split_once("http://")?.1.split(['/', ' ', '\'', '"']).next()?;
        authority.split_once(':').map_or(Some(80), |(_, port)| port.parse().ok())
    });
    role.ports.iter().copied().find(|port| HTTP_PORTS.contains(port)).or(checked)
}

fn table(role: &Role) -> String {
    let text = |text: &Option<String>| text.clone().map(Value::from);
    let list = |names: Vec<&String>| {
        (!names.is_empty()).then(|| names.into_iter().cloned().collect::<Vec<_>>().into())
    };
    let hosts = ("hosts", list(role.hosts.iter().collect()));
    let (heading, path, mut keys) = match role.kind {
        Kind::MailCatcher => {
            return format!(
                "\n[servers.{}]\n{}",
                role.name,
                lines([("use", Some("smtp".into())), hosts])
            );
        }
        Kind::Server(recipe) => {
            let path = format!("servers.{}", role.name);
            (format!("[{path}]"), path, vec![("use", Some(recipe.into()))])
        }
        Kind::Task | Kind::Program => {
            let keys = vec![
                ("role", Some(role.name.as_str().into())),
                ("count", (role.count > 1).then(|| role.count.into())),
                ("once", (role.kind == Kind::Task).then_some(true.into())),
            ];
            ("[[nodes]]".to_string(), "nodes".to_string(), keys)
        }
    };
    keys.extend([
        ("image", Some(role.image.as_str().into())),
        ("entrypoint", text(&role.entrypoint)),
        ("start", text(&role.start)),
        ("ready", text(&role.ready)),
        ("workdir", text(&role.workdir)),
        ("uid", role.uid.map(Value::from)),
        ("init", role.has_init.then_some(true.into())),
        ("stop_signal", text(&role.stop_signal)),
        ("grace", text(&role.grace)),
        ("after", list(role.after.iter().collect())),
        hosts,
        ("volumes", list(role.mounts.volumes.iter().collect())),
        ("tmpfs", list(role.mounts.tmpfs.iter().collect())),
        ("ignored", list(role.ignored.iter().filter(|key| could_change_verdict(key)).collect())),
    ]);
    let mut table = format!("\n{heading}\n{}", lines(keys));
    if !role.vars.is_empty() {
        let vars =
            role.vars.iter().map(|(name, value)| (name.as_str(), Some(value.as_str().into())));
        table += &format!("\n[{path}.vars]\n{}", lines(vars));
    }
    table
}

fn lines<'a>(keys: impl IntoIterator<Item = (&'a str, Option<Value>)>) -> String {
    let present = keys.into_iter().filter_map(|(key, value)| Some((key.to_string(), value?)));
    present.map(|entry| toml::Table::from_iter([entry]).to_string()).collect()
}

pub fn account(project: &Project, roles: &[Role], secrets: &Found) -> String {
    let width = project.services.keys().map(String::len).max().unwrap_or(0);
    let row = |service: &str, text: &str| wrapped(&format!("  {service:width$}  "), text);
    let merged = project.override_file.as_ref().map(|file| file.display());
    let mut text = merged.map_or(String::new(), |file| format!("{file} is merged in.\n\n"));
    text += "Services:\n";
    for role in roles {
        text += &row(&role.service, &describe(role));
    }
    for (name, service) in &project.services {
        text.extend(
            why_left_out(service).map(|why| row(name, &format!("left out, because {why}"))),
        );
    }
    let ignoring = roles.iter().filter(|role| !role.ignored.is_empty());
    let ignored: String =
        ignoring.map(|role| row(&role.service, &role.ignored.join(", "))).collect();
    if !ignored.is_empty() {
        text += &format!("\nIgnored:\n{ignored}");
    }
    let listed = |names: &BTreeSet<String>| {
        wrapped("  ", &names.iter().map(String::as_str).collect::<Vec<_>>().join(", "))
    };
    if !project.warnings.is_empty() {
        text += "\nCompose warns:\n";
        text.extend(project.warnings.iter().map(|warning| wrapped("  ", warning)));
    }
    if !secrets.replaced.is_empty() {
        text += &format!(
            "\nThe scenario has made-up values for the secrets in:\n{}",
            listed(&secrets.replaced)
        );
        text += "If an image has one of these passwords too, write it back.\n";
    }
    if !secrets.kept.is_empty() {
        text += "\nThese passwords are copied, because they are defaults, or also stand in other\n\
                 settings or in mounted files:\n";
        text += &listed(&secrets.kept);
    }
    let shared: BTreeSet<&str> =
        roles.iter().flat_map(|it| &it.mounts.shared).map(String::as_str).collect();
    if !shared.is_empty() {
        text += "\nThese volumes are shared, so a power loss proves nothing about their data:\n";
        text += &wrapped("  ", &shared.into_iter().collect::<Vec<_>>().join(", "));
    }
    text += "\naftermath neither pulls nor builds images. To get them:\n";
    text += "  docker compose pull --ignore-buildable\n";
    if roles.iter().any(|role| role.is_built) {
        text += "  docker compose build\n";
    }
    text
}

fn describe(role: &Role) -> String {
    let kind = match role.kind {
        Kind::Server(recipe) => format!("the server `{recipe}`"),
        Kind::MailCatcher => "replaced by the stand-in `smtp`".to_string(),
        Kind::Task => "a task that runs once".to_string(),
        Kind::Program => "a program under test".to_string(),
    };
    if role.name == role.service { kind } else { format!("{kind}, as the role `{}`", role.name) }
}

/// A text after a prefix, with further lines indented as far.
fn wrapped(prefix: &str, text: &str) -> String {
    let mut lines = vec![prefix.to_string()];
    for word in text.split_inclusive(' ') {
        let line = lines.last_mut().expect("there is one");
        if line.len() > prefix.len() && line.len() + word.trim_end().len() > WIDTH {
            lines.push(" ".repeat(prefix.len()) + word);
        } else {
            line.push_str(word);
        }
    }
    lines.iter().map(|line| format!("{}\n", line.trim_end())).collect()
}

//! The nodes that an input or an output names: a server that fits its kind, or the host of a URL.

use crate::service::entries::Entry;
use aftermath_core::application::Channel;
use aftermath_core::cluster::{ClusterSpec, Role};
use aftermath_core::servers::Protocol;
use aftermath_tables::diagnostic::{Problem, list, suggest};

/// The channel that a key such as `topic` names.
pub fn channel(kind: &str, name: &str) -> Option<Channel> {
    let channel = match kind {
        "topic" => Channel::Topic,
        "stream" => Channel::Stream,
        "list" => Channel::List,
        "queue" => Channel::Queue,
        _ => return None,
    };
    Some(channel(name.to_string()))
}

/// The server of an input or an output.
pub struct ServerPlace {
    pub node: String,
    pub protocol: Protocol,
}

/// The protocols that have this kind of input or output, and a recipe with one of them.
fn protocols_of(kind: &str) -> (&'static [Protocol], &'static str) {
    match kind {
        "topic" => (&[Protocol::Kafka], "kafka"),
        "stream" => (&[Protocol::Redis, Protocol::Nats], "redis"),
        "list" | "keys" => (&[Protocol::Redis], "redis"),
        "queue" => (&[Protocol::Amqp], "rabbitmq"),
        "calls" => (&[Protocol::StandIn], "http"),
        "mails" => (&[Protocol::Smtp], "smtp"),
        _ => (&[Protocol::Postgres, Protocol::Mysql], "postgres"),
    }
}

/// The server that `on` names, or else the only one that has this kind of input or output.
pub fn server(
    entry: &Entry,
    kind: &str,
    on: Option<&str>,
    spec: &ClusterSpec,
) -> Option<ServerPlace> {
    let (protocols, recipe) = protocols_of(kind);
    let protocol_of = |role: &Role| role.server.as_ref()?.protocol;
    let fitting: Vec<&Role> = (spec.roles.iter())
        .filter(|role| protocol_of(role).is_some_and(|own| protocols.contains(&own)))
        .collect();
    let names: Vec<&str> = fitting.iter().map(|role| role.name.as_str()).collect();
    let add_one = format!("add one to [servers], such as NAME = \"{recipe}\"");
    let role = match (on, &fitting[..]) {
        (None, [only]) => only,
        (None, []) => {
            let problem = Problem::new(format!("no server fits `{kind}`"));
            entry.key_error(kind, problem.help(add_one));
            return None;
        }
        (None, _) => {
            let problem = Problem::new(format!("several servers fit `{kind}`: {}", list(&names)));
            entry.key_error(kind, problem.help(format!("choose one: on = \"{}\"", names[0])));
            return None;
        }
        (Some(on), _) => {
            let is_named = |role: &&&Role| role.name == on || format!("{}1", role.name) == on;
            let Some(role) = fitting.iter().find(is_named) else {
                let message = if spec.has_name(on) {
                    format!("`{on}` is no server that fits `{kind}`")
                } else {
                    format!("there is no server `{on}`")
                };
                let known = suggest(on, names.iter().copied(), "servers that fit");
                let help = known.filter(|_| !names.is_empty()).unwrap_or(add_one);
                entry.error("on", Problem::new(message).help(help));
                return None;
            };
            role
        }
    };
    Some(ServerPlace { node: format!("{}1", role.name), protocol: protocol_of(role)? })
}

/// The nodes of a role, or the one node that has this name.
pub fn nodes(name: &str, spec: &ClusterSpec) -> Result<Vec<String>, Problem> {
    if spec.has_name(name) {
        return Ok(spec.expand(name));
    }
    let roles = spec.roles.iter().map(|role| role.name.clone());
    let known: Vec<String> = roles.chain(spec.nodes().map(|(node, _)| node)).collect();
    Err(Problem {
        message: format!("the {} has no node or role `{name}`", spec.noun()),
        help: suggest(name, known.iter().map(String::as_str), "roles and nodes"),
    })
}

/// The value of a key `http`.
pub struct Request {
    /// The method, if one is written.
    pub method: Option<String>,
    pub nodes: Vec<String>,
    pub authority: String,
    pub port: u16,
    /// The path with its query, as it is written.
    pub path: String,
}

/// Splits a text such as "POST /orders". The method may be missing.
pub fn method_and_url(text: &str) -> (Option<String>, &str) {
    let text = text.trim();
    match text.split_once(char::is_whitespace) {
        Some((word, url)) if word.chars().all(|c| c.is_ascii_alphabetic()) => {
            (Some(word.to_ascii_uppercase()), url.trim_start())
        }
        _ => (None, text),
    }
}

/// Reads a text such as "POST http://api:8000/orders".
pub fn request(text: &str, spec: &ClusterSpec) -> Result<Request, Problem> {
    let (method, url) = method_and_url(text);
    let role = spec.roles.first().map_or("api", |role| &role.name);
    let example = format!("\"http://{role}:8000/orders\"");
    if url.starts_with("https://") {
        let help = format!("let the application listen without TLS, and write {example}");
        return Err(Problem::new("`https` is not supported").help(help));
    }
    let Some(rest) = url.strip_prefix("http://") else {
        let problem = Problem::new("the URL must start with `http://`");
        return Err(problem.help(format!("write for example {example}")));
    };
    if rest.contains('#') {
        let problem = Problem::new("the part of a URL after `#` is never sent");
        return Err(problem.help("remove it, or write `%23` for the character"));
    }
    let (authority, path) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
    if authority.contains('@') {
        let problem = Problem::new("the URL cannot have a user or a password");
        return Err(problem.help("send them in a header: headers = { Authorization = \"…\" }"));
    }
    let (host, port) = match authority.rsplit_once(':').filter(|_| !authority.ends_with(']')) {
        Some((host, port)) => (host, Some(port)),
        None => (authority, None),
    };
    let is_local = ["localhost", "0.0.0.0", "[::1]"].contains(&host) || host.starts_with("127.");
    if is_local && !spec.has_name(host) {
        let problem =
            Problem::new(format!("`{host}` is not the application: each node has its own address"));
        let help = format!("name a role, as in {example}, and let it listen on 0.0.0.0 or $IP");
        return Err(problem.help(help));
    }
    let nodes = nodes(host, spec)?;
    let port = match port {
        Some(text) => text.parse().ok().filter(|port| *port > 0).ok_or_else(|| {
            Problem::new(format!("`{text}` is not a port")).help("write a number from 1 to 65535")
        })?,
        None => spec.server_at(&nodes[0]).map_or(80, |server| server.port),
    };
    let path = if path.starts_with('/') { path.to_string() } else { format!("/{path}") };
    Ok(Request { method, nodes, authority: authority.to_string(), port, path })
}

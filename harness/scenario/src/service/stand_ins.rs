//! The keys of the stand-ins `http` and `smtp`: their names, and how they answer.

use super::entries::{Entry, is_header_name};
use crate::application_sections::{Body, ServerTable};
use aftermath_core::servers::{Protocol, Route, StandIn};
use aftermath_tables::diagnostic::{Problem, suggest};
use serde_json::Value;
use std::net::Ipv4Addr;

const DEFAULT_REPLY: &str = r#"{"id": "{call}", "status": "ok"}"#;

/// The providers whose idempotency header is known. Their SDKs repeat a call and rely on it.
const IDEMPOTENCY_HEADERS: &[(&str, &str)] = &[("api.stripe.com", "Idempotency-Key")];

const ROUTE_EXAMPLE: &str =
    r#"routes."POST /v1/refunds" = { status = 201, reply = { id = "re_{call}" } }"#;

pub fn read(entry: &Entry, table: &ServerTable, protocol: Protocol) -> StandIn {
    if let Some(name) = table.idempotency_header.as_ref().filter(|name| !is_header_name(name)) {
        let problem = Problem::new(format!("`{name}` is not the name of a header"));
        entry.error("idempotency_header", problem.help("write for example \"Idempotency-Key\""));
    }
    let hosts = hosts(entry, table, protocol);
    let of_provider =
        IDEMPOTENCY_HEADERS.iter().find(|(host, _)| hosts.iter().any(|it| it == host));
    let default_header = of_provider.map(|(_, header)| header.to_string());
    let reply = match &table.reply {
        None => DEFAULT_REPLY.to_string(),
        Some(Body::Text(text)) => text.clone(),
        Some(Body::Json(fields)) => Value::Object(fields.0.clone()).to_string(),
    };
    let mut routes = Vec::new();
    for (written, keys) in &table.routes.0 {
        let usual = Route { pattern: String::new(), status: table.status, reply: reply.clone() };
        match route(written, keys, usual) {
            Ok(route) => routes.push(route),
            Err(problem) => entry.key_error(&format!("routes.{written}"), problem),
        }
    }
    routes.sort_by(|one, other| one.pattern.cmp(&other.pattern));
    StandIn {
        hosts,
        idempotency_header: table.idempotency_header.clone().or(default_header),
        is_lenient: table.lenient,
        status: table.status,
        reply,
        routes,
        delay_ns: table.delay.ns(),
    }
}

/// The pattern for calls that a text such as "POST /charges" or "/charges" stands for.
pub fn call_pattern(text: &str) -> Result<String, Problem> {
    let text = text.trim();
    let (method, path) = text.split_once(char::is_whitespace).unwrap_or(("*", text));
    let path = path.trim_start();
    if !path.starts_with(['/', '*']) {
        let help = "write a method and a path, such as \"POST /charges\"; `*` matches anything";
        return Err(Problem::new("this pattern can match no call").help(help));
    }
    if text == "*" {
        return Ok(text.to_string());
    }
    Ok(format!("{} {path}", method.to_ascii_uppercase()))
}

/// One entry of `routes`. What it leaves out is as in `usual`.
fn route(written: &str, keys: &Value, usual: Route) -> Result<Route, Problem> {
    let mut route = Route { pattern: call_pattern(written)?, ..usual };
    let Some(keys) = keys.as_object() else {
        let problem = Problem::new("a route is a table with `status` or `reply`");
        return Err(problem.help(format!("write for example {ROUTE_EXAMPLE}")));
    };
    for (key, value) in keys {
        match (key.as_str(), value) {
            ("reply", Value::String(text)) => route.reply.clone_from(text),
            ("reply", json) => route.reply = json.to_string(),
            ("status", status) => {
                let Some(status @ 200..=599) = status.as_u64() else {
                    let problem = Problem::new(format!("{status} is not the status of a reply"));
                    return Err(problem.help("write a number from 200 to 599"));
                };
                route.status = status as u16;
            }
            _ => {
                let known = suggest(key, ["status", "reply"], "its keys").unwrap_or_default();
                let problem = Problem::new(format!("a route has no key `{key}`"));
                return Err(problem.help(format!("{known} (as in {ROUTE_EXAMPLE})")));
            }
        }
    }
    Ok(route)
}

fn hosts(entry: &Entry, table: &ServerTable, protocol: Protocol) -> Vec<String> {
    let mut hosts = Vec::new();
    for (index, written) in table.hosts.iter().enumerate() {
        let host = written.to_ascii_lowercase();
        let key = format!("hosts.{index}");
        // A mail catcher in a Compose file has a plain name.
        let is_alias = protocol == Protocol::Smtp && is_free_plain_name(entry, &host);
        if !is_domain_name(&host) && !is_alias {
            let help = "write a whole name with a dot, such as \"api.stripe.com\", without a scheme, \
                        a port or `*`";
            entry.error(&key, Problem::new(format!("`{written}` is no domain name")).help(help));
        } else if let Some(other) = earlier_owner(entry, &host) {
            let problem = Problem::new(format!("the server `{other}` has the host `{host}` too"));
            entry.error(&key, problem.help("a name has one address: remove it from one of them"));
        }
        hosts.push(host);
    }
    hosts
}

fn is_domain_name(host: &str) -> bool {
    let is_label = |label: &str| {
        (1..64).contains(&label.len())
            && label.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '-')
            && label.trim_matches('-') == label
    };
    host.contains('.') && host.split('.').all(is_label) && host.parse::<Ipv4Addr>().is_err()
}

/// Whether a name has no dot, and is that of no role.
fn is_free_plain_name(entry: &Entry, host: &str) -> bool {
    let mut nodes = entry.settings.get("nodes").and_then(Value::as_array).into_iter().flatten();
    let is_role = entry.settings.get("servers").is_some_and(|servers| servers.get(host).is_some())
        || nodes.any(|node| node["role"] == host);
    let is_plain =
        host.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_".contains(letter));
    is_plain && !is_role && !["", "localhost"].contains(&host)
}

/// The server before this one that lists a host.
fn earlier_owner<'e>(entry: &'e Entry, host: &str) -> Option<&'e String> {
    let servers = entry.settings.get("servers")?.as_object()?;
    for (name, keys) in servers.iter().take_while(|(name, _)| **name != entry.name) {
        let mut hosts = keys["hosts"].as_array().into_iter().flatten().filter_map(Value::as_str);
        if hosts.any(|other| other.eq_ignore_ascii_case(host)) {
            return Some(name);
        }
    }
    None
}

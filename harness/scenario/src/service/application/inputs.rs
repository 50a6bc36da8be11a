//! One table `[inputs.NAME]`, and the message that it makes of each row.

use super::rows::{self, InputRow};
use super::{places, template};
use crate::application_sections::{Body, DESTINATIONS, InputTable};
use crate::document::plain;
use crate::run::Reader;
use crate::service::entries::{Entry, is_header_name};
use aftermath_core::application::{Channel, Destination, Input, Message};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::servers::Protocol;
use aftermath_systems::protocol::{Nanos, SECOND};
use aftermath_tables::diagnostic::Problem;
use serde::de::IgnoredAny;
use std::collections::BTreeMap;

/// The latest time at which a message may be due: ten days.
const DUE_MAX_NS: Nanos = 10 * 24 * 3_600 * SECOND;

/// Requests with these methods have no body unless the scenario gives one.
const METHODS_WITHOUT_BODY: [&str; 3] = ["GET", "HEAD", "DELETE"];

/// Where the messages of an input go.
struct Target {
    nodes: Vec<String>,
    destination: Destination,
    /// The protocol of its server, if it has one.
    protocol: Option<Protocol>,
    /// The path of a request, with its placeholders.
    path: String,
}

/// A problem, with the key of the input at which it is shown.
type Located = (String, Problem);

/// Reads an input with its messages; `None` after an error.
pub fn read(entry: &Entry, reader: &Reader, spec: &ClusterSpec) -> Option<(Input, Vec<Message>)> {
    let table: InputTable = entry.parse()?;
    let (kind, text) = entry.kind(DESTINATIONS, "input")?;
    let target = target(entry, &table, kind, text, spec);
    let rows = rows::read(entry, &table, reader, &spec.folder);
    let target = target?;
    reject_unused_keys(entry, kind, &target);
    check_headers(entry, &table);
    let mut messages = Vec::new();
    for row in rows? {
        let wait_ns = table.every.ns().saturating_mul(row.number as u64 - 1);
        let due_ns = table.start.ns().saturating_add(wait_ns);
        if due_ns > DUE_MAX_NS {
            let problem = Problem::new("the last message would be due after more than ten days");
            entry.name_error(problem.help("lower `count`, `every` or `start`"));
            return None;
        }
        let message = message(&table, &target, &row);
        let message = message.map_err(|(key, problem)| entry.error(&key, problem)).ok()?;
        messages.push(Message { id: format!("{}-{}", entry.name, row.number), due_ns, ..message });
    }
    let Target { nodes, destination, .. } = target;
    let input = Input { name: entry.name.clone(), nodes, destination, resends: table.resend };
    entry.finish((input, messages))
}

fn target(
    entry: &Entry,
    table: &InputTable,
    kind: &str,
    text: &str,
    spec: &ClusterSpec,
) -> Option<Target> {
    match kind {
        "command" => {
            entry.reject(
                "on",
                "a command",
                "it runs on a client, which reaches all nodes: remove it",
            );
            let destination = Destination::Command(text.to_string());
            Some(Target { nodes: Vec::new(), destination, protocol: None, path: String::new() })
        }
        "http" => {
            entry.reject("on", "`http`", "the URL names the role or the node: remove it");
            let request = places::request(text, spec);
            let request = request.map_err(|problem| entry.error(kind, problem)).ok()?;
            let method = request.method.unwrap_or_else(|| "POST".to_string());
            let destination = Destination::Http { method, port: request.port };
            Some(Target { nodes: request.nodes, destination, protocol: None, path: request.path })
        }
        _ => {
            let server = places::server(entry, kind, table.on.as_deref(), spec)?;
            let channel = places::channel(kind, text);
            Some(Target {
                nodes: vec![server.node],
                destination: channel.map_or(Destination::Sql, Destination::Channel),
                protocol: Some(server.protocol),
                path: String::new(),
            })
        }
    }
}

fn reject_unused_keys(entry: &Entry, kind: &str, target: &Target) {
    let subject = format!("`{kind}`");
    if !matches!(target.destination, Destination::Channel(Channel::Topic(_))) {
        let help = "it is the key of a Kafka record; the columns that identify a row are the `key` \
                    of an output";
        entry.reject("key", &subject, help);
    }
    if target.destination == Destination::Sql {
        entry.reject("body", &subject, "write placeholders such as {n} in the statement");
    }
    let is_broker =
        matches!(target.protocol, Some(Protocol::Kafka | Protocol::Amqp | Protocol::Nats));
    if !is_broker && kind != "http" {
        entry.reject("headers", &subject, "only HTTP, Kafka, RabbitMQ and NATS have headers");
    }
}

fn check_headers(entry: &Entry, table: &InputTable) {
    for (name, value) in &table.headers.0 {
        let key = format!("headers.{name}");
        if !is_header_name(name) {
            let problem = Problem::new(format!("`{name}` is not the name of a header"));
            entry.key_error(&key, problem.help("write it without spaces and without a colon"));
        } else if value.is_array() || value.is_object() {
            let problem = Problem::new(format!("the header `{name}` must be a string"));
            entry.error(&key, problem.help("write a name with dots in quotes"));
        }
    }
}

/// The message of a row, without its id and its time.
fn message(table: &InputTable, target: &Target, row: &InputRow) -> Result<Message, Located> {
    let body = body(table, target, row)?;
    let mut headers = match &target.destination {
        Destination::Http { .. } => default_headers(row, &body),
        Destination::Command(_) => variables(row).map_err(at("command"))?,
        _ => BTreeMap::new(),
    };
    for (name, value) in &table.headers.0 {
        let value = plain(value);
        headers.retain(|default, _| !default.eq_ignore_ascii_case(name));
        // The connector of NATS has a default header of its own, which an empty value replaces.
        if !value.is_empty() || target.protocol == Some(Protocol::Nats) {
            let value = template::text(&value, row).map_err(at(&format!("headers.{name}")))?;
            headers.insert(name.clone(), value);
        }
    }
    let is_command = matches!(target.destination, Destination::Command(_));
    let forbidden: &[char] = if is_command { &['\0'] } else { &['\0', '\r', '\n'] };
    if let Some((name, _)) = headers.iter().find(|(_, value)| value.contains(forbidden)) {
        let message = format!("`{name}` would have a control character in row {}", row.number);
        let problem = Problem::new(message).help("remove it from the value");
        return Err((format!("headers.{name}"), problem));
    }
    let key = table.key.as_ref().map(|key| template::text(key, row));
    Ok(Message {
        path: template::path(&target.path, row).map_err(at("http"))?,
        key: key.transpose().map_err(at("key"))?,
        headers,
        body,
        ..Message::default()
    })
}

fn at(key: &str) -> impl FnOnce(Problem) -> Located {
    move |problem| (key.to_string(), problem)
}

fn body(table: &InputTable, target: &Target, row: &InputRow) -> Result<String, Located> {
    if let Some(statement) = &table.sql {
        let is_mysql = target.protocol == Some(Protocol::Mysql);
        return template::sql(statement, row, is_mysql).map_err(at("sql"));
    }
    match (&table.body, &target.destination) {
        (Some(Body::Text(text)), _) if has_typographic_key(text) => {
            let problem = Problem::new("this body looks like JSON, but has typographic quotes");
            Err(("body".to_string(), problem.help("replace them with straight ones")))
        }
        (Some(Body::Text(text)), _) => template::body(text, row).map_err(at("body")),
        (Some(Body::Json(fields)), _) => template::object(&fields.0, row).map_err(at("body")),
        (None, Destination::Http { method, .. }) if METHODS_WITHOUT_BODY.contains(&&**method) => {
            Ok(String::new())
        }
        (None, _) => Ok(row.json.clone()),
    }
}

/// Whether a body would be a JSON object if an editor had not replaced its quotes.
fn has_typographic_key(body: &str) -> bool {
    let inside = body.trim_start().strip_prefix('{');
    inside.is_some_and(|inside| inside.trim_start().starts_with(['“', '„']))
}

fn default_headers(row: &InputRow, body: &str) -> BTreeMap<String, String> {
    let mut headers = BTreeMap::new();
    headers.insert("Idempotency-Key".to_string(), row.cells["id"].text());
    if body.trim_start().starts_with(['{', '[']) && serde_json::from_str::<IgnoredAny>(body).is_ok()
    {
        headers.insert("Content-Type".to_string(), "application/json".to_string());
    }
    headers
}

/// The columns of a row as the environment variables of a command.
fn variables(row: &InputRow) -> Result<BTreeMap<String, String>, Problem> {
    let mut variables = BTreeMap::new();
    for (column, cell) in &row.cells {
        let word = column.replace(|c: char| !c.is_ascii_alphanumeric(), "_").to_ascii_uppercase();
        if variables.insert(format!("INPUT_{word}"), cell.text()).is_some() {
            let message = format!("two columns would be the variable `INPUT_{word}`");
            return Err(Problem::new(message).help(format!("rename the column `{column}`")));
        }
    }
    Ok(variables)
}

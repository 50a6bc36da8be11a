//! The message that an input makes of a row.

use super::multipart;
use super::places::Request;
use super::rows::InputRow;
use super::template;
use crate::application_sections::{Body, InputTable};
use crate::document::plain;
use crate::service::entries::is_header_name;
use aftermath_core::application::{Blank, Destination, Input, Message};
use aftermath_core::servers::Protocol;
use aftermath_tables::diagnostic::Problem;
use serde::de::IgnoredAny;
use std::collections::BTreeMap;

/// Requests with these methods have no body unless the scenario gives one.
const METHODS_WITHOUT_BODY: [&str; 3] = ["GET", "HEAD", "DELETE"];

const FORM_TYPE: &str = "application/x-www-form-urlencoded";

/// Where the messages of an input go.
pub struct Target {
    pub nodes: Vec<String>,
    pub destination: Destination,
    /// The protocol of its server, if it has one.
    pub protocol: Option<Protocol>,
    /// The path of a request, with its placeholders.
    pub path: String,
}

/// A problem, with the key of the input at which it is shown.
pub type Located = (String, Problem);

impl Target {
    pub fn of_request(request: Request) -> Target {
        let method = request.method.unwrap_or_else(|| "POST".to_string());
        let destination =
            Destination::Http { method, authority: request.authority, port: request.port };
        Target { nodes: request.nodes, destination, protocol: None, path: request.path }
    }

    /// A destination that is at no node.
    pub fn of_client(destination: Destination) -> Target {
        Target { nodes: Vec::new(), destination, protocol: None, path: String::new() }
    }

    pub fn input(&self, name: &str, resends: bool) -> Input {
        let Target { nodes, destination, .. } = self;
        Input {
            name: name.to_string(),
            nodes: nodes.clone(),
            destination: destination.clone(),
            resends,
            ignored_in_reply: Vec::new(),
            may_be_refused: false,
        }
    }
}

/// The mistakes in the headers and the body that no row can mend.
pub fn mistakes(table: &InputTable) -> Vec<Located> {
    let mut found = Vec::new();
    for (name, value) in &table.headers.0 {
        let key = format!("headers.{name}");
        if !is_header_name(name) {
            let problem = Problem::new(format!("`{name}` is not the name of a header"));
            found.push((key, problem.help("write it without spaces and without a colon")));
        } else if value.is_array() || value.is_object() {
            let problem = Problem::new(format!("the header `{name}` must be a string"));
            found.push((key, problem.help("write a name with dots in quotes")));
        }
    }
    if table.body.is_some() && table.form.is_some() {
        let problem = Problem::new("`body` and `form` are mutually exclusive");
        found.push(("form".to_string(), problem.help("keep one of them")));
    }
    found
}

/// The message of a row, without its id and its time.
pub fn of_row(table: &InputTable, target: &Target, row: &InputRow) -> Result<Message, Located> {
    let body = body(table, target, row)?;
    let mut headers = match &target.destination {
        Destination::Http { .. } => default_headers(table, row, &body),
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
    if is_multipart(table) {
        headers.retain(|name, _| !name.eq_ignore_ascii_case("content-type"));
        headers.insert("Content-Type".to_string(), multipart::content_type());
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
    if let Some(fields) = &table.form {
        let encode = if is_multipart(table) { multipart::body } else { template::form };
        return encode(&fields.0, row).map_err(at("form"));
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

fn is_multipart(table: &InputTable) -> bool {
    let mut types =
        table.headers.0.iter().filter(|(name, _)| name.eq_ignore_ascii_case("content-type"));
    table.form.is_some()
        && types.any(|(_, value)| plain(value).eq_ignore_ascii_case(multipart::TYPE))
}

/// Whether a body would be a JSON object if an editor had not replaced its quotes.
fn has_typographic_key(body: &str) -> bool {
    let inside = body.trim_start().strip_prefix('{');
    inside.is_some_and(|inside| inside.trim_start().starts_with(['“', '„']))
}

fn default_headers(table: &InputTable, row: &InputRow, body: &str) -> BTreeMap<String, String> {
    let mut headers = BTreeMap::new();
    headers.insert("Idempotency-Key".to_string(), row.cells["id"].text());
    if table.form.is_some() {
        headers.insert("Content-Type".to_string(), FORM_TYPE.to_string());
    } else if is_json(body) {
        headers.insert("Content-Type".to_string(), "application/json".to_string());
    }
    headers
}

/// Whether a body is a JSON object or array once a run has put values in the place of its blanks.
fn is_json(body: &str) -> bool {
    let mut pieces = body.split(Blank::MARKER_START);
    let mut sample = pieces.next().unwrap_or_default().to_string();
    for piece in pieces {
        // The index of the blank stays as a number.
        sample += &piece.replacen('~', "", 1);
    }
    sample.trim_start().starts_with(['{', '['])
        && serde_json::from_str::<IgnoredAny>(&sample).is_ok()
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

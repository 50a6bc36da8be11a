//! The headers and the login with which an `http` output is read.

use super::blanks::Blanks;
use super::rows::InputRow;
use super::template;
use crate::application_sections::Fields;
use crate::service::entries::{Entry, is_header_name};
use aftermath_core::application::{Access, Application, Blank, Destination, FlowPart, Message};
use aftermath_tables::diagnostic::Problem;
use serde_json::Value;
use std::collections::BTreeMap;

/// The headers of an input that describe only its own request.
const OF_ONE_REQUEST: [&str; 2] = ["content-type", "idempotency-key"];

/// The written `headers` of an output, or else those of the first request to its nodes and its port.
/// `None` if there are neither, or after an error.
pub fn read(
    entry: &Entry,
    headers: &Fields,
    (nodes, port): (&[String], u16),
    application: &Application,
) -> Option<Access> {
    let login_of = |message: &Message| message.flow.as_ref()?.login;
    let goes_there = |message: &&Message| {
        let input = &application.inputs[message.input];
        matches!(input.destination, Destination::Http { port: own, .. } if own == port)
            && input.nodes.iter().any(|node| nodes.contains(node))
    };
    let first =
        application.messages.iter().filter(goes_there).min_by_key(|it| login_of(it).is_none());
    if headers.0.is_empty() {
        return borrowed(first?);
    }
    // The login may be at another host, such as that of an identity provider.
    let login = first.into_iter().chain(&application.messages).find_map(login_of);
    let mut blanks = Blanks::new(0, login.is_some());
    let mut filled = BTreeMap::new();
    for (name, value) in &headers.0 {
        let text = header(name, value, &mut blanks);
        let text = text.map_err(|problem| entry.error(&format!("headers.{name}"), problem)).ok()?;
        filled.insert(name.clone(), text);
    }
    let flow = Some(FlowPart { login, blanks: blanks.list, ..FlowPart::default() });
    Some(Access {
        request: Message { headers: filled, flow, ..Message::default() },
        is_borrowed: false,
    })
}

fn header(name: &str, value: &Value, blanks: &mut Blanks) -> Result<String, Problem> {
    let is_valid = |text: &&str| is_header_name(name) && !text.contains(['\0', '\r', '\n']);
    let Some(text) = value.as_str().filter(is_valid) else {
        let problem = Problem::new(format!("`{name}` is no header with a text of one line"));
        return Err(problem.help("write for example Authorization = \"Bearer {login.token}\""));
    };
    let text = blanks.extract(text)?;
    template::text(&text, &blanks.added_to(&InputRow::default()))
}

fn borrowed(message: &Message) -> Option<Access> {
    let mut part = message.flow.clone().unwrap_or_default();
    let mut headers = message.headers.clone();
    headers.retain(|name, _| !OF_ONE_REQUEST.contains(&name.to_lowercase().as_str()));
    // An output is in no flow, so it has no earlier replies. Other blanks keep their numbers.
    for (index, blank) in part.blanks.iter().enumerate() {
        if matches!(blank, Blank::Reply { .. }) {
            headers.retain(|_, value| !value.contains(&Blank::marker(index)));
        }
    }
    part.position = 0;
    let is_useful = part.login.is_some() || !headers.is_empty();
    let request = Message { headers, flow: Some(part), ..Message::default() };
    is_useful.then_some(Access { request, is_borrowed: true })
}

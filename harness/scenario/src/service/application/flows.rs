//! The keys `flow` and `login` of an input: requests that depend on the replies before them.

use super::blanks::Blanks;
use super::messages::{self, Target};
use super::places;
use super::rows::InputRow;
use crate::application_sections::{Body, InputTable, RequestEntry, RequestTable};
use crate::service::entries::Entry;
use aftermath_core::application::{Application, Destination, FlowPart, Input, Login, Message};
use aftermath_core::cluster::ClusterSpec;
use aftermath_tables::diagnostic::Problem;
use serde_json::Value;

/// The name of the inputs that say where the requests of logins go.
const LOGIN: &str = "login";

/// One request of a flow or a login, before it is filled in.
struct Template {
    /// Its keys, as if it were an input of its own.
    table: InputTable,
    target: Target,
    blanks: Blanks,
    /// What its keys start with below the input, such as "flow.1.".
    place: String,
}

/// The requests of an input.
pub struct Flow {
    login: Vec<Template>,
    requests: Vec<Template>,
}

impl Flow {
    /// Reads an input that has `flow`, or `http` with a `login`; `None` after an error.
    pub fn read(entry: &Entry, table: &InputTable, spec: &ClusterSpec) -> Option<Flow> {
        entry.reject("on", "a request", "the URL names the role or the node: remove it");
        entry.reject("key", "a request", "it is the key of a Kafka record: remove it");
        let mut flow = Flow { login: Vec::new(), requests: Vec::new() };
        let of_login =
            if entry.has("login") { listed(entry, "login", &table.login)? } else { Vec::new() };
        for (place, mut keys) in of_login {
            if keys.may_be_refused {
                let problem = Problem::new("a login must be accepted").help("remove this key");
                entry.key_error(&format!("{place}may_be_refused"), problem);
            }
            // A login is made once, so it has neither the body nor the key of a row.
            if keys.body.is_none() && keys.form.is_none() {
                keys.body = Some(Body::Text(String::new()));
            }
            keys.headers.0.entry("Idempotency-Key").or_insert("".into());
            let blanks = Blanks::new(flow.login.len(), false);
            flow.login.push(Template::read(entry, place, keys, blanks, flow.last(), spec)?);
        }
        for (place, keys) in own_requests(entry, table)? {
            let blanks = Blanks::new(flow.requests.len(), !flow.login.is_empty());
            flow.requests.push(Template::read(entry, place, keys, blanks, flow.last(), spec)?);
        }
        Some(flow)
    }

    fn last(&self) -> Option<&Target> {
        self.requests.last().or(self.login.last()).map(|template| &template.target)
    }

    /// Adds an input for each request to the application, and the logins of these rows. Returns the
    /// messages in their order, without their times; `None` after an error.
    pub fn add_to(
        &self,
        application: &mut Application,
        entry: &Entry,
        resends: bool,
        rows: &[InputRow],
    ) -> Option<Vec<Message>> {
        let first_input = application.inputs.len();
        for template in &self.requests {
            let may_be_refused = template.table.may_be_refused;
            let input = template.target.input(&entry.name, resends);
            application.inputs.push(Input { may_be_refused, ..input });
        }
        let length = self.requests.len();
        let mut messages = Vec::new();
        for row in rows {
            let flow = format!("{}-{}", entry.name, row.number);
            let mut login = None;
            if !self.login.is_empty() {
                login = Some(self.add_login(application, entry, row)?);
            }
            for (position, template) in self.requests.iter().enumerate() {
                let part =
                    FlowPart { flow: flow.clone(), position, length, login, blanks: Vec::new() };
                let mut message = template.message(entry, row, part)?;
                message.input = first_input + position;
                message.id = flow.clone();
                if length > 1 {
                    message.id += &format!(".{}", position + 1);
                }
                messages.push(message);
            }
        }
        Some(messages)
    }

    /// Returns the index of a row's login. All rows and inputs with the same requests share one.
    fn add_login(
        &self,
        application: &mut Application,
        entry: &Entry,
        row: &InputRow,
    ) -> Option<usize> {
        let mut requests = Vec::new();
        for (position, template) in self.login.iter().enumerate() {
            let part = FlowPart { position, length: self.login.len(), ..FlowPart::default() };
            let input = template.target.input(LOGIN, true);
            let input = index_of(input, &mut application.inputs);
            requests.push(Message { input, ..template.message(entry, row, part)? });
        }
        Some(index_of(Login { requests }, &mut application.logins))
    }
}

/// Moves the requests of the last flow behind those of other inputs, so that it can be held back whole.
/// Each place in the list keeps its time.
pub fn gather_last(application: &mut Application) {
    let Some(last) = application.messages.len().checked_sub(1) else { return };
    let times = Vec::from_iter(application.messages.iter().map(|message| message.due_ns));
    for (moved, earlier) in application.earlier_in_flow(last).into_iter().enumerate() {
        application.messages[earlier - moved..last].rotate_left(1);
    }
    for (message, due_ns) in application.messages.iter_mut().zip(times) {
        message.due_ns = due_ns;
    }
}

/// The index of an item in a list, to which it is added if it is new.
fn index_of<T: PartialEq>(item: T, list: &mut Vec<T>) -> usize {
    list.iter().position(|other| *other == item).unwrap_or_else(|| {
        list.push(item);
        list.len() - 1
    })
}

fn keys_of(request: &RequestEntry) -> RequestTable {
    match request {
        RequestEntry::Url(url) => {
            RequestTable { http: Some(url.clone()), ..RequestTable::default() }
        }
        RequestEntry::Table(keys) => (**keys).clone(),
    }
}

/// The requests in a list, each with its place.
fn listed(
    entry: &Entry,
    key: &str,
    requests: &[RequestEntry],
) -> Option<Vec<(String, RequestTable)>> {
    if requests.is_empty() {
        let help = "list its requests, such as \"POST http://api:8000/carts\", or remove it";
        entry.error(key, Problem::new(format!("`{key}` has no request")).help(help));
        return None;
    }
    let with_place = |(index, request)| (format!("{key}.{index}."), keys_of(request));
    Some(requests.iter().enumerate().map(with_place).collect())
}

/// The requests that each row makes. All have the `headers` of the input.
fn own_requests(entry: &Entry, table: &InputTable) -> Option<Vec<(String, RequestTable)>> {
    let InputTable { http, body, form, headers, .. } = table.clone();
    if http.is_some() {
        let keys = RequestTable { http, body, form, headers, ..RequestTable::default() };
        return Some(vec![(String::new(), keys)]);
    }
    for key in ["body", "form"] {
        entry.reject(key, "a `flow`", "write it in the table of one of its requests");
    }
    let mut requests = listed(entry, "flow", &table.flow)?;
    for (position, (_, keys)) in requests.iter_mut().enumerate() {
        let mut defaults = headers.0.clone();
        if table.flow.len() > 1 {
            // The application may keep the keys of all routes in one place.
            let key = format!("{{id}}.{}", position + 1);
            let is_key = |name: &String| name.eq_ignore_ascii_case("idempotency-key");
            if !defaults.keys().any(is_key) {
                defaults.insert("Idempotency-Key".to_string(), key.into());
            }
        }
        for (name, value) in defaults {
            if !keys.headers.0.keys().any(|own| own.eq_ignore_ascii_case(&name)) {
                keys.headers.0.insert(name, value);
            }
        }
    }
    Some(requests)
}

impl Template {
    /// `previous` is the target of the request before it, whose host a mere path means.
    fn read(
        entry: &Entry,
        place: String,
        keys: RequestTable,
        mut blanks: Blanks,
        previous: Option<&Target>,
        spec: &ClusterSpec,
    ) -> Option<Template> {
        let report = |key: &str, problem| entry.error(&located(entry, &place, key), problem);
        let mut written = serde_json::to_value(keys).expect("a request is plain data");
        for (key, value) in written.as_object_mut()? {
            blanks.extract_all(value).map_err(|problem| report(key, problem)).ok()?;
        }
        let RequestTable { http, body, form, headers, may_be_refused } =
            serde_json::from_value(written).ok()?;
        let target = target(http.as_deref()?, previous, spec);
        let target = target.map_err(|problem| report("http", problem)).ok()?;
        let table = InputTable { body, form, headers, may_be_refused, ..InputTable::default() };
        for (key, problem) in messages::mistakes(&table) {
            entry.key_error(&located(entry, &place, &key), problem);
        }
        Some(Template { table, target, blanks, place })
    }

    fn message(&self, entry: &Entry, row: &InputRow, part: FlowPart) -> Option<Message> {
        match messages::of_row(&self.table, &self.target, &self.blanks.added_to(row)) {
            Ok(message) => {
                let flow = Some(FlowPart { blanks: self.blanks.list.clone(), ..part });
                Some(Message { flow, ..message })
            }
            Err((key, problem)) => {
                entry.error(&located(entry, &self.place, &key), problem);
                None
            }
        }
    }
}

/// The path below the input at which a key of a request is written. The request may be a mere URL,
/// and a header may come from the input.
fn located(entry: &Entry, place: &str, key: &str) -> String {
    let is_written = |path: &String| {
        entry.settings.get(&format!("{}.{path}", entry.path)).is_some_and(|it| *it != Value::Null)
    };
    let is_inherited = place.starts_with("flow") && key.starts_with("headers");
    let of_input = is_inherited.then(|| key.to_string());
    let mut paths = [format!("{place}{key}")].into_iter().chain(of_input);
    paths.find(is_written).unwrap_or_else(|| place.strip_suffix('.').unwrap_or(key).to_string())
}

fn target(text: &str, previous: Option<&Target>, spec: &ClusterSpec) -> Result<Target, Problem> {
    let (method, url) = places::method_and_url(text);
    if let Some(Target { nodes, destination: Destination::Http { authority, port, .. }, .. }) =
        previous
        && url.starts_with(['/', '{'])
    {
        return Ok(Target::of_request(places::Request {
            method,
            nodes: nodes.clone(),
            authority: authority.clone(),
            port: *port,
            path: url.to_string(),
        }));
    }
    places::request(text, spec).map(Target::of_request)
}

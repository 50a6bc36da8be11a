//! One table `[inputs.NAME]`: where its messages go, and when.

use super::flows::Flow;
use super::messages::{self, Target};
use super::places;
use super::rows::{self, InputRow};
use crate::application_sections::{DESTINATIONS, InputTable};
use crate::run::Reader;
use crate::service::entries::Entry;
use aftermath_core::application::{Application, Channel, Destination, Message};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::servers::Protocol;
use aftermath_systems::protocol::{Nanos, SECOND};
use aftermath_tables::diagnostic::Problem;

/// The latest time at which a message may be due: ten days.
const DUE_MAX_NS: Nanos = 10 * 24 * 3_600 * SECOND;

/// Adds an input with its messages to an application; `None` after an error.
pub fn add(
    entry: &Entry,
    reader: &Reader,
    spec: &ClusterSpec,
    application: &mut Application,
) -> Option<()> {
    let table: InputTable = entry.parse()?;
    let (kind, text) = entry.kind(DESTINATIONS, "input")?;
    let read_rows = || rows::read(entry, &table, reader, &spec.folder);
    let messages = if kind == "flow" || (kind == "http" && entry.has("login")) {
        let flow = Flow::read(entry, &table, spec);
        let rows = read_rows();
        flow?.add_to(application, entry, table.resend, &rows?)?
    } else {
        let target = target(entry, &table, kind, text, spec);
        let rows = read_rows();
        let target = target?;
        reject_unused_keys(entry, kind, &target);
        for (key, problem) in messages::mistakes(&table) {
            entry.key_error(&key, problem);
        }
        application.inputs.push(target.input(&entry.name, table.resend));
        single_messages(entry, &table, &target, &rows?, application.inputs.len() - 1)?
    };
    // The other requests of a flow have keys of their own, so that one excuse does not cover them all.
    if let Some(last) = messages.last() {
        application.inputs[last.input].may_be_refused |= table.may_be_refused;
    }
    for (earlier, message) in (0..).zip(messages) {
        application.inputs[message.input].ignored_in_reply.clone_from(&table.ignore_reply);
        let due_ns = table.start.ns().saturating_add(table.every.ns().saturating_mul(earlier));
        if due_ns > DUE_MAX_NS {
            let problem = Problem::new("the last message would be due after more than ten days");
            entry.name_error(problem.help("lower `count`, `every` or `start`"));
            return None;
        }
        application.messages.push(Message { due_ns, ..message });
    }
    entry.finish(())
}

/// One message for each row, without its time. `input` is the index of their input.
fn single_messages(
    entry: &Entry,
    table: &InputTable,
    target: &Target,
    rows: &[InputRow],
    input: usize,
) -> Option<Vec<Message>> {
    let mut all = Vec::new();
    for row in rows {
        let message = messages::of_row(table, target, row);
        let message = message.map_err(|(key, problem)| entry.error(&key, problem)).ok()?;
        all.push(Message { input, id: format!("{}-{}", entry.name, row.number), ..message });
    }
    Some(all)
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
            Some(Target::of_client(Destination::Command(text.to_string())))
        }
        "append" => {
            entry.reject("on", "`append`", "all nodes see the files below `$RUN/`: remove it");
            check_file(text).map_err(|problem| entry.error(kind, problem)).ok()?;
            Some(Target::of_client(Destination::File(text.to_string())))
        }
        "http" => {
            entry.reject("on", "`http`", "the URL names the role or the node: remove it");
            let request = places::request(text, spec);
            request.map(Target::of_request).map_err(|problem| entry.error(kind, problem)).ok()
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

/// The file must be in the shared folder. A power loss of a node would take lines from its own disk
/// that were acknowledged, and the application could not be blamed for that.
fn check_file(path: &str) -> Result<(), Problem> {
    let is_plain = |name: &str| !["", ".", ".."].contains(&name) && !name.contains(['*', '{']);
    if path.strip_prefix("$RUN/").is_some_and(|inside| inside.split('/').all(is_plain)) {
        return Ok(());
    }
    let problem =
        Problem::new(format!("`{path}` is not one file in the folder that all nodes share"));
    Err(problem
        .help("write for example \"$RUN/orders.jsonl\", and give your program the same path"))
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
    if kind != "http" {
        entry.reject("form", &subject, "only a request has a form: write `body`");
        entry.reject("ignore_reply", &subject, "only a request has a reply: remove it");
        entry.reject("login", &subject, "it is for `http` and `flow`: remove it");
    }
    let is_broker =
        matches!(target.protocol, Some(Protocol::Kafka | Protocol::Amqp | Protocol::Nats));
    if !is_broker && kind != "http" {
        entry.reject("headers", &subject, "only HTTP, Kafka, RabbitMQ and NATS have headers");
    }
}

//! One table `[outputs.NAME]`.

use super::{access, places, template};
use crate::application_sections::{Fields, OutputTable, SOURCES};
use crate::service::entries::Entry;
use crate::service::stand_ins;
use crate::values::Positive;
use aftermath_core::application::{Application, Compare, Output, Row, Source, View, cells};
use aftermath_core::cluster::ClusterSpec;
use aftermath_systems::protocol::{MILLISECOND, Nanos};
use aftermath_tables::diagnostic::Problem;
use serde_json::Value;

/// Each read of a command starts a process, so a command is read less often.
const COMMAND_PERIOD_NS: Nanos = 500 * MILLISECOND;

/// Reads an output of an application that has its inputs; `None` after an error.
pub fn read(entry: &Entry, spec: &ClusterSpec, inputs: &Application) -> Option<Output> {
    let table: OutputTable = entry.parse()?;
    let (kind, text) = entry.kind(SOURCES, "output")?;
    let compare = compare(entry, &table);
    if kind != "sql" {
        let help = "it is the file that `sql` queries: remove it";
        entry.reject("sqlite", &format!("`{kind}`"), help);
    }
    if table.sqlite.is_none() {
        entry.reject("not_pending", "an output without `sqlite`", "write it in [servers] instead");
    }
    if table.given_up {
        for key in ["rows", "guarantee", "end_to_end", "ordered", "independent"] {
            entry.reject(key, "an output with `given_up`", "it is not compared: remove this key");
        }
    }
    let (nodes, source) = source(entry, &table, kind, text, spec)?;
    let access = match &source {
        Source::Http { port, .. } => access::read(entry, &table.headers, (&nodes, *port), inputs),
        _ => {
            entry.reject("headers", &format!("`{kind}`"), "only `http` has headers: remove them");
            None
        }
    };
    let default_period_ns = if kind == "command" { COMMAND_PERIOD_NS } else { Output::PERIOD_NS };
    let output = Output {
        name: entry.name.clone(),
        nodes,
        source,
        access,
        key: table.key,
        compare,
        ignore: table.ignore,
        rows: (table.rows.map(|rows| rows.into_iter().map(row_of).collect()))
            .or(table.given_up.then(Vec::new)),
        claims: table.guarantee,
        is_end_to_end: table.end_to_end,
        is_ordered: table.ordered,
        is_independent: table.independent,
        lists_given_up: table.given_up,
        is_discovered: false,
        lacks_guarantee: false,
        not_pending: table.not_pending,
        has_default_period: table.every.is_none(),
        period_ns: table.every.map_or(default_period_ns, Positive::ns),
    };
    check_columns(entry, &output);
    entry.finish(output)
}

fn row_of(fields: Fields) -> Row {
    cells::from_text(Value::Object(fields.0).to_string().as_bytes())
}

fn compare(entry: &Entry, table: &OutputTable) -> Compare {
    let has_key = !table.key.is_empty();
    let compare = table.compare.unwrap_or(if has_key { Compare::Key } else { Compare::Multiset });
    if compare == Compare::Key && !has_key {
        let help = "name the columns that identify a row, key = [\"id\"], or remove `compare`";
        entry.error("compare", Problem::new("comparing by key needs a `key`").help(help));
    } else if compare == Compare::Multiset && has_key {
        let problem = Problem::new("a multiset is compared by whole rows, so it has no `key`");
        entry.key_error("key", problem.help("remove `key` or `compare`"));
    }
    compare
}

fn check_columns(entry: &Entry, output: &Output) {
    for (index, column) in output.ignore.iter().enumerate() {
        entry.text(&format!("ignore.{index}"), column);
    }
    let view = View::of(output);
    for (index, row) in output.rows.iter().flatten().enumerate() {
        let problem = match row.keys().find(|column| !view.shows(column)) {
            Some(column) => Problem::new(format!("`{column}` is stated, and also ignored"))
                .help("remove it from `rows` or from `ignore`"),
            None if row.is_empty() => Problem::new("this row has no column")
                .help("write it like { name = \"ann\", balance = 12 }"),
            None => continue,
        };
        entry.error(&format!("rows.{index}"), problem);
    }
    for (index, column) in output.key.iter().enumerate() {
        let key = format!("key.{index}");
        if entry.text(&key, column).is_some() && !view.shows(column) {
            let problem = Problem::new(format!("`{column}` is part of the key, and also ignored"));
            entry.error(&key, problem.help("remove it from `key` or from `ignore`"));
        }
    }
}

/// The nodes at which the output is read, and what is read there.
fn source(
    entry: &Entry,
    table: &OutputTable,
    kind: &str,
    text: &str,
    spec: &ClusterSpec,
) -> Option<(Vec<String>, Source)> {
    let on = table.on.as_deref();
    match (kind, &table.sqlite) {
        ("command", _) => {
            entry.reject(
                "on",
                "a command",
                "it runs on a client, which reaches all nodes: remove it",
            );
            Some((Vec::new(), Source::Command(text.to_string())))
        }
        ("http", _) => {
            entry.reject("on", "`http`", "the URL names the role or the node: remove it");
            http(text, spec).map_err(|problem| entry.error(kind, problem)).ok()
        }
        ("files", _) => {
            check_path(entry, kind, text);
            Some((folders(entry, on, spec)?, Source::Files(text.to_string())))
        }
        ("sql", Some(file)) => {
            check_path(entry, "sqlite", entry.text("sqlite", file)?);
            let source = Source::Sqlite { file: file.clone(), query: text.to_string() };
            Some((folders(entry, on, spec)?, source))
        }
        _ => {
            let server = places::server(entry, kind, on, spec)?;
            let source = match places::channel(kind, text) {
                Some(channel) => Source::Channel(channel),
                None if kind == "sql" => Source::Sql(text.to_string()),
                None if kind == "keys" => Source::Keys(text.to_string()),
                None if kind == "mails" => Source::Mails(text.trim().to_string()),
                None => {
                    let pattern = stand_ins::call_pattern(text);
                    Source::Calls(pattern.map_err(|problem| entry.error(kind, problem)).ok()?)
                }
            };
            Some((vec![server.node], source))
        }
    }
}

fn http(text: &str, spec: &ClusterSpec) -> Result<(Vec<String>, Source), Problem> {
    let request = places::request(text, spec)?;
    if let Some(method) = request.method.filter(|method| method != "GET") {
        let problem = Problem::new(format!("an output is read with GET, not with {method}"));
        return Err(problem.help("write only the URL, or use `command`"));
    }
    let path = template::path_without_placeholders(&request.path)?;
    Ok((request.nodes, Source::Http { authority: request.authority, port: request.port, path }))
}

/// The nodes in whose folders files are looked for.
fn folders(entry: &Entry, on: Option<&str>, spec: &ClusterSpec) -> Option<Vec<String>> {
    let Some(name) = on else {
        let own = spec.nodes().filter(|(_, role)| role.server.is_none());
        return Some(own.map(|(node, _)| node).collect());
    };
    places::nodes(name, spec).map_err(|problem| entry.error("on", problem)).ok()
}

/// An absolute path would differ between machines, or belong to another folder on each node.
fn check_path(entry: &Entry, key: &str, path: &str) {
    let mut starts = ["$RUN/", "$HERE/", "$HOME/"].into_iter();
    let inside = starts.find_map(|start| path.strip_prefix(start)).unwrap_or(path);
    if inside.starts_with(['/', '$', '~']) || inside.split('/').any(|part| part == "..") {
        let problem = Problem::new(format!("`{path}` is not a path within the run"));
        let help = "write it relative to the folder of a node, without `$DIR/`, or start it with \
                    `$RUN/`, `$HERE/` or `$HOME/`";
        entry.error(key, problem.help(help));
    }
}

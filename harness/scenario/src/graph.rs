//! Reads `[pipeline.operators]`, a dataflow that the scenario describes itself.
//! This file checks names, edges and cycles; [`super::graph_rules`] checks what can be judged.

use crate::document::plain;
use crate::schema::{self, Schema};
use crate::settings::Settings;
use aftermath_core::Registry;
use aftermath_systems::dataflow::{Graph, OperatorSpec};
use aftermath_systems::kinds::{Inputs, OperatorKind, Role};
use aftermath_systems::operators::HoppingWindow;
use aftermath_systems::options::{Options, readable_duration};
use aftermath_systems::plan::Partitioning;
use aftermath_tables::diagnostic::{Problem, suggest};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;

pub const PATH: &str = "pipeline.operators";

/// The most operators of a dataflow, including sources and sinks.
const OPERATORS_MAX: usize = 32;
/// The most inputs of an operator.
const INPUTS_MAX: usize = 8;
const NAME_LENGTH_MAX: usize = 32;

const PARTITIONINGS: [Partitioning; 3] =
    [Partitioning::Forward, Partitioning::Keyed { column: 0 }, Partitioning::Broadcast];

/// Reads the operators, upstream first. `None`: an error was reported.
pub fn read(settings: &mut Settings, schema: &Schema, registry: &Registry) -> Option<Graph> {
    settings.get(PATH)?.as_object()?;
    let names = settings.keys(PATH);
    if let Some(name) = names.get(OPERATORS_MAX) {
        let message = format!(
            "the dataflow has {} operators, but the maximum is {OPERATORS_MAX}",
            names.len()
        );
        let help = "replace a chain of stateless operators by one, with their total service time";
        settings.key_error(&format!("{PATH}.{name}"), Problem::new(message).help(help));
        return None;
    }
    let specs: Vec<_> =
        names.iter().map(|name| operator(settings, schema, registry, name, &names)).collect();
    let graph = Graph { operators: specs.into_iter().collect::<Option<_>>()? };
    let graph = sorted(settings, graph)?;
    is_connected(settings, &graph).then_some(graph)
}

fn operator(
    settings: &mut Settings,
    schema: &Schema,
    registry: &Registry,
    name: &str,
    names: &[String],
) -> Option<OperatorSpec> {
    let path = format!("{PATH}.{name}");
    if let Some(wrong) = bad_name(name) {
        settings.key_error(&path, wrong);
        return None;
    }
    settings.get(&path)?.as_object()?;
    let kind = settings.text(&format!("{path}.kind")).and_then(|kind| registry.operator(kind));
    let kind = kind.copied();
    for key in &OperatorKind::RESERVED_KEYS[3..] {
        let misplaced = format!("{path}.{key}");
        if let Some(value) = settings.get(&misplaced) {
            let help = match settings.text(&format!("{path}.kind")) {
                Some("source") if *key != "parallelism" => "remove it: a source has none".into(),
                Some("sink") if !["service", "capacity_per_s"].contains(key) => {
                    "remove it: a sink has none".into()
                }
                _ => format!("below [pipeline], write {key} = {{ {name} = {value} }}"),
            };
            let wrong = Problem::new(format!("`{key}` is not a key of an operator"));
            settings.key_error(&misplaced, wrong.help(help));
            settings.remove(&misplaced);
        }
    }
    settings.check(schema, &schema::operator_table(schema, kind.as_ref()), &path);
    let kind = kind?;
    let table = settings.get(&path)?.as_object()?;
    let given = table.iter().map(|(key, value)| (key.clone(), plain(value)));
    let options = Options::resolve(kind.options, &given.collect());
    if kind.name == "filter" && settings.get(&format!("{path}.below")).is_some() {
        check_limit(settings, &path);
    }
    if kind.name == "hopping-window"
        && let Some(wrong) = too_many_hops(&options)
    {
        let mut keys = ["hop", "size"].into_iter().map(|key| format!("{path}.{key}"));
        let given = keys.find(|key| settings.get(key).is_some());
        settings.error(&given.unwrap_or(path), wrong);
        return None;
    }
    let mut spec = OperatorSpec { options, ..OperatorSpec::new(intern(name), kind) };
    spec.inputs = inputs(settings, &path, &spec, names)?;
    Some(spec)
}

/// Rejects the `below` of a filter that does not use it.
fn check_limit(settings: &Settings, path: &str) {
    let keep = settings.text(&format!("{path}.keep"));
    if let Some(keep) = keep.filter(|keep| *keep != "small-values") {
        let wrong = Problem::new(format!("`below` has no effect with keep = \"{keep}\""));
        let help = "remove `below`, or put it in a second filter with keep = \"small-values\"";
        settings.key_error(&format!("{path}.below"), wrong.help(help));
    }
}

/// Rejects a hopping window in which each tuple would update too many windows.
fn too_many_hops(options: &Options) -> Option<Problem> {
    let size = options.duration("size")?;
    let hop = options.duration("hop")?;
    let most = HoppingWindow::OVERLAP_MAX;
    let shortest_hop = size.div_ceil(most);
    if hop >= shortest_hop {
        return None;
    }
    let overlap = size.div_ceil(hop);
    let message = format!("{overlap} windows would be open at once, but the maximum is {most}");
    let help = format!(
        "with size = \"{}\", write hop = \"{}\" or more",
        readable_duration(size),
        readable_duration(shortest_hop)
    );
    Some(Problem::new(message).help(help))
}

fn bad_name(name: &str) -> Option<Problem> {
    let is_plain = name.starts_with(|c: char| c.is_ascii_alphabetic())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c))
        && name.len() <= NAME_LENGTH_MAX;
    if !is_plain {
        let help = format!(
            "use at most {NAME_LENGTH_MAX} ASCII letters, digits, `-` and `_`, starting with a letter"
        );
        return Some(Problem::new("invalid operator name").help(help));
    }
    let wrong = Problem::new("names that start with `coord` are reserved for coordinators");
    name.to_lowercase().starts_with("coord").then(|| wrong.help("rename the operator"))
}

/// Plans name operators by `&'static str`, so each distinct name is allocated once and kept.
fn intern(name: &str) -> &'static str {
    static NAMES: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());
    let mut names = NAMES.lock().expect("interning does not panic");
    names.get(name).copied().unwrap_or_else(|| {
        let name: &'static str = name.to_string().leak();
        names.insert(name);
        name
    })
}

/// The strings at a path, each with its own path: none, one, or a list. `None`: the value is wrong.
fn strings(settings: &Settings, path: &str) -> Option<Vec<(String, String)>> {
    match settings.get(path) {
        None => Some(Vec::new()),
        Some(Value::Array(all)) => (all.iter().enumerate())
            .map(|(number, one)| Some((format!("{path}.{number}"), one.as_str()?.to_string())))
            .collect(),
        Some(one) => Some(vec![(path.to_string(), one.as_str()?.to_string())]),
    }
}

fn inputs(
    settings: &Settings,
    path: &str,
    spec: &OperatorSpec,
    names: &[String],
) -> Option<Vec<(&'static str, Partitioning)>> {
    let from_path = format!("{path}.from");
    let partition_path = format!("{path}.partition");
    let from = strings(settings, &from_path)?;
    let words = strings(settings, &partition_path)?;
    if let Some(wrong) = wrong_arity(spec, from.len()) {
        settings.key_error(&from_path, wrong);
        return None;
    }
    if words.len() > 1 && words.len() != from.len() {
        let message =
            format!("`partition` has {} elements, but `from` has {}", words.len(), from.len());
        let help = "write one partitioning for all inputs, or one for each";
        settings.error(&partition_path, Problem::new(message).help(help));
        return None;
    }
    let mut inputs: Vec<(&'static str, Partitioning)> = Vec::new();
    for (number, (at, name)) in from.iter().enumerate() {
        if !names.contains(name) {
            let message = format!("`{}` reads `{name}`, but there is no such operator", spec.name);
            let others = names.iter().map(String::as_str).filter(|other| *other != spec.name);
            settings.error(at, Problem { message, help: suggest(name, others, "operators") });
        } else if inputs.iter().any(|(earlier, _)| earlier == name) {
            let help = format!("to read `{name}` twice, put a `map` or a `filter` on one branch");
            settings.error(at, Problem::new(format!("`{name}` is listed twice")).help(help));
        } else {
            let word = words.get(number).or(words.first()).map(|(_, word)| word.as_str());
            let given = PARTITIONINGS.into_iter().find(|known| Some(known.name()) == word);
            inputs.push((intern(name), given.unwrap_or_else(|| spec.default_partitioning())));
        }
    }
    (inputs.len() == from.len()).then_some(inputs)
}

fn wrong_arity(spec: &OperatorSpec, inputs: usize) -> Option<Problem> {
    let combine = "combine inputs with an operator of the kind `union`";
    let (takes, help) = match (spec.kind.role, spec.kind.inputs, inputs) {
        (Role::Source, _, 0) | (_, Inputs::Joined, 2) => return None,
        (Role::Source, ..) => ("no input".to_string(), "remove `from`"),
        (_, Inputs::Joined, _) => ("two inputs".to_string(), "write from = [\"LEFT\", \"RIGHT\"]"),
        (_, _, 0) => ("an input".to_string(), "write from = \"OPERATOR\""),
        (_, _, 1) => return None,
        (Role::Sink, ..) => ("one input".to_string(), combine),
        _ if inputs > INPUTS_MAX => (format!("at most {INPUTS_MAX} inputs"), combine),
        _ => return None,
    };
    let name = spec.name;
    let kind = spec.kind.name;
    let message = format!("the kind `{kind}` takes {takes}, but `{name}` has {inputs}");
    Some(Problem::new(message).help(help))
}

/// Orders the operators by their longest distance from a source and then by name, with sinks last.
/// The order in the file therefore changes no run.
fn sorted(settings: &Settings, graph: Graph) -> Option<Graph> {
    let mut rest: BTreeMap<&str, OperatorSpec> =
        graph.operators.into_iter().map(|spec| (spec.name, spec)).collect();
    let mut operators = Vec::new();
    while !rest.is_empty() {
        let waits =
            |spec: &OperatorSpec| spec.inputs.iter().any(|(from, _)| rest.contains_key(from));
        let ready: Vec<_> =
            rest.values().filter(|spec| !waits(spec)).map(|spec| spec.name).collect();
        if ready.is_empty() {
            let cycle = cycle(&rest);
            let message = format!("the dataflow has a cycle: {}", cycle.join(" -> "));
            let help = "remove one of these edges: tuples must flow from sources to sinks";
            settings.error(&format!("{PATH}.{}.from", cycle[0]), Problem::new(message).help(help));
            return None;
        }
        operators.extend(ready.iter().filter_map(|name| rest.remove(name)));
    }
    operators.sort_by_key(|spec| matches!(spec.kind.role, Role::Sink));
    Some(Graph { operators })
}

/// A cycle among operators that all read one of the others, with its first name again at the end.
fn cycle(rest: &BTreeMap<&str, OperatorSpec>) -> Vec<&'static str> {
    let mut walk: Vec<&'static str> = Vec::new();
    let mut next = rest.values().next();
    while let Some(spec) = next {
        if let Some(start) = walk.iter().position(|name| *name == spec.name) {
            walk.drain(..start);
            next = None;
        } else {
            next = spec.inputs.iter().find_map(|(from, _)| rest.get(from));
        }
        walk.push(spec.name);
    }
    walk.reverse();
    walk
}

/// Checks that every path leads from a source through an operator to a sink.
fn is_connected(settings: &Settings, graph: &Graph) -> bool {
    let mut errors = Vec::new();
    if graph.operators.is_empty() {
        let help = "write a source, an operator and a sink; see docs/dataflows.md";
        errors.push((PATH.to_string(), "the dataflow has no operators".to_string(), help.into()));
    }
    for OperatorSpec { name, kind, inputs, .. } in &graph.operators {
        let path = format!("{PATH}.{name}");
        let is_sink = matches!(kind.role, Role::Sink);
        if !is_sink && !graph.is_read(name) {
            let help =
                format!("add a sink, such as out = {{ kind = \"sink\", from = \"{name}\" }}");
            errors.push((path.clone(), format!("nothing reads `{name}`"), help));
        }
        for sender in inputs.iter().filter_map(|(from, _)| graph.find(from)) {
            let (message, help) = match sender.kind.role {
                Role::Sink => ("a sink has no outputs", "read the input of that sink instead"),
                Role::Source if is_sink => {
                    ("a sink cannot read a source directly", "put a `map` between them")
                }
                _ => continue,
            };
            let message = format!("`{name}` reads `{}`, but {message}", sender.name);
            errors.push((format!("{path}.from"), message, help.to_string()));
        }
    }
    for (path, message, help) in &errors {
        settings.key_error(path, Problem::new(message.clone()).help(help.clone()));
    }
    errors.is_empty()
}

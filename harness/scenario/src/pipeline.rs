//! The dataflow of a run: which operators are protected, parallel and slow.

use crate::config::Rescaling;
use crate::document::plain;
use crate::schema::{self, Schema};
use crate::sections::{Pipeline as Said, Rescale};
use crate::settings::Settings;
use crate::values::{Share, Span as Time};
use crate::{graph, graph_completion, graph_rules};
use aftermath_core::Registry;
use aftermath_record::words::plural;
use aftermath_systems::dataflow::Graph;
use aftermath_systems::kinds::Inputs;
use aftermath_systems::operator::Span;
use aftermath_systems::options::Options;
use aftermath_systems::pipelines::{self, Pipeline, Topology, VertexRole};
use aftermath_systems::plan::Partitioning;
use aftermath_systems::protocol::{Nanos, SECOND};
use aftermath_tables::diagnostic::{Problem, suggest};
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use std::sync::Arc;

/// A pipeline with the settings of a case.
pub struct Dataflow {
    pub pipeline: &'static Pipeline,
    pub options: Options,
    pub graph: Arc<Graph>,
    pub topology: Topology,
    pub protect: Vec<String>,
    /// Operators with more than one instance.
    pub parallelism: BTreeMap<String, u16>,
    /// An operator that gets another parallelism.
    pub rescale: Option<Rescaling>,
    /// CPU time of a tuple, where it is not 0.
    pub service_ns: BTreeMap<String, Nanos>,
    /// Additional state of each instance, where it is not 0.
    pub state_bytes: BTreeMap<String, u64>,
    /// The share of that state which changes in each interval, where it is not 0.
    pub state_changes: BTreeMap<String, Share>,
    /// Whether an edge forwards because its default, a shuffle, could not be judged.
    pub avoids_shuffle: bool,
}

impl Dataflow {
    /// Names of the vertices that run an operator.
    pub fn tasks(&self) -> impl Iterator<Item = &'static str> + Clone + '_ {
        self.graph.tasks()
    }

    pub fn role(&self, name: &str) -> Option<&VertexRole> {
        self.topology.vertices.iter().find(|v| v.name == name).map(|v| &v.role)
    }

    pub fn instances(&self, name: &str) -> u16 {
        let later = self.rescale.as_ref().filter(|rescale| rescale.operator == name);
        let first = self.parallelism.get(name).copied().unwrap_or(1);
        first.max(later.map_or(1, |rescale| rescale.to))
    }

    /// Why a name is not that of an operator, which can be protected, slow, parallel or faulty.
    pub fn no_task(&self, name: &str) -> Option<Problem> {
        let (message, near) = match self.role(name) {
            Some(VertexRole::Task(_)) => return None,
            Some(_) => (
                format!("`{name}` is the source or the sink; only operators can be named here"),
                "",
            ),
            None => (format!("pipeline `{}` has no operator `{name}`", self.pipeline.name), name),
        };
        Some(Problem { message, help: suggest(near, self.tasks(), "operators") })
    }
}

/// Reads `[pipeline]`; `None` if the pipeline is not known, or its graph has an error.
pub fn read(settings: &mut Settings, schema: &Schema, registry: &Registry) -> Option<Dataflow> {
    let is_custom = settings.get(graph::PATH).is_some();
    if is_custom && settings.get("pipeline.name").is_some() {
        let wrong = Problem::new("`name` and `operators` are mutually exclusive");
        settings.key_error("pipeline.name", wrong.help("remove `name` to use your own operators"));
    }
    let pipeline = if is_custom {
        &pipelines::CUSTOM
    } else {
        settings.text("pipeline.name").and_then(pipelines::find)?
    };
    // A pipeline's spans of time are lengths of windows and the like: 0 means nothing.
    settings.check(schema, &schema::table(pipeline.options, "Positive"), "pipeline.options");
    let said: Said = settings.read("pipeline").unwrap_or_default();
    let options = Options::resolve(pipeline.options, &given(&said.options.0));
    let graph = if is_custom {
        graph::read(settings, schema, registry)?
    } else {
        (pipeline.build)(&options)
    };
    let mut flow = Dataflow {
        pipeline,
        options,
        topology: graph.topology(),
        graph: Arc::new(graph),
        protect: Vec::new(),
        parallelism: BTreeMap::new(),
        rescale: None,
        service_ns: BTreeMap::new(),
        state_bytes: BTreeMap::new(),
        state_changes: BTreeMap::new(),
        avoids_shuffle: false,
    };
    let tasks = || flow.tasks().map(str::to_string).collect();
    let protect: Vec<String> = said.protect.unwrap_or_else(tasks);
    for (number, name) in protect.iter().enumerate() {
        if let Some(wrong) = flow.no_task(name) {
            settings.error(&format!("pipeline.protect.{number}"), wrong);
        }
    }
    flow.protect = protect.into_iter().filter(|name| flow.no_task(name).is_none()).collect();
    let is_task = |key: &str, name: &str| {
        let wrong = flow.no_task(name);
        let is_task = wrong.is_none();
        wrong.into_iter().for_each(|w| settings.key_error(&format!("pipeline.{key}.{name}"), w));
        is_task
    };
    let parallelism = said.parallelism.into_iter();
    let has_instances = |name: &str| match flow.role(name) {
        Some(VertexRole::Source) if is_custom => true,
        Some(VertexRole::Source) => {
            let wrong = Problem::new("the source of a built-in pipeline has no partitions");
            let help = "describe your job in [pipeline.operators]";
            settings.key_error(&format!("pipeline.parallelism.{name}"), wrong.help(help));
            false
        }
        _ => is_task("parallelism", name),
    };
    let parallelism = parallelism.filter(|(name, _)| has_instances(name));
    let parallelism = parallelism.map(|(name, instances)| (name, instances.0));
    let mut service = BTreeMap::new();
    let takes_time = |key: &str, name: &str| {
        matches!(flow.role(name), Some(VertexRole::Sink)) || is_task(key, name)
    };
    for (name, time) in said.service.iter().filter(|(name, _)| takes_time("service", name)) {
        service.insert(name.clone(), time.ns());
    }
    for (name, capacity) in &said.capacity_per_s {
        if said.service.contains_key(name) {
            let wrong = Problem::new(format!("`{name}` already has a service time in `service`"))
                .help("capacity and service time set the same thing: keep one of them");
            settings.key_error(&format!("pipeline.capacity_per_s.{name}"), wrong);
        } else if takes_time("capacity_per_s", name) {
            service.insert(name.clone(), SECOND / capacity.0);
        }
    }
    service.retain(|_, ns| *ns > 0);
    let state = said.state_bytes.into_iter().map(|(name, bytes)| (name, bytes.0));
    let state: BTreeMap<_, _> =
        state.filter(|(name, bytes)| is_task("state_bytes", name) && *bytes > 0).collect();
    let mut changes = said.state_changes;
    changes.retain(|name, share| is_task("state_changes", name) && share.0 > 0);
    for name in changes.keys() {
        if settings.get(&format!("pipeline.state_bytes.{name}")).is_none() {
            let wrong = Problem::new(format!("`{name}` has no `state_bytes` that could change"));
            let help = format!("below [pipeline], write state_bytes = {{ {name} = \"1GB\" }}");
            settings.key_error(&format!("pipeline.state_changes.{name}"), wrong.help(help));
        }
    }
    changes.retain(|name, _| state.contains_key(name));
    flow.parallelism = parallelism.filter(|(_, instances)| *instances > 1).collect();
    flow.state_bytes = state;
    flow.state_changes = changes;
    flow.service_ns = service;
    flow.rescale = said.rescale.and_then(|said| rescaling(settings, &flow, said));
    if !flow.state_bytes.is_empty() && settings.read::<u64>("sizes.entry") == Some(0) {
        let wrong = Problem::new("state is modelled in entries, and `sizes.entry` is 0");
        settings.key_error("pipeline.state_bytes", wrong.help("set `sizes.entry` to at least 1"));
    }
    let is_wired =
        if is_custom { complete(settings, &mut flow) } else { check_parallelism(settings, &flow) };
    let has_watermarks =
        settings.read::<Time>("source.watermark_every").is_some_and(|it| it.ns() > 0);
    if is_custom
        && is_wired
        && !graph_rules::check(settings, &flow.graph, |name| flow.instances(name), has_watermarks)
    {
        return None;
    }
    (is_wired || !is_custom).then_some(flow)
}

/// Applies [`graph_completion`] to a custom dataflow. Returns whether all its edges are valid.
fn complete(settings: &Settings, flow: &mut Dataflow) -> bool {
    let is_open =
        |name: &str, key: &str| settings.get(&format!("{}.{name}.{key}", graph::PATH)).is_none();
    let mut graph = Graph::clone(&flow.graph);
    graph_completion::choose_results(&mut graph, |name| is_open(name, "result"));
    let is_unwritten = |name: &str| is_open(name, "partition");
    graph_completion::add_shuffles(&mut graph, |name| flow.instances(name), is_unwritten);
    flow.topology = graph.topology();
    if !check_parallelism(settings, flow) {
        return false;
    }
    let instances = |name: &str| flow.instances(name);
    // An operator that is rescaled needs its shuffle, and only stateless ones can follow it.
    let rescaled = flow.rescale.as_ref().map(|rescale| rescale.operator.as_str());
    let is_default = |name: &str| is_unwritten(name) && rescaled != Some(name);
    let may_merge = |graph: &Graph, name: &str| rescaled.is_none_or(|it| !graph.leads_to(it, name));
    let mut avoids_shuffle = graph_completion::avoid_shuffles(&mut graph, instances, is_default);
    graph_completion::add_merges(&mut graph, instances, may_merge);
    avoids_shuffle |= graph_completion::avoid_shuffles(&mut graph, instances, is_default);
    flow.avoids_shuffle = avoids_shuffle;
    flow.topology = graph.topology();
    flow.graph = Arc::new(graph);
    true
}

/// Reads `rescale`, if the operator can be split.
fn rescaling(settings: &Settings, flow: &Dataflow, said: Rescale) -> Option<Rescaling> {
    let Rescale { operator: Some(operator), to: Some(to), at: Some(at), groups } = said else {
        return None;
    };
    let wrong =
        |key: &str, wrong: Problem| settings.error(&format!("pipeline.rescale.{key}"), wrong);
    if let Some(problem) = flow.no_task(&operator) {
        wrong("operator", problem);
        return None;
    }
    let mut edges = flow.topology.connections.iter().filter(|edge| edge.to == operator);
    let is_keyed = edges.all(|edge| matches!(edge.partitioning, Partitioning::Keyed { .. }));
    let is_split = match flow.role(&operator) {
        Some(VertexRole::Task(task)) => task.is_split_by_key(),
        _ => false,
    };
    let from = flow.parallelism.get(&operator).copied().unwrap_or(1);
    if let Some(behind) = state_behind(flow, &operator) {
        let message = format!("`{behind}` has state and reads from `{operator}`");
        let help = "only the last stateful operator can be rescaled";
        wrong("operator", Problem::new(message).help(help));
    } else if !is_keyed || !is_split {
        let message = format!("the state of `{operator}` cannot be split by key");
        let help = "rescale an operator whose input is partitioned by key and whose state is keyed, \
             such as `count` of `keyed-count`";
        wrong("operator", Problem::new(message).help(help));
    } else if from == to {
        let message = format!("`{operator}` already has {}", plural(to.into(), "instance"));
        wrong(
            "to",
            Problem::new(message)
                .help("`pipeline.parallelism` sets the initial number of instances"),
        );
    } else if from.max(to) > groups {
        let message = format!(
            "{} instances cannot share {}",
            from.max(to),
            plural(groups.into(), "key group")
        );
        wrong("groups", Problem::new(message).help("each instance needs at least one key group"));
    } else {
        return Some(Rescaling { operator, to, at_ns: at.ns(), groups });
    }
    None
}

/// An operator with state that reads what this one puts out, directly or not.
fn state_behind<'a>(flow: &'a Dataflow, operator: &str) -> Option<&'a str> {
    let mut reached = vec![operator];
    for (spec, vertex) in flow.graph.operators.iter().zip(&flow.topology.vertices) {
        if !spec.inputs.iter().any(|(from, _)| reached.contains(from)) {
            continue;
        }
        let has_span = matches!(&vertex.role, VertexRole::Task(it) if it.span() != Span::Stateless);
        if has_span || spec.kind.inputs != Inputs::AsTheyArrive {
            return Some(spec.name);
        }
        reached.push(spec.name);
    }
    None
}

/// Only an edge that distributes or broadcasts tuples leads to more instances than it comes from.
/// Returns whether all edges are valid.
fn check_parallelism(settings: &Settings, flow: &Dataflow) -> bool {
    let mut is_valid = true;
    for connection in &flow.topology.connections {
        let from = flow.instances(connection.from);
        let to = flow.instances(connection.to);
        if !matches!(connection.partitioning, Partitioning::Forward) || to == 1 || from == to {
            continue;
        }
        let message = format!(
            "`{}` cannot have {to} instances: the edge from `{}` ({from}) neither partitions by \
             key nor broadcasts",
            connection.to, connection.from
        );
        let help = match from {
            1 if flow.pipeline.name == Graph::CUSTOM => {
                format!("write partition = \"key\" in the table of `{}`", connection.to)
            }
            1 => {
                "only operators downstream of a keyed or broadcast edge can be parallel".to_string()
            }
            from => format!("both ends need the same parallelism, {from}"),
        };
        let path = format!("pipeline.parallelism.{}", connection.to);
        settings.error(&path, Problem::new(message).help(help));
        is_valid = false;
    }
    is_valid
}

/// The options that a scenario gives.
pub fn given(options: &Map<String, Value>) -> BTreeMap<String, String> {
    options.iter().map(|(name, value)| (name.clone(), plain(value))).collect()
}

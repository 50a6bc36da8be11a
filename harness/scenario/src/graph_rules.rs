//! Rejects custom dataflows that cannot be judged or are too large.
//!
//! A run is compared with a reference run, so its outputs must not depend on which of two channels
//! is faster. The check follows the graph downstream and derives, for each operator, what is known
//! about the order of its outputs.

use crate::graph::PATH;
use crate::settings::Settings;
use aftermath_systems::dataflow::{Graph, OperatorSpec, VertexRole};
use aftermath_systems::kinds::{Inputs, Role};
use aftermath_systems::operator::{Operator, OperatorClass, Span};
use aftermath_systems::plan::{OutputPaths, Partitioning};
use aftermath_systems::rescale::partition;
use aftermath_tables::diagnostic::Problem;
use std::collections::{BTreeMap, BTreeSet};

/// The most instances of all operators together.
const INSTANCES_MAX: usize = 128;
/// A delivery id has room for the output numbers of this many fanning-out operators in a row.
const FAN_OUTS_MAX: usize = 4;

/// What is the same in every run about the order in which one instance emits or receives tuples.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Order {
    Arrival,
    PerKey,
    Total,
}

/// What is known about the outputs of an operator.
#[derive(Clone, Copy)]
struct Facts {
    instances: usize,
    /// The number of paths from a source to one instance.
    streams: usize,
    order: Order,
    /// Whether all tuples with one key leave the same instance.
    is_partitioned: bool,
    /// Whether keys are on the instances that the partitions of a source gave them. A shuffle has
    /// another hash.
    is_as_source: bool,
    has_records: bool,
    /// The most fanning-out operators on a path up to here.
    fan_outs: usize,
    /// Whether the end of the input may cause outputs, as it does in a window.
    flushes: bool,
}

/// An input edge.
struct Edge {
    from: &'static str,
    sender: Facts,
    partitioning: Partitioning,
    /// The number of channels into one instance.
    channels: usize,
}

/// An error, and the path of the setting that it is shown at.
type Error = (String, Problem);

/// Reports the first operator that breaks a rule, and returns whether none does. `instances`: the
/// parallelism of an operator.
pub fn check(
    settings: &Settings,
    graph: &Graph,
    instances: impl Fn(&str) -> u16,
    has_watermarks: bool,
) -> bool {
    let followed = follow(graph, instances, has_watermarks);
    followed.map_err(|(path, wrong)| settings.error(&path, wrong)).is_ok()
}

/// Where the default shuffle by key breaks a rule, and the senders already hold the keys of one
/// receiver each, connects them pairwise. `is_default`: whether an operator's partitioning is open.
/// Returns whether an edge was changed.
pub fn avoid_shuffles(
    graph: &mut Graph,
    instances: impl Fn(&str) -> u16,
    is_default: impl Fn(&str) -> bool,
) -> bool {
    if follow(graph, &instances, false).is_ok() {
        return false;
    }
    let mut upstream = Graph { operators: Vec::new() };
    let mut is_changed = false;
    for (number, spec) in graph.operators.iter_mut().enumerate() {
        upstream.operators.push(spec.clone());
        if follow(&upstream, &instances, false).is_ok() {
            continue;
        }
        let own = instances(spec.name);
        for (from, partitioning) in &mut upstream.operators[number].inputs {
            if own > 1 && instances(from) == own && is_default(spec.name) {
                *partitioning = Partitioning::Forward;
            }
        }
        if follow(&upstream, &instances, false).is_err() {
            break;
        }
        spec.inputs.clone_from(&upstream.operators[number].inputs);
        is_changed = true;
    }
    is_changed
}

fn follow(
    graph: &Graph,
    instances: impl Fn(&str) -> u16,
    has_watermarks: bool,
) -> Result<(), Error> {
    let mut known: BTreeMap<&str, Facts> = BTreeMap::new();
    let mut all_instances = 0;
    let mut sink_streams = 0;
    for spec in &graph.operators {
        let name = spec.name;
        let instances = usize::from(instances(spec.name));
        let edges = spec.inputs.iter().map(|&(from, partitioning)| {
            let sender = known[from];
            let is_pairwise = partitioning == Partitioning::Forward && instances > 1;
            let channels = if is_pairwise { 1 } else { sender.instances };
            Edge { from, sender, partitioning, channels }
        });
        let edges: Vec<Edge> = edges.collect();
        let mut facts = received(&edges, instances);
        if let VertexRole::Task(operator) = spec.build() {
            check_inputs(spec, &*operator, &edges, &facts)?;
            check_parallelism(spec, &*operator, &edges, instances)?;
            if !has_watermarks {
                check_channels(spec, &edges, instances)?;
            }
            facts = emitted(spec, &*operator, &edges, facts);
        }
        all_instances += instances;
        sink_streams += if matches!(spec.kind.role, Role::Sink) { facts.streams } else { 0 };
        let too_large = if all_instances > INSTANCES_MAX {
            let message = format!("the dataflow has more than {INSTANCES_MAX} instances");
            Problem::new(message).help("reduce `pipeline.parallelism`")
        } else if sink_streams.max(facts.streams * instances) > OutputPaths::MAX {
            let most = OutputPaths::MAX;
            let message = format!("the dataflow has more than {most} paths from sources to sinks");
            Problem::new(message).help(
                "paths multiply at each branch and at each shuffle to parallel instances: reduce \
                 `pipeline.parallelism`, or connect parallel operators with partition = \"forward\"",
            )
        } else if facts.fan_outs > FAN_OUTS_MAX {
            let message = format!("`{name}` follows {FAN_OUTS_MAX} other joins or windows");
            Problem::new(message).help(format!("at most {FAN_OUTS_MAX} can be on one path"))
        } else {
            known.insert(name, facts);
            continue;
        };
        return Err((format!("{PATH}.{name}"), too_large));
    }
    Ok(())
}

/// What is known about the tuples that the instances of an operator receive.
fn received(edges: &[Edge], instances: usize) -> Facts {
    let order = match edges {
        [] => Order::Total,
        [edge] if edge.channels == 1 => edge.sender.order,
        [edge] if edge.sender.is_partitioned => edge.sender.order.min(Order::PerKey),
        _ => Order::Arrival,
    };
    let senders = || edges.iter().map(|edge| edge.sender);
    Facts {
        instances,
        streams: edges.iter().map(|edge| edge.channels * edge.sender.streams).sum::<usize>().max(1),
        order,
        is_partitioned: instances == 1
            || (edges.iter().all(Edge::is_by_key) && has_one_hash(edges)),
        is_as_source: edges.iter().all(Edge::is_as_source),
        has_records: senders().any(|sender| sender.has_records),
        fan_outs: senders().map(|sender| sender.fan_outs).max().unwrap_or(0),
        flushes: senders().any(|sender| sender.flushes),
    }
}

/// Whether all edges bring a key to the same instance.
fn has_one_hash(edges: &[Edge]) -> bool {
    edges.windows(2).all(|pair| pair[0].is_as_source() == pair[1].is_as_source())
}

/// Whether an operator merges its channels in event-time order. A window does if it has several.
fn merges(spec: &OperatorSpec, edges: &[Edge]) -> bool {
    spec.kind.inputs != Inputs::AsTheyArrive
        || (spec.kind.reads_watermarks && edges.iter().any(|edge| edge.channels > 1))
}

fn emitted(spec: &OperatorSpec, operator: &dyn Operator, edges: &[Edge], received: Facts) -> Facts {
    let order = match received.order {
        _ if merges(spec, edges) => Order::Total,
        Order::PerKey if !spec.kind.is_keyed => Order::Arrival,
        order => order,
    };
    // Records are partitioned by their first column, which is not the key of their inputs.
    let keeps_keys = spec.kind.is_keyed && !spec.kind.emits_records;
    Facts {
        order,
        is_partitioned: received.instances == 1 || (received.is_partitioned && keeps_keys),
        has_records: received.has_records || spec.kind.emits_records,
        fan_outs: received.fan_outs + usize::from(operator.fans_out()),
        flushes: received.flushes || flushes(spec, operator),
        ..received
    }
}

fn flushes(spec: &OperatorSpec, operator: &dyn Operator) -> bool {
    spec.kind.inputs == Inputs::AsTheyArrive
        && operator.fans_out()
        && operator.span() != Span::Stateless
}

impl Edge {
    /// Whether each key reaches one instance of a parallel receiver.
    fn is_by_key(&self) -> bool {
        match self.partitioning {
            Partitioning::Keyed { .. } => true,
            Partitioning::Forward => self.sender.is_partitioned,
            Partitioning::Broadcast => false,
        }
    }

    fn is_as_source(&self) -> bool {
        self.partitioning == Partitioning::Forward && self.sender.is_as_source
    }

    /// Whether some channel of a shuffle can never carry a tuple, because both ends partition keys
    /// by the same hash.
    fn has_idle_channel(&self, instances: usize) -> bool {
        let senders = self.sender.instances;
        let ends = (0..4_096).map(|key| (partition(key, senders), partition(key, instances)));
        matches!(self.partitioning, Partitioning::Keyed { .. })
            && self.sender.is_partitioned
            && !self.sender.is_as_source
            && senders.min(instances) > 1
            && ends.collect::<BTreeSet<_>>().len() < senders * instances
    }
}

fn check_inputs(
    spec: &OperatorSpec,
    operator: &dyn Operator,
    edges: &[Edge],
    received: &Facts,
) -> Result<(), Error> {
    let name = spec.name;
    let error = |message: String, help: String| {
        Err((format!("{PATH}.{name}.from"), Problem::new(message).help(help)))
    };
    if let Some(edge) = edges.iter().find(|edge| spec.kind.reads_pairs && edge.sender.has_records) {
        return error(
            format!("`{name}` reads key-value pairs, but `{}` emits window results", edge.from),
            "only `map`, `union` and `sink` can follow a window that emits counts and sums".into(),
        );
    }
    let is_arbitrary = operator.class() == OperatorClass::Arbitrary;
    if (is_arbitrary || (received.flushes && flushes(spec, operator))) && received.streams > 1 {
        return error(
            format!("`{name}` can read only one path from a source, but has {}", received.streams),
            "its outputs have no input of their own, so recovery cannot identify them across \
             paths: move it upstream of joins, unions and parallel operators"
                .into(),
        );
    }
    if merges(spec, edges) {
        let Some(Edge { from, .. }) = edges.iter().find(|it| it.sender.order < Order::Total) else {
            return Ok(());
        };
        return error(
            format!(
                "`{name}` needs inputs in event-time order, but `{from}` emits in arrival order"
            ),
            format!("upstream of `{from}`, combine branches and parallel instances with a `union`"),
        );
    }
    let needed = match operator.span() {
        Span::Stateless => Order::Arrival,
        _ if spec.kind.is_keyed && !operator.fans_out() => Order::PerKey,
        _ => Order::Total,
    };
    let Some(Edge { from, sender, .. }) = edges.first().filter(|_| received.order < needed) else {
        return Ok(());
    };
    error(
        format!("the outputs of `{name}` would depend on which of its input paths is faster"),
        if sender.order == Order::Total && sender.is_partitioned && spec.kind.is_keyed {
            format!(
                "give `{name}` the parallelism of `{from}` and write partition = \"forward\", or \
                 merge the instances of `{from}` with {{ kind = \"union\", from = \"{from}\" }}"
            )
        } else if sender.order == Order::Total {
            format!(
                "merge the instances of `{from}` with {{ kind = \"union\", from = \"{from}\" }}"
            )
        } else {
            format!("upstream of `{name}`, combine branches and parallel instances with a `union`")
        },
    )
}

fn check_parallelism(
    spec: &OperatorSpec,
    operator: &dyn Operator,
    edges: &[Edge],
    instances: usize,
) -> Result<(), Error> {
    let name = spec.name;
    let parallelism = format!("pipeline.parallelism.{name}");
    let partition = format!("{PATH}.{name}.partition");
    let has_state = operator.span() != Span::Stateless;
    let is_shuffled =
        edges.iter().any(|edge| matches!(edge.partitioning, Partitioning::Keyed { .. }));
    if has_state && !spec.kind.is_keyed && (instances > 1 || is_shuffled) {
        let wrong = Problem::new(format!("the state of `{name}` cannot be partitioned by key"));
        let help = "it covers all keys: give it one instance, and remove `partition`";
        return Err((if instances > 1 { parallelism } else { partition }, wrong.help(help)));
    }
    for edge in edges.iter().filter(|_| instances > 1) {
        let from = edge.from;
        if has_state && edge.partitioning == Partitioning::Forward && !edge.is_by_key() {
            let message =
                format!("`{name}` has keyed state, but `{from}` is not partitioned by key");
            return Err((partition, Problem::new(message).help("write partition = \"key\"")));
        }
    }
    if has_state && instances > 1 && edges.iter().all(Edge::is_by_key) && !has_one_hash(edges) {
        let message = format!(
            "the inputs of `{name}` would bring one key to different instances: one keeps the \
             partitions of its source, and another is shuffled"
        );
        return Err((partition, Problem::new(message).help("write partition = \"key\"")));
    }
    Ok(())
}

/// Without watermarks, every channel of a merge must be able to carry tuples.
fn check_channels(spec: &OperatorSpec, edges: &[Edge], instances: usize) -> Result<(), Error> {
    let idle = edges.iter().find(|edge| merges(spec, edges) && edge.has_idle_channel(instances));
    let Some(Edge { from, .. }) = idle else { return Ok(()) };
    let name = spec.name;
    let message = format!(
        "`{name}` would wait until the input ends: `{from}` is already partitioned by key, so some \
         channels between them carry no tuples"
    );
    let help = "give both the same parallelism, and write partition = \"forward\"; or set \
                `source.watermark_every`";
    Err((format!("pipeline.parallelism.{name}"), Problem::new(message).help(help)))
}

//! Rejects custom dataflows that cannot be judged or are too large. [`super::graph_completion`] has
//! added before what a graph lacks.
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
    /// The last operator up to here that has several channels. If the order is not total, it must merge
    /// them.
    last_meeting: &'static str,
    /// Whether all tuples with one key leave the same instance.
    is_partitioned: bool,
    /// Whether keys are on the instances that the partitions of a source gave them. A shuffle has
    /// another hash.
    is_as_source: bool,
    has_records: bool,
    /// The most fanning-out operators on a path up to here.
    fan_outs: usize,
}

/// An input edge.
struct Edge {
    from: &'static str,
    sender: Facts,
    partitioning: Partitioning,
    /// The number of channels into one instance.
    channels: usize,
}

/// A rule that a graph breaks.
pub enum Error {
    /// The path of the setting that the problem is shown at, and the problem.
    Setting(String, Problem),
    /// Some outputs depend on which channel into this operator is faster.
    Unmerged(&'static str),
}

/// Reports the first operator that breaks a rule, and returns whether none does. `instances`: the
/// parallelism of an operator.
pub fn check(
    settings: &Settings,
    graph: &Graph,
    instances: impl Fn(&str) -> u16,
    has_watermarks: bool,
) -> bool {
    let followed = follow(graph, instances, has_watermarks);
    let (path, wrong) = match followed {
        Ok(()) => return true,
        Err(Error::Setting(path, wrong)) => (path, wrong),
        Err(Error::Unmerged(name)) => {
            let message = format!("outputs would depend on which input path of `{name}` is faster");
            let help = "an operator cannot merge its inputs if it is rescaled, or follows one that \
                        is: put a `union` before the rescaled one";
            (format!("{PATH}.{name}.from"), Problem::new(message).help(help))
        }
    };
    settings.error(&path, wrong);
    false
}

/// Finds the first operator that breaks a rule.
pub fn follow(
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
        let mut facts = received(name, &edges, instances);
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
        return Err(Error::Setting(format!("{PATH}.{name}"), too_large));
    }
    Ok(())
}

/// What is known about the tuples that the instances of an operator receive.
fn received(name: &'static str, edges: &[Edge], instances: usize) -> Facts {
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
        last_meeting: match edges {
            [edge] if edge.channels == 1 => edge.sender.last_meeting,
            _ => name,
        },
        is_partitioned: instances == 1
            || (edges.iter().all(Edge::is_by_key) && has_one_hash(edges)),
        is_as_source: edges.iter().all(Edge::is_as_source),
        has_records: senders().any(|sender| sender.has_records),
        fan_outs: senders().map(|sender| sender.fan_outs).max().unwrap_or(0),
    }
}

/// Whether all edges bring a key to the same instance.
fn has_one_hash(edges: &[Edge]) -> bool {
    edges.windows(2).all(|pair| pair[0].is_as_source() == pair[1].is_as_source())
}

/// Whether an operator merges its channels in event-time order. A window does if it has several.
fn merges(spec: &OperatorSpec, edges: &[Edge]) -> bool {
    spec.kind.inputs != Inputs::AsTheyArrive
        || (spec.reads_watermarks() && edges.iter().map(|edge| edge.channels).sum::<usize>() > 1)
}

fn emitted(spec: &OperatorSpec, operator: &dyn Operator, edges: &[Edge], received: Facts) -> Facts {
    let order = match received.order {
        _ if merges(spec, edges) => Order::Total,
        Order::PerKey if !spec.kind.is_keyed => Order::Arrival,
        order => order,
    };
    // Records are partitioned by their first column, which is not the key of their inputs.
    let keeps_keys = spec.kind.is_keyed && !spec.emits_records();
    Facts {
        order,
        is_partitioned: received.instances == 1 || (received.is_partitioned && keeps_keys),
        has_records: received.has_records || spec.emits_records(),
        fan_outs: received.fan_outs + usize::from(operator.fans_out()),
        ..received
    }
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
    if let Some(edge) = edges.iter().find(|edge| spec.kind.reads_pairs && edge.sender.has_records) {
        let message =
            format!("`{name}` reads one value for each key, but `{}` emits two", edge.from);
        let help = "in the window upstream, write result = \"sum\" or result = \"count\"";
        return Err(Error::Setting(
            format!("{PATH}.{name}.from"),
            Problem::new(message).help(help),
        ));
    }
    if merges(spec, edges) {
        let unordered = edges.iter().find(|edge| edge.sender.order < Order::Total);
        return unordered.map_or(Ok(()), |edge| Err(Error::Unmerged(edge.sender.last_meeting)));
    }
    let needed = match operator.span() {
        Span::Stateless => Order::Arrival,
        // Its outputs depend on the times of arrival in any case.
        _ if operator.class() == OperatorClass::Arbitrary => Order::Arrival,
        _ if spec.kind.is_keyed && !operator.fans_out() => Order::PerKey,
        _ => Order::Total,
    };
    if received.order < needed { Err(Error::Unmerged(received.last_meeting)) } else { Ok(()) }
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
        return Err(Error::Setting(
            if instances > 1 { parallelism } else { partition },
            wrong.help(help),
        ));
    }
    for edge in edges.iter().filter(|_| instances > 1) {
        let from = edge.from;
        if has_state && edge.partitioning == Partitioning::Forward && !edge.is_by_key() {
            let message =
                format!("`{name}` has keyed state, but `{from}` is not partitioned by key");
            return Err(Error::Setting(
                partition,
                Problem::new(message).help("write partition = \"key\""),
            ));
        }
    }
    if has_state && instances > 1 && edges.iter().all(Edge::is_by_key) && !has_one_hash(edges) {
        let message = format!(
            "the inputs of `{name}` would bring one key to different instances: one keeps the \
             partitions of its source, and another is shuffled"
        );
        return Err(Error::Setting(
            partition,
            Problem::new(message).help("write partition = \"key\""),
        ));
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
    Err(Error::Setting(format!("pipeline.parallelism.{name}"), Problem::new(message).help(help)))
}

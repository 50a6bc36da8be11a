//! Builds operators, instances, nodes, channels and streams from a pipeline and its parallelism.
//!
//! A *stream* is a path of instances from a source, not an edge: only along one path do tuples keep
//! their source's order. So one position per stream says which tuples have been received, also
//! behind a shuffle.

use super::{Assignment, added_state, contracts};
use crate::plan::transfer;
use aftermath_core::seed::Seed;
use aftermath_core::sorting::{sort, sort_by_key};
use aftermath_scenario::config::{Rescaling, RunConfig};
use aftermath_scenario::regions::{coordinator_name, regions};
use aftermath_scenario::sections::{DuplicateCost, Reads, Sink, SinkKind};
use aftermath_scenario::values::Span;
use aftermath_systems::dataflow::Graph;
use aftermath_systems::pipelines::{self, Connection, Topology, VertexRole};
use aftermath_systems::plan::{
    ChannelPlan, EdgePlan, InstancePlan, NodePlan, OperatorPlan, OperatorRole, OutputPaths,
    Partitioning, Plan, RegionPlan, Settings, Transactions, Workload,
};
use aftermath_systems::protocol::{
    ChannelId, EdgeId, InstanceId, Nanos, NodeId, OperatorId, StreamId,
};
use aftermath_systems::rescale::Rescale;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Builds the part of the plan that strategies may see.
pub(super) fn build(
    config: &RunConfig,
    assigned: &Assignment,
    seed: Seed,
    workload: Workload,
) -> Plan {
    let pipeline = pipelines::find(config.pipeline).unwrap_or(&pipelines::CUSTOM);
    let topology = super::windows::topology(&config.graph, &workload);
    let mut plan = Plan {
        journal: Default::default(),
        pipeline: pipeline.name,
        graph: Arc::clone(&config.graph),
        output_paths: OutputPaths::default(),
        operators: Vec::new(),
        edges: Vec::new(),
        instances: Vec::new(),
        channels: Vec::new(),
        nodes: Vec::new(),
        regions: Vec::new(),
        rescale: None,
        settings: settings(config),
        workload,
        clocks: BTreeMap::new(),
        bug: config.plant,
        describe: pipeline.describe,
    };
    let coordinated = |name: &str| {
        config.protect.iter().any(|protected| protected == name)
            && assigned.of(name).built_in().is_coordinated()
    };
    let coordinated: Vec<bool> = topology.vertices.iter().map(|v| coordinated(v.name)).collect();
    let regions = regions(&topology, &coordinated);
    let connections = add_operators(&mut plan, topology, config, seed);
    let coordinators =
        assigned.coordinated().map_or(1, |strategy| strategy.built_in().coordinators());
    add_regions(&mut plan, &regions, coordinators, config, seed);
    add_edges(&mut plan, &connections, config, assigned, seed);
    contracts::add_source_barriers(&mut plan, assigned);
    plan.rescale = rescale(&plan, config);
    add_streams(&mut plan);
    if plan.pipeline == Graph::CUSTOM {
        plan.output_paths = OutputPaths::of(&plan);
        add_stable_streams(&mut plan);
    }
    plan
}

fn rescale(plan: &Plan, config: &RunConfig) -> Option<Rescale> {
    let Rescaling { operator, to, at_ns: at, groups } = config.rescale.clone()?;
    let number = plan.operators.iter().position(|known| known.name == operator)?;
    let from = config.parallelism.get(&operator).copied().unwrap_or(1);
    Some(Rescale { operator: OperatorId(number as u16), from, to, groups, at })
}

fn settings(config: &RunConfig) -> Settings {
    let network = &config.cluster.network;
    let longest = |edges: &BTreeMap<_, Nanos>, others: Nanos| {
        edges.values().copied().fold(others, Nanos::max)
    };
    let jitter = longest(&network.jitters(), network.jitter.ns());
    Settings {
        outputs_at_once: super::Limits::of(config).outputs_at_once,
        heartbeat_every: config.cluster.timing.heartbeat.ns(),
        heartbeat_misses: config.cluster.timing.misses,
        redirect: config.cluster.timing.redirect.ns(),
        heartbeat_delay: longest(&network.latencies(), network.latency.ns())
            + jitter
            + transfer(config.cluster.sizes.heartbeat, network.bandwidth_bytes_per_s),
        heartbeat_jitter: jitter,
        interval: config.cluster.timing.interval.ns(),
        ack_bytes: config.cluster.sizes.ack,
        heartbeat_bytes: config.cluster.sizes.heartbeat,
        control_bytes: config.cluster.sizes.control,
        entry_bytes: config.cluster.sizes.entry,
        serialize_bytes_per_s: config.cluster.storage.serialize_bytes_per_s,
        scale: config.scale,
        duplicates_free: config.cluster.protection.duplicate_cost == DuplicateCost::Free,
    }
}

fn add_operators(
    plan: &mut Plan,
    topology: Topology,
    config: &RunConfig,
    seed: Seed,
) -> Vec<Connection> {
    for (number, vertex) in topology.vertices.into_iter().enumerate() {
        let name = vertex.name;
        let protected = config.protect.iter().any(|protected| protected == name);
        let parallelism = config.instances(name);
        let replicas = if protected { 1 + config.cluster.protection.spares } else { 1 };
        let mut instances = Vec::new();
        for index in 0..parallelism {
            let instance = InstanceId(plan.instances.len() as u16);
            instances.push(instance);
            let mut nodes = Vec::new();
            for replica in 0..replicas {
                nodes.push(NodeId(plan.nodes.len() as u16));
                let name = if parallelism == 1 && replicas == 1 {
                    name.to_string()
                } else {
                    format!("{name}/{index}/{replica}")
                };
                let pinned = config.cluster.timing.phases.heartbeat.map(Span::ns);
                let period = config.cluster.timing.heartbeat.ns();
                let heartbeat_phase = seed.phase(&format!("heartbeat/{name}"), period, pinned);
                plan.nodes.push(NodePlan { name, instance, replica, heartbeat_phase });
            }
            let pinned = config.cluster.timing.phases.checkpoint.map(Span::ns);
            let period = config.cluster.timing.interval.ns();
            plan.instances.push(InstancePlan {
                operator: OperatorId(number as u16),
                index,
                replicas: nodes,
                inputs: Vec::new(),
                outputs: Vec::new(),
                streams: Vec::new(),
                later_streams: Vec::new(),
                checkpoint_phase: seed.phase(&format!("checkpoint/{name}/{index}"), period, pinned),
                region: None,
            });
        }
        let state_bytes = config.state_bytes.get(name).copied().unwrap_or(0);
        let sink = matches!(vertex.role, VertexRole::Sink).then(|| config.cluster.sink_named(name));
        plan.operators.push(OperatorPlan {
            name: name.to_string(),
            role: match vertex.role {
                VertexRole::Source => OperatorRole::Source,
                VertexRole::Task(operator) => {
                    OperatorRole::Task(added_state::padded(operator, name, config, plan))
                }
                VertexRole::Sink => OperatorRole::Sink,
            },
            service_ns: config.service_ns.get(name).copied().unwrap_or(0)
                + sink.map_or(0, Sink::lookup_ns),
            state_bytes,
            transactions: sink.map(transactions).unwrap_or_default(),
            protected,
            instances,
            inputs: Vec::new(),
            outputs: Vec::new(),
        });
    }
    topology.connections
}

fn transactions(sink: &Sink) -> Transactions {
    match sink.kind {
        SinkKind::Append => Transactions::default(),
        SinkKind::Transactional => Transactions {
            timeout: sink.transaction_timeout.ns(),
            reads_uncommitted: sink.reads == Reads::Uncommitted,
            commit_ns: sink.commit_time.ns(),
        },
    }
}

/// Gives each region a coordinator, on so many machines.
fn add_regions(
    plan: &mut Plan,
    regions: &[Vec<usize>],
    coordinators: u16,
    config: &RunConfig,
    seed: Seed,
) {
    for (number, of_region) in regions.iter().enumerate() {
        let instances = of_region.iter().flat_map(|vertex| &plan.operators[*vertex].instances);
        let instances: Vec<InstanceId> = instances.copied().collect();
        for instance in &instances {
            plan.instances[instance.index()].region = Some(number);
        }
        let name = coordinator_name(number);
        let instance = InstanceId(plan.instances.len() as u16);
        let timing = &config.cluster.timing;
        let heartbeat = timing.phases.heartbeat.map(Span::ns);
        let mut replicas = Vec::new();
        for replica in 0..coordinators {
            replicas.push(NodeId(plan.nodes.len() as u16));
            let name = if coordinators == 1 { name.clone() } else { format!("{name}/0/{replica}") };
            let phase = format!("heartbeat/{name}");
            let heartbeat_phase = seed.phase(&phase, timing.heartbeat.ns(), heartbeat);
            plan.nodes.push(NodePlan { name, instance, replica, heartbeat_phase });
        }
        let checkpoint = timing.phases.checkpoint.map(Span::ns);
        plan.instances.push(InstancePlan {
            operator: OperatorId(plan.operators.len() as u16),
            index: 0,
            replicas,
            inputs: Vec::new(),
            outputs: Vec::new(),
            streams: Vec::new(),
            later_streams: Vec::new(),
            checkpoint_phase: seed.phase(
                &format!("checkpoint/{name}"),
                timing.interval.ns(),
                checkpoint,
            ),
            region: None,
        });
        plan.operators.push(OperatorPlan {
            name,
            role: OperatorRole::Coordinator,
            service_ns: 0,
            state_bytes: 0,
            transactions: Transactions::default(),
            protected: false,
            instances: vec![instance],
            inputs: Vec::new(),
            outputs: Vec::new(),
        });
        plan.regions.push(RegionPlan { coordinator: instance, instances });
    }
}

fn add_edges(
    plan: &mut Plan,
    connections: &[Connection],
    config: &RunConfig,
    assigned: &Assignment,
    seed: Seed,
) {
    for connection in connections {
        let find = |name: &str| {
            let found = plan.operators.iter().position(|operator| operator.name == name);
            OperatorId(found.expect("connections name vertices") as u16)
        };
        let from = find(connection.from);
        let to = find(connection.to);
        let edge = EdgeId(plan.edges.len() as u16);
        let contract = contracts::agree(plan, from, to, config, assigned, seed);
        plan.edges.push(EdgePlan {
            from,
            to,
            partitioning: connection.partitioning,
            contract,
            tuple_bytes: config.cluster.sizes.tuple,
            has_watermarks: config.cluster.source.watermark_every.ns() > 0
                && config.graph.needs_watermarks(connection.to),
        });
        plan.operators[from.index()].outputs.push(edge);
        plan.operators[to.index()].inputs.push(edge);
        let senders = plan.operator(from).instances.clone();
        let receivers = plan.operator(to).instances.clone();
        for (i, sender) in senders.iter().enumerate() {
            for (j, receiver) in receivers.iter().enumerate() {
                let pairs = senders.len() > 1 && receivers.len() > 1;
                if connection.partitioning == Partitioning::Forward && pairs && i != j {
                    continue;
                }
                let channel = ChannelId(plan.channels.len() as u16);
                let from = *sender;
                let to = *receiver;
                let (streams, stable_streams) = Default::default();
                plan.channels.push(ChannelPlan { edge, from, to, streams, stable_streams });
                plan.instances[sender.index()].outputs.push(channel);
                plan.instances[receiver.index()].inputs.push(channel);
            }
        }
    }
}

/// Numbers the streams: every path of instances from a source is one.
fn add_streams(plan: &mut Plan) {
    let mut next = 0;
    for index in 0..plan.instances.len() {
        let mut fresh = || {
            next += 1;
            StreamId(next - 1)
        };
        let mut streams: Vec<(StreamId, StreamId)> = Vec::new();
        let operator = plan.instances[index].operator;
        if matches!(plan.operator(operator).role, OperatorRole::Source) {
            let own = fresh();
            streams.push((own, own));
        }
        for channel in &plan.instances[index].inputs {
            for stream in &plan.channel(*channel).streams {
                streams.push((*stream, fresh()));
            }
        }
        sort(&mut streams);
        let mut later_streams = Vec::new();
        if plan.rescale.is_some_and(|rescale| rescale.operator == operator) {
            later_streams.extend(streams.iter().map(|(stream, _)| (*stream, fresh())));
        }
        let outputs = streams.iter().chain(&later_streams).map(|(_, out)| *out);
        let outputs: Vec<StreamId> = outputs.collect();
        for channel in plan.instances[index].outputs.clone() {
            plan.channels[channel.index()].streams = outputs.clone();
        }
        plan.instances[index].streams = streams;
        plan.instances[index].later_streams = later_streams;
    }
}

/// Behind a window, lets the first stream of each path stand for the others.
fn add_stable_streams(plan: &mut Plan) {
    if !plan.graph.operators.iter().any(|spec| spec.is_window_of_pairs()) {
        return;
    }
    let firsts = plan.output_paths.numbers_of_streams();
    for channel in &mut plan.channels {
        let sender = &plan.operators[plan.edges[channel.edge.index()].from.index()];
        if plan.graph.is_behind_window(&sender.name) {
            let first = |stream: &StreamId| StreamId(firsts[usize::from(stream.0)]);
            channel.stable_streams = channel.streams.iter().map(first).collect();
        }
    }
}

/// Latency or jitter for every pair of nodes. A value for one replica of the receiver overrides
/// that of the whole edge, which overrides the default.
pub fn by_pair(
    plan: &Plan,
    default: Nanos,
    edges: &BTreeMap<(String, String), Nanos>,
) -> Vec<Nanos> {
    let count = plan.nodes.len();
    let mut spans = vec![default; count * count];
    let named = |name: &str| -> Vec<NodeId> {
        let nodes = (0..count as u16).map(NodeId);
        let is =
            |node: &NodeId| plan.node(*node).name == name || plan.operator_of(*node).name == name;
        nodes.filter(is).collect()
    };
    let mut given: Vec<_> = edges.iter().collect();
    sort_by_key(&mut given, |((_, to), _)| to.contains('/'));
    for ((from, to), span) in given {
        for a in named(from) {
            for b in named(to) {
                spans[a.index() * count + b.index()] = *span;
                spans[b.index() * count + a.index()] = *span;
            }
        }
    }
    spans
}

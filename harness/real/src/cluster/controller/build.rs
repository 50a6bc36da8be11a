//! Builds the cluster of a run: its files, its network, and its nodes and clients. None of their
//! processes is started yet.

use super::fence;
use crate::cluster::builtin::description;
use crate::cluster::client::Client;
use crate::cluster::client::answer::Answers;
use crate::cluster::faults::{self, Needs};
use crate::cluster::host::Host;
use crate::cluster::host::protocol::Trace;
use crate::cluster::host::topology::{Topology, client_name};
use crate::cluster::network::Network;
use crate::cluster::network::switch::Switch;
use crate::cluster::node::Node;
use crate::cluster::node::disk::Disk;
use crate::cluster::node::leaders::Leaders;
use crate::cluster::run::{ClientSlot, Progress, Run};
use crate::cluster::sandbox::{NO_VETH, layout, trust};
use crate::cluster::threads::{Lock, in_parallel};
use aftermath_connectors::open_input_file;
use aftermath_core::application::Destination;
use aftermath_core::check::Generator;
use aftermath_core::cluster::{ClusterSpec, readers};
use aftermath_core::hosts::InjectedFault;
use aftermath_core::workload::{self, LoadPlan, Recorded, Traffic};
use aftermath_interpose::trace::Watch;
use std::io;
use std::sync::Arc;

pub fn build(spec: &ClusterSpec, plan: LoadPlan) -> io::Result<Run> {
    let topology = Topology::new(spec, plan.seed);
    topology.create_files(spec, fence::PART)?;
    description::write(spec)?;
    trust::issue(spec)?;
    create_input_files(spec)?;
    let network = Network::start(Switch::new(topology.sides(spec), plan.seed), spec.deterministic);

    // Hosts are built in parallel, because most of the time is spent waiting for the kernel.
    let nodes = in_parallel(topology.nodes, |(host, role)| {
        let needs = faults::needs_of_node(spec, &plan, host.name());
        let disk = Disk::new(host.name(), needs.durable_copies, needs.resizable_disk)?;
        // In virtual time the simulator sees every edit. A server from a recipe keeps to its folder.
        let is_program = role.image.is_none() && role.server.is_none();
        let edits = is_program && !spec.deterministic && faults::needs_claims(spec, &plan);
        Node::new(host, role, Arc::clone(&network), disk, trace_for(needs, edits, plan.seed))
    });
    let answers = Answers::default();
    let clients =
        in_parallel(topology.clients, |(host, node)| build_client(host, node, &network, &answers));
    let nodes: Vec<_> = nodes.into_iter().collect::<io::Result<_>>().map_err(no_network)?;
    let clients: Vec<_> = clients.into_iter().collect::<io::Result<_>>().map_err(no_network)?;

    let recorded = empty_result(&plan, &nodes, &clients);
    let (generator, claims_one_leader) = match &plan.traffic {
        Traffic::Workload(it) => {
            (Some(Generator::new(it.model, plan.seed, it.reads, it.keys)), it.single_leader)
        }
        Traffic::Application(_) => (None, false),
    };
    let always_watches_leaders = !spec.deterministic || spec.needs_leaders || claims_one_leader;
    Ok(Run {
        spec: spec.clone(),
        readers: readers_of(spec, &plan),
        plan,
        network,
        nodes,
        clients,
        leaders: Leaders::new(always_watches_leaders),
        workload: Lock::new(Progress { generator, history: Vec::new() }),
        recorded: Lock::new(recorded),
        load_start: Default::default(),
        first_reads: Default::default(),
        controls: Default::default(),
        is_load_over: Default::default(),
        is_waiting_out: Default::default(),
        cpu_before_load_ns: Default::default(),
        send_rival: Default::default(),
        tokens: Default::default(),
        ending: Default::default(),
    })
}

/// The first client sends the inputs, and each output has one of the others. Outputs that are read
/// together use only the first of theirs, unless a fault names a reader.
fn readers_of(spec: &ClusterSpec, plan: &LoadPlan) -> Vec<usize> {
    let shared = readers::client_of_each(spec);
    let own = 1..=shared.len();
    let is_reader = |word: &str| own.clone().any(|client| client_name(client) == word);
    let mut places = plan.faults.iter().map(|fault| faults::planned_place(&fault.place));
    if places.any(|place| place.split([' ', ',']).any(is_reader)) {
        return own.collect();
    }
    shared
}

/// Creates the files to which inputs append, so that a program can open them when it starts.
fn create_input_files(spec: &ClusterSpec) -> io::Result<()> {
    for input in spec.application.iter().flat_map(|application| &application.inputs) {
        if let Destination::File(file) = &input.destination {
            open_input_file(file, layout::outside(layout::SHARED).as_ref())?;
        }
    }
    Ok(())
}

/// Explains why a host could not be connected to the switch.
pub fn no_network(error: io::Error) -> io::Error {
    io::Error::other(if error.kind() == io::ErrorKind::Unsupported {
        NO_VETH.to_string()
    } else {
        format!("cannot create a network namespace with a veth pair: {error}")
    })
}

/// The first orders for the tracer of a node; `None` if its faults need no tracer.
fn trace_for(needs: Needs, edits: bool, seed: u64) -> Option<Trace> {
    let watch = Watch {
        syncs: needs.traced_syncs,
        edits,
        clocks: needs.traced_clocks,
        waits: needs.traced_waits,
    };
    (watch != Watch::default()).then(|| Trace { watch, seed, ..Trace::default() })
}

/// Builds the client of the node with this number.
fn build_client(
    host: Host,
    node: usize,
    network: &Arc<Network>,
    answers: &Answers,
) -> io::Result<ClientSlot> {
    let namespace = network.plug(host.number, host.address)?;
    let log = host.log.clone();
    let client = Client::new(host, namespace, answers.clone());
    let spare = Lock::new(client.on_same_host());
    Ok(ClientSlot {
        handle: Arc::clone(&client.handle),
        client: Lock::new(client),
        spare,
        node,
        log,
    })
}

/// The result before anything has happened. It has an entry for each host and each planned fault,
/// so a fault that never starts is still listed.
fn empty_result(plan: &LoadPlan, nodes: &[Node], clients: &[ClientSlot]) -> Recorded {
    let mut recorded = Recorded::default();
    for node in nodes {
        recorded.nodes.push(node.name().to_string());
    }
    for (client, slot) in clients.iter().enumerate() {
        recorded.clients.push(workload::Client {
            name: client_name(client),
            node: Some(nodes[slot.node].name().to_string()),
            is_affected: false,
        });
    }
    for fault in &plan.faults {
        let place = faults::planned_place(&fault.place);
        recorded.faults.push(InjectedFault { place, ..InjectedFault::default() });
    }
    recorded
}

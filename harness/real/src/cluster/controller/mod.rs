//! The controller is process 1 of the sandbox. It builds the cluster, takes it through the phases
//! of a run, and writes the result. When it exits, the kernel kills all nodes and clients.
//!
//! | module | contents |
//! |---|---|
//! | `supervisor` | the thread that notices exits and restarts nodes |
//! | `fence` | the thread that powers a node off at another node's request |

pub mod fence;
mod supervisor;

use super::client::Client;
use super::client::answer::Answers;
use super::faults::{Family, Needs};
use super::host::log;
use super::host::protocol::Trace;
use super::host::topology::{Topology, client_name, node_address};
use super::network::Network;
use super::network::switch::Switch;
use super::node::Node;
use super::node::disk::Disk;
use super::node::leaders::{Leaders, Term};
use super::node::setup;
use super::phases::{finish, load, reads, schedule, self_test, startup};
use super::run::{ClientSlot, Progress, Run};
use super::sandbox::exchange::{self, Purpose, Request, Response};
use super::sandbox::mounts;
use super::threads::{Lock, exit_on_panic, in_parallel};
use super::virtual_time::orders::Order;
use super::virtual_time::simulator;
use super::{faults, validity};
use crate::error::{Error, Result};
use crate::os::delays::Delays;
use crate::os::spawn::subprocess;
use crate::throughput::most_per_s;
use aftermath_core::check::{Generator, Operation, Tenure};
use aftermath_core::cluster::{ClusterSpec, MERGED_LOG};
use aftermath_core::hosts::{Computer, InjectedFault};
use aftermath_core::workload::{self, Recorded, WorkloadPlan};
use aftermath_interpose::trace::Watch;
use std::io;
use std::process::Stdio;
use std::sync::Arc;
use std::thread::{self, available_parallelism};
use std::time::Instant;

/// The controller as a child of the simulator.
pub const SIMULATED: &str = "cluster-simulated";

pub fn main() -> io::Result<()> {
    // Anywhere else, it would change the machine's mounts and network.
    if std::process::id() != 1 {
        return Err(io::Error::other("only aftermath itself can start a controller"));
    }
    exit_on_panic();
    thread::spawn(|| {
        // The pipe closes when the parent dies.
        let _ = io::copy(&mut io::stdin(), &mut io::sink());
        std::process::exit(1);
    });
    mounts::prepare_sandbox()?;
    let Request::Run(spec, plan, purpose) = exchange::read_request()? else {
        let network = Network::start(Switch::new(vec![(0, node_address(0))], 0), false);
        return network.plug(0, node_address(0)).map(drop).map_err(no_network);
    };
    if spec.deterministic {
        let links = plan.faults.iter().map(|fault| Some(Family::of(fault).link()?.effect()));
        let mut controller = subprocess(SIMULATED);
        return simulator::run(controller.stdin(Stdio::null()), &spec, &plan, links.collect());
    }
    control(&spec, *plan, purpose)
}

pub fn simulated() -> io::Result<()> {
    if std::os::unix::process::parent_id() != 1 {
        return Err(io::Error::other("only aftermath itself can start a controller"));
    }
    // Without the simulator, no file can be read after this.
    simulator::join()?;
    exit_on_panic();
    match exchange::read_request()? {
        Request::Run(spec, plan, purpose) => control(&spec, *plan, purpose),
        Request::Probe => Ok(()),
    }
}

fn control(spec: &ClusterSpec, plan: WorkloadPlan, purpose: Purpose) -> io::Result<()> {
    // The threads of a run are never joined: they end with the process.
    let run: &'static Run = Box::leak(Box::new(build(spec, plan)?));
    let listener = fence::listen()?;
    let delays = Arc::new(Delays::default());
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build()?;
    let timer = Arc::clone(&delays);
    let begun = Instant::now();
    thread::spawn(move || fence::serve(run, &listener));
    thread::spawn(|| supervisor::supervise(run));
    thread::spawn(move || {
        if run.spec.deterministic {
            Order::AwaitRefusal.give();
            // The simulator fills the reason in.
            return run.abort(Error::Setup(String::new()));
        }
        runtime.block_on(async {
            run.load_start.wait();
            timer.measure().await
        });
    });
    thread::spawn(move || run.ending.set(execute(run, purpose, begun)));
    let ending = run.ending.wait().clone();
    let impossible = validity::check_tracers(run).and(ending).err();
    let busy = begun.elapsed();
    let mut recorded = collect(run, &delays);
    // Records name no path of the machine.
    let here = format!("{}/", spec.folder.display());
    recorded.impossible = impossible.map(|error| error.to_string().replace(&here, "$HERE/"));
    exchange::write_response(Response { recorded, busy, controls: run.controls.lock().clone() })
}

fn no_network(error: io::Error) -> io::Error {
    io::Error::other(if error.kind() == io::ErrorKind::Unsupported {
        "the kernel has no veth links; run `sudo modprobe veth`".to_string()
    } else {
        format!("cannot create a network namespace with a veth pair: {error}")
    })
}

fn build(spec: &ClusterSpec, plan: WorkloadPlan) -> io::Result<Run> {
    let topology = Topology::new(spec, plan.seed);
    topology.create_files(spec, fence::PART)?;
    let network = Network::start(Switch::new(topology.sides(), plan.seed), spec.deterministic);
    // Most of the time is spent waiting for the kernel.
    let nodes = in_parallel(topology.nodes, |(host, role)| {
        let needs = faults::needs_of_node(spec, &plan, host.name());
        let disk = Disk::new(host.name(), needs.durable_copies, needs.resizable_disk)?;
        Node::new(host, role, Arc::clone(&network), disk, trace_for(needs, plan.seed))
    });
    let answers = Answers::default();
    let clients = in_parallel(topology.clients, |(host, node)| {
        let namespace = network.plug(host.number, host.address)?;
        let log = host.log.clone();
        let client = Client::new(host, namespace, answers.clone());
        Ok(ClientSlot { handle: Arc::clone(&client.handle), client: Lock::new(client), node, log })
    });
    let nodes: Vec<Node> = nodes.into_iter().collect::<io::Result<_>>().map_err(no_network)?;
    let clients: Vec<_> = clients.into_iter().collect::<io::Result<_>>().map_err(no_network)?;
    let recorded = Recorded {
        nodes: nodes.iter().map(|node| node.name().to_string()).collect(),
        clients: (clients.iter().enumerate())
            .map(|(client, slot)| workload::Client {
                name: client_name(client),
                node: Some(nodes[slot.node].name().to_string()),
                is_affected: false,
            })
            .collect(),
        faults: (plan.faults.iter())
            .map(|fault| InjectedFault {
                place: faults::planned_place(&fault.place),
                ..InjectedFault::default()
            })
            .collect(),
        ..Recorded::default()
    };
    let workload = &plan.workload;
    let generator = Generator::new(workload.model, plan.seed, workload.reads, workload.keys);
    let leaders = Leaders::new(!spec.deterministic || spec.needs_leaders || workload.single_leader);
    Ok(Run {
        spec: spec.clone(),
        plan,
        network,
        nodes,
        clients,
        leaders,
        workload: Lock::new(Progress { generator, history: Vec::new() }),
        recorded: Lock::new(recorded),
        load_start: Default::default(),
        first_reads: Lock::new(Default::default()),
        controls: Default::default(),
        is_load_over: Default::default(),
        cpu_before_load_ns: Default::default(),
        ending: Default::default(),
    })
}

/// The first orders for the tracer of a node; `None` if its faults need no tracer.
fn trace_for(needs: Needs, seed: u64) -> Option<Trace> {
    let watch =
        Watch { syncs: needs.traced_syncs, clocks: needs.traced_clocks, waits: needs.traced_waits };
    (watch != Watch::default()).then(|| Trace { watch, seed, ..Trace::default() })
}

fn execute(run: &'static Run, purpose: Purpose, begun: Instant) -> Result<()> {
    faults::prepare(run);
    startup::start_nodes(run)?;
    let first = run.nodes.iter().find(|node| !node.is_held()).unwrap_or(&run.nodes[0]);
    let version_from = run.spec.version_from.as_ref();
    let version = version_from.map(|script| startup::version(first, script)).transpose()?;
    run.recorded.lock().version = version;
    for node in &run.nodes {
        if let Some(probe) = &node.role.leads {
            thread::spawn(move || {
                run.leaders
                    .watch(node, probe, || run.report(node, "did not answer its leader probe"))
            });
        }
    }
    startup::wait_for_leader(run)?;
    startup::start_clients(run)?;
    reads::check_empty(run)?;
    startup::warm_up(run)?;
    in_parallel(&run.nodes, setup::flush).into_iter().collect::<Result<()>>()?;
    validity::note_files_outside(run);
    run.recorded.lock().startup_ns = begun.elapsed().as_nanos() as u64;
    run.cpu_before_load_ns.get_or_init(|| cpu_ns(run));
    run.sample_peer_bytes();
    load::start_clock(run);
    if purpose == Purpose::SelfTest {
        return self_test::self_test(run);
    }
    thread::scope(|scope| {
        for client in 0..run.clients.len() {
            scope.spawn(move || load::drive(run, client).map_err(|why| run.abort(why)));
        }
        schedule::inject_all(run)
    })?;
    finish::finish(run)?;
    validity::check_successes_while_down(run);
    validity::check_isolated_targets(run);
    Ok(())
}

fn cpu_ns(run: &Run) -> u64 {
    run.nodes.iter().map(Node::cpu_ns).sum()
}

fn collect(run: &Run, delays: &Delays) -> Recorded {
    let mut recorded = run.recorded.lock().clone();
    recorded.history = run.workload.lock().history.clone();
    if run.leaders.are_always_watched {
        recorded.leaders = run.candidates().next().map(|_| tenures(run, &run.leaders.terms()));
        recorded.unobserved = tenures(run, &run.leaders.unobserved());
    }
    recorded.length_ns = run.now_ns();
    recorded.computer = (!run.spec.deterministic).then(|| Computer {
        engine: format!("a cluster of {}", recorded.nodes.join(", ")),
        cores: available_parallelism().map_or(1, |cores| cores.get() as u32),
        late_ns: delays.longest(),
        cpu_ns: run
            .cpu_before_load_ns
            .get()
            .map_or(0, |before| cpu_ns(run).saturating_sub(*before)),
        outputs_per_s: peak_per_s(&recorded.history),
    });
    let nodes = run.nodes.iter().map(|node| (node.name().to_string(), &node.host.log));
    let clients = run.clients.iter().enumerate().map(|(n, slot)| (client_name(n), &slot.log));
    let logs = Vec::from_iter(nodes.chain(clients));
    recorded.logs =
        logs.iter().map(|(host, log)| (format!("{host}.log"), log.contents())).collect();
    if run.spec.deterministic {
        let origin = run.load_start.get().copied().unwrap_or_else(Instant::now);
        recorded.logs.push((MERGED_LOG.into(), log::merge(&logs, origin)));
    }
    recorded
}

fn tenures(run: &Run, terms: &[Term]) -> Vec<Tenure> {
    let Some(start) = run.load_start.get() else { return Vec::new() };
    (terms.iter())
        .filter(|term| term.until >= *start)
        .map(|term| Tenure {
            node: run.nodes[term.node].name().to_string(),
            from_ns: run.ns(term.from),
            until_ns: run.ns(term.until),
        })
        .collect()
}

/// The most operations that succeeded within one second.
fn peak_per_s(history: &[Operation]) -> u64 {
    let mut times: Vec<u64> =
        history.iter().filter(|op| op.is_ok()).map(|op| op.completed_ns).collect();
    times.sort_unstable();
    most_per_s(&times)
}

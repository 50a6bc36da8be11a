//! The controller is process 1 of the sandbox. It builds the cluster, takes it through the phases
//! of a run, and writes the result. When it exits, the kernel kills all nodes and clients.
//!
//! One thread runs the [`phases`], and others watch the nodes. They all share one [`Run`], and the
//! main thread only waits for its ending. Any thread can end the run with an error, and no thread
//! has to be told: the main thread writes the result and exits, which ends them all.
//!
//! | module | contents |
//! |---|---|
//! | `build` | creates the files, the network, the nodes and the clients |
//! | `supervisor` | the thread that notices exits and restarts nodes |
//! | `floods` | its check for a program that logs without a pause |
//! | `fence` | the thread that powers a node off at another node's request |
//! | `collect` | puts the result together |

mod build;
mod collect;
pub mod fence;
mod floods;
mod supervisor;

use super::faults::{Family, needs_claims, nodes_with_copies};
use super::host::topology::node_address;
use super::network::Network;
use super::network::switch::Switch;
use super::run::Run;
use super::sandbox::exchange::{self, Purpose, Request, Response};
use super::sandbox::{bundles, disk_copies, images, machine_cover, origin, trust};
use super::threads::exit_on_panic;
use super::virtual_time::orders::Order;
use super::virtual_time::simulator;
use super::{phases, validity};
use crate::error::Error;
use crate::os::delays::Delays;
use crate::os::mounts;
use crate::os::spawn::subprocess;
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::workload::LoadPlan;
use build::{build, no_network};
use collect::collect;
use std::io;
use std::process::Stdio;
use std::sync::Arc;
use std::thread;
use std::time::Instant;

/// The first argument of a controller that runs as a child of the simulator.
pub const SIMULATED: &str = "cluster-simulated";

/// The entry point of process 1. In a deterministic run this process becomes the simulator, and
/// starts the controller again as its child.
pub fn main() -> io::Result<()> {
    // Anywhere else, it would change the machine's mounts and network.
    if std::process::id() != 1 {
        return Err(io::Error::other("only aftermath itself can start a controller"));
    }
    exit_on_panic();
    thread::spawn(exit_with_parent);
    mounts::prepare_sandbox()?;
    images::mount_linked()?;
    match exchange::read_request()? {
        Request::Probe => machine_cover::probe().and_then(|()| probe_network()),
        Request::Run(spec, plan, purpose) if spec.deterministic => simulate(&spec, &plan, purpose),
        Request::Run(spec, plan, purpose) => {
            cover_machine(&spec, &plan)?;
            control(&spec, *plan, purpose)
        }
    }
}

/// The entry point of the controller under the simulator.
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

/// Keeps a run from outliving aftermath. Stdin is a pipe, which closes when the parent dies.
fn exit_with_parent() {
    let _ = io::copy(&mut io::stdin(), &mut io::sink());
    std::process::exit(1);
}

/// Tries whether this machine lets the sandbox connect a host to a switch.
fn probe_network() -> io::Result<()> {
    let address = node_address(0);
    let network = Network::start(Switch::new(vec![(0, address)], 0), false);
    network.plug(0, address).map_err(no_network)?;
    Ok(())
}

/// Covers the machine's files with a layer, and its bundles of authorities with that of the run.
fn cover_machine(spec: &ClusterSpec, plan: &LoadPlan) -> io::Result<()> {
    // Searching is faster without the layer.
    let bundles = trust::is_needed(spec).then(|| bundles::on_this_machine(spec));
    machine_cover::apply(spec, needs_claims(spec, plan))?;
    if let Some(mut bundles) = bundles {
        bundles.retain(|bundle| bundle.exists());
        trust::cover_for_all_hosts(&bundles)?;
    }
    Ok(())
}

fn simulate(spec: &ClusterSpec, plan: &LoadPlan, purpose: Purpose) -> io::Result<()> {
    if let Some(origin) = &spec.archiving.origin {
        origin::present(origin, spec.archiving.disks.as_deref())?;
    }
    cover_machine(spec, plan)?;
    let links = plan.faults.iter().map(|fault| Family::of(fault).link());
    let link_effects = links.map(|link| link.map(|link| link.effect())).collect();
    let with_copies = nodes_with_copies(spec, plan);
    let mut controller = subprocess(SIMULATED);
    let makes_snapshot = matches!(purpose, Purpose::Snapshot { .. });
    simulator::run(
        controller.stdin(Stdio::null()),
        spec,
        plan,
        link_effects,
        &with_copies,
        makes_snapshot,
    )
}

/// Makes one run, in real or in virtual time, and writes its result.
fn control(spec: &ClusterSpec, plan: LoadPlan, purpose: Purpose) -> io::Result<()> {
    // The threads of a run are never joined: they end with the process.
    let run: &'static Run = Box::leak(Box::new(build(spec, plan)?));
    machine_cover::notes_of_passed(spec).into_iter().for_each(|note| run.note(note));
    let fence_requests = fence::listen()?;
    let delays = Arc::new(Delays::default());
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build()?;
    let begun = Instant::now();

    thread::spawn(move || fence::serve(run, &fence_requests));
    thread::spawn(|| supervisor::supervise(run));
    let measured = Arc::clone(&delays);
    // This thread owns the runtime in both cases. Dropping it here would make system calls, which
    // count for the hash of a deterministic run.
    thread::spawn(move || {
        if run.spec.deterministic {
            abort_at_refusal(run);
        } else {
            // A busy machine distorts the times of the load, so the result says how busy it was.
            run.load_start.wait();
            runtime.block_on(measured.measure());
        }
    });
    thread::spawn(move || run.ending.set(phases::execute(run, purpose, begun)));

    let ending = run.ending.wait().clone();
    // A call that a tracer has missed may have caused any other error, so it is reported first.
    let error = validity::check_tracers(run).and(ending).err();
    if purpose == Purpose::Workload {
        disk_copies::at_end(spec)?;
    }
    let busy = begun.elapsed();
    let mut recorded = collect(run, &delays);
    recorded.impossible = error.map(|error| run.without_folder(&error.to_string()));
    if !spec.deterministic {
        machine_cover::add_socket_notes(&mut recorded, machine_cover::notes_of_sockets(spec)?);
    }
    run.tokens.mask_result(&mut recorded)?;
    exchange::write_response(Response {
        recorded,
        busy,
        controls: run.controls.lock().clone(),
        start: None,
    })
}

/// Ends a deterministic run as soon as a process does something that is not simulated.
fn abort_at_refusal(run: &Run) {
    Order::AwaitRefusal.give();
    // Only the simulator knows the reason, and puts it into the response.
    run.abort(Error::Setup(String::new()));
}

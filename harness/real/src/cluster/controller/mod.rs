//! The controller is process 1 of the sandbox. It builds the cluster, takes it through the phases
//! of a run, and writes the result. When it exits, the kernel kills all nodes and clients.
//!
//! | module | contents |
//! |---|---|
//! | `build` | creates the files, the network, the nodes and the clients |
//! | `collect` | puts the result together |
//! | `supervisor` | the thread that notices exits and restarts nodes |
//! | `fence` | the thread that powers a node off at another node's request |

mod build;
mod collect;
pub mod fence;
mod supervisor;

use super::faults::Family;
use super::host::topology::node_address;
use super::network::Network;
use super::network::switch::Switch;
use super::run::Run;
use super::sandbox::exchange::{self, Purpose, Request, Response};
use super::sandbox::mounts;
use super::threads::exit_on_panic;
use super::virtual_time::orders::Order;
use super::virtual_time::simulator;
use super::{phases, validity};
use crate::error::Error;
use crate::os::delays::Delays;
use crate::os::spawn::subprocess;
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::workload::WorkloadPlan;
use build::{build, no_network};
use collect::collect;
use std::io;
use std::process::Stdio;
use std::sync::Arc;
use std::thread;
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
    thread::spawn(move || run.ending.set(phases::execute(run, purpose, begun)));
    let ending = run.ending.wait().clone();
    let impossible = validity::check_tracers(run).and(ending).err();
    let busy = begun.elapsed();
    let mut recorded = collect(run, &delays);
    // Records name no path of the machine.
    let here = format!("{}/", spec.folder.display());
    recorded.impossible = impossible.map(|error| error.to_string().replace(&here, "$HERE/"));
    exchange::write_response(Response { recorded, busy, controls: run.controls.lock().clone() })
}

//! The phases of a run.
//!
//! | module | contents |
//! |---|---|
//! | `startup` | starts the nodes and the clients |
//! | `load` | performs the operations of the clients |
//! | `schedule` | decides when faults start and heal |
//! | `finish` | lets the cluster recover, and makes the final reads |
//! | `replicas` | compares the final reads of all nodes |
//! | `reads` | makes the reads that stay out of the history |
//! | `self_test` | checks that the client notices failures |

mod finish;
mod load;
mod reads;
mod replicas;
mod schedule;
mod self_test;
mod startup;

use super::node::setup;
use super::run::Run;
use super::sandbox::exchange::Purpose;
use super::threads::in_parallel;
use super::{faults, validity};
use crate::error::Result;
use std::thread;
use std::time::Instant;

pub fn execute(run: &'static Run, purpose: Purpose, begun: Instant) -> Result<()> {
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
    run.cpu_before_load_ns.get_or_init(|| run.cpu_ns());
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

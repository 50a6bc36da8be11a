//! The run that makes a snapshot. It starts the servers and the nodes whose disks the snapshot keeps,
//! and stops them again. `sandbox/snapshot.rs` says which those are.

use super::startup::start_next;
use crate::cluster::node::Node;
use crate::cluster::run::Run;
use crate::cluster::sandbox::{layout, snapshot};
use crate::cluster::threads::{in_parallel, poll_until};
use crate::error::Result;
use std::fs;
use std::time::{Duration, Instant};

/// A node is killed if it still runs this long after its stop signal, as by `docker stop`.
const GRACE: Duration = Duration::from_secs(10);

pub fn start_and_stop(run: &Run) -> Result<()> {
    let is_kept = |node: &&Node| snapshot::keeps(&run.spec, &node.role);
    let (servers, programs): (Vec<&Node>, Vec<&Node>) =
        run.nodes.iter().partition(|node| node.role.server.is_some());
    let programs: Vec<&Node> = programs.into_iter().filter(is_kept).collect();
    let forgotten: Vec<&Node> = servers.iter().copied().filter(|node| !is_kept(node)).collect();
    let traffic = || -> Option<u64> {
        forgotten.iter().map(|node| run.network.host_bytes(node.host.number)).sum()
    };

    let mut waiting = [&servers[..], &programs].concat();
    let mut repeated = Vec::new();
    while !waiting.is_empty() {
        let before = traffic();
        let started = start_next(run, &mut waiting)?;
        // What a program has told a server that the snapshot does not keep, it must say in each run.
        if before.is_none() || traffic() != before {
            repeated.extend(started);
        }
    }
    for nodes in [&programs, &servers] {
        in_parallel(nodes, |node| stop(node));
    }
    for node in repeated.into_iter().filter(|node| node.role.is_once) {
        fs::remove_file(layout::outside(&layout::done(node.name())))?;
    }
    for node in servers.into_iter().filter(is_kept) {
        fs::write(layout::outside(&layout::done(node.name())), "")?;
    }
    Ok(())
}

fn stop(node: &Node) {
    if let Some(instance) = node.hold().filter(|_| !node.role.is_once) {
        instance.terminate();
        poll_until(Instant::now() + GRACE, || instance.end());
    }
    node.kill();
}

//! The run that makes a snapshot. It starts the servers and the nodes whose disks the snapshot keeps,
//! and stops them again. `sandbox/snapshot.rs` says which those are.
//!
//! Later runs skip the tasks, so this run fails if one has left a result that the snapshot would lose.
//! It is then made again with the servers alone.

use super::startup::start_next;
use crate::cluster::node::Node;
use crate::cluster::node::layer::Written;
use crate::cluster::run::Run;
use crate::cluster::sandbox::{layout, snapshot};
use crate::cluster::threads::{in_parallel, poll_until};
use crate::error::{Error, Result};
use std::fs;
use std::time::{Duration, Instant};

/// A node is killed if it still runs this long after its stop signal, as by `docker stop`.
const GRACE: Duration = Duration::from_secs(10);

pub fn start_and_stop(run: &Run, has_programs: bool) -> Result<()> {
    let is_kept = |node: &&Node| snapshot::keeps(&run.spec, &node.role);
    let (servers, mut programs): (Vec<&Node>, Vec<&Node>) =
        run.nodes.iter().partition(|node| node.role.server.is_some());
    programs.retain(|node| has_programs && is_kept(node));
    let (databases, mut forgetful): (Vec<&Node>, Vec<&Node>) =
        servers.iter().copied().partition(is_kept);
    let incomplete =
        || Err(Error::Setup("a snapshot would lose a result of the first start".into()));

    let mut waiting = [&servers[..], &programs].concat();
    while !waiting.is_empty() {
        let before = traffic(run, &forgetful);
        let started = start_next(run, &mut waiting)?;
        let has_task = started.iter().any(|node| node.role.is_once);
        if has_task && (before.is_none() || traffic(run, &forgetful) != before) {
            return incomplete();
        }
        // A program too may keep in memory what a later task tells it.
        forgetful.extend(started.iter().filter(|it| it.role.server.is_none() && !it.role.is_once));
    }
    for nodes in [&programs, &servers] {
        in_parallel(nodes, |node| stop(node));
    }
    let mut images = programs.iter().chain(&databases).filter_map(|node| node.role.unpacked());
    if images.any(|image| !Written::in_bind_mounts(image).is_empty())
        || databases.iter().any(|node| !Written::over_image(node.name()).is_empty())
    {
        return incomplete();
    }
    for node in databases {
        fs::write(layout::outside(&layout::done(node.name())), "")?;
    }
    Ok(())
}

/// The bytes that these nodes have sent and received; `None` if that is not known.
fn traffic(run: &Run, nodes: &[&Node]) -> Option<u64> {
    nodes.iter().map(|node| run.network.host_bytes(node.host.number)).sum()
}

fn stop(node: &Node) {
    if let Some(instance) = node.hold().filter(|_| !node.role.is_once) {
        instance.terminate();
        poll_until(Instant::now() + GRACE, || instance.end());
    }
    node.kill();
}

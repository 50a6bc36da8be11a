//! The run that makes a snapshot. It starts the servers and the nodes whose disks the snapshot keeps,
//! and stops them again. `sandbox/snapshot/roles.rs` says which those are.
//!
//! Later runs skip the tasks, so this run fails if a task or a program has left a result that the
//! snapshot would lose. It is then made again with the servers alone.

use super::startup::start_next;
use crate::cluster::node::Node;
use crate::cluster::node::layer::Written;
use crate::cluster::run::Run;
use crate::cluster::sandbox::{layout, prepared, snapshot};
use crate::cluster::threads::{in_parallel, poll_until};
use crate::cluster::virtual_time::orders::Order;
use crate::error::{Error, Result};
use crate::isolation;
use aftermath_core::servers::Protocol;
use std::fs;
use std::time::{Duration, Instant};

/// A node is killed if it still runs this long after its stop signal, unless it has a `grace`.
const GRACE: Duration = Duration::from_secs(10);

pub fn start_and_stop(run: &Run, has_programs: bool) -> Result<()> {
    let begun = Instant::now();
    let is_kept = |node: &&Node| snapshot::keeps(&run.spec, &node.role);
    let (servers, mut programs): (Vec<&Node>, Vec<&Node>) =
        run.nodes.iter().partition(|node| node.role.server.is_some());
    let unstarted = Vec::from_iter(programs.extract_if(.., |it| !has_programs || !is_kept(it)));
    let (databases, mut forgetful): (Vec<&Node>, Vec<&Node>) =
        servers.iter().copied().partition(is_kept);
    let incomplete =
        || Err(Error::Setup("a snapshot would lose a result of the first start".into()));

    let images =
        Vec::from_iter(programs.iter().chain(&databases).filter_map(|it| it.role.unpacked()));
    let mounted =
        Vec::from_iter(images.iter().map(|image| Written::anywhere_in_bind_mounts(image)));
    let mut stand_ins = forgetful.clone();
    stand_ins.retain(|node| protocol_of(node).is_some_and(Protocol::is_stand_in));
    let mut traffic_before_programs = None;
    // In a run, a task would have reached a program that does not wait for it.
    forgetful.extend(unstarted);

    let mut waiting = [&servers[..], &programs].concat();
    while !waiting.is_empty() {
        let before = traffic(run, &forgetful);
        let started = start_next(run, &mut waiting)?;
        // A program too may keep in memory what a task tells it.
        let is_lasting = |node: &&Node| node.role.server.is_none() && !node.role.is_once;
        let lasting = Vec::from_iter(started.iter().copied().filter(is_lasting));
        let is_unheard =
            before.is_some() && traffic(run, &forgetful) == before && lasting.is_empty();
        if started.iter().any(|node| node.role.is_once) && !is_unheard {
            return incomplete();
        }
        if started.iter().any(|node| node.role.server.is_some()) {
            traffic_before_programs = traffic(run, &stand_ins);
        }
        forgetful.extend(lasting);
    }
    if programs.iter().any(|node| has_left_more_than_files(node)) {
        return incomplete();
    }
    in_parallel(&programs, |node| stop(node));
    // A database may now have an id that the stand-in of the next run would hand out again.
    let is_unheard =
        traffic_before_programs.is_some() && traffic(run, &stand_ins) == traffic_before_programs;
    let may_have_called = !stand_ins.is_empty() && !programs.is_empty() && !is_unheard;
    in_parallel(&servers, |node| stop(node));

    let mut mounts = images.iter().zip(&mounted);
    let has_changed_mount = mounts.any(|(image, before)| {
        Written::anywhere_in_bind_mounts(image).since(before).next().is_some()
    });
    // What a program writes over its image is also lost by `docker compose down`.
    let has_changed_image =
        databases.iter().any(|node| !Written::over_image(node.name()).is_empty());
    if may_have_called || has_changed_mount || has_changed_image {
        return incomplete();
    }
    if programs.iter().any(|node| node.role.image.is_none()) {
        let changes = isolation::changed(layout::outside(layout::COVER).as_ref(), "/".as_ref());
        // The mark of a removed file is a special file too.
        if snapshot::has_special_file(&changes)
            || isolation::has_replaced_folder(&changes, layout::UNCOVERED.as_ref())
        {
            return incomplete();
        }
        prepared::copy_folder(&changes, layout::outside(layout::SAVED_CHANGES).as_ref())?;
    }
    for node in databases {
        fs::write(layout::outside(&layout::done(node.name())), "")?;
    }
    let seconds = begun.elapsed().as_secs() + 1;
    Ok(fs::write(layout::outside(snapshot::END_FILE), seconds.to_string())?)
}

/// Whether an installed task has left a process, a pipe or the like, which other nodes may need.
fn has_left_more_than_files(node: &Node) -> bool {
    let next_process = |after| Order::NextProcess { host: node.host.number, after }.give() as u32;
    let is_special = |folder| snapshot::has_special_file(layout::outside(folder).as_ref());
    // The first process of a host is its agent.
    node.role.image.is_none()
        && (next_process(next_process(0)) != 0
            || is_special(layout::SHARED)
            || is_special(node.name()))
}

fn protocol_of(node: &Node) -> Option<Protocol> {
    node.role.server.as_ref()?.protocol
}

/// The bytes that these nodes have sent and received; `None` if that is not known.
fn traffic(run: &Run, nodes: &[&Node]) -> Option<u64> {
    nodes.iter().map(|node| run.network.host_bytes(node.host.number)).sum()
}

fn stop(node: &Node) {
    if let Some(instance) = node.hold().filter(|_| !node.role.is_once) {
        instance.terminate();
        let grace_ns = node.role.image.as_ref().and_then(|image| image.grace_ns);
        poll_until(Instant::now() + grace_ns.map_or(GRACE, Duration::from_nanos), || {
            instance.end()
        });
    }
    node.kill();
}

//! Takes one node from its start until it can serve: waits for its readiness probe, runs its `setup`
//! script, and makes its files durable. This happens before the load, and again after some faults.

use super::Node;
use crate::cluster::host::protocol::{Exit, ScriptResult};
use crate::cluster::sandbox::layout;
use crate::cluster::threads::in_parallel;
use crate::error::{Error, Result};
use std::path::Path;
use std::time::{Duration, Instant};

const RETRY: Duration = Duration::from_millis(50);

/// A probe may run a program that `start` has yet to create, but not for longer than this.
pub const MISSING_FOR: Duration = Duration::from_secs(2);

/// Runs `setup` on a node that has started late, once it is ready. The end of the run reports a
/// node that never is.
pub fn join(node: &Node) -> Result<()> {
    if gets_ready(node) { set_up(node).and_then(|()| flush(node)) } else { Ok(()) }
}

/// Flushes a node that has started on an empty disk, and so has set itself up again.
pub fn flush_when_ready(node: &Node) -> Result<()> {
    let has_copies = node.disk.lock().has_copies;
    if !has_copies || !gets_ready(node) {
        return Ok(());
    }
    let starts = node.lives().len();
    let flushed = flush(node);
    // The next fault may have come first, and a short one may even be over.
    let was_interrupted = node.is_held() || node.lives().len() > starts;
    if was_interrupted { Ok(()) } else { flushed }
}

fn gets_ready(node: &Node) -> bool {
    wait_until_ready(node, Instant::now() + node.ready_within()).is_ok() && node.running().is_some()
}

/// Makes the files of a node durable. A loss of power must not take what setting it up has written.
pub fn flush(node: &Node) -> Result<()> {
    let disk = node.disk.lock();
    let flushed = match node.running().filter(|_| disk.has_copies) {
        Some(instance) => match instance.flush(node.ready_within()) {
            Exit::SUCCESS => Ok(()),
            exit => Err(Error::Harness(exit.to_string())),
        },
        None => disk.flush(),
    };
    flushed.map_err(|error| error.context(format!("cannot copy the files of {}", node.name())))
}

/// Waits until a node is ready, or is down for good.
///
/// # Errors
/// Returns the result of the last probe, if there was one.
pub fn wait_until_ready(node: &Node, deadline: Instant) -> Result<(), Option<ScriptResult>> {
    let begun = Instant::now();
    let mut last = None;
    while node.is_expected_up() {
        let Err(probe) = node.check_ready() else { break };
        let is_missing = probe.as_ref().is_some_and(|probe| probe.exit.is_missing_program());
        // Frequent probes would take the CPU from a server that is slow to start.
        let retry = (begun.elapsed() / 5).clamp(RETRY, 10 * RETRY);
        let pause = if probe.is_some() { retry } else { RETRY / 10 };
        last = probe.or(last);
        if Instant::now() >= deadline || is_missing && begun.elapsed() > MISSING_FOR {
            return Err(last);
        }
        std::thread::sleep(pause);
    }
    Ok(())
}

/// Waits until these nodes are ready, and returns the names of those that are not by the deadline.
pub fn await_ready<'a>(
    nodes: impl IntoIterator<Item = &'a Node>,
    deadline: Instant,
) -> Vec<String> {
    let not_ready = in_parallel(nodes, |node| {
        wait_until_ready(node, deadline).is_err().then(|| node.name().to_string())
    });
    not_ready.into_iter().flatten().collect()
}

/// Runs the `setup` of a node, unless its disk comes from a snapshot that has the result.
pub fn set_up(node: &Node) -> Result<()> {
    let may_be_kept = node.role.image.is_some() || node.role.data.is_some();
    if may_be_kept && Path::new(&layout::outside(&layout::done(node.name()))).exists() {
        return Ok(());
    }
    node.role.setup.as_ref().map_or(Ok(()), |setup| run_once(node, "setup", setup))
}

/// Runs the script of the scenario's `key`, which must succeed.
pub fn run_once(node: &Node, key: &str, script: &str) -> Result<()> {
    let exit = node.running().map_or(Exit::NodeDown, |up| up.run(script, node.ready_within()));
    if exit == Exit::SUCCESS {
        return Ok(());
    }
    let limit = format!(" after {:?} (`ready_within`)", node.ready_within());
    let limit = if exit == Exit::TimedOut { limit.as_str() } else { "" };
    Err(Error::Setup(format!(
        "`{key}` of the node {} {exit}{limit}; {}",
        node.name(),
        node.host.settled_log_ending()
    )))
}

//! From the start of the nodes until the load can start.

use super::load;
use crate::cluster::host::protocol::ScriptResult;
use crate::cluster::node::Node;
use crate::cluster::node::setup::{MISSING_FOR, run_once, set_up, wait_until_ready};
use crate::cluster::run::Run;
use crate::cluster::sandbox::layout;
use crate::cluster::threads::{in_parallel, poll_until, sleep_until};
use crate::error::{Error, Result};
use aftermath_core::check::Outcome;
use std::fs::{self, File};
use std::io::Read;
use std::time::{Duration, Instant};

const WARM_UP_RETRY: Duration = Duration::from_millis(100);

/// The longest wait for the first greeting of a client.
const GREETS_WITHIN: Duration = Duration::from_secs(20);

/// After this many client timeouts in a row, the warm-up gives up.
const TIMEOUTS_MAX: u32 = 3;

/// The most characters of a version.
const VERSION_MAX: usize = 100;

/// Starts the nodes, waits until they are ready, and runs `setup`.
pub fn start_nodes(run: &Run) -> Result<()> {
    let nodes: Vec<&Node> = run.nodes.iter().filter(|node| !node.is_held()).collect();
    for node in &nodes {
        node.start()
            .map_err(|error| Error::Harness(format!("cannot start {}: {error}", node.name())))?;
    }
    await_nodes(run, &nodes)
}

/// Waits until nodes that have just started are ready, and runs `setup`.
pub fn await_nodes(run: &Run, nodes: &[&Node]) -> Result<()> {
    in_parallel(nodes, |node| {
        if let Err(probe) = wait_until_ready(node, Instant::now() + node.ready_within()) {
            // The other nodes may be waiting for this one.
            run.abort(Error::Setup(not_ready(node, probe)));
        }
    });
    nodes.iter().copied().try_for_each(set_up)
}

fn not_ready(node: &Node, probe: Option<ScriptResult>) -> String {
    let name = node.name();
    let within = node.ready_within();
    let log = node.host.log_ending();
    match probe {
        Some(ScriptResult { exit, errors }) if exit.is_missing_program() => {
            format!("`ready` of the node {name} {exit}{errors}")
        }
        Some(ScriptResult { exit, errors }) => format!(
            "the node {name} was not ready within {within:?} (`ready_within`): `ready` \
             {exit}{errors}\n  {log}"
        ),
        None => format!("the node {name} did not start within {within:?} (`ready_within`); {log}"),
    }
}

/// Runs `system.version_from`, and returns the first line that it prints.
pub fn version(node: &Node, script: &str) -> Result<String> {
    let file = format!("{}/.version", layout::SHARED);
    run_once(node, "system.version_from", &format!("exec >'{}'; {script}", layout::inside(&file)))?;
    let file = layout::outside(&file);
    let mut printed = Vec::new();
    let _ = File::open(&file).and_then(|file| file.take(4096).read_to_end(&mut printed));
    let _ = fs::remove_file(file);
    let printed = String::from_utf8_lossy(&printed);
    let line = printed.trim_start().lines().next().unwrap_or_default();
    let words = line.split(|c: char| c.is_whitespace() || c.is_control());
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    if words.is_empty() {
        return Err(Error::Setup(format!(
            "`system.version_from` of the node {} printed nothing; let it write the version to \
             stdout, with `2>&1` if the program uses stderr; {}",
            node.name(),
            node.host.settled_log_ending()
        )));
    }
    Ok(words.join(" ").chars().take(VERSION_MAX).collect())
}

/// Waits until exactly one node leads, if any has a leader probe.
pub fn wait_for_leader(run: &Run) -> Result<()> {
    let Some(first) = run.candidates().next() else { return Ok(()) };
    let begun = Instant::now();
    let _interest = run.watch_leaders();
    let results = || {
        run.candidates().filter_map(|node| Some((node, run.leaders.last_result(node.host.number)?)))
    };
    let missing = || results().find(|(_, result)| result.exit.is_missing_program());
    // The next probe may change the answer, so what ended the wait is what counts.
    let mut leaders = Vec::new();
    poll_until(begun + run.ready_within(), || {
        let is_known = results().count() == run.candidates().filter(|node| !node.is_held()).count();
        leaders = run.leaders.current();
        let is_hopeless = begun.elapsed() > MISSING_FOR && missing().is_some();
        (is_known && leaders.len() == 1 || is_hopeless).then_some(())
    });
    let mut leaders: Vec<&str> = leaders.iter().map(|n| run.nodes[*n].name()).collect();
    leaders.sort_unstable();
    let within = run.ready_within();
    match (leaders.as_slice(), missing().or_else(|| results().next())) {
        ([_], _) => Ok(()),
        ([], Some((node, ScriptResult { exit, errors }))) if exit.is_missing_program() => {
            Err(Error::Setup(format!("`leads` of the node {} {exit}{errors}", node.name())))
        }
        ([], probe) => {
            let probe = probe.map(|(node, ScriptResult { exit, errors })| {
                format!("\n  `leads` of {} {exit}{errors}", node.name())
            });
            Err(Error::Setup(format!(
                "no node became the leader within {within:?} (`ready_within`), or `leads` is \
                 wrong{}\n  {}",
                probe.unwrap_or_default(),
                first.host.log_ending()
            )))
        }
        _ => Err(Error::Setup(format!(
            "`leads` still succeeded on several nodes ({}) after {within:?}, before any fault; it \
             must fail on followers",
            leaders.join(", ")
        ))),
    }
}

pub fn start_clients(run: &Run) -> Result<()> {
    let within = run.ready_within().min(GREETS_WITHIN);
    in_parallel(&run.clients, |slot| slot.client.lock().connect(within)).into_iter().collect()
}

/// Writes with one client after the other until a write is acknowledged.
pub fn warm_up(run: &Run) -> Result<()> {
    let within = run.ready_within();
    start_clients(run)?;
    let deadline = Instant::now() + within;
    let leader = run.leader();
    let first = run.clients.iter().position(|slot| Some(slot.node) == leader).unwrap_or(0);
    let mut timeouts = 0;
    for client in (0..run.clients.len()).cycle().skip(first) {
        let begun = Instant::now();
        let call = run.workload.lock().generator.next_write(client as u64);
        let (operation, _) = load::perform(run, client, call)?;
        let (what, error) = match &operation.outcome {
            Outcome::Ok(_) => break,
            Outcome::Fail(error) => ("failed", error),
            Outcome::Unknown(error) => ("had an unknown outcome", error),
        };
        let client = run.clients[client].client.lock();
        timeouts = if client.is_connected() { 0 } else { timeouts + 1 };
        if timeouts == TIMEOUTS_MAX {
            return Err(Error::Setup(format!(
                "the client did not answer `{}` within {:?} (`client.timeout`), {TIMEOUTS_MAX} \
                 times in a row and before any fault; end each response with a newline and flush \
                 stdout, give the client's requests a shorter timeout, or raise `client.timeout`; {}",
                operation.call.f,
                Duration::from_nanos(run.plan.timeout_ns),
                client.host.settled_log_ending()
            )));
        }
        if Instant::now() >= deadline {
            return Err(Error::Setup(format!(
                "no write was acknowledged within {within:?} (`ready_within`), before any fault; \
                 the last `{}` {what}: {error}; clients run on hosts of their own, so they must \
                 connect to $NODE and not to localhost, and servers must listen on $IP; {}",
                operation.call.f,
                client.host.settled_log_ending()
            )));
        }
        drop(client);
        sleep_until(begun + WARM_UP_RETRY);
    }
    Ok(())
}

//! Takes the cluster from nothing to its first acknowledged write. No fault has started yet, so each
//! error says what the scenario must change.

use super::{load, reads};
use crate::cluster::host::protocol::ScriptResult;
use crate::cluster::node::Node;
use crate::cluster::node::setup::{MISSING_FOR, flush, run_once, set_up, wait_until_ready};
use crate::cluster::run::Run;
use crate::cluster::sandbox::{layout, snapshot};
use crate::cluster::threads::{in_parallel, poll_until, sleep_until};
use crate::error::{Error, Result};
use aftermath_core::check::Outcome;
use std::fs::{self, File};
use std::io::Read;
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

const WARM_UP_RETRY: Duration = Duration::from_millis(100);

/// The longest wait for the first greeting of a client.
const GREETS_WITHIN: Duration = Duration::from_secs(20);

/// After this many client timeouts in a row, the warm-up gives up.
const TIMEOUTS_MAX: u32 = 3;

/// The most characters of a version.
const VERSION_MAX: usize = 100;

/// Starts the nodes and the clients.
pub fn start_cluster(run: &'static Run) -> Result<()> {
    note_repeated_tasks(run);
    start_nodes(run)?;
    if let Some(script) = &run.spec.version_from {
        let first = run.nodes.iter().find(|node| !node.is_held()).unwrap_or(&run.nodes[0]);
        run.recorded.lock().version = Some(version(first, script)?);
    }
    start_leader_probes(run);
    wait_for_leader(run)?;
    start_clients(run)
}

/// Notes the tasks that the snapshot should have replaced and could not, because each run pays for them.
fn note_repeated_tasks(run: &Run) {
    if !Path::new(&layout::prepared(snapshot::END_FILE)).exists() {
        return;
    }
    for node in &run.nodes {
        let is_done = Path::new(&layout::outside(&layout::done(node.name()))).exists();
        if node.role.is_once && snapshot::keeps(&run.spec, &node.role) && !is_done {
            run.note(format!(
                "the task {} is repeated in every run, because a copy of the databases and files \
                 cannot replace it, as when it talks to a broker",
                node.name()
            ));
        }
    }
}

/// Checks that the store is empty, and makes the first write of a workload.
pub fn prepare_workload(run: &Run) -> Result<()> {
    reads::check_empty(run)?;
    warm_up(run)
}

/// Makes all that the startup has written durable.
pub fn flush_nodes(run: &Run) -> Result<()> {
    in_parallel(&run.nodes, flush).into_iter().collect()
}

/// Starts the nodes, waits until they are ready, and runs `setup`. A role starts when all in its
/// `after` are set up. A node that starts late is held, and no other waits for it.
pub fn start_nodes(run: &Run) -> Result<()> {
    let mut waiting: Vec<&Node> = run.nodes.iter().filter(|node| !node.is_held()).collect();
    while !waiting.is_empty() {
        start_next(run, &mut waiting)?;
    }
    Ok(())
}

/// Starts those of the waiting nodes that wait for none of the others, and returns them once they are
/// set up.
pub fn start_next<'a>(run: &Run, waiting: &mut Vec<&'a Node>) -> Result<Vec<&'a Node>> {
    let is_waiting = |role: &String| waiting.iter().any(|node| node.role.name == *role);
    let (later, next): (Vec<&Node>, Vec<&Node>) =
        waiting.iter().partition(|node| node.role.after.iter().any(is_waiting));
    if next.is_empty() {
        return Err(Error::Setup("the roles wait for each other; change `after`".to_string()));
    }
    for node in &next {
        node.start()
            .map_err(|error| Error::Harness(format!("cannot start {}: {error}", node.name())))?;
    }
    await_nodes(run, &next)?;
    *waiting = later;
    Ok(next)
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
        None if node.role.is_once => {
            format!("the task of {name} did not end within {within:?} (`ready_within`); {log}")
        }
        None => format!("the node {name} did not start within {within:?} (`ready_within`); {log}"),
    }
}

/// Runs `system.version_from`, and returns the first line that it prints.
fn version(node: &Node, script: &str) -> Result<String> {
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

/// Gives each node that has a leader probe a thread, which probes it for the rest of the run.
fn start_leader_probes(run: &'static Run) {
    for node in &run.nodes {
        if let Some(probe) = &node.role.leads {
            thread::spawn(move || {
                run.leaders
                    .watch(node, probe, || run.report(node, "did not answer its leader probe"))
            });
        }
    }
}

/// Waits until exactly one node leads, if any has a leader probe.
pub fn wait_for_leader(run: &Run) -> Result<()> {
    let Some(first) = run.candidates().next() else { return Ok(()) };
    let begun = Instant::now();
    let _interest = run.watch_leaders();
    // The next probe may change the answer, so what ended the wait is what counts.
    let mut leaders = Vec::new();
    poll_until(begun + run.ready_within(), || {
        let started = run.candidates().filter(|node| !node.is_held()).count();
        let have_all_answered = last_probes(run).count() == started;
        leaders = run.leaders.current();
        let is_hopeless = begun.elapsed() > MISSING_FOR && probe_without_program(run).is_some();
        (have_all_answered && leaders.len() == 1 || is_hopeless).then_some(())
    });
    match leaders.len() {
        0 => Err(Error::Setup(no_leader(run, first))),
        1 => Ok(()),
        _ => Err(Error::Setup(several_leaders(run, &leaders))),
    }
}

/// The result of the last leader probe of each node that has had one.
fn last_probes(run: &Run) -> impl Iterator<Item = (&Node, ScriptResult)> {
    run.candidates().filter_map(|node| Some((node, run.leaders.last_result(node.host.number)?)))
}

/// A leader probe that has failed because its program does not exist.
fn probe_without_program(run: &Run) -> Option<(&Node, ScriptResult)> {
    last_probes(run).find(|(_, result)| result.exit.is_missing_program())
}

/// Explains why no node leads, with the log of `first`.
fn no_leader(run: &Run, first: &Node) -> String {
    if let Some((node, ScriptResult { exit, errors })) = probe_without_program(run) {
        return format!("`leads` of the node {} {exit}{errors}", node.name());
    }
    let probe = last_probes(run).next().map(|(node, ScriptResult { exit, errors })| {
        format!("\n  `leads` of {} {exit}{errors}", node.name())
    });
    format!(
        "no node became the leader within {:?} (`ready_within`), or `leads` is wrong{}\n  {}",
        run.ready_within(),
        probe.unwrap_or_default(),
        first.host.log_ending()
    )
}

fn several_leaders(run: &Run, leaders: &[usize]) -> String {
    let mut names: Vec<&str> = leaders.iter().map(|node| run.nodes[*node].name()).collect();
    names.sort_unstable();
    format!(
        "`leads` still succeeded on several nodes ({}) after {:?}, before any fault; it must fail \
         on followers",
        names.join(", "),
        run.ready_within()
    )
}

/// Starts the clients that are not running, and waits for their greetings.
pub fn start_clients(run: &Run) -> Result<()> {
    let within = run.ready_within().min(GREETS_WITHIN);
    let is_used = |client: &usize| {
        run.spec.application.is_none() || *client == 0 || run.readers.contains(client)
    };
    let used = (0..run.clients.len()).filter(is_used).map(|client| &run.clients[client]);
    in_parallel(used, |slot| slot.client.lock().connect(within)).into_iter().collect()
}

/// Writes with one client after the other until a write is acknowledged. The leader's client is the
/// most likely to succeed, so it goes first.
fn warm_up(run: &Run) -> Result<()> {
    let within = run.ready_within();
    start_clients(run)?;
    let deadline = Instant::now() + within;
    let leader = run.leader();
    let first = run.clients.iter().position(|slot| Some(slot.node) == leader).unwrap_or(0);
    let mut timeouts = 0;
    for client in (0..run.clients.len()).cycle().skip(first) {
        let begun = Instant::now();
        let call = run.workload.lock().generator().next_write(client as u64);
        let (operation, _) = load::perform(run, client, call)?;
        let (what, error) = match &operation.outcome {
            Outcome::Ok(_) => break,
            Outcome::Fail(error) => ("failed", error),
            Outcome::Unknown(error) => ("had an unknown outcome", error),
        };
        let client = run.clients[client].client.lock();
        // A client that has not answered in time has been killed.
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

//! After the load: all nodes are ready, one leader remains, one client shows that the cluster serves
//! again and reads what it has, and then all others read.

use super::{load, reads, replicas};
use crate::cluster::faults::Family;
use crate::cluster::node::setup::wait_until_ready;
use crate::cluster::run::Run;
use crate::cluster::threads::{in_parallel, poll_until, sleep_until};
use crate::error::Result;
use aftermath_core::cluster::FinalRead;
use aftermath_core::final_phase::{FinalPhase, Step};
use std::time::Instant;

/// TCP waits at most this long between two retransmissions, ns.
const BACKOFF_MAX_NS: u64 = 120_000_000_000;

pub fn finish(run: &Run) -> Result<()> {
    let start_ns = settled_ns(run);
    let drain_ns = run.plan.drain_ns;
    sleep_until(run.instant(start_ns));
    let deadline = run.instant(start_ns + drain_ns);
    await_nodes(run, deadline);
    wait_for_one_leader(run, deadline);
    // If the waiting has used up the time, the reads still get a third of it.
    let start_ns = start_ns.max(run.now_ns().saturating_sub(drain_ns - drain_ns / 3));
    let Some(first) = write_and_read(run, start_ns)? else { return Ok(()) };
    if run.spec.client.final_read == FinalRead::Every {
        let not_ready = run.recorded.lock().not_ready.clone();
        let is_ready = |client: &usize| {
            !not_ready.iter().any(|name| name == run.nodes[run.clients[*client].node].name())
        };
        let others: Vec<usize> =
            run.clients_up().filter(|client| *client != first).filter(is_ready).collect();
        replicas::compare(run, first, &others, deadline)?;
    }
    if run.plan.workload.model.stores_values() && !run.plan.workload.idempotent {
        let shows = reads::shows_duplicates(run, first)?;
        run.recorded.lock().hides_duplicates = shows != Some(true);
    }
    if run.recorded.lock().not_ready.is_empty() {
        await_nodes(run, deadline.max(run.instant(run.now_ns() + drain_ns / 6)));
    }
    Ok(())
}

/// When the final phase may start. After a link was down, retransmissions and reconnections take up
/// to as long again, and only then does a system discard the writes of one side.
fn settled_ns(run: &Run) -> u64 {
    let recorded = run.recorded.lock();
    let outages = (run.plan.faults.iter().zip(&recorded.faults)).filter(|(planned, _)| {
        Family::of(planned).link().is_some_and(|link| link.takes_links_down())
    });
    let ends =
        outages.filter_map(|(_, hit)| Some(hit.until + (hit.until - hit.at?).min(BACKOFF_MAX_NS)));
    ends.fold(recorded.load_end_ns, u64::max)
}

fn await_nodes(run: &Run, deadline: Instant) {
    let not_ready = in_parallel(&run.nodes, |node| {
        wait_until_ready(node, deadline).is_err().then(|| node.name().to_string())
    });
    run.recorded.lock().not_ready = not_ready.into_iter().flatten().collect();
}

/// Returns the client that has made the last read, if one succeeded.
fn write_and_read(run: &Run, start_ns: u64) -> Result<Option<usize>> {
    let mut phase = FinalPhase::new(&run.plan, start_ns);
    let mut client = choose_client(run, 0);
    let mut errors = 0;
    let mut reader = None;
    loop {
        let step = {
            let workload = &mut *run.workload.lock();
            phase.next(run.now_ns(), client as u64, &mut workload.generator, &workload.history)
        };
        match step {
            Step::Call(call) => {
                let (operation, pending) = load::perform(run, client, call)?;
                phase.observe(&operation, pending);
                if !operation.is_ok() {
                    errors += 1;
                    client = choose_client(run, errors);
                } else if !run.plan.workload.model.is_write(&operation.call.f) {
                    reader = Some(client);
                }
            }
            Step::WaitUntil(ns) => sleep_until(run.instant(ns)),
            Step::Done => break,
        }
    }
    run.recorded.lock().pending = phase.pending();
    Ok(reader)
}

fn wait_for_one_leader(run: &Run, deadline: Instant) {
    let begun = Instant::now();
    let _interest = run.watch_leaders();
    poll_until(deadline, || {
        let mut up = run.candidates().filter(|node| node.is_expected_up()).peekable();
        let is_over = up.peek().is_none()
            || up.all(|node| {
                node.running().is_none() || run.leaders.is_probed_since(node.host.number, begun)
            }) && run.leaders.current().len() == 1;
        is_over.then_some(())
    });
}

/// The leader's client. If there is none, the clients of running nodes take turns after errors.
pub fn choose_client(run: &Run, errors: usize) -> usize {
    let leader = run.leader();
    let of_leader = run.clients.iter().position(|slot| Some(slot.node) == leader);
    of_leader.unwrap_or_else(|| {
        let mut clients: Vec<usize> = run.clients_up().collect();
        if clients.is_empty() {
            clients.extend(0..run.clients.len());
        }
        let recorded = run.recorded.lock();
        clients.sort_by_key(|client| recorded.clients[*client].is_affected);
        clients[errors % clients.len()]
    })
}

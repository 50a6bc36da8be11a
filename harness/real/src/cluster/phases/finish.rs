//! After the load: lets the cluster recover, and reads what it has kept.
//!
//! The cluster gets the drain time of the plan for this. Once its nodes are ready and one leader
//! remains, one client shows that it serves again and makes the final read. Then all others read.
//! A deterministic cluster that does not serve in that time gets much longer, from [`outage`].
//! So does a node that is not ready, from [`absence`].

use super::{absence, load, outage, reads, replicas};
use crate::cluster::faults::Family;
use crate::cluster::node::setup::await_ready;
use crate::cluster::run::{Progress, Run};
use crate::cluster::threads::{poll_until, sleep_until};
use crate::error::Result;
use aftermath_core::cluster::FinalRead;
use aftermath_core::final_phase::{FinalPhase, Step};
use aftermath_core::workload::LongOutage;
use std::time::Instant;

/// TCP waits at most this long between two retransmissions, ns.
const BACKOFF_MAX_NS: u64 = 120_000_000_000;

/// How far the first write and the first final read have got.
enum Reached {
    Nothing,
    Write,
    /// This client has made the last successful read.
    Read(usize),
}

pub fn finish(run: &Run) -> Result<()> {
    let settled_ns = settled_ns(run);
    sleep_until(run.instant(settled_ns));
    if drain(run, settled_ns)? {
        return Ok(());
    }
    let long_outage = outage::wait_out(run)?;
    run.recorded.lock().long_outage.clone_from(&long_outage);
    match long_outage {
        // A cluster that is back late may have lost writes too.
        Some(LongOutage::Ended { at_ns }) => _ = drain(run, at_ns)?,
        Some(LongOutage::Permanent) => await_nodes(run, Instant::now()),
        Some(LongOutage::Excused(_)) | None => {}
    }
    Ok(())
}

/// The end of a run without faults, which shows whether these are to blame for an outage or a lost
/// node.
pub fn finish_reference(run: &Run) -> Result<()> {
    if !outage::serves_new_clients(run)? {
        run.recorded.lock().long_outage = Some(LongOutage::Permanent);
    }
    // A probe may fail by itself once the load has been over for a while.
    sleep_until(run.instant(run.now_ns() + run.plan.drain_ns));
    await_nodes(run, Instant::now() + run.ready_within());
    Ok(())
}

/// Gives the cluster its drain time from `settled_ns` on, and makes all final reads. Returns whether
/// a write has succeeded.
fn drain(run: &Run, mut settled_ns: u64) -> Result<bool> {
    let drain_ns = run.plan.drain_ns;
    await_nodes(run, run.instant(settled_ns + drain_ns));
    // A node that is back late may have lost writes too, so the reads come after the wait.
    let are_all_ready = run.recorded.lock().not_ready.is_empty();
    if !are_all_ready && absence::wait_out(run) {
        settled_ns = run.now_ns();
    }
    let deadline = run.instant(settled_ns + drain_ns);
    wait_for_one_leader(run, deadline);

    // If the waiting has used up the time, the reads still get a third of it.
    let start_ns = settled_ns.max(run.now_ns().saturating_sub(drain_ns - drain_ns / 3));
    let reached = write_and_read(run, start_ns)?;
    if !matches!(reached, Reached::Nothing) {
        absence::check_again(run);
    }
    let first = match reached {
        Reached::Nothing => return Ok(false),
        Reached::Write => return Ok(true),
        Reached::Read(client) => client,
    };
    if run.spec.client.final_read == FinalRead::Every {
        replicas::compare(run, first, &other_readers(run, first), deadline)?;
    }
    // That no duplicate was read means something only if the client could have shown one.
    if run.plan.workload().model.stores_values() && !run.plan.workload().idempotent {
        let shows = reads::shows_duplicates(run, first)?;
        run.recorded.lock().hides_duplicates = shows != Some(true);
    }
    // A node that was ready before the reads may have failed since, or may be in a crash loop.
    if run.recorded.lock().not_ready.is_empty() {
        await_nodes(run, deadline.max(run.instant(run.now_ns() + drain_ns / 6)));
        absence::wait_out(run);
    }
    Ok(true)
}

/// The clients other than `first` whose nodes are running and ready.
fn other_readers(run: &Run, first: usize) -> Vec<usize> {
    let not_ready = run.recorded.lock().not_ready.clone();
    let mut readers = Vec::new();
    for client in run.clients_up() {
        let node = run.nodes[run.clients[client].node].name();
        if client != first && !not_ready.iter().any(|name| name == node) {
            readers.push(client);
        }
    }
    readers
}

/// When the final phase may start. After a link was down, retransmissions and reconnections take up
/// to as long again, and only then does a system discard the writes of one side.
/// For example, a partition from 2 s to 5 s has settled at 8 s.
fn settled_ns(run: &Run) -> u64 {
    let recorded = run.recorded.lock();
    let mut settled_ns = recorded.load_end_ns;
    for (planned, injected) in run.plan.faults.iter().zip(&recorded.faults) {
        let Some(at) = injected.at else { continue };
        if Family::of(planned).link().is_some_and(|link| link.takes_links_down()) {
            let backoff_ns = (injected.until - at).min(BACKOFF_MAX_NS);
            settled_ns = settled_ns.max(injected.until + backoff_ns);
        }
    }
    settled_ns
}

/// Waits until all nodes are ready, and records those that are not by the deadline.
fn await_nodes(run: &Run, deadline: Instant) {
    let not_ready = await_ready(&run.nodes, deadline);
    run.recorded.lock().not_ready = not_ready;
}

/// Makes the calls that [`FinalPhase`] asks for, and changes the client after each error.
fn write_and_read(run: &Run, start_ns: u64) -> Result<Reached> {
    let mut phase = FinalPhase::new(&run.plan, start_ns);
    let mut client = choose_client(run, 0);
    let mut errors = 0;
    let mut reader = None;
    loop {
        let step = {
            let Progress { generator, history } = &mut *run.workload.lock();
            let generator = generator.as_mut().expect("only a workload has a final phase");
            phase.next(run.now_ns(), client as u64, generator, history)
        };
        match step {
            Step::Call(call) => {
                let (operation, pending) = load::perform(run, client, call)?;
                phase.observe(&operation, pending);
                if !operation.is_ok() {
                    errors += 1;
                    client = choose_client(run, errors);
                } else if !run.plan.workload().model.is_write(&operation.call.f) {
                    reader = Some(client);
                }
            }
            Step::WaitUntil(ns) => sleep_until(run.instant(ns)),
            Step::Done => break,
        }
    }
    let mut recorded = run.recorded.lock();
    recorded.stuck = phase.stuck();
    if recorded.stuck == 0 {
        recorded.pending = phase.pending();
    }
    Ok(match reader {
        Some(client) => Reached::Read(client),
        None if phase.has_written() => Reached::Write,
        None => Reached::Nothing,
    })
}

fn wait_for_one_leader(run: &Run, deadline: Instant) {
    let begun = Instant::now();
    let _interest = run.watch_leaders();
    poll_until(deadline, || is_election_over(run, begun).then_some(()));
}

/// Whether probes since this time show exactly one leader, or no node is left that could lead.
fn is_election_over(run: &Run, since: Instant) -> bool {
    let mut candidates = run.candidates().filter(|node| node.is_expected_up()).peekable();
    if candidates.peek().is_none() {
        return true;
    }
    let are_all_probed = candidates.all(|node| {
        node.running().is_none() || run.leaders.is_probed_since(node.host.number, since)
    });
    are_all_probed && run.leaders.current().len() == 1
}

/// The client for the next call after this many errors. It is the leader's client, if there is one.
/// Otherwise the clients of running nodes take turns, first those that no fault has affected.
pub fn choose_client(run: &Run, errors: usize) -> usize {
    let leader = run.leader();
    if let Some(client) = run.clients.iter().position(|slot| Some(slot.node) == leader) {
        return client;
    }
    let mut clients: Vec<usize> = run.clients_up().collect();
    if clients.is_empty() {
        clients.extend(0..run.clients.len());
    }
    let recorded = run.recorded.lock();
    clients.sort_by_key(|client| recorded.clients[*client].is_affected);
    clients[errors % clients.len()]
}

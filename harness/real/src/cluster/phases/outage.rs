//! Tells a slow recovery from none, if a deterministic cluster has acknowledged no write within
//! `drain_within`.
//!
//! No machine is slow in virtual time, so a cluster that stays down for long enough is at fault.
//! The old clients may be at fault instead, for example with a dead connection in a pool, so only
//! new processes count:
//!
//! ```text
//!  healed     drain_within                                       15 minutes
//!  ──┼─────────────┼─┼──┼────┼────────┼─────────────┼─────────────┼─┼──┼────┼────────┼──▶
//!                  new clients write, with growing pauses         new clients again
//! ```
//!
//! The second set of clients gets `ready_within`, which is what the first write of the run had.

use super::{load, operator};
use crate::cluster::run::Run;
use crate::cluster::threads::sleep_until;
use crate::error::{Error, Result};
use aftermath_core::check::Model;
use aftermath_core::workload::LongOutage;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

const FIRST_PAUSE: Duration = Duration::from_millis(250);
const LONGEST_PAUSE: Duration = Duration::from_secs(60);

/// Each client tries at least this often, however long its attempts take.
const ROUNDS_MIN: usize = 3;

/// A restart loop reports thousands of events during the wait, and the result keeps this many.
const EVENTS_MAX: usize = 10;

/// Waits until the cluster serves a new client, or has had ample time to. Returns `None` in real
/// time and without a fault, where waiting would show nothing.
pub fn wait_out(run: &Run) -> Result<Option<LongOutage>> {
    let Some(healed_ns) = healed_ns(run).filter(|_| run.spec.deterministic) else {
        return Ok(None);
    };
    if let Some(why) = operator::why_needed(run) {
        return Ok(Some(LongOutage::Excused(why)));
    }
    let ample_ns = LongOutage::AMPLE_NS + operator::clock_steps_ns(run);
    let is_served = match wait_for_service(run, run.instant(healed_ns + ample_ns)) {
        Ok(is_served) => is_served,
        // The history so far is sound, and an error of the run would discard its violations.
        Err(Error::Setup(why)) => {
            let why = run.without_folder(&why);
            return Ok(Some(LongOutage::Excused(format!("a new client could not try: {why}"))));
        }
        Err(error @ Error::Harness(_)) => return Err(error),
    };
    if is_served {
        return Ok(Some(LongOutage::Ended { at_ns: run.now_ns() }));
    }
    let excuse = operator::why_needed(run).or_else(|| leader_without_client(run));
    Ok(Some(excuse.map_or(LongOutage::Permanent, LongOutage::Excused)))
}

/// Whether a new client is served within `ready_within`.
pub fn serves_new_clients(run: &Run) -> Result<bool> {
    write_with_new_clients(run, Instant::now() + run.ready_within())
}

/// When the last fault healed; `None` if none was injected.
pub fn healed_ns(run: &Run) -> Option<u64> {
    let recorded = run.recorded.lock();
    recorded.faults.iter().filter(|fault| fault.at.is_some()).map(|fault| fault.until).max()
}

/// Returns whether a new client is served before `until`, or just after it.
fn wait_for_service(run: &Run, until: Instant) -> Result<bool> {
    cheaply(run, || match write_with_new_clients(run, until) {
        Ok(false) => serves_new_clients(run),
        served_or_error => served_or_error,
    })
}

/// Makes a long wait. The controller polls less meanwhile, because its own polling would cost more
/// than a quiet cluster.
pub fn cheaply<T>(run: &Run, wait: impl FnOnce() -> T) -> T {
    let events_before = run.recorded.lock().events.len();
    let _suspension = run.leaders.suspend();
    run.is_waiting_out.store(true, Ordering::SeqCst);
    let result = wait();
    run.is_waiting_out.store(false, Ordering::SeqCst);
    run.recorded.lock().events.truncate(events_before + EVENTS_MAX);
    result
}

/// Replaces the clients, and lets one for each node write in turn. Returns whether a write has
/// succeeded before `until`, and before a node went down for good.
fn write_with_new_clients(run: &Run, until: Instant) -> Result<bool> {
    for slot in &run.clients {
        slot.client.lock().stop();
    }
    let clients = run.clients.len().min(run.spec.roles[0].count as usize);
    // A client may try the next node after each error.
    let rounds_min = ROUNDS_MIN.max(run.nodes.len());
    let mut rounds = 0;
    let mut pause = FIRST_PAUSE;
    while run.nodes.iter().all(|node| node.is_expected_up()) {
        for client in 0..clients {
            if write(run, client)? {
                return Ok(true);
            }
        }
        rounds += 1;
        let now = Instant::now();
        if now >= until && rounds >= rounds_min {
            break;
        }
        sleep_until((now + pause).min(until.max(now + FIRST_PAUSE)));
        pause = (2 * pause).min(LONGEST_PAUSE);
    }
    Ok(false)
}

/// Makes one write, and returns whether it has succeeded.
fn write(run: &Run, client: usize) -> Result<bool> {
    // A healthy bank rejects a transfer from an empty account, so the generator needs the balances.
    if run.plan.workload().model == Model::Bank {
        let reads = run.workload.lock().generator().final_calls();
        for call in reads {
            load::perform(run, client, call)?;
        }
    }
    let call = run.workload.lock().generator().recovery_write(client as u64);
    let (operation, _) = load::perform(run, client, call)?;
    Ok(operation.is_ok())
}

/// A client may talk only to its own node. It then never reaches a new leader that has no client.
fn leader_without_client(run: &Run) -> Option<String> {
    let first_role = &run.spec.roles[0];
    let Some(leader) = run.leader() else {
        let is_unknown =
            first_role.leads.is_none() && run.clients.len() < first_role.count as usize;
        let why = "some nodes have no client, and no probe says which one leads, so the clients may \
                   only have asked the wrong nodes; remove `client.count`, or add `leads`";
        return is_unknown.then(|| why.to_string());
    };
    let could_have_client = leader < first_role.count as usize;
    let has_client = run.clients.iter().any(|slot| slot.node == leader);
    (could_have_client && !has_client).then(|| {
        format!(
            "{} leads and has no client, so the clients may only have asked the wrong nodes; \
             remove `client.count`",
            run.nodes[leader].name()
        )
    })
}

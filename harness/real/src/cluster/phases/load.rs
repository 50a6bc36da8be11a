//! The load: each client issues one operation after the other, and all go into one history.

use crate::cluster::run::Run;
use crate::cluster::threads::sleep_until;
use crate::cluster::virtual_time::orders::{Order, watches_points};
use crate::error::Result;
use aftermath_core::check::{Call, Operation};
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

/// Issues one client's operations, at the rate of the workload, until the load is over.
pub fn drive(run: &Run, client: usize) -> Result<()> {
    let period = Duration::from_secs(1) / run.plan.workload.rate_per_s.max(1);
    // Clients take turns, so that downtime is measured more finely than by one of them.
    let mut next = run.instant(0) + period * client as u32 / run.clients.len() as u32;
    loop {
        sleep_until(next);
        if run.is_load_over.load(Ordering::SeqCst) {
            return Ok(());
        }
        // A client that has fallen behind does not catch up in a burst.
        next = (next + period).max(Instant::now() + period / 2);
        if run.clients[client].handle.is_held() {
            continue;
        }
        let call = run.workload.lock().generator.next(client as u64);
        perform(run, client, call)?;
        next = next.max(Instant::now());
    }
}

/// Performs a call, and adds it to the history. Also returns the work that is pending.
pub fn perform(run: &Run, client: usize, call: Call) -> Result<(Operation, u64)> {
    let (mut operation, pending) = perform_aside(run, client, call)?;
    if run.load_start.get().is_none() {
        // The warm-up is sequential, so it keeps its order in the first nanoseconds.
        operation.invoked_ns = 2 * run.workload.lock().history.len() as u64;
        operation.completed_ns = operation.invoked_ns + 1;
    }
    record(run, operation.clone());
    Ok((operation, pending))
}

/// Performs a call that stays out of the history. Also returns the work that is pending.
pub fn perform_aside(run: &Run, client: usize, call: Call) -> Result<(Operation, u64)> {
    let mut process = run.clients[client].client.lock();
    process.connect(run.ready_within())?;
    let timeout = Duration::from_nanos(run.plan.timeout_ns);
    let answer = process.call(&call, timeout)?;
    let operation = Operation {
        client: client as u64,
        call,
        invoked_ns: run.ns(answer.invoked),
        completed_ns: run.ns(answer.completed),
        outcome: answer.outcome,
    };
    Ok((operation, answer.pending))
}

/// Adds an operation to the history, which is kept in the order of invocation.
pub fn record(run: &Run, operation: Operation) {
    let mut workload = run.workload.lock();
    workload.generator.observe(&operation);
    let position =
        workload.history.partition_point(|other| other.invoked_ns <= operation.invoked_ns);
    workload.history.insert(position, operation);
}

/// Starts the clock of the plan, just after the times of the warm-up.
pub fn start_clock(run: &Run) {
    let warm_up = Duration::from_nanos(2 * run.workload.lock().history.len() as u64);
    run.load_start.get_or_init(|| Instant::now() - warm_up);
    if watches_points(&run.spec, &run.plan) {
        Order::StartLoad(run.now_ns()).give();
    }
}

//! The load: each client issues one operation after the other, and all go into one history.

use super::pace::Pace;
use crate::cluster::run::Run;
use crate::cluster::threads::sleep_until;
use crate::cluster::virtual_time::orders::Order;
use crate::error::Result;
use aftermath_core::check::{Call, DataType, Operation};
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

/// Issues one client's operations, at the pace of the workload, until the load is over.
pub fn drive(run: &Run, client: usize) -> Result<()> {
    let data_type = DataType::of(run.plan.workload().model);
    let mut pace = Pace::new(&run.spec, &run.plan, client);
    loop {
        sleep_until(run.instant(pace.due_ns()));
        if run.is_load_over.load(Ordering::SeqCst) {
            return Ok(());
        }
        let started_ns = run.now_ns();
        if run.clients[client].handle.is_held() {
            pace.advance(started_ns..started_ns, false);
            continue;
        }
        let call = run.workload.lock().generator().next(client as u64);
        let (operation, _) = perform(run, client, call)?;
        let was_served = operation.is_ok() || data_type.may_be_mismatch(&operation);
        pace.advance(started_ns..run.now_ns(), was_served);
    }
}

/// Notes the bursts that the load did not reach.
pub fn note_late_bursts(run: &Run) {
    let end_ns = run.recorded.lock().load_end_ns;
    for burst in run.plan.workload().bursts.iter().filter(|burst| burst.at_ns >= end_ns) {
        let at_s = burst.at_ns as f64 / 1e9;
        run.note(format!(
            "the load ended before the burst at {at_s:.3} s; raise `workload.length`"
        ));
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
    workload.generator().observe(&operation);
    let position =
        workload.history.partition_point(|other| other.invoked_ns <= operation.invoked_ns);
    workload.history.insert(position, operation);
}

/// Starts the clock of the plan, just after the times of the warm-up.
pub fn start_clock(run: &Run) {
    let warm_up = Duration::from_nanos(2 * run.workload.lock().history.len() as u64);
    run.load_start.get_or_init(|| Instant::now() - warm_up);
    if run.spec.deterministic {
        Order::StartLoad(run.now_ns()).give();
    }
}

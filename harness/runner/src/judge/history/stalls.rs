//! The times in which a client was held up by a read.
//!
//! A client makes one call at a time. If it is inside a read when its server stops, it starts no
//! write until that read ends, so the waits of its writes alone would show no outage:
//!
//! ```text
//! server   ------|######## paused ########|------
//! client   write  read ...................> write      each write takes 2 ms
//! ```

use super::load::Load;
use super::parts::Outage;
use aftermath_core::check::Operation;
use aftermath_core::sorting::sort_by_key;
use std::collections::BTreeMap;

/// A read stalled only if it took more than so many times the slowest one before the first fault.
/// Some reads are slow by design, such as a poll that waits for records.
const SLOWDOWN_MIN: u64 = 3;

/// The waits of all clients that include a read and are unusually long. Each lasts from a call
/// until that call or a later one is served.
pub fn stalls(load: &Load) -> Vec<Outage> {
    let mut by_client: BTreeMap<u64, Vec<&Operation>> = BTreeMap::new();
    for operation in load.operations() {
        by_client.entry(operation.client).or_default().push(operation);
    }
    let mut waits = Vec::new();
    for operations in by_client.values_mut() {
        sort_by_key(operations, |operation| operation.invoked_ns);
        let attempts = operations.split_inclusive(|operation| is_served(load, operation));
        waits.extend(attempts.filter_map(|attempts| wait_with_a_read(load, attempts)));
    }
    let steady = waits.iter().filter(|wait| wait.until < load.steady.end);
    let usual_ns = steady.map(|wait| wait.until - wait.from).max().unwrap_or(0);
    waits.retain(|wait| wait.until - wait.from > SLOWDOWN_MIN * usual_ns);
    waits
}

fn is_served(load: &Load, operation: &Operation) -> bool {
    operation.is_ok() || load.data_type().may_be_mismatch(operation)
}

/// The wait for a row of calls of which only the last may have been served; `None` if all are
/// writes.
fn wait_with_a_read(load: &Load, attempts: &[&Operation]) -> Option<Outage> {
    let model = load.plan.workload.model;
    let read = attempts.iter().find(|operation| !model.writes(&operation.call))?;
    let from = attempts.first()?.invoked_ns;
    let last = attempts.last()?;
    Some(Outage {
        part: format!("client {}", read.client),
        from,
        until: last.completed_ns.max(from),
        is_open: !is_served(load, last),
    })
}

//! The times in which a client was held up by a read.
//!
//! A client makes one call at a time. If it is inside a read when its server stops, it starts no
//! write until that read ends, so the waits of its writes alone would show no outage:
//!
//! ```text
//! server   ------|######## paused ########|------
//! client   write  read ...................> write      each write takes 2 ms
//! ```
//!
//! A `poll` or a `dequeue` is left out, because it may also wait for values in a healthy system.

use super::load::Load;
use super::parts::Outage;
use aftermath_core::check::Operation;
use aftermath_core::sorting::sort_by_key;
use aftermath_systems::protocol::Nanos;
use std::collections::BTreeMap;

/// The waits of all clients that include a read. Each lasts from a call until that call or a later
/// one is served.
pub fn stalls(load: &Load) -> Vec<Outage> {
    let mut by_client: BTreeMap<u64, Vec<&Operation>> = BTreeMap::new();
    for operation in load.operations() {
        by_client.entry(operation.client).or_default().push(operation);
    }
    let mut waits = Vec::new();
    for operations in by_client.values_mut() {
        operations.retain(|operation| !load.data_type().may_wait_for_values(operation));
        sort_by_key(operations, |operation| operation.invoked_ns);
        let attempts = operations.split_inclusive(|operation| is_served(load, operation));
        waits.extend(attempts.filter_map(|attempts| wait_with_a_read(load, attempts)));
    }
    waits
}

fn is_served(load: &Load, operation: &Operation) -> bool {
    operation.is_ok() || load.data_type().may_be_mismatch(operation)
}

/// The wait for a row of calls of which only the last may have been served; `None` if all are
/// writes.
fn wait_with_a_read(load: &Load, attempts: &[&Operation]) -> Option<Outage> {
    let model = load.plan.workload().model;
    let read = attempts.iter().find(|operation| !model.writes(&operation.call))?;
    let from = attempts.first()?.invoked_ns;
    let last = attempts.last()?;
    Some(Outage {
        part: load.client_name(read.client),
        from,
        until: last.completed_ns.saturating_sub(idle_before_last(load, attempts)).max(from),
        is_open: !is_served(load, last),
    })
}

/// For how long the client did not try before its last attempt, beyond its usual pause. It may have
/// been killed, and the service may have been back all that time.
fn idle_before_last(load: &Load, attempts: &[&Operation]) -> Nanos {
    let [.., failed, last] = attempts else { return 0 };
    last.invoked_ns.saturating_sub(failed.completed_ns).saturating_sub(load.period_ns())
}

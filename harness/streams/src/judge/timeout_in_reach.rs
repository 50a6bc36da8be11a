//! Whether the faults of a run could have made a transaction time out at another instant.
//!
//! A fault between the last part of a checkpoint and its commit delays the commit until the job runs
//! again. With an interval of 1 min and a restart of 50 s, the transaction is then 110 s old, and a
//! timeout of 90 s loses it. That stage lasts a fraction of a second, so drawn instants miss it.

use super::timeouts::lost_to_timeouts;
use crate::world::run::RunLog;
use aftermath_record::conditions::TimeoutInReach;
use aftermath_record::record::{Fault, Recovery};
use aftermath_systems::protocol::Nanos;

/// `None` if the timeout is out of reach, or has lost outputs in this very run.
pub fn timeout_in_reach(
    run: &RunLog,
    reference: &RunLog,
    faults: &[Fault],
) -> Option<TimeoutInReach> {
    let timeout_ns = run.plan.transaction_timeout()?;
    if lost_to_timeouts(run) > 0 {
        return None;
    }
    let transaction_ns =
        reference.nodes.iter().map(|node| node.log.longest_transaction_ns).max()?;
    let recoveries = faults.iter().filter_map(|fault| fault.recovery.as_ref());
    let outage_ns = recoveries.filter_map(|recovery| longest_outage(run, recovery)).max()?;
    let age_ns = transaction_ns + outage_ns;
    let is_in_reach = transaction_ns > 0 && outage_ns > 0 && age_ns >= timeout_ns;
    is_in_reach.then_some(TimeoutInReach { age_ns, timeout_ns })
}

/// How long the job would have stood still after a fault just behind a heartbeat, ns.
fn longest_outage(run: &RunLog, recovery: &Recovery) -> Option<Nanos> {
    let settings = &run.plan.systems.settings;
    let outage = recovery.running_again?.at_least_ns()?;
    let slowest = settings.suspect_after();
    match recovery.detect.ns() {
        Some(detect) if detect + settings.heartbeat_every >= slowest => {
            Some(outage + slowest.saturating_sub(detect))
        }
        // A closed connection or the machine's return has shown the failure, and no missing heartbeat.
        Some(_) | None => Some(outage),
    }
}

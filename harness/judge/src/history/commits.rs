//! Writes that are acknowledged only with the next commit, as behind a transactional sink.
//!
//! Such a write waits for `workload.commit_interval` even if nothing fails, because its client
//! starts it right after the previous commit. So an outage begins only when the commit is due, as
//! it does in a [simulated job](crate::disruption):
//!
//! ```text
//! s          0    1.6       10                       35.6
//! commits    C    X         (due)                    C
//! wait       |---------------------------------------|
//! downtime                  |-------- 25.6 s --------|
//! ```

use super::load::{Load, percentile};
use super::parts::Outage;
use super::recovery::REAL_STALL;
use aftermath_record::record::Fault;
use aftermath_record::words::time;
use aftermath_systems::protocol::Nanos;
use std::collections::BTreeMap;

/// The parts of these outages that lie after the commit which was due, if they are longer than a
/// normal wait.
pub fn overdue(load: &Load, mut outages: Vec<Outage>, normal_ns: Nanos) -> Vec<Outage> {
    for outage in &mut outages {
        outage.from = outage.from.saturating_add(load.plan.workload().commit_interval_ns);
    }
    outages.retain(|outage| outage.until.saturating_sub(outage.from) > normal_ns);
    outages
}

/// A note if the writes contradict `workload.commit_interval`, as they do after a change of the
/// system's own configuration alone.
pub fn wrong_interval(load: &Load, faults: &[Fault]) -> Option<String> {
    let interval = load.plan.workload().commit_interval_ns;
    if interval == 0 {
        return None;
    }
    let model = load.plan.workload().model;
    let mut waits_by_client: BTreeMap<u64, Vec<Nanos>> = BTreeMap::new();
    for write in load.operations().filter(|operation| model.is_acknowledged_write(operation)) {
        let waits = waits_by_client.entry(write.client).or_default();
        let under_way = write.invoked_ns..=write.completed_ns;
        if !faults.iter().any(|fault| under_way.contains(&fault.at_ns)) {
            waits.push(write.completed_ns.saturating_sub(write.invoked_ns));
        }
    }
    // Some clients may only produce input, so the slowest one shows the interval. That is unknown
    // if a fault has caught every write of a client.
    let mut usual = 0;
    for waits in waits_by_client.values_mut() {
        waits.sort_unstable();
        usual = percentile(waits, 50)?.max(usual);
    }
    let is_plausible =
        (interval / 2..=interval.saturating_add(interval / 2 + REAL_STALL)).contains(&usual);
    (!is_plausible && !waits_by_client.is_empty()).then(|| {
        format!(
            "writes usually waited {}, but `workload.commit_interval` is {}, so the downtime is \
             off by the difference; set it to the interval of the system's commits",
            time(usual as f64),
            time(interval as f64)
        )
    })
}

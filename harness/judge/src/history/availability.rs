//! Downtime and recovery time of the worst-hit part of a service, over all faults.
//!
//! The times of the whole service stand unless a part was out for longer by more than a normal
//! wait: clients notice the end of an outage one after the other, and that is no second outage.

use super::commits::overdue;
use super::downtime::{Gaps, longest, window_end};
use super::load::{Load, percentile};
use super::parts::{Outage, Parts};
use super::recovery::{REAL_STALL, longest_recovery};
use super::stalls::stalls;
use aftermath_record::history::Availability;
use aftermath_record::record::{Fault, Time};
use aftermath_systems::protocol::Nanos;

/// The longest outage within some time.
struct Downtime<'a> {
    from: Nanos,
    length: Time,
    /// `None`: the whole service.
    part: Option<&'a str>,
}

/// `faults` are in the order of their start. `is_exact`: the clock is simulated.
pub fn availability(load: &Load, faults: &[Fault], is_exact: bool) -> Availability {
    let commit_interval = load.plan.workload().commit_interval_ns;
    let gaps = &Gaps::new(load, commit_interval);
    let latency =
        percentile(&load.steady_latencies(), 90).unwrap_or(0).saturating_sub(commit_interval);
    let normal_ns = gaps.normal_ns.max(3 * latency).max(if is_exact { 0 } else { REAL_STALL });
    let parts = Parts::new(load, normal_ns);
    let first = if parts.rejects_clients() { None } else { faults.first() };
    let outages =
        first.map_or_else(Vec::new, |_| overdue(load, parts.outages(is_exact), normal_ns));
    let during = |from, until| downtime(gaps, &outages, normal_ns, (from, until));
    let each: Vec<Downtime> =
        faults.iter().map(|fault| during(fault.at_ns, window_end(fault, faults))).collect();
    let downtimes: Vec<Time> = each.iter().map(|downtime| downtime.length).collect();
    let ns = |downtime: &Downtime| downtime.length.at_least_ns().unwrap_or(0);
    let worst = each.iter().filter(|one| ns(one) > normal_ns).max_by_key(|one| ns(one));
    let mut recovery = longest_recovery(load, is_exact);
    if let Some(of_throughput) = recovery.at_least_ns() {
        let ends = outages.iter().filter_map(|outage| since_its_fault(outage, faults, load));
        let later = ends.filter(|end| end.ns().is_none_or(|ns| ns > of_throughput + normal_ns));
        let times = later.chain(worst.map(|worst| worst.length)).chain([recovery]);
        recovery = longest(&times.collect::<Vec<_>>());
    }
    let waits = first.map_or_else(Vec::new, |first| {
        let waits = parts.waits().chain(stalls(load)).filter(|wait| wait.until > first.at_ns);
        // A last write that fails at once is no sign of an outage.
        let is_normal = |wait: &Outage| wait.until.saturating_sub(wait.from) <= normal_ns;
        let waits = waits.map(|wait| Outage { is_open: wait.is_open && !is_normal(&wait), ..wait });
        waits.map(|wait| since(&wait, wait.from.max(first.at_ns))).collect()
    });
    Availability {
        downtime: longest(&downtimes),
        downtimes,
        downtime_after_healing: (gaps.healed_in_load())
            .map_or(Time::None, |healed| during(healed, Nanos::MAX).length),
        recovery,
        worst_client: longest(&waits),
        part: worst.and_then(|worst| worst.part).map(str::to_string),
        affected_ppm: worst
            .and_then(|worst| parts.affected_ppm(worst.from, worst.from + ns(worst))),
    }
}

/// The longest outage that overlaps the time from `from` to `until`. It counts from `from` at the
/// earliest, and to its own end.
fn downtime<'a>(
    gaps: &Gaps,
    outages: &'a [Outage],
    normal_ns: Nanos,
    (from, until): (Nanos, Nanos),
) -> Downtime<'a> {
    let (start, whole) = gaps.longest_during(from, until);
    let mut worst = Downtime { from: start, length: whole, part: None };
    let Some(whole_ns) = whole.at_least_ns() else { return worst };
    let mut most_ns = whole_ns + normal_ns;
    let mut is_open = whole.ns().is_none();
    for outage in outages.iter().filter(|outage| outage.until > from && outage.from <= until) {
        let from = outage.from.max(from);
        is_open |= outage.is_open;
        if outage.until - from > most_ns {
            most_ns = outage.until - from;
            worst = Downtime { from, length: Time::Ns(most_ns), part: Some(&outage.part) };
        }
    }
    if is_open && let Time::Ns(ns) = worst.length {
        worst.length = Time::MoreThanNs(ns);
    }
    worst
}

/// The time to the end of an outage from the last fault before it, or else from the first in it.
fn since_its_fault(outage: &Outage, faults: &[Fault], load: &Load) -> Option<Time> {
    let mut starts = faults.iter().map(|fault| fault.at_ns).filter(|at| *at < outage.until);
    let before = starts.clone().rfind(|at| *at <= outage.from + load.period_ns());
    Some(since(outage, before.or_else(|| starts.next())?))
}

/// The time from `from` to the end of an outage.
fn since(outage: &Outage, from: Nanos) -> Time {
    let ns = outage.until.saturating_sub(from);
    if outage.is_open { Time::MoreThanNs(ns) } else { Time::Ns(ns) }
}

//! When throughput is back at a share of its earlier level.
//!
//! At 20 operations a second, counts per interval are too noisy to compare with a threshold. So this
//! follows the *deficit*, the number of operations by which the system has fallen behind the target
//! rate (a CUSUM test). A deficit beyond a tolerance is a dip, and the dip ends at its peak.

use super::downtime::longest;
use super::load::Load;
use aftermath_record::record::Time;
use aftermath_systems::protocol::{MILLISECOND, Nanos, SECOND};
use std::collections::BTreeSet;

/// A dip is over once its deficit has not grown for this long.
const SETTLED: Nanos = SECOND;
/// Real processes may stall for this long on a busy machine. Such a stall is a dip only if it
/// starts within [`SETTLED`] of the fault.
pub const REAL_STALL: Nanos = 500 * MILLISECOND;
/// From this length on, the mean throughput after the last dip must reach the target too.
const LONG_TAIL: Nanos = 5 * REAL_STALL;

/// The time from the start of the last fault until throughput stays at the steady share of its level
/// before the first fault. `is_exact`: the clock is simulated.
pub fn throughput_recovery(load: &Load, is_exact: bool) -> Time {
    let Some(from) = load.recorded.faults.iter().filter_map(|fault| fault.at).max() else {
        return Time::None;
    };
    let workload = load.plan.workload();
    let end = load.recorded.load_end_ns;
    // Throughput must be seen to stay up for this long.
    let confirm_ns = SETTLED.min(workload.after_ns / 2).max(2 * load.period_ns());
    if !load.has_level() || end < from.saturating_add(confirm_ns) {
        return Time::None;
    }
    let served = served(load);
    let clients = load.recorded.clients.len().max(1) as f64;
    let target = Target::new(load, &served, is_exact);
    let served: Vec<Nanos> = served.into_iter().filter(|at| (from..end).contains(at)).collect();
    let recovered = target.end_of_last_dip(&served, from, end).unwrap_or(from);
    let tail_ns = end - recovered;
    let in_tail = served.iter().filter(|at| **at >= recovered).count() as f64;
    let is_low = in_tail + clients < target.per_ns * tail_ns as f64;
    if in_tail == 0.0 || (is_low && tail_ns >= LONG_TAIL) {
        Time::MoreThanNs(end - from)
    } else if tail_ns < confirm_ns {
        Time::MoreThanNs(recovered - from)
    } else {
        Time::Ns(recovered - from)
    }
}

/// The longest such time of any fault. A dip that lasts until the next fault ends when the recovery
/// from that one does.
pub fn longest_recovery(load: &Load, is_exact: bool) -> Time {
    let mut later = throughput_recovery(load, is_exact);
    let starts: BTreeSet<Nanos> =
        load.recorded.faults.iter().filter_map(|fault| fault.at).collect();
    if later == Time::None || starts.len() == 1 {
        return later;
    }
    let served = served(load);
    let target = Target::new(load, &served, is_exact);
    let mut times = vec![later];
    let before = |time: Nanos| served.partition_point(|at| *at < time);
    for (&next, &from) in starts.iter().rev().zip(starts.iter().rev().skip(1)) {
        let dip_end = target.end_of_last_dip(&served[before(from)..before(next)], from, next);
        let goes_on = dip_end.is_some_and(|end| next - end <= 2 * load.period_ns());
        later = match later {
            Time::Ns(ns) if goes_on => Time::Ns(next - from + ns),
            Time::MoreThanNs(ns) if goes_on => Time::MoreThanNs(next - from + ns),
            _ => Time::Ns(dip_end.map_or(0, |end| end - from)),
        };
        times.push(later);
    }
    longest(&times)
}

/// When the system served an operation of the load, in ascending order. A `cas` fails at random, on
/// a mismatch, so its failure counts as served if the client's last other operation succeeded.
fn served(load: &Load) -> Vec<Nanos> {
    let mut served = Vec::new();
    let mut connected = BTreeSet::new();
    for operation in load.paced_operations() {
        if operation.is_ok() {
            connected.insert(operation.client);
        } else if !load.data_type().may_be_mismatch(operation) {
            connected.remove(&operation.client);
        }
        if connected.contains(&operation.client) {
            served.push(operation.completed_ns);
        }
    }
    served.sort_unstable();
    served
}

struct Target {
    /// Operations per nanosecond.
    per_ns: f64,
    /// The deficit that clients cause by starting their operations together.
    tolerance: f64,
    /// A later stall of this length is noise.
    stall_ns: Nanos,
}

impl Target {
    fn new(load: &Load, served: &[Nanos], is_exact: bool) -> Target {
        let steady = served.iter().filter(|at| load.steady.contains(at)).count() as f64;
        let clients = load.recorded.clients.len().max(1) as f64;
        // Each client may have had one operation more in that time than its rate gives.
        let level =
            (steady - clients).max(steady / 2.0) / (load.steady.end - load.steady.start) as f64;
        Target {
            per_ns: level * f64::from(load.plan.workload().steady_ppm) / 1e6,
            tolerance: clients + 2.0,
            stall_ns: if is_exact { 0 } else { REAL_STALL },
        }
    }

    fn end_of_last_dip(&self, served: &[Nanos], from: Nanos, end: Nanos) -> Option<Nanos> {
        let mut deficit = 0.0;
        let mut peak = 0.0;
        let mut started_ns = from;
        let mut peak_ns = from;
        let mut previous_ns = from;
        let mut dip_end = None;
        for at in served.iter().copied().chain([end]) {
            deficit += self.per_ns * (at - previous_ns) as f64;
            previous_ns = at;
            if deficit > peak {
                peak = deficit;
                peak_ns = at;
                let stall_ns = if started_ns - from < SETTLED { 0 } else { self.stall_ns };
                if peak > self.tolerance.max(self.per_ns * stall_ns as f64) {
                    dip_end = Some(at);
                }
            }
            deficit -= 1.0;
            if deficit <= 0.0 || at - peak_ns >= SETTLED {
                deficit = 0.0;
                peak = 0.0;
                started_ns = at;
            }
        }
        dip_end
    }
}

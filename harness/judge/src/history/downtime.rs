//! The downtime of the whole service: the longest time without an acknowledged write.
//!
//! Only clients whose nodes no fault hit count, if there are any. An isolated leader may go on
//! acknowledging its own client's writes while the cluster is down for everybody else.

use super::load::Load;
use aftermath_record::record::{Fault, Time};
use aftermath_systems::protocol::{MILLISECOND, Nanos};

/// A gap at the end of the load is no outage unless it is longer than this.
const NORMAL_GAP_MIN: Nanos = 250 * MILLISECOND;

/// The gaps between the acknowledged writes of the load.
pub struct Gaps {
    /// When writes were acknowledged, in ascending order.
    acknowledged: Vec<Nanos>,
    /// For so long after an acknowledgement, no other one is due.
    commit_interval_ns: Nanos,
    /// Whether any client had a write acknowledged before the first fault.
    was_up: bool,
    /// The longest gap that needs no fault to explain it.
    pub normal_ns: Nanos,
    period_ns: Nanos,
    healed_ns: Option<Nanos>,
    end_ns: Nanos,
}

impl Gaps {
    /// Each gap begins `commit_interval_ns` after an acknowledgement, when the next
    /// [commit](super::commits) is due.
    pub fn new(load: &Load, commit_interval_ns: Nanos) -> Gaps {
        let clients = &load.recorded.clients;
        let model = load.plan.workload().model;
        let are_all_affected = clients.iter().all(|client| client.is_affected);
        let counts = |client: u64| {
            are_all_affected || clients.get(client as usize).is_none_or(|state| !state.is_affected)
        };
        let writes = load.operations().filter(|operation| model.is_acknowledged_write(operation));
        let mut acknowledged: Vec<Nanos> =
            writes.filter(|write| counts(write.client)).map(|write| write.completed_ns).collect();
        acknowledged.sort_unstable();
        let steady = acknowledged.windows(2).filter(|pair| pair[1] < load.steady.end);
        let usual = steady
            .map(|pair| (pair[1] - pair[0]).saturating_sub(commit_interval_ns))
            .fold(load.period_ns(), Nanos::max);
        Gaps {
            was_up: !load.steady.is_empty() || !acknowledged.is_empty(),
            acknowledged,
            commit_interval_ns,
            normal_ns: (3 * usual).max(NORMAL_GAP_MIN),
            period_ns: load.period_ns(),
            healed_ns: load.healed_ns,
            end_ns: load.recorded.load_end_ns,
        }
    }

    /// The longest gap that overlaps the time from `from` to `until`. It counts from `from` at the
    /// earliest, and to its own end.
    pub fn during(&self, from: Nanos, until: Nanos) -> Time {
        self.longest_during(from, until).1
    }

    /// The start and the length of that gap.
    pub fn longest_during(&self, from: Nanos, until: Nanos) -> (Nanos, Time) {
        if !self.was_up || from >= self.end_ns {
            return (from, Time::None);
        }
        let (earlier, later) =
            self.acknowledged.split_at(self.acknowledged.partition_point(|at| *at <= from));
        let next_due = |at: Nanos| at.saturating_add(self.commit_interval_ns);
        let mut start = from.max(next_due(earlier.last().copied().unwrap_or(0)));
        // The length of a gap, and its start.
        let mut longest = (0, from);
        for at in later {
            longest = longest.max((at.saturating_sub(start), start));
            start = next_due(*at);
            if *at > until {
                return (longest.1, Time::Ns(longest.0));
            }
        }
        // The load ended in this gap. The write of the final phase does not close it, because that
        // waits for restarted nodes first.
        let open = self.end_ns.saturating_sub(start);
        let is_bound = open > self.normal_ns || later.is_empty();
        let (ns, start) = longest.max((open, start));
        (start, if is_bound { Time::MoreThanNs(ns) } else { Time::Ns(ns) })
    }

    /// When the last fault healed; `None` if the load ended then.
    pub fn healed_in_load(&self) -> Option<Nanos> {
        self.healed_ns.filter(|at| at.saturating_add(2 * self.period_ns) <= self.end_ns)
    }

    /// The longest gap from then on.
    pub fn after_healing(&self) -> Time {
        self.healed_in_load().map_or(Time::None, |healed| self.during(healed, Nanos::MAX))
    }
}

/// Until when an outage is put down to a fault. What a command started goes on after the script has
/// returned, so a command counts until another fault starts or heals.
pub fn window_end(fault: &Fault, all: &[Fault]) -> Nanos {
    if fault.kind != "command" {
        return fault.healed_ns;
    }
    let changes = all.iter().flat_map(|other| [other.at_ns, other.healed_ns]);
    changes.filter(|at| *at > fault.healed_ns).min().unwrap_or(Nanos::MAX)
}

/// The longest of several times. It is only a bound if any of them is.
pub fn longest(times: &[Time]) -> Time {
    let is_bound = times.iter().any(|time| matches!(time, Time::MoreThanNs(_)));
    match times.iter().filter_map(|time| time.at_least_ns()).max() {
        Some(ns) if is_bound => Time::MoreThanNs(ns),
        Some(ns) => Time::Ns(ns),
        None => Time::None,
    }
}

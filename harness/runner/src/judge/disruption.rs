//! Downtime and recovery time, from the outputs that were late or are missing.
//!
//! A *part* is an instance of a dataflow or a key of a service, or the service as a whole. It is
//! down while it owes an output and delivers no new one. Downtime is the longest such time of any
//! part, and recovery ends with the last late output.

use crate::judge::lateness::{Affected, Fate, FaultSpan, Owed, Timing, affected};
use aftermath_record::record::{Disruption, Time};
use aftermath_systems::protocol::Nanos;

/// The outputs of a run, beside those of its reference run.
pub struct Account<'a> {
    /// The number of outputs that are owed.
    pub count: usize,
    /// The n-th of them, by the time at which they are due. A list of all would not fit into memory
    /// beside the largest runs.
    pub nth: Box<dyn Fn(usize) -> Owed + 'a>,
    /// The route and arrival of each output that the reference run does not have.
    pub others: Vec<(usize, Nanos)>,
    /// The numbers of the parts on each route.
    pub parts: Vec<Vec<usize>>,
    /// The time between two inputs, ns; 0 if they come at their own times.
    pub period: Nanos,
    /// Whether inputs are a client's probes. As under a workload, an outage that lasts for a period
    /// or more then counts from the last output, but from at most one period earlier.
    pub is_probed: bool,
    /// When the run ended, ns.
    pub length: Nanos,
}

/// A time in which a part owed outputs and delivered none.
struct Outage {
    from: Nanos,
    until: Nanos,
    /// The part's last delivery before it, ns.
    previous: Option<Nanos>,
    /// Whether the run ended first.
    is_open: bool,
}

impl Account<'_> {
    /// The disruption by each fault. The faults are in the order of their starts.
    pub fn disruptions(&self, faults: &[FaultSpan]) -> Vec<Disruption> {
        let last_input = self.owed().map(|output| output.scheduled).max().unwrap_or(0);
        let timing = Timing { period: self.period, last_input, length: self.length };
        let affected = affected(self.owed(), self.parts.len(), faults, timing);
        let outages = self.outages(&affected, timing);
        let of_fault = |fault: &FaultSpan| {
            let next = faults.iter().map(|next| next.from).find(|next| *next > fault.from);
            self.disruption(fault.from, next.unwrap_or(Nanos::MAX), &affected, &outages)
        };
        faults.iter().map(of_fault).collect()
    }

    fn owed(&self) -> impl Iterator<Item = Owed> {
        (0..self.count).map(&self.nth)
    }

    /// The number of outputs that are due before an instant.
    fn due_before(&self, at: Nanos) -> u64 {
        let (mut low, mut high) = (0, self.count);
        while low < high {
            let middle = low.midpoint(high);
            (low, high) =
                if (self.nth)(middle).due < at { (middle + 1, high) } else { (low, middle) };
        }
        low as u64
    }

    fn outages(&self, affected: &[Affected], timing: Timing) -> Vec<Outage> {
        let count = self.parts.iter().flatten().max().map_or(0, |last| last + 1);
        let mut debts: Vec<Vec<&Affected>> = vec![Vec::new(); count];
        for output in affected {
            self.parts[output.route].iter().for_each(|part| debts[*part].push(output));
        }
        let arrived = self.owed().filter_map(|output| match output.fate {
            Fate::Arrived(at) => Some((output.route, at)),
            Fate::Lost | Fate::Pending => None,
        });
        let mut arrivals: Vec<Vec<Nanos>> = vec![Vec::new(); count];
        for (route, at) in arrived.chain(self.others.iter().copied()) {
            let in_debt = self.parts[route].iter().filter(|part| !debts[**part].is_empty());
            for part in in_debt {
                if arrivals[*part].last() != Some(&at) {
                    arrivals[*part].push(at);
                }
            }
        }
        let mut outages = Vec::new();
        for (debts, mut arrivals) in debts.iter().zip(arrivals) {
            arrivals.sort_unstable();
            arrivals.dedup();
            add_outages(&mut outages, debts, &arrivals, timing);
        }
        outages
    }

    /// The disruption between the start of a fault and that of the next. An outage that spans both
    /// counts in full for each.
    fn disruption(
        &self,
        from: Nanos,
        next: Nanos,
        affected: &[Affected],
        outages: &[Outage],
    ) -> Disruption {
        let overlaps = |start: Nanos, end: Nanos| start < next && (start >= from || end > from);
        let own = || affected.iter().filter(|output| overlaps(output.due, output.until));
        let (Some(first), Some(last)) = (own().next(), own().map(|output| output.until).max())
        else {
            return Disruption::NONE;
        };
        let end = last.min(next);
        let is_unresolved = last > next || own().any(|output| output.is_unresolved);
        let outages = || outages.iter().filter(|outage| overlaps(outage.from, outage.until));
        let downtime = outages().map(|outage| self.length_of(outage, last - from)).max();
        let count = own().count() as u64;
        Disruption {
            downtime: time(downtime.unwrap_or(0), outages().any(|outage| outage.is_open)),
            recovery_time: time(end - from, is_unresolved),
            affected: count,
            due: self.due_before(end).saturating_sub(self.due_before(first.due)).max(count),
        }
    }

    fn length_of(&self, outage: &Outage, recovery_time: Nanos) -> Nanos {
        let owed = outage.until - outage.from;
        let previous = outage.previous.filter(|_| self.is_probed && owed >= self.period);
        let before = previous.map_or(0, |previous| self.period.min(outage.from - previous));
        (owed + before).min(recovery_time).max(owed)
    }
}

fn time(ns: Nanos, is_bound: bool) -> Time {
    if is_bound { Time::MoreThanNs(ns) } else { Time::Ns(ns) }
}

/// Adds the outages of one part: at most one between two of its deliveries.
fn add_outages(outages: &mut Vec<Outage>, debts: &[&Affected], arrivals: &[Nanos], timing: Timing) {
    let mut debts = debts.iter().peekable();
    // Late and pending outputs stay owed while others are delivered; lost ones do not.
    let mut owed_until = 0;
    let mut is_pending = false;
    let mut previous: Option<Nanos> = None;
    for next in arrivals.iter().copied().map(Some).chain([None]) {
        let end = next.unwrap_or(Nanos::MAX);
        let mut from = previous.filter(|previous| owed_until > *previous);
        let mut lost_until = 0;
        while let Some(debt) = debts.next_if(|debt| debt.due < end) {
            from.get_or_insert(debt.due);
            is_pending |= debt.fate == Fate::Pending;
            let until = if debt.fate == Fate::Lost { &mut lost_until } else { &mut owed_until };
            *until = debt.until.max(*until);
        }
        if let Some(from) = from {
            let until = owed_until.max(lost_until).min(end);
            let is_open = next.is_none() && (is_pending || timing.reaches_the_end(from, until));
            outages.push(Outage { from, until, previous, is_open });
        }
        previous = next;
    }
}

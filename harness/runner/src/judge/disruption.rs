//! Downtime and recovery time, from the outputs that were late or are missing.
//!
//! A *part* is an instance of a dataflow or a key of a service, or the service as a whole. It is
//! down while it owes an output and delivers no new one. Downtime is the longest such time of any
//! part, and recovery ends with the last late output.

use crate::judge::lateness::{Affected, ExpectedOutput, Fate, FaultSpan, Timing, affected};
use aftermath_record::record::{Disruption, Time};
use aftermath_systems::protocol::Nanos;

/// The outputs of a run, beside those of its reference run.
pub struct Account<'a> {
    /// The number of outputs that are owed.
    pub count: usize,
    /// The n-th of them, by the time at which they are due. A list of all would not fit into memory
    /// beside the largest runs.
    pub nth: Box<dyn Fn(usize) -> ExpectedOutput + 'a>,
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

/// The time from the start of a fault to that of the next, and its outages. An outage that spans
/// both faults counts in full for each.
struct Window {
    from: Nanos,
    next: Nanos,
    /// Until when its outputs were owed, if any was late or is missing.
    owed_until: Option<Nanos>,
    downtime: Nanos,
    /// Whether the run ended during one of its outages.
    is_open: bool,
}

impl Window {
    fn new(from: Nanos, faults: &[FaultSpan], affected: &[Affected]) -> Window {
        let next = faults.iter().map(|next| next.from).find(|next| *next > from);
        let next = next.unwrap_or(Nanos::MAX);
        let window = Window { from, next, owed_until: None, downtime: 0, is_open: false };
        Window { owed_until: window.own(affected).map(|output| output.until).max(), ..window }
    }

    fn overlaps(&self, start: Nanos, end: Nanos) -> bool {
        start < self.next && (start >= self.from || end > self.from)
    }

    fn own<'a>(&self, affected: &'a [Affected]) -> impl Iterator<Item = &'a Affected> {
        affected.iter().filter(|output| self.overlaps(output.due, output.until))
    }
}

impl Account<'_> {
    /// The disruption by each fault. The faults are in the order of their starts.
    pub fn disruptions(&self, faults: &[FaultSpan]) -> Vec<Disruption> {
        let last_input = self.owed().map(|output| output.scheduled).max().unwrap_or(0);
        let timing = Timing { period: self.period, last_input, length: self.length };
        let affected = affected(self.owed(), self.parts.len(), faults, timing);
        let window = |fault: &FaultSpan| Window::new(fault.from, faults, &affected);
        let mut windows: Vec<Window> = faults.iter().map(window).collect();
        self.for_each_outage(&affected, timing, |outage| {
            for window in windows.iter_mut().filter(|it| it.overlaps(outage.from, outage.until)) {
                let Some(last) = window.owed_until else { continue };
                window.downtime = window.downtime.max(self.length_of(&outage, last - window.from));
                window.is_open |= outage.is_open;
            }
        });
        windows.iter().map(|window| self.disruption(window, &affected)).collect()
    }

    fn owed(&self) -> impl Iterator<Item = ExpectedOutput> {
        (0..self.count).map(&self.nth)
    }

    /// The number of outputs that are due before an instant.
    fn due_before(&self, at: Nanos) -> u64 {
        let mut low = 0;
        let mut high = self.count;
        while low < high {
            let middle = low.midpoint(high);
            (low, high) =
                if (self.nth)(middle).due < at { (middle + 1, high) } else { (low, middle) };
        }
        low as u64
    }

    /// Goes through debts and deliveries in the order of time. A backlog has an outage for each
    /// delivery of each part, which are too many to keep.
    fn for_each_outage(
        &self,
        affected: &[Affected],
        timing: Timing,
        mut visit: impl FnMut(Outage),
    ) {
        let count = self.parts.iter().flatten().max().map_or(0, |last| last + 1);
        let mut parts = vec![Part::default(); count];
        let mut debts = affected.iter().peekable();
        let mut owe_until = |end: Nanos, parts: &mut [Part]| {
            while let Some(debt) = debts.next_if(|debt| debt.due < end) {
                self.parts[debt.route].iter().for_each(|part| parts[*part].owe(debt));
            }
        };
        if !affected.is_empty() {
            for (at, route) in self.arrivals() {
                owe_until(at, &mut parts);
                let on_route = self.parts[route].iter();
                on_route.filter_map(|part| parts[*part].deliver(at)).for_each(&mut visit);
            }
        }
        owe_until(Nanos::MAX, &mut parts);
        parts.iter().filter_map(|part| part.last_outage(timing)).for_each(visit);
    }

    /// When outputs arrived and by which route, in the order of time. A burst is listed once.
    fn arrivals(&self) -> Vec<(Nanos, usize)> {
        let arrived = self.owed().filter_map(|output| match output.fate {
            Fate::Arrived(at) => Some((output.route, at)),
            Fate::Lost | Fate::Pending => None,
        });
        let mut last = vec![None; self.parts.len()];
        let all = arrived.chain(self.others.iter().copied());
        let new = all.filter(|(route, at)| last[*route].replace(*at) != Some(*at));
        let mut arrivals: Vec<_> = new.map(|(route, at)| (at, route)).collect();
        arrivals.sort_unstable();
        arrivals
    }

    fn disruption(&self, window: &Window, affected: &[Affected]) -> Disruption {
        let (Some(first), Some(last)) = (window.own(affected).next(), window.owed_until) else {
            return Disruption::NONE;
        };
        let end = last.min(window.next);
        let is_unresolved =
            last > window.next || window.own(affected).any(|output| output.is_unresolved);
        let count = window.own(affected).map(|output| u64::from(output.count)).sum();
        Disruption {
            downtime: time(window.downtime, window.is_open),
            recovery_time: time(end - window.from, is_unresolved),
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

/// What a part owes at some instant. It has at most one outage between two of its deliveries.
#[derive(Clone, Copy, Default)]
struct Part {
    /// Its last delivery, ns.
    previous: Option<Nanos>,
    /// Since when it has owed an output after that, ns.
    from: Option<Nanos>,
    /// Late and pending outputs stay owed while others are delivered.
    owed_until: Nanos,
    /// Lost outputs do not.
    lost_until: Nanos,
    is_pending: bool,
}

impl Part {
    fn owe(&mut self, debt: &Affected) {
        self.from.get_or_insert(debt.due);
        self.is_pending |= debt.fate == Fate::Pending;
        let until =
            if debt.fate == Fate::Lost { &mut self.lost_until } else { &mut self.owed_until };
        *until = debt.until.max(*until);
    }

    /// Returns the outage that the delivery ends.
    fn deliver(&mut self, at: Nanos) -> Option<Outage> {
        if self.previous == Some(at) {
            return None;
        }
        let outage = self.outage(at);
        self.previous = Some(at);
        self.from = self.previous.filter(|_| self.owed_until > at);
        self.lost_until = 0;
        outage
    }

    fn last_outage(&self, timing: Timing) -> Option<Outage> {
        let outage = self.outage(Nanos::MAX)?;
        let is_open = self.is_pending || timing.reaches_the_end(outage.from, outage.until);
        Some(Outage { is_open, ..outage })
    }

    fn outage(&self, end: Nanos) -> Option<Outage> {
        let until = self.owed_until.max(self.lost_until).min(end);
        Some(Outage { from: self.from?, until, previous: self.previous, is_open: false })
    }
}

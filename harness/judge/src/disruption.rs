//! Measures downtime and recovery time, from the outputs that were late or are missing.
//!
//! [`lateness`](super::lateness) finds those outputs. Each is *overdue* from the time at which it
//! was due until it arrives, or until the wait for it ends.
//!
//! - **Downtime** is how long output stopped: the longest time in which an output was overdue and
//!   no new output arrived. A duplicate is not new.
//! - **Recovery time** runs from the start of the fault until no output is overdue any more. So it
//!   includes the time that the system needs to work off its backlog. For a stream job,
//!   [`settling`](super::settling) leaves out the late outputs that show no backlog.
//!
//! # Example
//!
//! An output is due every 100 ms, and a machine fails at 250 ms. Its replacement delivers from
//! 600 ms on, at twice the normal rate, until it has caught up.
//!
//! ```text
//! ms         100   200   300   400   500   600   700   800   900   1000
//! due        1     2     3     4     5     6     7     8     9     10
//! arrived    1     2                       3  4  5  6  7  8  9     10
//! fault               X
//! downtime               |---- 300 ms -----|
//! recovery            |------------- 600 ms --------------|
//! ```
//!
//! The downtime starts at 300 ms and not at the fault, because nothing was missed before output 3
//! was due. The recovery ends at 850 ms with output 8, the last one that is late.
//!
//! # Parts
//!
//! If one instance of ten stops, the other nine keep delivering, and the output as a whole has no
//! gap. So downtime is measured for each *part* of the system, and the worst part counts. The parts
//! of a dataflow are its instances. Those of a service are its keys, and the service as a whole. An
//! output counts for every part on its route.
//!
//! # Zombies
//!
//! A leader that was declared dead may wake up and deliver outputs before its successor takes over.
//! Those do not end the outage, because the job is still being restarted: the waits before and
//! after them add up. So a pause of 55 s in a restart of 110 s has the downtime of a kill.
//!
//! # Lower bounds and several faults
//!
//! If the run ends before an outage or a recovery does, the time is reported as a lower bound. Each
//! fault gets its own times, from the outputs that were overdue between its start and that of the
//! next fault. An outage that spans two faults counts in full for both. A recovery that the next
//! fault interrupts is cut off there, and is a lower bound too.

use crate::lateness::{Affected, ExpectedOutput, Fate, FaultSpan, Timing, affected};
use aftermath_core::sorting::sort_by_key;
use aftermath_record::record::{Disruption, Time};
use aftermath_systems::protocol::Nanos;
use std::iter::Peekable;

/// The outputs that a run should have delivered, and what became of them.
pub struct Account<'a> {
    /// The number of expected outputs.
    pub count: usize,
    /// Returns the nth expected output, in the order in which they are due. Outputs are built on
    /// demand, because a list of all would not fit into memory beside the largest runs.
    pub nth: Box<dyn Fn(usize) -> ExpectedOutput + 'a>,
    /// The route and the arrival of each output that the reference run does not have. Such an
    /// output cannot be late, but it shows that the parts on its route were up.
    pub others: Vec<(usize, Nanos)>,
    /// For each route, the numbers of the parts on it.
    pub parts: Vec<Vec<usize>>,
    /// The times in which parts were being replaced while their leaders were alive.
    pub replacements: Vec<Replacement>,
    /// The time between two inputs, ns; 0 if the inputs are not evenly spaced.
    pub period: Nanos,
    /// Whether the inputs are requests with which a client samples a service. The service may then
    /// have gone down at any time between two requests, so up to one period is added to an outage.
    pub is_probed: bool,
    /// Whether the run went on until all was quiet, and a later input showed that the system works.
    /// A recovery that outlasts the inputs is then known to be over.
    pub is_drained: bool,
    /// When the run ended, ns.
    pub length: Nanos,
}

/// The time from when a part's leader was declared dead until its successor took over. Both ends
/// are instants, ns.
#[derive(Clone, Copy, Debug)]
pub struct Replacement {
    pub part: usize,
    pub from: Nanos,
    pub until: Nanos,
}

impl Account<'_> {
    /// Measures the disruption by each fault. The faults must be in the order of their starts.
    pub fn disruptions(&self, faults: &[FaultSpan]) -> Vec<Disruption> {
        let timing = self.timing();
        let affected = affected(self.expected(), self.parts.len(), faults, timing);
        self.disruptions_by(faults, &affected, timing)
    }

    pub(crate) fn timing(&self) -> Timing {
        let last_input = self.expected().map(|output| output.scheduled).max().unwrap_or(0);
        let last_input = if self.is_drained { Nanos::MAX } else { last_input };
        Timing { period: self.period, last_input, length: self.length }
    }

    /// Measures the disruption by each fault, given the outputs that were late or are missing.
    pub(crate) fn disruptions_by(
        &self,
        faults: &[FaultSpan],
        affected: &[Affected],
        timing: Timing,
    ) -> Vec<Disruption> {
        let mut windows: Vec<FaultWindow> =
            faults.iter().map(|fault| FaultWindow::new(fault, faults, affected)).collect();
        self.for_each_outage(affected, timing, |outage| {
            for window in &mut windows {
                self.add_outage(window, &outage);
            }
        });
        windows.iter().map(|window| self.disruption(window, affected)).collect()
    }

    /// Ends each recovery with the last of the late outputs that were part of a `backlog`. After a
    /// fault that left none, the system has recovered as soon as its output goes on.
    pub(crate) fn end_with_backlog(
        &self,
        disruptions: &mut [Disruption],
        faults: &[FaultSpan],
        backlog: &[Affected],
    ) {
        for (disruption, fault) in disruptions.iter_mut().zip(faults) {
            let downtime = disruption.downtime;
            let of_backlog = self.disruption(&FaultWindow::new(fault, faults, backlog), backlog);
            if of_backlog == Disruption::NONE {
                disruption.recovery_time = downtime;
            } else if *disruption != Disruption::NONE {
                *disruption = Disruption { downtime, ..of_backlog };
            }
        }
    }

    pub(crate) fn expected(&self) -> impl Iterator<Item = ExpectedOutput> {
        (0..self.count).map(&self.nth)
    }

    /// Calls `visit` with every outage of every part.
    ///
    /// While a backlog is worked off, each gap between two deliveries of a part is a short outage.
    /// Those are too many to collect in a list.
    fn for_each_outage(
        &self,
        affected: &[Affected],
        timing: Timing,
        mut visit: impl FnMut(Outage),
    ) {
        if affected.is_empty() {
            return;
        }
        let part_count = self.parts.iter().flatten().max().map_or(0, |last| last + 1);
        let mut parts = vec![Part::default(); part_count];
        let mut not_yet_due = affected.iter().peekable();
        let mut replacements = self.replacements.clone();
        sort_by_key(&mut replacements, |replacement| replacement.from);
        let mut not_yet_replaced = replacements.iter().peekable();
        for (at, route) in self.arrivals() {
            self.mark_overdue_before(at, &mut not_yet_due, &mut parts);
            while let Some(replacement) = not_yet_replaced.next_if(|next| next.from < at) {
                // An instance that no output passes is no part.
                if let Some(part) = parts.get_mut(replacement.part) {
                    part.zombie_until = replacement.until;
                }
            }
            let is_of_zombie = self.parts[route].iter().any(|part| at <= parts[*part].zombie_until);
            for &part in &self.parts[route] {
                if let Some(outage) = parts[part].deliver(at, is_of_zombie) {
                    visit(outage);
                }
            }
        }
        self.mark_overdue_before(Nanos::MAX, &mut not_yet_due, &mut parts);
        for part in &parts {
            if let Some(outage) = part.outage_after_last_delivery(timing) {
                visit(outage);
            }
        }
    }

    /// Takes the outputs that are due before `end`, and tells the parts on their routes.
    fn mark_overdue_before(
        &self,
        end: Nanos,
        outputs: &mut Peekable<std::slice::Iter<Affected>>,
        parts: &mut [Part],
    ) {
        while let Some(output) = outputs.next_if(|output| output.due < end) {
            for &part in &self.parts[output.route] {
                parts[part].mark_overdue(output);
            }
        }
    }

    /// The time and the route of each arrival, in the order of time. To save memory, consecutive
    /// outputs of a route that arrive at the same instant are listed once.
    fn arrivals(&self) -> Vec<(Nanos, usize)> {
        let expected = self.expected().filter_map(|output| match output.fate {
            Fate::Arrived(at) => Some((output.route, at)),
            Fate::Lost | Fate::Pending => None,
        });
        let mut last_on_route = vec![None; self.parts.len()];
        let mut arrivals = Vec::new();
        for (route, at) in expected.chain(self.others.iter().copied()) {
            if last_on_route[route] != Some(at) {
                last_on_route[route] = Some(at);
                arrivals.push((at, route));
            }
        }
        arrivals.sort_unstable();
        arrivals
    }

    /// Counts an outage towards the downtime of a fault, if it overlaps the fault's window.
    fn add_outage(&self, window: &mut FaultWindow, outage: &Outage) {
        if window.overlaps(outage.from, outage.until)
            && let Some(overdue_until) = window.overdue_until
        {
            let recovery_time = overdue_until - window.from;
            window.downtime = window.downtime.max(self.downtime_of(outage, recovery_time));
            window.has_open_outage |= outage.is_open;
        }
    }

    /// The downtime that an outage stands for, ns.
    ///
    /// A client that samples a service notices an outage only with its next request. So an outage
    /// of at least one period counts from the last delivery, as it does under a workload. This adds
    /// at most one period, and nothing beyond the recovery time.
    fn downtime_of(&self, outage: &Outage, recovery_time: Nanos) -> Nanos {
        let noticed = outage.length();
        match outage.previous_delivery {
            Some(previous) if self.is_probed && noticed >= self.period => {
                let unnoticed = self.period.min(outage.from - previous);
                (noticed + unnoticed).min(recovery_time).max(noticed)
            }
            _ => noticed,
        }
    }

    /// The result for one fault, once all outages have been added to its window.
    fn disruption(&self, window: &FaultWindow, affected: &[Affected]) -> Disruption {
        let Some(first) = window.outputs(affected).next() else { return Disruption::NONE };
        let Some(overdue_until) = window.overdue_until else { return Disruption::NONE };
        let end = overdue_until.min(window.next_fault);
        let is_interrupted = overdue_until > window.next_fault;
        let is_unresolved =
            is_interrupted || window.outputs(affected).any(|output| output.is_unresolved);
        let count = window.outputs(affected).map(|output| u64::from(output.count)).sum();
        let due_in_recovery = self.due_before(end).saturating_sub(self.due_before(first.due));
        Disruption {
            downtime: time(window.downtime, window.has_open_outage),
            recovery_time: time(end - window.from, is_unresolved),
            affected: count,
            due: due_in_recovery.max(count),
        }
    }

    /// The number of outputs that are due before an instant, by binary search.
    fn due_before(&self, at: Nanos) -> u64 {
        let mut low = 0;
        let mut high = self.count;
        while low < high {
            let middle = low.midpoint(high);
            if (self.nth)(middle).due < at {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        low as u64
    }
}

fn time(ns: Nanos, is_lower_bound: bool) -> Time {
    if is_lower_bound { Time::MoreThanNs(ns) } else { Time::Ns(ns) }
}

/// The time from the start of a fault to the start of the next, and what was measured in it.
struct FaultWindow {
    /// The start of the fault, ns.
    from: Nanos,
    /// The start of the next fault, ns; `Nanos::MAX` if there is none.
    next_fault: Nanos,
    /// Until when the window's outputs were overdue, ns; `None` if none was late or is missing.
    overdue_until: Option<Nanos>,
    /// The longest outage so far, ns.
    downtime: Nanos,
    /// Whether the run ended during one of the window's outages.
    has_open_outage: bool,
}

impl FaultWindow {
    fn new(fault: &FaultSpan, faults: &[FaultSpan], affected: &[Affected]) -> FaultWindow {
        let next = faults.iter().find(|next| next.from > fault.from);
        let mut window = FaultWindow {
            from: fault.from,
            next_fault: next.map_or(Nanos::MAX, |next| next.from),
            overdue_until: None,
            downtime: 0,
            has_open_outage: false,
        };
        window.overdue_until = window.outputs(affected).map(|output| output.until).max();
        window
    }

    /// Whether the time from `start` to `end`, which may be empty, begins in the window or reaches
    /// into it.
    fn overlaps(&self, start: Nanos, end: Nanos) -> bool {
        start < self.next_fault && (start >= self.from || end > self.from)
    }

    /// The outputs that were overdue at some time in the window.
    fn outputs<'a>(&self, affected: &'a [Affected]) -> impl Iterator<Item = &'a Affected> {
        affected.iter().filter(|output| self.overlaps(output.due, output.until))
    }
}

/// A time in which a part had overdue outputs and delivered none.
struct Outage {
    from: Nanos,
    until: Nanos,
    /// For how long the outage had lasted before a zombie's delivery interrupted it, ns.
    earlier_ns: Nanos,
    /// The part's last delivery before the outage, ns.
    previous_delivery: Option<Nanos>,
    /// Whether the outage may have gone on if the run had.
    is_open: bool,
}

impl Outage {
    fn length(&self) -> Nanos {
        self.earlier_ns + (self.until - self.from)
    }
}

/// The state of one part while the run is read in the order of time. A part has at most one outage
/// between two of its deliveries.
#[derive(Clone, Copy, Default)]
struct Part {
    last_delivery: Option<Nanos>,
    /// The start of the current outage, ns; `None` if nothing has been overdue since the last
    /// delivery.
    down_since: Option<Nanos>,
    /// Until when late and pending outputs are overdue, ns. The delivery of another output does not
    /// end the wait for them.
    late_until: Nanos,
    /// Until when lost outputs are overdue, ns. Any delivery ends the wait for them.
    lost_until: Nanos,
    /// Whether an output of this part was still pending when the run ended.
    has_pending: bool,
    /// Until when the part's leader is one that is being replaced, ns.
    zombie_until: Nanos,
    /// The length of the outages that only deliveries of zombies have ended since, ns.
    interrupted_ns: Nanos,
}

impl Part {
    /// Notes that an output which will be late or missing has become due.
    fn mark_overdue(&mut self, output: &Affected) {
        self.down_since.get_or_insert(output.due);
        self.has_pending |= output.fate == Fate::Pending;
        if output.fate == Fate::Lost {
            self.lost_until = self.lost_until.max(output.until);
        } else {
            self.late_until = self.late_until.max(output.until);
        }
    }

    /// Notes a delivery, and returns the outage that it ends or, if it is a zombie's, interrupts.
    fn deliver(&mut self, at: Nanos, is_of_zombie: bool) -> Option<Outage> {
        if self.last_delivery == Some(at) {
            return None;
        }
        let outage = self.outage_until(at);
        if !is_of_zombie {
            self.interrupted_ns = 0;
        } else if let Some(outage) = &outage {
            self.interrupted_ns = outage.length();
        }
        self.last_delivery = Some(at);
        // If other outputs are still overdue, the next outage starts at once.
        self.down_since = (self.late_until > at).then_some(at);
        self.lost_until = 0;
        outage
    }

    /// The outage that no delivery ended, if there is one.
    fn outage_after_last_delivery(&self, timing: Timing) -> Option<Outage> {
        let outage = self.outage_until(Nanos::MAX)?;
        let is_open = self.has_pending || timing.reaches_the_end(outage.from, outage.until);
        Some(Outage { is_open, ..outage })
    }

    /// The current outage. It lasts until `end`, or until nothing is overdue if that is earlier.
    fn outage_until(&self, end: Nanos) -> Option<Outage> {
        Some(Outage {
            from: self.down_since?,
            until: self.late_until.max(self.lost_until).min(end),
            earlier_ns: self.interrupted_ns,
            previous_delivery: self.last_delivery,
            is_open: false,
        })
    }
}

#[cfg(test)]
mod tests {
    //! No rule depends on the unit of time, so these tests count in ms, as the example does.

    use super::*;

    /// When the ten outputs of the module's example arrive.
    const EXAMPLE: [Nanos; 10] = [100, 200, 600, 650, 700, 750, 800, 850, 900, 1000];
    const ON_TIME: [Nanos; 10] = [100, 200, 300, 400, 500, 600, 700, 800, 900, 1000];

    /// An account in which each route is a part, and has an output due every 100 ms.
    fn account(routes: &[[Fate; 10]]) -> Account<'_> {
        let nth = |nth: usize| {
            let route = nth % routes.len();
            let place = nth / routes.len();
            let due = ON_TIME[place];
            ExpectedOutput {
                route,
                scheduled: due,
                due,
                own_deadline: due,
                route_deadline: due,
                global_deadline: due,
                fate: routes[route][place],
            }
        };
        Account {
            count: 10 * routes.len(),
            nth: Box::new(nth),
            others: Vec::new(),
            parts: (0..routes.len()).map(|route| vec![route]).collect(),
            replacements: Vec::new(),
            period: 100,
            is_probed: false,
            is_drained: false,
            length: 1_100,
        }
    }

    fn fault(from: Nanos) -> FaultSpan {
        FaultSpan { from, answered: 600, replaced: None }
    }

    #[test]
    fn the_example_is_down_for_300_ms_and_recovers_in_600() {
        let measured = account(&[EXAMPLE.map(Fate::Arrived)]).disruptions(&[fault(250)]);
        let downtime = Time::Ns(300);
        let recovery_time = Time::Ns(600);
        assert_eq!(measured, [Disruption { downtime, recovery_time, affected: 6, due: 6 }]);
    }

    #[test]
    fn a_fault_that_delays_no_output_disrupts_nothing() {
        let measured = account(&[ON_TIME.map(Fate::Arrived)]).disruptions(&[fault(250)]);
        assert_eq!(measured, [Disruption::NONE]);
    }

    #[test]
    fn a_healthy_part_does_not_hide_the_outage_of_another() {
        let routes = [EXAMPLE.map(Fate::Arrived), ON_TIME.map(Fate::Arrived)];
        let measured = account(&routes).disruptions(&[fault(250)])[0];
        assert_eq!(measured.downtime, Time::Ns(300));
        assert_eq!((measured.affected, measured.due), (6, 12));
    }

    #[test]
    fn the_outage_of_a_probed_service_counts_from_its_last_delivery() {
        let routes = [EXAMPLE.map(Fate::Arrived)];
        let probed = Account { is_probed: true, ..account(&routes) };
        assert_eq!(probed.disruptions(&[fault(250)])[0].downtime, Time::Ns(400));
    }

    #[test]
    fn the_waits_before_and_after_the_outputs_of_a_zombie_add_up() {
        let routes = [[100, 200, 550, 550, 550, 850, 850, 850, 900, 1000].map(Fate::Arrived)];
        let downtime = |replacements| {
            Account { replacements, ..account(&routes) }.disruptions(&[fault(250)])[0].downtime
        };
        assert_eq!(downtime(Vec::new()), Time::Ns(250));
        assert_eq!(downtime(vec![Replacement { part: 0, from: 400, until: 840 }]), Time::Ns(500));
    }

    #[test]
    fn a_zombie_that_delivers_on_time_is_no_outage() {
        let routes = [[100, 200, 450, 450, 500, 600, 700, 820, 900, 1000].map(Fate::Arrived)];
        let replacements = vec![Replacement { part: 0, from: 400, until: 810 }];
        let measured = Account { replacements, ..account(&routes) }.disruptions(&[fault(250)]);
        assert_eq!(measured[0].downtime, Time::Ns(150 + 20));
    }

    #[test]
    fn a_run_that_ends_during_the_outage_gives_lower_bounds() {
        let mut fates = EXAMPLE.map(Fate::Arrived);
        fates[2..].fill(Fate::Pending);
        let measured = account(&[fates]).disruptions(&[fault(250)])[0];
        assert_eq!(measured.downtime, Time::MoreThanNs(800));
        assert_eq!(measured.recovery_time, Time::MoreThanNs(850));
    }

    #[test]
    fn a_second_fault_shares_the_outage_and_cuts_off_the_first_recovery() {
        let faults = [fault(250), fault(450)];
        let measured = account(&[EXAMPLE.map(Fate::Arrived)]).disruptions(&faults);
        assert_eq!(measured[0].downtime, Time::Ns(300));
        assert_eq!(measured[1].downtime, Time::Ns(300));
        assert_eq!(measured[0].recovery_time, Time::MoreThanNs(200));
        assert_eq!(measured[1].recovery_time, Time::Ns(400));
    }
}

//! The downtime and recovery time of a whole run, from those of its faults.
//!
//! Only *disruptive* faults count: those that caused lost or late outputs. The run has the longest
//! of their downtimes, and the longest of their recovery times. If a fault interrupts the recovery
//! from an earlier one, both count as one recovery:
//!
//! ```text
//! time, s   1         2         3         4
//! fault A   ├─────────▶                       not recovered when B begins: more than 1 s
//! fault B             ├───────────────────┤   2 s
//! the run   ├─────────────────────────────┤   3 s
//! ```
//!
//! The stop for a rescaling counts like a fault.

use crate::format::record::{Disruption, LAG_MARGIN, Record, Recovery, SERVICE, Time, ValueClass};

/// A fault or a planned stop that caused lost or late outputs.
struct Incident {
    start_ns: u64,
    downtime: Time,
    recovery_time: Time,
    /// `None` in old records.
    disruption: Option<Disruption>,
    /// Whether it is a lasting nuisance, which interrupts no recovery.
    is_nuisance: bool,
}

/// A recovery whose end was not observed.
#[derive(Clone, Copy)]
struct UnfinishedRecovery {
    start_ns: u64,
    /// The recovery lasted at least until this time.
    until_ns: u64,
}

impl Record {
    /// Whether a new output lagged more than any of the reference run during a recovery.
    pub(crate) fn is_late(&self, recovery: &Recovery) -> bool {
        recovery.late.unwrap_or(recovery.peak_lag_ns > self.overhead.lag_max_ns + LAG_MARGIN)
    }

    /// Whether the run's times were measured over all outputs together, as in old records. They are
    /// then those of the last fault alone.
    pub(crate) fn has_merged_times(&self) -> bool {
        self.last_recovery().is_some_and(|last| last.disruption.is_none())
    }

    /// Whether outputs were lost or late during a recovery.
    fn is_disruptive(&self, recovery: &Recovery) -> bool {
        match recovery.disruption {
            Some(disruption) => disruption != Disruption::NONE,
            None => self.counts.lost > 0 || self.is_late(recovery),
        }
    }

    /// The start, ns, and the recovery of each fault that counts for the run's times, in order.
    fn disruptive_faults(&self) -> Vec<(u64, Recovery)> {
        let mut disruptive = Vec::new();
        for fault in &self.faults {
            if let Some(recovery) = fault.recovery
                && self.is_disruptive(&recovery)
            {
                disruptive.push((fault.at_ns, recovery));
            }
        }
        if self.has_merged_times() {
            let earlier = disruptive.len().saturating_sub(1);
            disruptive.drain(..earlier);
        }
        disruptive
    }

    /// Those faults and the planned stop, in the order of their start.
    fn incidents(&self) -> Vec<Incident> {
        let mut incidents = Vec::new();
        for (start_ns, recovery) in self.disruptive_faults() {
            incidents.push(Incident {
                start_ns,
                downtime: recovery.downtime(),
                recovery_time: recovery.recovery_time(),
                disruption: recovery.disruption,
                is_nuisance: recovery.is_of_nuisance,
            });
        }
        if let Some(stop) = self.planned_stop.filter(|stop| stop.disruption != Disruption::NONE) {
            let place = incidents.partition_point(|incident| incident.start_ns < stop.at_ns);
            let incident = Incident {
                start_ns: stop.at_ns,
                downtime: stop.disruption.downtime,
                recovery_time: stop.disruption.recovery_time,
                disruption: Some(stop.disruption),
                is_nuisance: false,
            };
            incidents.insert(place, incident);
        }
        incidents
    }

    /// Recovery from the fault with the longest downtime, among those that caused lost or late
    /// outputs.
    #[doc(hidden)]
    pub fn felt_recovery(&self) -> Option<Recovery> {
        let recoveries = self.disruptive_faults().into_iter().map(|(_, recovery)| recovery);
        recoveries.max_by_key(|recovery| recovery.downtime().at_least_ns())
    }

    /// The longest downtime of any fault, or its lower bound, ns.
    pub fn stopped_ns(&self) -> Option<u64> {
        self.downtime().at_least_ns()
    }

    /// The longest downtime of any fault. It is a lower bound if the end of any outage is unknown,
    /// because that outage may have been the longest.
    pub fn downtime(&self) -> Time {
        longest(self.incidents().iter().map(|incident| incident.downtime))
    }

    /// The longest time from a fault or a planned stop until the job processed input again.
    pub(crate) fn running_again(&self) -> Time {
        let of_faults = self.faults.iter().filter_map(|fault| fault.recovery?.running_again);
        longest(of_faults.chain(self.planned_stop.map(|stop| stop.running_again)))
    }

    /// The time until the job has caught up. If values stay wrong, the job never recovers, and
    /// this time is only a lower bound, so that it meets no limit.
    pub fn recovery_time(&self) -> Time {
        let caught_up = self.caught_up();
        if self.stays_wrong() {
            Time::MoreThanNs(caught_up.at_least_ns().unwrap_or(0))
        } else {
            caught_up
        }
    }

    /// The longest time from a fault to its last late output, whatever the values are. It is a
    /// lower bound if the end of any recovery is unknown.
    pub(crate) fn caught_up(&self) -> Time {
        let mut longest = None;
        let mut unfinished: Option<UnfinishedRecovery> = None;
        let mut is_lower_bound = false;
        for incident in self.incidents() {
            let time = incident.recovery_time;
            let Some(length_ns) = time.at_least_ns() else { continue };
            if incident.is_nuisance {
                longest = longest.max(Some(length_ns));
                continue;
            }
            let until_ns = incident.start_ns + length_ns;
            let mut start_ns = incident.start_ns;
            if let Some(earlier) = unfinished.take() {
                if incident.start_ns <= earlier.until_ns {
                    // This fault interrupted the earlier recovery, so both end together.
                    start_ns = earlier.start_ns;
                } else {
                    is_lower_bound = true;
                }
            }
            longest = longest.max(Some(until_ns - start_ns));
            if time.ns().is_none() {
                unfinished = Some(UnfinishedRecovery { start_ns, until_ns });
            }
        }
        if is_lower_bound || unfinished.is_some() {
            Time::MoreThanNs(longest.unwrap_or(0))
        } else {
            longest.map_or(Time::None, Time::Ns)
        }
    }

    /// Whether values never become right again. Only the judge of strategies knows that, because
    /// the judge of services reports any wrong value as diverging.
    fn stays_wrong(&self) -> bool {
        self.shown_guarantee().value == ValueClass::Diverges
            && self.run.world != SERVICE
            && !self.run.is_real()
            && self.last_recovery().is_some_and(|last| last.disruption.is_some())
    }

    /// The share of late or missing outputs among those due during the recovery from the fault with
    /// the longest downtime, ppm.
    pub fn affected_ppm(&self) -> Option<u64> {
        let incidents = self.incidents();
        let worst = incidents.iter().max_by_key(|incident| incident.downtime.at_least_ns())?;
        let Disruption { affected, due, .. } = worst.disruption?;
        (affected > 0).then(|| affected.saturating_mul(1_000_000).div_ceil(due.max(1)))
    }
}

/// The longest of several times. It is a lower bound if any of them is unknown.
fn longest(times: impl Iterator<Item = Time> + Clone) -> Time {
    let is_lower_bound = times.clone().any(|time| time.ns().is_none());
    match times.filter_map(Time::at_least_ns).max() {
        Some(ns) if is_lower_bound => Time::MoreThanNs(ns),
        Some(ns) => Time::Ns(ns),
        None => Time::None,
    }
}

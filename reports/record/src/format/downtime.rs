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

use crate::format::record::{Disruption, LAG_MARGIN, Record, Recovery, SERVICE, Time, ValueClass};

/// A fault that caused lost or late outputs.
struct DisruptiveFault {
    start_ns: u64,
    recovery: Recovery,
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

    /// The faults that count for the run's times, in the order of their start.
    fn disruptive_faults(&self) -> Vec<DisruptiveFault> {
        let mut disruptive = Vec::new();
        for fault in &self.faults {
            if let Some(recovery) = fault.recovery
                && self.is_disruptive(&recovery)
            {
                disruptive.push(DisruptiveFault { start_ns: fault.at_ns, recovery });
            }
        }
        if self.has_merged_times() {
            let earlier = disruptive.len().saturating_sub(1);
            disruptive.drain(..earlier);
        }
        disruptive
    }

    /// Recovery from the fault with the longest downtime, among those that caused lost or late
    /// outputs.
    pub fn felt_recovery(&self) -> Option<Recovery> {
        let recoveries = self.disruptive_faults().into_iter().map(|fault| fault.recovery);
        recoveries.max_by_key(|recovery| recovery.downtime().at_least_ns())
    }

    /// The longest downtime of any fault, or its lower bound, ns.
    pub fn stopped_ns(&self) -> Option<u64> {
        self.downtime().at_least_ns()
    }

    /// The longest downtime of any fault. It is a lower bound if the end of any outage is unknown,
    /// because that outage may have been the longest.
    pub(crate) fn downtime(&self) -> Time {
        let longest = self.felt_recovery().map_or(Time::None, |recovery| recovery.downtime());
        let has_unfinished =
            self.disruptive_faults().iter().any(|fault| fault.recovery.downtime().ns().is_none());
        match longest.at_least_ns() {
            Some(ns) if has_unfinished => Time::MoreThanNs(ns),
            _ => longest,
        }
    }

    /// The longest recovery time of any fault. It is a lower bound if the end of any recovery is
    /// unknown, or if values stay wrong.
    pub(crate) fn recovery_time(&self) -> Time {
        let mut longest = None;
        let mut unfinished: Option<UnfinishedRecovery> = None;
        let mut is_lower_bound = self.stays_wrong();
        for fault in self.disruptive_faults() {
            let time = fault.recovery.recovery_time();
            let Some(length_ns) = time.at_least_ns() else { continue };
            let until_ns = fault.start_ns + length_ns;
            let mut start_ns = fault.start_ns;
            if let Some(earlier) = unfinished.take() {
                if fault.start_ns <= earlier.until_ns {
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
        self.observed.value == ValueClass::Diverges
            && self.run.world != SERVICE
            && !self.run.is_real()
            && self.last_recovery().is_some_and(|last| last.disruption.is_some())
    }

    /// The share of late or missing outputs among those due during the recovery from the fault with
    /// the longest downtime, ppm.
    pub(crate) fn affected_ppm(&self) -> Option<u64> {
        let Disruption { affected, due, .. } = self.felt_recovery()?.disruption?;
        (affected > 0).then(|| affected.saturating_mul(1_000_000).div_ceil(due.max(1)))
    }
}

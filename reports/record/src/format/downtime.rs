//! The downtime and recovery time of a whole run, from those of its faults.

use crate::format::record::{Disruption, LAG_MARGIN, Record, Recovery, SERVICE, Time, ValueClass};

impl Record {
    /// Whether a new output lagged more than any of the reference run during a recovery.
    pub(crate) fn is_late(&self, recovery: &Recovery) -> bool {
        recovery.late.unwrap_or(recovery.peak_lag_ns > self.overhead.lag_max_ns + LAG_MARGIN)
    }

    /// Whether its times were measured over all outputs together, as in old records. They are then
    /// those of the last fault alone.
    pub(crate) fn has_merged_times(&self) -> bool {
        self.last_recovery().is_some_and(|last| last.disruption.is_none())
    }

    /// The start of each fault that caused lost or late outputs, ns, and the recovery from it.
    fn felt(&self) -> Vec<(u64, Recovery)> {
        let is_felt = |recovery: &Recovery| match recovery.disruption {
            Some(disruption) => disruption != Disruption::NONE,
            None => self.counts.lost > 0 || self.is_late(recovery),
        };
        let recoveries = self.faults.iter().filter_map(|it| Some((it.at_ns, it.recovery?)));
        let mut felt: Vec<_> = recoveries.filter(|(_, recovery)| is_felt(recovery)).collect();
        if self.has_merged_times() {
            felt.drain(..felt.len().saturating_sub(1));
        }
        felt
    }

    /// Recovery from the fault with the longest downtime, among those that caused lost or late
    /// outputs.
    pub fn felt_recovery(&self) -> Option<Recovery> {
        let felt = self.felt().into_iter().map(|(_, recovery)| recovery);
        felt.max_by_key(|recovery| recovery.downtime().at_least_ns())
    }

    /// The longest downtime of any fault, or its lower bound, ns.
    pub fn stopped_ns(&self) -> Option<u64> {
        self.stopped().at_least_ns()
    }

    /// The same, as a lower bound if no output ended an outage.
    pub(crate) fn stopped(&self) -> Time {
        let longest = self.felt_recovery().map_or(Time::None, |felt| felt.downtime());
        let is_open = self.felt().iter().any(|(_, recovery)| recovery.downtime().ns().is_none());
        longest.at_least_ns().filter(|_| is_open).map_or(longest, Time::MoreThanNs)
    }

    /// The longest recovery time of any fault. A recovery that the next fault interrupts ends with
    /// that fault's, and none ends while values stay wrong.
    pub(crate) fn normal_again(&self) -> Time {
        let mut longest = None;
        // The start of a recovery that has not ended, and until when it is known to last.
        let mut open: Option<(u64, u64)> = None;
        let mut is_bound = self.stays_wrong();
        for (at, recovery) in self.felt() {
            let time = recovery.recovery_time();
            let Some(end) = time.at_least_ns().map(|ns| at + ns) else { continue };
            let interrupted = open.filter(|(_, until)| at <= *until);
            is_bound |= open != interrupted;
            let start = interrupted.map_or(at, |(start, _)| start);
            longest = longest.max(Some(end - start));
            open = time.ns().is_none().then_some((start, end));
        }
        if is_bound || open.is_some() {
            Time::MoreThanNs(longest.unwrap_or(0))
        } else {
            longest.map_or(Time::None, Time::Ns)
        }
    }

    /// Only the judge of strategies knows that values stay wrong; that of services reports any wrong
    /// value as diverging.
    fn stays_wrong(&self) -> bool {
        self.observed.value == ValueClass::Diverges
            && self.run.world != SERVICE
            && !self.run.is_real()
            && self.last_recovery().is_some_and(|last| last.disruption.is_some())
    }

    /// The share of late or missing outputs among those due during the recovery from the fault with
    /// the longest downtime, ppm.
    pub(crate) fn affected_ppm(&self) -> Option<u64> {
        let disruption = self.felt_recovery()?.disruption.filter(|it| it.affected > 0)?;
        Some(disruption.affected.saturating_mul(1_000_000).div_ceil(disruption.due.max(1)))
    }
}

//! Decides whether a correct service could need an operator after the faults of a run. If so, an
//! outage that does not end is no failure of the service.

use crate::faults::{ClockEffect, Effect, Left, StorageEffect};
use crate::injection::{HostFault, InjectedFault};
use aftermath_units::{Nanos, SECOND};

/// The largest sum of clock steps for which a run waits.
const CLOCK_STEPS_MAX_NS: Nanos = 3_600 * SECOND;

/// The faults of a run of a service.
pub struct Damage<'a> {
    pub planned: &'a [HostFault],
    /// One for each planned fault.
    pub injected: &'a [InjectedFault],
    /// The hosts of the service.
    pub nodes: &'a [String],
}

impl Damage<'_> {
    /// Why the service may need an operator, as a clause; `None` if it should recover by itself.
    pub fn why_operator_is_needed(&self) -> Option<String> {
        let cause = self.lost_disks().or_else(|| self.wrong_clock())?;
        Some(format!(
            "the service may need an operator, because {cause}; if recovery is only slow, raise \
             `drain_within`"
        ))
    }

    /// The sum of all steps of clocks. A service that has seen a later time may rightly wait until
    /// its clock is there again, or until a lease from that time expires.
    pub fn clock_steps_ns(&self) -> Nanos {
        let mut sum_ns: Nanos = 0;
        for (effect, _) in self.faults() {
            if let Effect::Clock(ClockEffect::Jump { by_ns } | ClockEffect::Offset { by_ns }) =
                effect
            {
                sum_ns = sum_ns.saturating_add(by_ns.unsigned_abs());
            }
        }
        sum_ns
    }

    /// The faults that were injected, each with the hosts that it hit.
    fn faults(&self) -> impl Iterator<Item = (Effect, &str)> {
        (self.planned.iter().zip(self.injected))
            .filter(|(_, injected)| injected.at.is_some())
            .map(|(planned, injected)| (planned.settings.effect(), injected.place.as_str()))
    }

    fn lost_disks(&self) -> Option<String> {
        let nodes = self.nodes.iter().map(String::as_str);
        let damaged: Vec<&str> = nodes.filter(|node| self.has_damaged_disk(node)).collect();
        (!damaged.is_empty() && 2 * damaged.len() >= self.nodes.len())
            .then(|| format!("faults destroyed or damaged the data of {}", damaged.join(", ")))
    }

    fn has_damaged_disk(&self, node: &str) -> bool {
        self.faults().filter(|(_, place)| *place == node).any(|(effect, _)| {
            matches!(
                effect,
                Effect::Crash { leaves: Left::Nothing, .. }
                    | Effect::Storage(StorageEffect::Lose { .. } | StorageEffect::Tear)
            )
        })
    }

    fn wrong_clock(&self) -> Option<String> {
        for (effect, place) in self.faults() {
            if let Effect::Clock(ClockEffect::Drift { .. }) = effect {
                return Some(format!("the clock of {place} is still wrong after its drift"));
            }
        }
        (self.clock_steps_ns() > CLOCK_STEPS_MAX_NS)
            .then(|| "clocks stepped by more than an hour, which it may wait out".to_string())
    }
}

//! The faults of a broker: it redelivers inputs, or a partition is unavailable.

use super::arrivals::Arrival;
use crate::plan::link_faults::{is_drawn, uniform};
use crate::plan::{PlannedFault, PlannedPlace};
use aftermath_core::faults::{Effect, LinkEffect};
use aftermath_systems::operator::mix;
use aftermath_systems::plan::{Original, Plan};
use aftermath_systems::protocol::{InstanceId, Nanos, NodeId};
use std::collections::BTreeSet;
use std::ops::Range;

/// A `redelivery` from the partitions of a source.
pub(super) struct BrokerRedelivery {
    /// The fault's number in the schedule.
    pub fault: usize,
    draws: u64,
    partitions: BTreeSet<InstanceId>,
    lasts: Range<Nanos>,
    millionths: u32,
    first_fails_millionths: u32,
    within_ns: Nanos,
}

/// A time in which one partition of a source delivers nothing.
#[derive(Clone)]
pub struct SourceOutage {
    /// The fault's number in the schedule.
    pub fault: usize,
    pub partition: InstanceId,
    pub lasts: Range<Nanos>,
}

impl SourceOutage {
    /// Whether a delivery must wait for its end.
    pub(super) fn holds(&self, arrival: &Arrival) -> bool {
        arrival.partition == self.partition && self.lasts.contains(&arrival.at)
    }
}

/// The redeliveries that the broker makes. Unless they reorder inputs or the source deduplicates,
/// the link behind the source repeats the tuples, like any other link.
pub(super) fn redeliveries(
    systems: &Plan,
    faults: &[PlannedFault],
    has_source_dedup: bool,
) -> Vec<BrokerRedelivery> {
    let mut found = Vec::new();
    for (number, fault) in faults.iter().enumerate().filter(|(_, it)| it.trigger.is_none()) {
        if let Effect::Link(LinkEffect::Again {
            millionths,
            within_ns,
            first_fails_millionths,
            at_restart: false,
        }) = fault.effect
            && (first_fails_millionths > 0 || has_source_dedup)
        {
            found.push(BrokerRedelivery {
                fault: number,
                draws: fault.draws.unwrap_or(number as u64),
                partitions: fault.place.sources(systems),
                lasts: fault.at..fault.over_at(),
                millionths,
                first_fails_millionths,
                within_ns,
            });
        }
    }
    found.retain(|redelivery| !redelivery.partitions.is_empty());
    found
}

impl BrokerRedelivery {
    /// Moves the deliveries that fail, and appends the copies. Returns how many inputs were due
    /// during the fault, and how many of them it has redelivered.
    pub fn apply(&self, arrivals: &mut Vec<Arrival>, seed: u64) -> (u64, u64) {
        let mut exposed = 0;
        let mut changed = 0;
        let mut copies = Vec::new();
        // Chances are drawn from the time of an input, and not from its number. They then stay the
        // same when a shrinker removes other inputs.
        for simultaneous in arrivals.chunk_by_mut(|a, b| a.at == b.at) {
            for (nth, arrival) in (0..).zip(simultaneous) {
                if !self.lasts.contains(&arrival.at)
                    || !self.partitions.contains(&arrival.partition)
                {
                    continue;
                }
                exposed += 1;
                let word = mix(mix(mix(seed, arrival.at), nth), self.draws);
                if !is_drawn(word, self.millionths) {
                    continue;
                }
                changed += 1;
                let at = arrival.at + uniform(mix(word, 1), self.within_ns);
                let original = Original { ready_at: at, ..arrival.original };
                let again = Arrival { at, original, fault: Some(self.fault), ..*arrival };
                if is_drawn(mix(word, 2), self.first_fails_millionths) {
                    *arrival = again;
                } else {
                    copies.push(again);
                }
            }
        }
        arrivals.append(&mut copies);
        (exposed, changed)
    }
}

/// The outages that are known before the run, by start: a source is down or paused, or is cut off
/// from all its readers.
pub(super) fn outages(systems: &Plan, faults: &[PlannedFault]) -> Vec<SourceOutage> {
    let mut outages = Vec::new();
    for (number, fault) in faults.iter().enumerate().filter(|(_, it)| it.trigger.is_none()) {
        let partitions = fault.place.sources(systems);
        let stops_partitions = match (fault.effect, &fault.place) {
            // Without a log, the inputs of that time never come.
            (Effect::Crash { .. }, _) => systems.workload.replayable,
            (Effect::Pause { .. }, _) => true,
            (
                Effect::Link(LinkEffect::Cut | LinkEffect::Hold),
                PlannedPlace::Links { pairs, .. },
            ) => {
                let mut links = partitions.iter().flat_map(|it| links_to_readers(systems, *it));
                links.all(|link| pairs.contains(&link))
            }
            _ => false,
        };
        let until = if fault.for_ns.is_some() { fault.over_at() } else { systems.workload.end_at };
        if stops_partitions && fault.at < until {
            for partition in partitions {
                outages.push(SourceOutage { fault: number, partition, lasts: fault.at..until });
            }
        }
    }
    outages
}

/// The links from a source to all replicas that read it, sorted.
pub(super) fn links_to_readers(systems: &Plan, source: InstanceId) -> Vec<(NodeId, NodeId)> {
    let from = systems.instance(source).replicas[0];
    let readers = systems.neighbours(source).into_iter();
    readers.flat_map(|reader| &systems.instance(reader).replicas).map(|to| (from, *to)).collect()
}

/// A delivery after it has waited for the outages of its partition, which are sorted by start.
pub(super) fn delayed(mut arrival: Arrival, outages: &[SourceOutage]) -> Arrival {
    for outage in outages {
        if outage.holds(&arrival) {
            arrival.at = outage.lasts.end;
            arrival.fault = Some(outage.fault);
        }
    }
    arrival
}

/// Moves the deliveries within each outage to its end.
pub(super) fn delay(arrivals: &mut [Arrival], outages: &[SourceOutage]) {
    for arrival in arrivals.iter_mut() {
        *arrival = delayed(*arrival, outages);
    }
    // The sort is stable, so each partition keeps its order.
    arrivals.sort_by_key(|arrival| arrival.at);
}

//! The age of the last heartbeat when the fault begins, which decides how soon it is detected.
//!
//! The timeout runs from the last heartbeat. With a period of 10 s and a timeout of 50 s, a machine
//! that fails just after a heartbeat is suspected 50 s later, and one that fails just before the
//! next 40 s later. A pause of 43 s is then detected only if the heartbeat is more than 7 s old, so
//! its results fall into two groups: 30 % with a failover, and 70 % without.

use super::landmarks::transit_ns;
use aftermath_record::format::step::WHOLE_WEIGHT;
use aftermath_scenario::config::{FaultConfig, RunConfig};
use aftermath_systems::claim::FaultKind;
use aftermath_systems::protocol::Nanos;

/// The ages that a fault's steps choose from, ns.
pub(super) struct Ages {
    /// The ages that stand for all others in means.
    pub typical: Vec<TypicalAge>,
    /// The age with the slowest detection that still happens.
    pub slowest: Nanos,
    pub fastest: Nanos,
}

/// The middle of a range of ages with like results.
#[derive(Clone, Copy)]
pub(super) struct TypicalAge {
    pub age: Nanos,
    /// The share of the period that the range covers, ppm.
    pub weight_ppm: u32,
}

impl Ages {
    pub fn of(config: &RunConfig, fault: &FaultConfig) -> Ages {
        let timing = &config.cluster.timing;
        let period = timing.heartbeat.ns();
        let tick = config.cluster.network.tick.ns();
        // A heartbeat in flight outlives a paused or crashed process, but not its machine or link.
        let outlives_fault = matches!(fault.kind(), FaultKind::Pause | FaultKind::ProcessCrash);
        let youngest = if outlives_fault { tick } else { transit_ns(config) };
        let fastest = youngest + period.saturating_sub(3 * tick);
        let timeout = period.saturating_mul(timing.misses);
        let detected_from = fault.for_ns.map_or(0, |length| timeout.saturating_sub(length));
        if detected_from == 0 || detected_from >= period || timing.phases.heartbeat.is_some() {
            let age = youngest + period.saturating_sub(2 * tick) / 2;
            let typical = vec![TypicalAge { age, weight_ppm: WHOLE_WEIGHT }];
            return Ages { typical, slowest: youngest, fastest };
        }
        let undetected = u128::from(detected_from) * u128::from(WHOLE_WEIGHT) / u128::from(period);
        let undetected = undetected as u32;
        let typical = vec![
            TypicalAge { age: youngest.max(detected_from / 2), weight_ppm: undetected },
            TypicalAge { age: (detected_from + period) / 2, weight_ppm: WHOLE_WEIGHT - undetected },
        ];
        Ages { typical, slowest: fastest.min(detected_from + transit_ns(config)), fastest }
    }
}

/// The phase of heartbeats with which the last one has this age at an instant, ns. A phase that the
/// scenario fixes stays as it is.
pub(super) fn phase(config: &RunConfig, at: Nanos, age: Nanos) -> Nanos {
    let timing = &config.cluster.timing;
    let period = timing.heartbeat.ns();
    timing
        .phases
        .heartbeat
        .map_or((at % period + period - age % period) % period, |fixed| fixed.ns())
}

//! Shortens faults and the idle time between them with one edit.
//!
//! The starts and ends of all faults, bursts and windows divide a schedule into stretches. When a
//! stretch is shortened, all that is on during it gets shorter, and all that follows moves up. So
//! the events keep their order, and no two faults begin to overlap:
//!
//! ```text
//!  before   ───────────├── crash ──────┤────├─ pause ─┤
//!  after    ─├─ crash ─┤────├─ pause ─┤
//! ```

use super::schedule::{SHORTEST, Schedule};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::faults::{ClusterEffect, Effect, Left};
use aftermath_scenario::config::{FaultAt, FaultConfig};
use aftermath_systems::protocol::{MILLISECOND, Nanos, SECOND};
use std::collections::BTreeSet;

/// A node that has restarted keeps this much time before the next fault, if it had that much.
const RESTART_GAP: Nanos = SECOND;
/// A fault starts up to this much after its time. Each accepted edit may cost a gap that much, so
/// it must stay small.
const JITTER: Nanos = MILLISECOND;

/// The time between two neighbouring events of a schedule.
#[derive(Clone, Copy)]
pub struct Stretch {
    pub start: Nanos,
    pub end: Nanos,
    /// The least length that it may get.
    pub shortest: Nanos,
}

impl Stretch {
    pub fn length(&self) -> Nanos {
        self.end - self.start
    }
}

/// The stretches that can get shorter, in the order of time.
pub fn list(schedule: &Schedule) -> Vec<Stretch> {
    let mut written = BTreeSet::from([0]);
    // The cluster decides when a step comes and when a command ends, so no edit moves these up.
    let mut measured = BTreeSet::new();
    for (fault, period) in schedule.faults() {
        written.extend([period.start, period.end]);
        if let FaultAt::Step { during, .. } = &fault.at {
            written.extend(during.map(|[from, _]| from.ns()));
            if during.is_none_or(|[from, _]| from.ns() < period.start) {
                measured.insert(period.start);
            }
        }
        if fault.for_ns.is_none() && period.end > period.start {
            measured.insert(period.end);
        }
    }
    for burst in schedule.bursts() {
        written.extend([burst.at_ns, burst.end_ns()]);
    }

    let mut stretches = Vec::new();
    for (&start, &end) in written.iter().zip(written.iter().skip(1)) {
        let shortest = least_length(schedule, start, end);
        if !measured.contains(&end) && end - start > shortest {
            stretches.push(Stretch { start, end, shortest });
        }
    }
    stretches
}

/// A correct system loses data if a second fault comes before it has made up for the first. That
/// would be the same violation, but no longer a bug. No run shows when a node has caught up, so
/// after a fault that may have destroyed data, the next ones keep their distance.
fn least_length(schedule: &Schedule, start: Nanos, end: Nanos) -> Nanos {
    if schedule.periods.iter().all(|period| period.start < end) {
        return SHORTEST;
    }
    let mut least = SHORTEST;
    for (fault, period) in schedule.faults().filter(|(_, period)| period.has_started) {
        if period.end <= start && may_destroy_data(fault, schedule.cluster()) {
            return end - start;
        }
        if period.end == start && restarts(fault) {
            least = RESTART_GAP;
        }
    }
    least
}

/// The times that a run gave its cluster to make up for its faults, before further nodes went down.
/// Each list begins with its shortest time. An overlap counts as no time.
#[derive(Default)]
pub struct Respite {
    after_destruction_ns: Vec<Nanos>,
    /// It has only the times below [`RESTART_GAP`].
    after_restart_ns: Vec<Nanos>,
}

impl Respite {
    /// Measures it in the times that the faults had. No edit can promise those, because the cluster
    /// decides when a step comes and when a command ends.
    pub fn of(schedule: &Schedule) -> Respite {
        let destroys = |fault: &FaultConfig| may_destroy_data(fault, schedule.cluster());
        let mut outages: Vec<_> = schedule.faults().collect();
        outages
            .retain(|(fault, period)| period.has_started && (restarts(fault) || destroys(fault)));
        outages.sort_by_key(|(_, period)| period.start);
        let mut respite = Respite::default();
        for (number, (fault, period)) in outages.iter().enumerate() {
            for (_, later) in &outages[number + 1..] {
                let gap_ns = later.start.saturating_sub(period.end);
                if destroys(fault) {
                    respite.after_destruction_ns.push(gap_ns);
                } else if gap_ns < RESTART_GAP {
                    respite.after_restart_ns.push(gap_ns);
                }
                if later.start >= period.end {
                    break;
                }
            }
        }
        respite.after_destruction_ns.sort_unstable();
        respite.after_restart_ns.sort_unstable();
        respite
    }

    pub fn is_at_least(&self, other: &Respite) -> bool {
        are_no_shorter(&self.after_destruction_ns, &other.after_destruction_ns, Nanos::MAX)
            && are_no_shorter(&self.after_restart_ns, &other.after_restart_ns, RESTART_GAP)
    }
}

/// Compares sorted gaps one by one, and those beyond the end of `others` with `enough_ns`. A gap may
/// lose [`JITTER`].
fn are_no_shorter(gaps: &[Nanos], others: &[Nanos], enough_ns: Nanos) -> bool {
    let others = others.iter().chain(std::iter::repeat(&enough_ns));
    gaps.iter().zip(others).all(|(gap_ns, other_ns)| *gap_ns >= other_ns.saturating_sub(JITTER))
}

fn restarts(fault: &FaultConfig) -> bool {
    matches!(fault.settings.effect(), Effect::Crash { .. } | Effect::Terminate { .. })
}

fn may_destroy_data(fault: &FaultConfig, cluster: &ClusterSpec) -> bool {
    match fault.settings.effect() {
        Effect::Crash { leaves: Left::Nothing, .. }
        | Effect::Cluster(ClusterEffect::Corrupt { .. } | ClusterEffect::Truncate { .. }) => true,
        // An action that restarts its node may replace it, and a plain command may do anything.
        Effect::Command => {
            let action = fault.settings.action().and_then(|name| cluster.action(name));
            action.is_none_or(|action| action.restarts)
        }
        _ => false,
    }
}

/// The schedule in which one of its stretches has a smaller length.
pub fn shorten(schedule: &Schedule, stretch: Stretch, length: Nanos) -> Schedule {
    let new_end = stretch.start + length;
    let moved = |ns: Nanos| ns - (ns.clamp(new_end, stretch.end) - new_end);

    let mut shorter = schedule.clone();
    let mut previous_start = 0;
    for (fault, period) in shorter.config.faults.iter_mut().zip(&mut shorter.periods) {
        let start = moved(period.start);
        match &mut fault.at {
            FaultAt::Instant(at) => at.0 = start,
            FaultAt::After { after } => after.0 = start - previous_start,
            // The end of a window keeps its distance from the step.
            FaultAt::Step { during: Some([from, until]), .. } => {
                from.0 = moved(from.0);
                until.0 = until.0.saturating_sub(period.start - start);
            }
            _ => {}
        }
        if let Some(for_ns) = &mut fault.for_ns {
            *for_ns = moved(period.start + *for_ns) - start;
        }
        period.start = start;
        period.end = moved(period.end);
        previous_start = start;
    }

    for burst in shorter.config.workload_mut().into_iter().flat_map(|it| &mut it.bursts) {
        let end = moved(burst.end_ns());
        burst.at_ns = moved(burst.at_ns);
        burst.for_ns = end - burst.at_ns;
    }
    shorter.config.change_load_times(|load| load.length_ns = moved(load.length_ns));
    shorter
}

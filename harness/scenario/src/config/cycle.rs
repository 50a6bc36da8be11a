//! The cycle of a job: the time after which its checkpoints and windows repeat, and the steps of a
//! fault through it.

use super::{Case, FaultAt, FaultConfig, RunConfig};
use crate::sections::SinkKind;
use aftermath_systems::dataflow::VertexRole;
use aftermath_systems::protocol::Nanos;
use std::collections::BTreeSet;
use std::ops::{Range, RangeInclusive};

/// A cycle has at most this many of the job's longest period. A longer one would have too many
/// checkpoints and windows for the steps of one seed.
const LONGEST_PERIODS_MAX: u64 = 3;

/// The steps that it takes to locate one jump in the results.
const STEPS_OF_JUMP: u64 = 8;

/// The least and the most jumps for which a target gets steps by default.
const JUMPS: RangeInclusive<u64> = 2..=5;

/// The steps that only look for the best and the worst case.
pub const EXTREME_STEPS: usize = 8;

/// The most targets that are followed through the cycle by default.
const CURVES_MAX: u16 = 3;

impl Case {
    /// The number of runs for each seed, if the case has a stepped fault: those of the first round,
    /// and three quarters as many for the stages of a checkpoint and its offsets from the windows.
    pub fn steps(&self) -> Option<u32> {
        self.first_steps().map(|first| first + first * 3 / 4)
    }

    /// The number of steps in the first round, which follows the results through the cycle.
    ///
    /// Instances that recover on their own have their own phases, so each needs its own steps.
    /// All seeds must have the same number of runs, so drawn settings have no say in it.
    pub fn first_steps(&self) -> Option<u32> {
        let config = &self.config;
        let fault = &config.faults[config.stepped_fault()?];
        if let FaultAt::Stepped { steps: Some(steps), .. } = fault.at {
            return Some(steps);
        }
        let is_coordinated = fault.place.targets().iter().any(|target| {
            let (strategy, options) = config.strategy_of(&target.operator);
            (strategy.build)(options).built_in().is_coordinated()
        });
        let steps_of_curves = if self.draws.is_some() {
            (JUMPS.end() * STEPS_OF_JUMP) as usize
        } else if is_coordinated {
            config.steps_of_curve()
        } else {
            config.steps_of_curve() * usize::from(config.stepped_instances(fault).min(CURVES_MAX))
        };
        Some((EXTREME_STEPS + steps_of_curves) as u32)
    }
}

impl RunConfig {
    /// The distinct periods at which operators close windows, each with its phase, ns.
    pub fn window_closes(&self) -> BTreeSet<(Nanos, Nanos)> {
        let mut closes = BTreeSet::new();
        for spec in &self.graph.operators {
            if let VertexRole::Task(operator) = spec.build()
                && let Some(period) = operator.closes_every()
            {
                closes.insert((period, operator.closing_phase()));
            }
        }
        closes
    }

    /// The time after which checkpoints and windows repeat together, ns. If that is very long, it is
    /// the longest of their periods.
    pub fn cycle_ns(&self) -> Nanos {
        common_period(&self.periods())
    }

    /// The periods that make up the cycle, ns. Heartbeats count only if `timing.phases.heartbeat`
    /// ties them to the others.
    pub fn periods(&self) -> BTreeSet<Nanos> {
        let timing = &self.cluster.timing;
        let mut periods: BTreeSet<Nanos> =
            self.window_closes().iter().map(|(period, _)| *period).collect();
        periods.insert(timing.interval.ns());
        if timing.phases.heartbeat.is_some() {
            periods.insert(timing.heartbeat.ns());
        }
        periods
    }

    /// The steps that it takes to follow the results of one target through the cycle.
    ///
    /// Results jump at each checkpoint and each close of a window. Behind a transactional sink they
    /// jump at each commit, and again where a restart begins to miss it.
    pub fn steps_of_curve(&self) -> usize {
        let cycle = self.cycle_ns();
        let checkpoints = cycle.div_ceil(self.cluster.timing.interval.ns());
        let closes = self.window_closes().into_iter().map(|(period, _)| cycle.div_ceil(period));
        let jumps = if self.has_sink(SinkKind::Transactional) {
            checkpoints.saturating_mul(2)
        } else {
            closes.fold(checkpoints, u64::saturating_add)
        };
        (jumps.clamp(*JUMPS.start(), *JUMPS.end()) * STEPS_OF_JUMP) as usize
    }

    /// The position of the stepped fault among the faults, if there is one.
    pub fn stepped_fault(&self) -> Option<usize> {
        self.faults.iter().position(|fault| matches!(fault.at, FaultAt::Stepped { .. }))
    }

    /// The number of instances among which the target of a fault varies.
    pub fn stepped_instances(&self, fault: &FaultConfig) -> u16 {
        let FaultAt::Stepped { any_instance: Some(true), .. } = fault.at else { return 1 };
        let operators = fault.place.targets().iter().map(|target| &target.operator);
        operators.filter_map(|operator| self.parallelism.get(operator)).copied().max().unwrap_or(1)
    }

    /// The first and the last instant through which a fault is stepped, ns; `None` if it is not.
    pub fn stepped_instants(&self, fault: &FaultConfig) -> Option<Range<Nanos>> {
        let FaultAt::Stepped { stepped_from, span, .. } = fault.at else { return None };
        let span = span.map_or_else(|| self.cycle_ns(), |span| span.ns());
        Some(stepped_from.ns()..stepped_from.ns().saturating_add(span))
    }
}

/// The least common multiple of the periods if it is short enough, or else the longest of them.
fn common_period(periods: &BTreeSet<Nanos>) -> Nanos {
    let longest = periods.last().copied().unwrap_or(1);
    let mut multiples = (1..=LONGEST_PERIODS_MAX).map(|times| longest.saturating_mul(times));
    let is_common = |time: &Nanos| periods.iter().all(|period| time.is_multiple_of(*period));
    multiples.find(is_common).unwrap_or(longest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cycle_is_the_common_multiple_of_the_periods_unless_that_is_long() {
        assert_eq!(common_period(&BTreeSet::from([60])), 60);
        assert_eq!(common_period(&BTreeSet::from([10, 60])), 60);
        assert_eq!(common_period(&BTreeSet::from([40, 60])), 120);
        assert_eq!(common_period(&BTreeSet::from([50, 60])), 60);
    }
}

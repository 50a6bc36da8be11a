//! When the written faults of a scenario begin. The seed draws what the scenario leaves open.

use aftermath_core::seed::Seed;
use aftermath_core::sorting::sort_by_key;
use aftermath_scenario::config::{AnyCase, FaultAt, FaultConfig, Pace, RunConfig};
use aftermath_scenario::values::Time;
use aftermath_systems::protocol::Nanos;
use std::fmt;
use std::ops::Range;

/// All instants of a run.
pub const WHOLE: Range<Nanos> = 0..Nanos::MAX;

/// Writes a schedule anew without anything that the seed decides: instants are drawn, and chances
/// are numbered. Sorted by start; faults with a trigger come last.
pub fn settled(
    written: &[FaultConfig],
    config: &RunConfig,
    seed: Seed,
    stratum: u32,
) -> Vec<FaultConfig> {
    let tick = config.cluster.network.tick.ns();
    with_instants(written, Instants::new(config.pace, tick, seed, stratum))
}

/// Each fault with its instant written out, in the order of the file.
pub(super) fn each_with_instant(
    written: &[FaultConfig],
    mut instants: Instants,
) -> Vec<(Nanos, FaultConfig)> {
    let settle = |fault: &FaultConfig| {
        let instant = instants.next(fault);
        // A fault that follows a trigger waits as well.
        let waits = instant == Nanos::MAX;
        let is_repeated = matches!(fault.at, FaultAt::Repeated { .. });
        let at =
            if waits || is_repeated { fault.at.clone() } else { FaultAt::Instant(Time(instant)) };
        (instant, FaultConfig { at, ..fault.clone() })
    };
    written.iter().map(settle).collect()
}

/// The same in the order of time.
pub(super) fn with_instants(written: &[FaultConfig], instants: Instants) -> Vec<FaultConfig> {
    let mut list = each_with_instant(written, instants);
    sort_by_key(&mut list, |(instant, _)| *instant);
    let mut faults: Vec<_> = list.into_iter().map(|(_, fault)| fault).collect();
    FaultConfig::number(&mut faults);
    faults
}

/// The number of runs over which a case spreads its faults, if it does.
pub fn strata(faults: &[FaultConfig]) -> Option<u32> {
    faults.iter().find_map(|fault| match fault.at {
        FaultAt::Strata { strata, .. } => Some(strata),
        _ => None,
    })
}

/// The number of runs through which an application steps a fault, if it does.
fn application_steps(faults: &[FaultConfig]) -> Option<u32> {
    // Fewer than a strategy makes, because each is a run of real programs.
    const DEFAULT: u32 = 16;
    faults.iter().find_map(|fault| match fault.at {
        FaultAt::Stepped { steps, .. } => Some(steps.unwrap_or(DEFAULT)),
        _ => None,
    })
}

/// The number of runs that a case makes for each seed, if it has strata, a stepped fault or
/// failures that are tried one by one.
pub fn runs_of_seed(case: AnyCase) -> Option<u32> {
    match case {
        AnyCase::Strategy(case) => {
            let failures = case.config.failures().into_iter();
            let runs = |failure| runs_of_seed((&case.with_failure(failure)).into()).unwrap_or(1);
            let of_failures = failures.map(runs).reduce(u32::saturating_add);
            of_failures.or_else(|| case.steps()).or_else(|| strata(&case.config.faults))
        }
        AnyCase::Service(_) => application_steps(case.faults()).or_else(|| strata(case.faults())),
    }
}

/// Works out the instants of a schedule, one fault after the other.
pub struct Instants {
    /// That of the inputs.
    pace: Pace,
    /// The earliest instant of a stratum, ns.
    tick: Nanos,
    seed: Seed,
    stratum: u32,
    /// The place of the next fault in the file.
    number: u64,
    previous: Nanos,
}

impl Instants {
    pub fn new(pace: Pace, tick: Nanos, seed: Seed, stratum: u32) -> Instants {
        Instants { pace, tick, seed, stratum, number: 0, previous: 0 }
    }

    /// The instant of the next fault, ns; [`Nanos::MAX`] if it waits for a machine.
    pub fn next(&mut self, fault: &FaultConfig) -> Nanos {
        let number = fault.draws.unwrap_or(self.number);
        self.number += 1;
        self.previous = match fault.at {
            FaultAt::Instant(at) | FaultAt::Repeated { first: at, .. } => at.ns(),
            FaultAt::Between { between: [Time(from), Time(to)] } => {
                let mut draw = self.seed.stream(&format!("faults/{number}"));
                from + draw.below(to.saturating_sub(from) + 1)
            }
            FaultAt::Strata { strata, start, span } => {
                self.stratum_at(strata, start.ns(), span.ns())
            }
            // The runner places the steps. A sweep has none, and takes the first instant.
            FaultAt::Stepped { stepped_from, .. } => stepped_from.ns(),
            FaultAt::After { after } => self.previous.saturating_add(after.ns()),
            FaultAt::Point { .. }
            | FaultAt::Mark { .. }
            | FaultAt::Step { .. }
            | FaultAt::Send { .. }
            | FaultAt::FileOperation { .. }
            | FaultAt::Address { .. } => Nanos::MAX,
        };
        self.previous
    }

    /// The middle of this run's part of the span. The runs are also spread evenly over the time
    /// between two inputs: a mean over strata is exact only if it is taken over every phase that
    /// matters. That spread is centred, or every count would be half a tuple off.
    fn stratum_at(&self, count: u32, start: Nanos, span: Nanos) -> Nanos {
        let half_steps = u128::from(2 * self.stratum + 1) * u128::from(span);
        let middle = start + (half_steps / u128::from(2 * count)) as Nanos;
        // Events at their own times have no phase.
        let spacing = self.pace.spacing().unwrap_or(0);
        let phase = (2 * u64::from(self.stratum) + 1) * spacing / (2 * u64::from(count));
        (middle + phase).saturating_sub(spacing / 2).max(self.tick)
    }
}

/// Shows `1st`, `2nd`, `3rd`, `4th`.
pub struct Ordinal(pub u64);

impl fmt::Display for Ordinal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ending = match (self.0 % 10, self.0 % 100) {
            (1, tens) if tens != 11 => "st",
            (2, tens) if tens != 12 => "nd",
            (3, tens) if tens != 13 => "rd",
            _ => "th",
        };
        write!(f, "{}{ending}", self.0)
    }
}

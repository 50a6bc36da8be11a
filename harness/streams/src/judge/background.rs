//! The background of a run: its *lasting nuisances*, such as packet loss all day.
//!
//! A nuisance delays some outputs for as long as it lasts. Beside the reference run, a recovery would
//! then never seem to end. So the other faults are measured against the *control run*, which has only
//! the nuisances, and the nuisances against the reference run:
//!
//! ```text
//! reference run ── cost of the nuisances ──▶ control run ── cost of the failure ──▶ run
//! ```
//!
//! The run and its control lose different packets, so either can be slower by chance. [`Noise`] says
//! by how much.
//!
//! Nuisances that make a backlog grow or cause a failover are no background. The control run then
//! has only those that never end, and the others are measured like any fault.

use crate::judge::impact::FaultFacts;
use crate::judge::metrics::normal::normal_lag;
use crate::judge::metrics::settling::{Noise, Slack};
use crate::plan::{PlannedFault, RunPlan};
use crate::world::run::RunLog;
use aftermath_core::faults::{Effect, LinkEffect};
use aftermath_judge::lag::NormalLag;
use aftermath_judge::ledger::Ledger;
use aftermath_record::conditions::NuisanceCost;
use aftermath_record::record::{Disruption, Recovery, Time};
use aftermath_systems::protocol::Nanos;
use std::collections::{BTreeMap, BTreeSet};

/// The chance that some message of a run is lost more often than [`Noise`] allows.
const RARE: f64 = 1e-4;

/// What the lasting nuisances of a run do on their own.
pub struct NuisanceEffects {
    /// The times of each nuisance that had an effect, by its place among the nuisances.
    pub recoveries: BTreeMap<usize, Recovery>,
    pub latency_rise: Option<Nanos>,
    pub cost: NuisanceCost,
}

/// The control run, as a reference for the other faults.
pub struct Background {
    /// Its deliveries have only the first copy of each output.
    pub control: RunLog,
    pub effects: NuisanceEffects,
}

impl Background {
    pub fn new(mut control: RunLog, effects: NuisanceEffects) -> Background {
        let mut seen = BTreeSet::new();
        control.deliveries.retain(|output| seen.insert(output.semantic));
        Background { control, effects }
    }

    /// The lag up to which an output of a run with this noise is normal.
    pub fn normal_lag(&self, noise: &Noise) -> NormalLag {
        normal_lag(&self.control).widened(noise.steady)
    }

    /// By how much `run` can be slower than the control run without any backlog. `numbers` are those
    /// of the control run's faults in the schedule of `run`.
    pub fn noise(&self, run: &RunLog, faults: &[FaultFacts], numbers: &[usize]) -> Noise {
        let plan = &run.plan;
        let in_control = self.control.hits();
        let mut noise = Noise::default();
        for fault in faults {
            let Some(nth) = numbers.iter().position(|it| *it == fault.hit.fault) else { continue };
            let (always, by_chance) = delays(plan, fault);
            // A link to a spare carries tuples only after a failover.
            let mut hits = in_control.iter().filter(|(_, hit)| hit.fault == nth);
            if fault.hit.touched.items > 0 && hits.all(|(_, hit)| hit.touched.items == 0) {
                noise.steady += always + by_chance;
            }
            noise.passing += by_chance;
        }
        // A checkpoint that is late can make the next one skip its turn.
        if noise.passing > 0 && plan.systems.edges.iter().any(|edge| edge.contract.commits) {
            noise.passing += plan.systems.settings.interval;
        }
        Noise { nuisances: numbers.to_vec(), ..noise }
    }
}

/// By how much a nuisance delays each message, and some of them in addition, ns. The run and its
/// control have the same inputs at the same times, so disorder before the source adds nothing.
fn delays(plan: &RunPlan, fault: &FaultFacts) -> (Nanos, Nanos) {
    match plan.faults[fault.hit.fault].effect {
        Effect::Link(LinkEffect::Slow { by_ns, jitter_ns }) => (by_ns, jitter_ns),
        Effect::Link(LinkEffect::Delay { by_ns, .. }) => (0, by_ns),
        Effect::Link(LinkEffect::Lose { millionths }) => {
            let chance = f64::from(millionths) / 1e6;
            let still_lost = |expected: &f64| Some(expected * chance);
            let lost = std::iter::successors(Some(fault.hit.touched.exposed as f64), still_lost);
            let repeats = lost.skip(1).take_while(|expected| *expected > RARE).count();
            (0, plan.retransmit_ns.saturating_mul(repeats as Nanos))
        }
        _ => (0, 0),
    }
}

/// When each expected output arrived, and by how much later than in the reference run, ns.
fn delays_of_outputs<'a>(ledger: &'a Ledger) -> impl Iterator<Item = (Nanos, Nanos)> + 'a {
    ledger.fates_by_arrival().filter_map(|(due, first, _)| {
        first.map(|first| (first.at, first.at.saturating_sub(due.at)))
    })
}

/// The longest time by which an output of the control run was delayed, ns.
pub fn longest_delay(ledger: &Ledger) -> Nanos {
    delays_of_outputs(ledger).map(|(_, delay)| delay).max().unwrap_or(0)
}

/// Whether a nuisance of the control run builds a backlog.
///
/// A slow machine does if any output waits for more than a short queue. A link does if the median
/// delay grows by half from the second to the last quarter of the nuisance: a steadily growing backlog
/// more than doubles it.
pub fn builds_a_backlog(control: &RunLog, ledger: &Ledger) -> bool {
    let plan = &control.plan;
    let ripple = Slack::of(plan).ripple;
    plan.faults.iter().any(|fault| {
        if let Effect::SlowServices { times } = fault.effect {
            return longest_delay(ledger) > ripple.saturating_mul(times);
        }
        let rest = plan.last_due_at().saturating_sub(fault.at);
        let quarter = fault.for_ns.map_or(rest, |length| length.min(rest)) / 4;
        let median = |nth: Nanos| {
            let time = fault.at + nth * quarter..fault.at + (nth + 1) * quarter;
            let within = delays_of_outputs(ledger).filter(|(at, _)| time.contains(at));
            let mut delays: Vec<Nanos> = within.map(|(_, delay)| delay).collect();
            let middle = delays.len() / 2;
            (!delays.is_empty()).then(|| *delays.select_nth_unstable(middle).1)
        };
        let margin = ripple + plan.retransmit_ns;
        median(1).zip(median(3)).is_some_and(|(early, late)| late > early + early / 2 + margin)
    })
}

/// The times of a nuisance that builds no backlog, from those that count until its last late output.
/// Its recovery time is its downtime, or the time that the job needs after its end if that is longer.
///
/// Returns `None` if the job needs more than a quarter of the nuisance's length for that. Such a fault
/// is an incident, and no lasting state of affairs.
pub fn without_backlog(
    plan: &RunPlan,
    fault: &PlannedFault,
    measured: Recovery,
) -> Option<Recovery> {
    let mut time = measured.disruption.and_then(|it| it.downtime.at_least_ns());
    let downtime = time.map_or(Time::None, Time::Ns);
    let length = fault.for_ns.filter(|_| !fault.is_endless_nuisance(plan.last_due_at()));
    // A few messages that others have overtaken are no backlog.
    let reorders =
        matches!(fault.effect, Effect::Link(LinkEffect::Again { .. } | LinkEffect::Delay { .. }));
    if let Some(length) = length.filter(|_| !reorders) {
        let late_for = measured.disruption.and_then(|it| it.recovery_time.at_least_ns());
        let after_its_end = late_for.and_then(|ns| ns.checked_sub(length));
        if after_its_end > Some(length / 4) {
            return None;
        }
        time = time.max(after_its_end);
    }
    let recovery_time = time.map_or(Time::None, Time::Ns);
    let disruption = measured.disruption.map(|it| Disruption { downtime, recovery_time, ..it });
    let r3 = Time::Ns(time.unwrap_or(0));
    Some(Recovery { disruption, r3, catch_up: Time::None, is_of_nuisance: true, ..measured })
}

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
//! Nuisances that make a backlog grow or cause a failover are no background. They are measured like
//! any other fault.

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

    /// By how much `run` can be slower than the control run without any backlog.
    pub fn noise(&self, run: &RunLog, faults: &[FaultFacts]) -> Noise {
        let plan = &run.plan;
        let numbers: Vec<usize> = nuisances(plan).map(|(number, _)| number).collect();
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
        Noise { nuisances: numbers, ..noise }
    }
}

/// The lasting nuisances of a plan, with their numbers in its schedule.
pub fn nuisances(plan: &RunPlan) -> impl Iterator<Item = (usize, &PlannedFault)> {
    plan.faults.iter().enumerate().filter(|(_, fault)| fault.is_lasting_nuisance())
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
    nuisances(plan).any(|(_, fault)| {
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

/// The times of a nuisance that leaves no backlog. The job is over each of its delays as soon as
/// outputs go on, so its recovery time is its downtime.
pub fn without_backlog(measured: Recovery) -> Recovery {
    let downtime = measured.disruption.and_then(|it| it.downtime.at_least_ns());
    let time = downtime.map_or(Time::None, Time::Ns);
    let disruption =
        measured.disruption.map(|it| Disruption { downtime: time, recovery_time: time, ..it });
    let r3 = Time::Ns(downtime.unwrap_or(0));
    Recovery { disruption, r3, catch_up: Time::None, is_of_nuisance: true, ..measured }
}

//! What the search keeps of a run: the steps and kinds of log line that its episodes have shown.
//!
//! A run has up to half a million points. Few of each step are kept, so a campaign can store the
//! sightings of every run and resume from them.

pub use aftermath_judge::steps::sightings::{NTH_MAX, Sighting, StepKind};

use super::schedule::Schedule;
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::seed::Seed;
use aftermath_core::workload::Recorded;
use aftermath_judge::steps::sightings::{Sample, Stretch, sample};
use aftermath_scenario::config::FaultConfig;
use aftermath_systems::protocol::{MILLISECOND, Nanos};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A healthy cluster in virtual time completes an operation within this time.
const OVERDUE_NS: Nanos = 20 * MILLISECOND;

#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Sightings {
    /// For each fault of the schedule, whether it started.
    pub(super) started: Vec<bool>,
    /// For each episode of the schedule, whether a client was still not served at its start.
    pub(super) met_a_recovery: Vec<bool>,
    /// The classes of the steps that came before the first fault.
    pub(super) ordinary: Vec<String>,
    pub(super) steps: Vec<Sighting>,
    /// The time from the end of an episode until every client was served again.
    pub(super) recoveries_ns: Vec<Nanos>,
    /// The episodes of a broken run are not used again, since they would find the same bug.
    pub(super) is_broken: bool,
    /// The signature of a broken run.
    #[serde(default)]
    pub(super) signature: Option<String>,
    /// For each fault of the schedule, when it started.
    #[serde(default)]
    pub(super) started_ns: Vec<Option<Nanos>>,
    /// The number of the run's system calls.
    #[serde(default)]
    pub(super) calls: u64,
}

impl Sightings {
    /// Studies a run, which has a signature if it is broken. `is_secret` says whether the name of a
    /// step must not be stored.
    pub fn of(
        schedule: &Schedule,
        spec: &ClusterSpec,
        run: &Recorded,
        (seed, signature): (u64, Option<String>),
        is_secret: &dyn Fn(&str) -> bool,
    ) -> Sightings {
        let starts = schedule.episodes.iter().map(|(start_ns, _)| *start_ns);
        let met_a_recovery: Vec<bool> = starts.map(|at_ns| is_disturbed(run, at_ns)).collect();
        let joined = schedule.joined(&met_a_recovery);
        let Sample { mut ordinary, mut steps } = sample(&stretches(&joined), spec, run, Seed(seed));
        ordinary.retain(|class| !is_secret(class));
        steps.retain(|sighting| !is_secret(&sighting.step));
        steps.retain(|sighting| !sighting.after_rename.as_deref().is_some_and(is_secret));
        let started_ns = started_ns(&schedule.faults(), run);
        Sightings {
            started: started_ns.iter().map(Option::is_some).collect(),
            started_ns,
            calls: run.calls,
            met_a_recovery,
            ordinary,
            steps,
            recoveries_ns: recoveries_ns(schedule, run),
            is_broken: signature.is_some(),
            signature,
        }
    }
}

fn stretches(schedule: &Schedule) -> Vec<Stretch<'_>> {
    let mut stretches = Vec::new();
    for (number, (start_ns, episode)) in schedule.episodes.iter().enumerate() {
        for from_ns in episode.edges() {
            stretches.push(Stretch {
                episode: number,
                bursts: &episode.bursts,
                episode_start_ns: *start_ns,
                from_ns,
            });
        }
    }
    stretches
}

/// When each fault started, unless it is an action that failed. The plan has one fault for each node
/// that a fault names.
fn started_ns(faults: &[FaultConfig], run: &Recorded) -> Vec<Option<Nanos>> {
    let has_failed = |number: usize| {
        run.actions.iter().any(|attempt| attempt.fault == number && attempt.failure.is_some())
    };
    let mut injected = run.faults.iter().enumerate();
    let mut started = Vec::new();
    for fault in faults {
        let is_one = fault.settings.effect().splits_nodes();
        let count = if is_one { 1 } else { fault.place.targets().len().max(1) };
        let own = injected.by_ref().take(count);
        let effective = own.filter(|(number, _)| !has_failed(*number));
        started.push(effective.filter_map(|(_, fault)| fault.at).min());
    }
    started
}

/// For each episode, the time from the end of its last fault until every client had been served.
fn recoveries_ns(schedule: &Schedule, run: &Recorded) -> Vec<Nanos> {
    let mut recoveries = Vec::new();
    for (start_ns, episode) in &schedule.episodes {
        let during = *start_ns..=start_ns + episode.length_ns();
        let own = run.faults.iter().filter(|fault| fault.at.is_some_and(|at| during.contains(&at)));
        if let Some(healed_ns) = own.map(|fault| fault.until).max() {
            recoveries.extend(all_served_after(healed_ns, run).map(|at_ns| at_ns - healed_ns));
        }
    }
    recoveries
}

/// Whether the latest operation of any client has failed, or is overdue, at a time.
fn is_disturbed(run: &Recorded, at_ns: Nanos) -> bool {
    let mut is_served = BTreeMap::new();
    let begun =
        run.history.iter().take_while(|operation| operation.invoked_ns + OVERDUE_NS < at_ns);
    for operation in begun {
        is_served.insert(operation.client, operation.is_ok() && operation.completed_ns <= at_ns);
    }
    is_served.into_values().any(|is_served| !is_served)
}

/// When the last client had completed an operation that it began after a time.
fn all_served_after(from_ns: Nanos, run: &Recorded) -> Option<Nanos> {
    let mut served: BTreeMap<_, Nanos> = BTreeMap::new();
    for operation in &run.history {
        if operation.is_ok() && (from_ns..run.load_end_ns).contains(&operation.invoked_ns) {
            served.entry(operation.client).or_insert(operation.completed_ns);
        }
    }
    served.into_values().max()
}

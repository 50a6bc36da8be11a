//! Aims a fault at a step by repeating the run that has shown the step.
//!
//! An episode leads to a rare step only now and then, because elections and timers differ in each
//! run. With the same seed and the same faults the step comes again, so the fault starts. That costs
//! a part of a run for one fault, so replays go first to the steps that no other fault has met.

use super::random::Tempo;
use super::schedule::Schedule;
use super::shots::{self, Shot};
use super::sightings::Sighting;
use aftermath_core::seed::Draw;
use aftermath_scenario::config::Swarm;
use aftermath_systems::protocol::Nanos;
use std::sync::Arc;

/// What it takes to repeat a run.
pub struct PastRun {
    pub seed: u64,
    pub schedule: Schedule,
    /// For each fault of the schedule, when it started.
    pub started_ns: Vec<Option<Nanos>>,
    /// The start of each episode to which a sighting can refer.
    pub episode_starts_ns: Vec<Nanos>,
}

impl PastRun {
    /// Whether one of its points lies in the time for faults.
    pub fn can_be_hit_at(&self, sighting: &Sighting, swarm: &Swarm) -> bool {
        let start_ns = self.episode_starts_ns.get(sighting.episode);
        start_ns
            .is_some_and(|start_ns| shots::window_of_replay(*start_ns, sighting, swarm).is_some())
    }
}

/// A kind of fault for one point of an earlier run.
pub struct Replay {
    pub run: Arc<PastRun>,
    pub shot: Shot,
}

impl Replay {
    /// The schedule of the earlier run up to the point, with the fault there. It is `None` if that
    /// exceeds a limit of the swarm, or if this run does without the kind.
    pub fn schedule(&self, tempo: &Tempo, draw: &mut Draw) -> Option<Schedule> {
        let Replay { run, shot } = self;
        let sighting = &shot.sighting;
        let start_ns = *run.episode_starts_ns.get(sighting.episode)?;
        let shot = shots::at_same_point(start_ns, shot, tempo, draw)?;
        let mut schedule =
            run.schedule.prefix(start_ns + sighting.at_ns, &run.started_ns, tempo.swarm);
        schedule.replayed_seed = Some(run.seed);
        schedule.occupy_until(shot.length_ns());
        let fits = tempo.allows(&shot.faults) && schedule.overlay(shot, tempo.swarm, tempo.spec);
        fits.then_some(schedule)
    }
}

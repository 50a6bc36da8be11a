//! Sets [traps](super#words).
//!
//! Repeating an episode for one aimed fault takes seconds of a run. Many steps follow any crash or
//! election, though, so a fault can wait for one at no cost. The recovery from a trap often springs
//! the next.

use super::episode::Episode;
use super::random::{Tempo, pick};
use super::schedule::Schedule;
use super::shots::{self, Shot};
use aftermath_core::seed::Draw;
use aftermath_systems::protocol::MILLISECOND;

/// A trap waits for one of these parts of the time in which faults may start. It takes the first
/// with which no more nodes can be down than the swarm allows.
const WINDOWS: [u64; 3] = [3, 12, 48];
/// A trap tries so many starts for a window before it takes a shorter one.
const STARTS: usize = 3;

pub struct Trap {
    pub shot: Shot,
    /// Whether the step was seen after the restart of a node.
    follows_restart: bool,
}

impl Trap {
    /// A trap for a step that this episode has shown.
    pub fn new(shot: Shot, episode: &Episode) -> Trap {
        let follows_restart = episode.restarts().contains(&shot.sighting.from_ns);
        Trap { shot, follows_restart }
    }

    /// Sets it from the start or the end of a fault on, and says whether the run has room for it.
    pub fn set(&self, schedule: &mut Schedule, tempo: &Tempo, draw: &mut Draw) -> bool {
        let span = tempo.swarm.span();
        let edges = if self.follows_restart {
            schedule.restarts(tempo.swarm)
        } else {
            schedule.edges(tempo.swarm)
        };
        for part in WINDOWS.into_iter().flat_map(|part| [part; STARTS]) {
            let Some(&from_ns) = pick(draw, &edges) else { return false };
            let until_ns = (from_ns + (span.end - span.start) / part).min(span.end - 1);
            let until_ns = until_ns / MILLISECOND * MILLISECOND;
            let window = [from_ns, until_ns];
            if from_ns < until_ns
                && let Some(trap) =
                    shots::trap(window, &self.shot, self.follows_restart, tempo, draw)
                && tempo.allows(&trap.faults)
                && schedule.overlay(trap, tempo.swarm, tempo.spec)
            {
                return true;
            }
        }
        false
    }
}

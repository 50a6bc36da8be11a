//! The aimed search of a deterministic cluster.
//!
//! It shares its queues with the search of a service, but builds its runs otherwise. Starting a real
//! cluster costs as much as many seconds of its load, so one run must try many faults. A run is
//! therefore a row of *episodes*, with time to recover between them. An episode repeats the faults
//! after which an earlier run has shown a step, and adds a fault at that step. It names the step by
//! role and within a window, so it also works where another node leads.
//!
//! # Words
//!
//! Take a search in which faults may start during 24 s, and a cluster whose nodes rename a file 30 ms
//! after they start.
//!
//! - A *tempo* is what the faults of one run are drawn from: the kinds that it uses, and the length
//!   that sets their scale. Our run draws a twelfth of the 24 s, so its episodes have faults of up to
//!   2 s. One episode crashes `n1` at its start, for 1 s.
//! - An *edge* is a time that is the same in every run of an episode: its start, the start or end of
//!   a fault with a fixed time, or the start of a burst. Our episode has edges at 0 s and 1 s.
//! - A *sighting* is one point at which a run showed a step or a kind of log line, counted from the
//!   last edge. Here it is the rename at 1.03 s: the first by `n1` since the edge at 1 s.
//! - A *shot* is a sighting with a kind of fault to try there, such as a power loss at that rename. A
//!   later run repeats the crash, and the power loss waits for the rename from the edge at 1 s.
//! - A *trap* is a shot that is set without repeating its episode. The power loss waits beside the
//!   random episodes of a run, from one of their restarts on, and springs if the rename comes.
//!
//! # Files
//!
//! | step | file |
//! |---|---|
//! | choose the style of a run, so that each style gets its share of the CPU time | `styles` |
//! | choose the kinds of fault of a run, after runs have broken | `suspects` |
//! | draw random episodes, or the few long faults of a blind swarm | `random` |
//! | silence a node for up to a minute | `silences` |
//! | let nodes leave in turn, so that one of them must pass the data on | `handover` |
//! | list the steps and kinds of log line that each episode of a run has shown | `sightings` |
//! | rate the faults that could start at each, and add one to its episode | `shots` |
//! | let faults wait for steps beside random episodes | `traps` |
//! | repeat a run up to a step that no fault has met | `replays` |
//! | put episodes in a row, within the limits of the swarm | `schedule` |

mod episode;
mod handover;
mod random;
mod replays;
mod schedule;
mod shots;
mod sightings;
mod silences;
mod styles;
mod suspects;
#[cfg(test)]
mod tests;
mod traps;

pub use schedule::Schedule;
pub use sightings::Sightings;

use super::queue::Queues;
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::seed::{Draw, Seed};
use aftermath_scenario::config::Swarm;
use aftermath_systems::protocol::Nanos;
use episode::{DEPTH_MAX, Episode};
use handover::Away;
use random::Tempo;
use replays::{PastRun, Replay};
use shots::Shot;
use sightings::{NTH_MAX, Sighting, StepKind};
use std::collections::{BTreeSet, VecDeque};
use std::mem;
use std::sync::Arc;
use styles::{Accounts, Style};
use suspects::Suspects;
use traps::Trap;

/// The aims of consecutive episodes. One without candidates is skipped.
const CYCLE: [Aim; 12] = {
    use Aim::*;
    [
        Outcome, Ordinary, File, Handover, LogLine, Novelty, File, LogLine, Ordinary, Handover,
        Message, Novelty,
    ]
};
/// The aims of consecutive traps.
const TRAP_CYCLE: [Aim; 7] = {
    use Aim::*;
    [Outcome, File, LogLine, Ordinary, File, LogLine, Message]
};
/// The aims of consecutive replays.
const REPLAY_CYCLE: [Aim; 8] = {
    use Aim::*;
    [Outcome, File, Handover, File, LogLine, Handover, File, Ordinary]
};
/// One of so many runs with traps has only a few kinds of fault, for bugs that no aim expects.
const NARROW: u64 = 2;
/// One of so many runs with long faults is a relay, if the cluster has majorities.
const RELAY: u64 = 3;
/// One of so many others has one long silence instead.
const SILENCE: u64 = 3;
/// An episode is repeated for a step only if that comes within one of so many parts of the time for
/// faults, so that a run has room for several. Later steps are left to replays and traps.
const EPISODE_PARTS: u64 = 4;
/// The same for a handover, which needs two absences before it.
const HANDOVER_PARTS: u64 = 2;
/// An episode gets one variation for each new step that it has shown, but at most so many.
const VARIATIONS_MAX: u64 = 6;
/// The time between episodes follows so many of the latest recoveries.
const RECOVERIES_KEPT: usize = 63;
/// When so many aimed episodes wait for the next run, random ones fill the rest of this one.
const WAITING_MAX: usize = 3;
/// A run is complete when so many episodes, and so many traps, have exceeded a limit of the swarm.
const REJECTIONS_MAX: usize = 50;
const TRAP_REJECTIONS_MAX: usize = 20;

/// Why an episode is tried. Each aim has a queue, so that the hundreds of lines which a server logs
/// cannot crowd out its few changes of files.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Aim {
    /// A step that the cluster also makes without a fault.
    Ordinary,
    /// A change of a file that only follows a fault.
    File,
    /// A kind of log line that only follows a fault.
    LogLine,
    /// A message that only follows a fault.
    Message,
    /// A change of a file after which a power loss can keep a part of what is unsynced.
    Outcome,
    /// A change of a file while other nodes are away.
    Handover,
    /// A variation of an episode that has shown something new.
    Novelty,
}

/// An episode of an earlier run, and what to add to it.
enum Candidate {
    Shot { base: Arc<Episode>, shot: Shot },
    Variation(Arc<Episode>),
}

/// One run of a search.
#[derive(Clone, Debug)]
pub struct PlannedRun {
    pub schedule: Schedule,
    style: Style,
    /// The signatures of earlier broken runs. Another run with one of them need not be repeated.
    pub known_signatures: BTreeSet<String>,
}

/// How far a search has got.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Progress {
    pub runs: u64,
    /// The faults that have started.
    pub faults: u64,
    /// The steps and kinds of log line that were seen.
    pub steps: u64,
    /// Those of them at which a fault has started.
    pub steps_hit: u64,
    /// The number of runs since one has shown a new step.
    pub runs_without_news: u64,
}

/// What the search has learnt from its runs.
pub struct Aimer {
    swarm: Arc<Swarm>,
    spec: Arc<ClusterSpec>,
    queues: Queues<Aim, Candidate>,
    traps: Queues<Aim, Trap>,
    replays: Queues<Aim, Replay>,
    accounts: Accounts,
    suspects: Suspects,
    signatures: BTreeSet<String>,
    /// The aimed episodes that did not fit into the last run. Each fits into an empty one.
    waiting: VecDeque<Episode>,
    /// The classes of the steps that came before the first fault of a run.
    ordinary: BTreeSet<String>,
    seen: BTreeSet<String>,
    hit: BTreeSet<String>,
    /// How long the cluster took to serve all clients again after the latest episodes.
    recoveries_ns: VecDeque<Nanos>,
    planned: u64,
    progress: Progress,
}

impl Aimer {
    pub fn new(swarm: &Swarm, spec: &ClusterSpec) -> Aimer {
        Aimer {
            swarm: Arc::new(swarm.clone()),
            spec: Arc::new(spec.clone()),
            queues: Queues::new(&[], &CYCLE),
            traps: Queues::new(&[], &TRAP_CYCLE),
            replays: Queues::new(&[], &REPLAY_CYCLE),
            accounts: Accounts::default(),
            suspects: Suspects::default(),
            signatures: BTreeSet::new(),
            waiting: VecDeque::new(),
            ordinary: BTreeSet::new(),
            seen: BTreeSet::new(),
            hit: BTreeSet::new(),
            recoveries_ns: VecDeque::new(),
            planned: 0,
            progress: Progress::default(),
        }
    }

    pub fn progress(&self) -> Progress {
        Progress {
            steps: self.seen.len() as u64,
            steps_hit: self.hit.len() as u64,
            ..self.progress
        }
    }

    /// Chooses the faults of the next run.
    ///
    /// # Errors
    /// If one of the swarm's `targets` matches nothing.
    pub fn plan(&mut self, seed: u64) -> Result<PlannedRun, String> {
        let draw = &mut Seed(seed).stream("swarm/aimed");
        let (swarm, spec) = (Arc::clone(&self.swarm), Arc::clone(&self.spec));
        let tempo = &mut Tempo::draw(&swarm, &spec, self.settle_ns(), draw)?;
        self.planned += 1;
        if let Some(schedule) = self.first_silence(tempo, draw) {
            self.accounts.count(Style::Blind);
            let known_signatures = self.signatures.clone();
            return Ok(PlannedRun { schedule, style: Style::Blind, known_signatures });
        }
        tempo.keep_only(|kind| self.suspects.is_kept(kind, draw));
        if self.planned == 1 {
            let actions = tempo.each_action(draw).into_iter();
            self.waiting.extend(actions.filter(|alone| fits(alone, tempo)));
        }
        let style = self.accounts.next();
        let schedule = match style {
            Style::Episodes => self.with_episodes(Schedule::new(&swarm), tempo, draw),
            Style::Traps => self.with_traps(tempo, draw),
            Style::Blind => blind(tempo, draw).unwrap_or_else(|| self.with_traps(tempo, draw)),
            Style::Replay => match self.replay(tempo, draw) {
                Some(start) => self.with_episodes(start, tempo, draw),
                None => self.with_traps(tempo, draw),
            },
        };
        Ok(PlannedRun { schedule, style, known_signatures: self.signatures.clone() })
    }

    /// The runs after the first each try a long silence of another kind, until all kinds have had one.
    fn first_silence(&self, tempo: &Tempo, draw: &mut Draw) -> Option<Schedule> {
        let kind = *silences::kinds(tempo).get((self.planned as usize).checked_sub(2)?)?;
        only(tempo, || silences::draw(tempo, Some(kind), silences::FIRST_NS, draw))
    }

    /// Fills the rest of a schedule with aimed episodes, and with random ones if none is left.
    fn with_episodes(
        &mut self,
        mut schedule: Schedule,
        tempo: &Tempo,
        draw: &mut Draw,
    ) -> Schedule {
        let recovery_ns = self.usual_recovery_ns();
        let mut due = mem::take(&mut self.waiting);
        due.retain(|episode| tempo.allows(&episode.faults));
        let mut rejections = 0;
        while rejections < REJECTIONS_MAX && schedule.has_room(tempo.swarm) {
            let mut aimed = due.pop_front();
            if aimed.is_none() && self.waiting.len() < WAITING_MAX {
                aimed = self.queues.next(draw, |_, candidate, draw| {
                    build(&candidate, tempo, &self.suspects, draw)
                });
            }
            let is_aimed = aimed.is_some();
            let episode = aimed.unwrap_or_else(|| tempo.episode(draw));
            if schedule.append(&episode, tempo.swarm, tempo.spec) {
                schedule.wait(pause_ns(recovery_ns, is_aimed, draw));
            } else if is_aimed {
                self.waiting.push_back(episode);
            } else {
                rejections += 1;
            }
        }
        self.waiting.extend(due);
        schedule
    }

    /// A schedule of random episodes, with traps beside them once steps are known.
    fn with_traps(&mut self, tempo: &mut Tempo, draw: &mut Draw) -> Schedule {
        if draw.below(NARROW) == 0 {
            tempo.narrow(draw);
        }
        let Tempo { swarm, spec, .. } = *tempo;
        let recovery_ns = self.usual_recovery_ns();
        let has_traps = self.traps.aims().next().is_some();
        let mut schedule =
            if has_traps { Schedule::with_room_for_traps(swarm) } else { Schedule::new(swarm) };
        let mut rejections = 0;
        while rejections < REJECTIONS_MAX && schedule.has_room(swarm) {
            if schedule.append(&tempo.episode(draw), swarm, spec) {
                schedule.wait(pause_ns(recovery_ns, false, draw));
            } else {
                rejections += 1;
            }
        }
        if let Some(absence) = tempo.absence(draw) {
            schedule.overlay(absence, swarm, spec);
        }
        let mut rejections = 0;
        while rejections < TRAP_REJECTIONS_MAX && schedule.has_room_for_overlay(swarm) {
            let Some(trap) = self.traps.next(draw, |_, trap, _| Some(trap)) else { break };
            let group = trap.shot.target().group;
            if !self.suspects.is_kept(&group, draw) || !trap.set(&mut schedule, tempo, draw) {
                self.traps.count_miss(&group);
                rejections += 1;
            }
        }
        schedule
    }

    /// The start of an earlier run with a fault at a step where few of its kind have started.
    fn replay(&mut self, tempo: &Tempo, draw: &mut Draw) -> Option<Schedule> {
        let Aimer { replays, suspects, .. } = self;
        let mut build = |_: Aim, replay: Replay, draw: &mut Draw| {
            if !suspects.is_kept(&replay.shot.target().group, draw) {
                return None;
            }
            replay.schedule(tempo, draw)
        };
        let mut schedule = (0..REJECTIONS_MAX).find_map(|_| replays.next(draw, &mut build))?;
        schedule.wait(pause_ns(self.usual_recovery_ns(), true, draw));
        Some(schedule)
    }

    /// Queues what could be tried after the episodes of a run.
    pub fn study(&mut self, seed: u64, planned: &PlannedRun, run: Sightings) {
        let draw = &mut Seed(seed).stream("swarm/study");
        let schedule = &planned.schedule;
        self.accounts.charge(planned.style, run.calls);
        self.signatures.extend(run.signature);
        let injected = schedule.as_injected(&run.started);
        self.suspects.count(&injected, run.is_broken);
        self.count_aims(schedule, &injected);
        let joined = schedule.joined(&run.met_a_recovery);
        let bases = joined.as_injected(&run.started);
        let past = Arc::new(PastRun {
            seed: schedule.replayed_seed.unwrap_or(seed),
            schedule: schedule.clone(),
            started_ns: run.started_ns,
            episode_starts_ns: joined.episodes.iter().map(|(start_ns, _)| *start_ns).collect(),
        });
        self.ordinary.extend(run.ordinary);
        self.recoveries_ns.extend(run.recoveries_ns);
        let surplus = self.recoveries_ns.len().saturating_sub(RECOVERIES_KEPT);
        self.recoveries_ns.drain(..surplus);
        let bases: Vec<Arc<Episode>> = bases.into_iter().map(Arc::new).collect();

        let seen_before = self.seen.len();
        let mut news = vec![0; bases.len()];
        for sighting in run.steps {
            let Some(base) = bases.get(sighting.episode) else { continue };
            if self.seen.insert(sighting.class.clone()) && sighting.has_telling_name {
                news[sighting.episode] += 1;
            }
            if !run.is_broken && sighting.is_distinct {
                self.offer_shots(base, &past, Arc::new(sighting), draw);
            }
        }
        for (number, (base, new)) in bases.iter().zip(&news).enumerate() {
            // The one episode of a blind run fills the whole run.
            let is_blind = planned.style == Style::Blind;
            if run.is_broken || is_blind || !(1..DEPTH_MAX).contains(&base.depth()) {
                continue;
            }
            let variations = VARIATIONS_MAX.min(*new);
            for _ in 0..variations {
                let candidate = Candidate::Variation(Arc::clone(base));
                let group = format!("{seed} {number}");
                self.queues.offer(Aim::Novelty, group, variations, candidate, draw);
            }
        }

        let progress = &mut self.progress;
        progress.runs += 1;
        progress.faults += run.started.iter().filter(|has_started| **has_started).count() as u64;
        let has_news = self.seen.len() > seen_before;
        progress.runs_without_news = if has_news { 0 } else { progress.runs_without_news + 1 };
    }

    /// Lets the aimed faults that did not start come again sooner, and the others later. `injected`
    /// are the parts of the schedule as they have started.
    fn count_aims(&mut self, schedule: &Schedule, injected: &[Episode]) {
        for (planned, injected) in schedule.parts().zip(injected) {
            let Some(target) = &planned.aim else { continue };
            if injected.aim.is_none() {
                self.queues.count_miss(&target.group);
                self.traps.count_miss(&target.group);
                continue;
            }
            self.hit.insert(target.class.clone());
            if schedule.replayed_seed.is_none() {
                // An outcome or a handover keeps its replay. At this point of the step, the fault
                // may have found nothing to tear or to hand over.
                for aim in [Aim::Ordinary, Aim::File, Aim::LogLine] {
                    self.replays.count_turn(aim, &target.group);
                }
            }
        }
    }

    fn offer_shots(
        &mut self,
        base: &Arc<Episode>,
        past: &Arc<PastRun>,
        sighting: Arc<Sighting>,
        draw: &mut Draw,
    ) {
        let aim = match sighting.kind {
            _ if sighting.keeps.is_some() => Aim::Outcome,
            _ if self.ordinary.contains(&sighting.aimed_class()) => Aim::Ordinary,
            StepKind::File => Aim::File,
            StepKind::LogLine => Aim::LogLine,
            StepKind::Send | StepKind::Answer | StepKind::Receipt => Aim::Message,
        };
        // Only a replay finds the one write in a hundred that follows a rename or crosses a page.
        let needs_replay =
            sighting.after_rename.is_some() || (sighting.keeps.is_some() && sighting.nth > NTH_MAX);
        let is_shallow = base.until(sighting.at_ns).depth() < DEPTH_MAX;
        let span = self.swarm.span();
        let away = Away::at(&sighting, base, &self.spec);
        for (shot, weight) in shots::rate(&sighting, away, &self.swarm) {
            let aim = if shot.away.is_some() { Aim::Handover } else { aim };
            let group = shot.target().group;
            // A replay that cannot be made would use up the turn of its aim.
            if REPLAY_CYCLE.contains(&aim) && past.can_be_hit_at(&sighting, &self.swarm) {
                let replay = Replay { run: Arc::clone(past), shot: shot.clone() };
                self.replays.offer(aim, group.clone(), weight, replay, draw);
            }
            if needs_replay {
                continue;
            }
            let parts = if aim == Aim::Handover { HANDOVER_PARTS } else { EPISODE_PARTS };
            if is_shallow && sighting.at_ns <= (span.end - span.start) / parts {
                let candidate = Candidate::Shot { base: Arc::clone(base), shot: shot.clone() };
                self.queues.offer(aim, group.clone(), weight, candidate, draw);
            }
            // A size that a message has had only once will hardly come again by chance.
            if TRAP_CYCLE.contains(&aim) && (sighting.has_telling_name || sighting.nth > 1) {
                self.traps.offer(aim, group, weight, Trap::new(shot, base), draw);
            }
        }
    }

    /// A little more than the slowest of the latest recoveries, but at most a quarter of the time for
    /// faults. A client may need its whole timeout to notice a loss of power.
    fn settle_ns(&self) -> Nanos {
        let span = self.swarm.span();
        let most_ns = (span.end - span.start) / 4;
        let slowest_ns = self.recoveries_ns.iter().copied().max().unwrap_or(most_ns);
        (slowest_ns + most_ns / 8).min(most_ns)
    }

    /// The median of the latest recoveries, within bounds that leave room for several episodes.
    fn usual_recovery_ns(&self) -> Nanos {
        let span = self.swarm.span();
        let span_ns = span.end - span.start;
        let mut recoveries: Vec<Nanos> = self.recoveries_ns.iter().copied().collect();
        recoveries.sort_unstable();
        let median = recoveries.get(recoveries.len() / 2).copied();
        median.unwrap_or(span_ns / 32).clamp(span_ns / 128, span_ns / 8)
    }
}

/// The episode of a candidate. It is `None` if this run does without it, or if it exceeds a limit of
/// the swarm even in a run of its own.
fn build(
    candidate: &Candidate,
    tempo: &Tempo,
    suspects: &Suspects,
    draw: &mut Draw,
) -> Option<Episode> {
    let episode = match candidate {
        Candidate::Shot { base, shot } => shots::add(base, shot, tempo, draw)?,
        Candidate::Variation(base) => tempo.variation(base, draw),
    };
    let is_kept = episode.aim.as_ref().is_none_or(|aim| suspects.is_kept(&aim.group, draw));
    (is_kept && tempo.allows(&episode.faults) && fits(&episode, tempo)).then_some(episode)
}

/// A schedule of a few long faults; `None` if this run has no kind of fault for one.
fn blind(tempo: &Tempo, draw: &mut Draw) -> Option<Schedule> {
    let mut schedule = Schedule::new(tempo.swarm);
    if draw.below(RELAY) == 0
        && schedule.append(&handover::relay(tempo, draw), tempo.swarm, tempo.spec)
    {
        return Some(schedule);
    }
    if draw.below(SILENCE) == 0
        && let Some(schedule) =
            only(tempo, || silences::draw(tempo, None, silences::LATER_NS, draw))
    {
        return Some(schedule);
    }
    only(tempo, || Some(tempo.long_faults(draw)))
}

/// A schedule of the first drawn episode that the limits of the swarm allow.
fn only(tempo: &Tempo, mut draw_episode: impl FnMut() -> Option<Episode>) -> Option<Schedule> {
    let mut schedule = Schedule::new(tempo.swarm);
    let mut episodes = (0..REJECTIONS_MAX).filter_map(|_| draw_episode());
    episodes.any(|it| schedule.append(&it, tempo.swarm, tempo.spec)).then_some(schedule)
}

fn fits(episode: &Episode, tempo: &Tempo) -> bool {
    Schedule::new(tempo.swarm).append(episode, tempo.swarm, tempo.spec)
}

/// Draws the time after an episode. An aimed episode counts on a cluster that has recovered, whereas
/// random ones should also meet a recovery.
fn pause_ns(recovery_ns: Nanos, is_aimed: bool, draw: &mut Draw) -> Nanos {
    let least = if is_aimed { recovery_ns } else { 0 };
    least + draw.below(2 * recovery_ns - least)
}

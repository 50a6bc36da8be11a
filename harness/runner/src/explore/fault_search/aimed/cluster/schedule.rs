//! The episodes of one run, in a row, and the faults that overlay them, within the limits of the swarm.

use super::episode::{DEPTH_MAX, Episode};
use aftermath_core::cluster::{Action, ClusterSpec, OPTIONAL_TARGET_WAIT_NS, STEP_NODE};
use aftermath_core::faults;
use aftermath_core::workload::Burst;
use aftermath_judge::plan::swarm::hosts::{host, most_down_if};
use aftermath_scenario::config::{FaultAt, FaultConfig, Swarm};
use aftermath_scenario::values::Time;
use aftermath_systems::claim::FaultKind;
use aftermath_systems::protocol::{MILLISECOND, Nanos};

/// A run prepares each timed fault a little before it is due. So a fault can change what happens
/// earlier, but not earlier than this.
const PREPARATION_NS: Nanos = 200 * MILLISECOND;

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Schedule {
    /// The seed of the earlier run whose start it repeats, if it does.
    pub replayed_seed: Option<u64>,
    /// The episodes with their starts. The first is the time before any fault, and is empty.
    pub(super) episodes: Vec<(Nanos, Episode)>,
    /// Traps and absences, which last while the episodes go on. They have the times of the run.
    overlays: Vec<Episode>,
    /// The start of the next episode.
    free_from_ns: Nanos,
    /// The most faults that the episodes may have.
    most: usize,
}

impl Schedule {
    pub(super) fn new(swarm: &Swarm) -> Schedule {
        Schedule {
            replayed_seed: None,
            episodes: vec![(0, Episode::default())],
            overlays: Vec::new(),
            free_from_ns: swarm.span().start,
            most: swarm.most as usize,
        }
    }

    /// A schedule whose episodes leave half of the swarm's faults to traps.
    pub(super) fn with_room_for_traps(swarm: &Swarm) -> Schedule {
        let empty = Schedule::new(swarm);
        Schedule { most: empty.most - empty.most / 2, ..empty }
    }

    /// All faults, with the times of the run.
    pub fn faults(&self) -> Vec<FaultConfig> {
        self.whole().faults
    }

    /// All bursts, with the times of the run.
    pub fn bursts(&self) -> Vec<Burst> {
        self.whole().bursts
    }

    /// Whether another episode may start.
    pub(super) fn has_room(&self, swarm: &Swarm) -> bool {
        self.fault_count() < self.most && self.free_from_ns < swarm.span().end
    }

    /// Adds an episode at the end, and says whether the limits of the swarm allow that.
    pub(super) fn append(&mut self, episode: &Episode, swarm: &Swarm, spec: &ClusterSpec) -> bool {
        let start_ns = self.free_from_ns;
        let is_in_time =
            episode.starts().iter().all(|start| start_ns + start.latest_ns < swarm.span().end);
        let count = self.fault_count() + episode.faults.len();
        if episode.faults.is_empty() || !is_in_time || count > self.most {
            return false;
        }
        self.episodes.push((start_ns, episode.clone()));
        if self.has_too_many_down(swarm, spec) {
            self.episodes.pop();
            return false;
        }
        self.free_from_ns += episode.length_ns();
        true
    }

    /// Whether the swarm allows another fault beside those of the episodes.
    pub(super) fn has_room_for_overlay(&self, swarm: &Swarm) -> bool {
        self.fault_count() < swarm.most as usize
    }

    /// Adds faults with the times of the run, and says whether the limits of the swarm allow that.
    pub(super) fn overlay(
        &mut self,
        mut overlay: Episode,
        swarm: &Swarm,
        spec: &ClusterSpec,
    ) -> bool {
        let is_in_time = overlay.starts().iter().all(|start| start.latest_ns < swarm.span().end);
        if !is_in_time || self.fault_count() + overlay.faults.len() > swarm.most as usize {
            return false;
        }
        // A replay moves the overlays to other positions, and they must draw the same there.
        let earlier = self.overlays.iter().flat_map(|earlier| &earlier.faults);
        let first = earlier.filter_map(|fault| fault.draws).max().map_or(0, |last| last + 1);
        for (fault, draws) in overlay.faults.iter_mut().zip(first..) {
            fault.draws = Some(draws);
        }
        self.overlays.push(overlay);
        if self.has_too_many_down(swarm, spec) {
            self.overlays.pop();
            return false;
        }
        true
    }

    /// The part of the schedule that a run with the same seed needs to be the same until a time.
    /// `started_ns` has an entry for each fault.
    pub(super) fn prefix(
        &self,
        at_ns: Nanos,
        started_ns: &[Option<Nanos>],
        swarm: &Swarm,
    ) -> Schedule {
        let until_ns = at_ns + PREPARATION_NS;
        let mut prefix = Schedule { episodes: self.episodes.clone(), ..Schedule::new(swarm) };
        prefix.episodes.retain(|(start_ns, _)| *start_ns <= until_ns);
        if let Some((start_ns, last)) = prefix.episodes.last_mut() {
            last.cut_after(until_ns - *start_ns);
            prefix.free_from_ns = prefix.free_from_ns.max(*start_ns + last.length_ns());
        }
        let mut first: usize = self.episodes.iter().map(|(_, episode)| episode.faults.len()).sum();
        for overlay in &self.overlays {
            let started_ns = started_ns.get(first).copied().flatten();
            first += overlay.faults.len();
            let mut overlay = overlay.clone();
            match (&mut overlay.faults[0].at, started_ns) {
                (FaultAt::Instant(at), _) if at.ns() <= until_ns => {}
                (FaultAt::Step { during: Some([_, end]), .. }, Some(ns)) if ns <= at_ns => {
                    // A trap that has sprung need not wait longer, and so leaves room for others.
                    *end = Time(end.ns().min((ns + 1).next_multiple_of(MILLISECOND)));
                }
                _ => continue,
            }
            prefix.overlays.push(overlay);
        }
        prefix
    }

    /// Lets no further episode start before a time.
    pub(super) fn occupy_until(&mut self, at_ns: Nanos) {
        self.free_from_ns = self.free_from_ns.max(at_ns);
    }

    /// The times at which a timed fault or a burst begins or ends, while faults may start.
    pub(super) fn edges(&self, swarm: &Swarm) -> Vec<Nanos> {
        let mut edges = self.whole().edges();
        edges.retain(|edge_ns| swarm.span().contains(edge_ns));
        edges
    }

    /// Those of these times at which a node starts again.
    pub(super) fn restarts(&self, swarm: &Swarm) -> Vec<Nanos> {
        let mut restarts = self.whole().restarts();
        restarts.retain(|at_ns| swarm.span().contains(at_ns));
        restarts
    }

    /// Leaves time before the next episode, which starts at a whole millisecond.
    pub(super) fn wait(&mut self, pause_ns: Nanos) {
        self.free_from_ns = (self.free_from_ns + pause_ns + 1).next_multiple_of(MILLISECOND);
    }

    /// The same episodes, but each episode that has met the recovery from the one before is a part of
    /// that one. What follows may need both.
    pub(super) fn joined(&self, met_a_recovery: &[bool]) -> Schedule {
        let mut episodes: Vec<(Nanos, Episode)> = Vec::new();
        for (number, (start_ns, episode)) in self.episodes.iter().enumerate() {
            if number > 1
                && met_a_recovery.get(number) == Some(&true)
                && let Some((earlier_ns, earlier)) = episodes.last_mut()
                && earlier.depth() + 1 < DEPTH_MAX
            {
                let later = episode.delayed(start_ns - *earlier_ns);
                earlier.faults.extend(later.faults);
                earlier.bursts.extend(later.bursts);
            } else {
                episodes.push((*start_ns, episode.clone()));
            }
        }
        Schedule { episodes, overlays: Vec::new(), ..*self }
    }

    /// The episodes and then the overlays, without the faults that were left out. `started` has an
    /// entry for each fault.
    pub(super) fn as_injected(&self, mut started: &[bool]) -> Vec<Episode> {
        let mut injected = Vec::new();
        for episode in self.parts() {
            let (own, later) = started.split_at(episode.faults.len().min(started.len()));
            injected.push(episode.with_only(own));
            started = later;
        }
        injected
    }

    pub(super) fn parts(&self) -> impl Iterator<Item = &Episode> {
        self.episodes.iter().map(|(_, episode)| episode).chain(&self.overlays)
    }

    fn fault_count(&self) -> usize {
        self.parts().map(|part| part.faults.len()).sum()
    }

    fn whole(&self) -> Episode {
        let mut whole = Episode::default();
        for (start_ns, episode) in &self.episodes {
            let placed = episode.delayed(*start_ns);
            whole.faults.extend(placed.faults);
            whole.bursts.extend(placed.bursts);
        }
        whole.faults.extend(self.overlays.iter().flat_map(|overlay| overlay.faults.clone()));
        whole
    }

    fn has_too_many_down(&self, swarm: &Swarm, spec: &ClusterSpec) -> bool {
        swarm.at_most_down.is_some_and(|limit| self.most_down(spec) > limit as usize)
    }

    /// The most nodes that can be down at once, whenever the steps come. Faults that hit all nodes
    /// at once do not count.
    fn most_down(&self, spec: &ClusterSpec) -> usize {
        let whole = self.whole();
        let mut outages = Vec::new();
        let mut first_of_chain = 0;
        for (number, (fault, start)) in whole.faults.iter().zip(whole.starts()).enumerate() {
            if !matches!(fault.at, FaultAt::After { .. }) {
                first_of_chain = number;
            }
            if whole.hits_several(number) {
                continue;
            }
            let mut outage = fault.clone();
            if fault.place == host(STEP_NODE) {
                // The faults that follow one step hit one node, whichever that is.
                outage.place = host(&format!("{STEP_NODE} {first_of_chain}"));
            }
            let action = fault.settings.action().and_then(|name| spec.action(name));
            if let Some(action) = action.filter(|action| action.restarts) {
                outage.settings = (faults::of(FaultKind::ProcessCrash).default)();
                outage.for_ns = Some(action.timeout_ns + Action::GRACE_NS);
            }
            // A step comes after the start of its window, and so after a restart at that instant.
            let delay_ns = Nanos::from(start.earliest_ns < start.latest_ns);
            outage.at = FaultAt::Instant(Time(start.earliest_ns + delay_ns));
            outage.for_ns = Some(start.latest_ns - start.earliest_ns + outage.for_ns.unwrap_or(0));
            outages.push(outage);
        }
        most_down_if(&outages, OPTIONAL_TARGET_WAIT_NS).min(spec.nodes().count())
    }
}

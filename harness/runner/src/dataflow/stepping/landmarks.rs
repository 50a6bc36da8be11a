//! The instants of a cycle at which the result of a fault may jump: checkpoints, commits, trims,
//! the close of a window, and heartbeats whose phase is fixed. A reference run shows them.

use aftermath_core::faults::{Effect, LinkEffect};
use aftermath_scenario::config::{FaultAt, FaultConfig, RunConfig};
use aftermath_scenario::sections::SinkKind;
use aftermath_streams::world::run::RunLog;
use aftermath_systems::context::next_on_grid;
use aftermath_systems::plan::OperatorRole;
use aftermath_systems::protocol::{InstanceId, Nanos, NodeId};
use std::ops::Range;

/// Events of a protocol count as one landmark if they lie within this fraction of the cycle. The
/// cut, the save and the completion of a small checkpoint then cost two runs, and not six.
const MERGED_WITHIN: u64 = 100;

/// The most events of one period that are listed in a cycle.
const EVENTS_MAX: usize = 100_000;

/// An event, or a quick series of them, with the instants that enclose it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Landmark {
    pub before: Nanos,
    pub after: Nanos,
}

/// Finds the landmarks of a case within a cycle.
pub(super) struct Landmarks<'a> {
    pub config: &'a RunConfig,
    pub reference: &'a RunLog,
    pub cycle: Range<Nanos>,
}

impl Landmarks<'_> {
    /// The landmarks that concern a fault of these instances, the most important first.
    ///
    /// A cycle may have one close of a window and a thousand checkpoints, or the reverse. The
    /// events of the rarest kind then come first, and of every other kind those nearest to them.
    pub fn of(&self, targets: &[InstanceId]) -> Vec<Landmark> {
        let mut kinds = Vec::new();
        for (period, phase) in self.config.window_closes() {
            kinds.push(self.closes(period, phase));
            kinds.push(self.most_late_events(targets, period, phase));
        }
        kinds.push(self.protocol_events(targets));
        kinds.push(self.fixed_heartbeats());
        kinds.retain(|landmarks| !landmarks.is_empty());
        kinds.sort_by_key(Vec::len);
        let Some(rarest) = kinds.first().cloned() else { return Vec::new() };
        for landmarks in &mut kinds {
            landmarks.sort_by_cached_key(|landmark| distance(*landmark, &rarest));
        }
        let longest = kinds.last().map_or(0, Vec::len);
        let mut in_turns = Vec::new();
        for rank in 0..longest {
            in_turns.extend(kinds.iter().filter_map(|landmarks| landmarks.get(rank)));
        }
        in_turns
    }

    /// The instants at which the targets, their standbys and their coordinator mark a protocol
    /// point, and at which a target or a receiver of its outputs lets its sender trim.
    fn protocol_events(&self, targets: &[InstanceId]) -> Vec<Landmark> {
        let systems = &self.reference.plan.systems;
        let mut instants = Vec::new();
        for (index, node) in self.reference.nodes.iter().enumerate() {
            let id = NodeId(index as u16);
            let is_target = targets.contains(&systems.node(id).instance);
            if is_target || matches!(systems.operator_of(id).role, OperatorRole::Coordinator) {
                let marks = node.log.marks_within(self.cycle.start, self.cycle.end);
                instants.extend(marks.iter().map(|mark| mark.at));
            }
            // A region rolls back to its checkpoint, whatever has been trimmed.
            if systems.region_of(id).is_some() {
                continue;
            }
            for (at, channel, _) in &node.log.trims {
                let channel = systems.channel(*channel);
                let concerns_target = is_target || targets.contains(&channel.from);
                if concerns_target && self.cycle.contains(at) {
                    instants.push(*at);
                }
            }
        }
        instants.sort_unstable();
        let close_enough = (self.cycle.end - self.cycle.start) / MERGED_WITHIN;
        let close_enough = close_enough.min(self.config.cluster.timing.interval.ns() / 20);
        let close_enough = close_enough.max(2 * self.transit_ns());
        let mut landmarks = Vec::new();
        let mut rest = &instants[..];
        while let Some(first) = rest.first() {
            let count = rest.partition_point(|at| at - first <= close_enough);
            landmarks.push(self.around(*first, rest[count - 1]));
            rest = &rest[count..];
        }
        landmarks
    }

    /// The ends of the windows of one period. A window is over when its results have reached the
    /// sink, which may be a watermark later. A transactional sink shows them only with a commit.
    fn closes(&self, period: Nanos, phase: Nanos) -> Vec<Landmark> {
        let deliveries = &self.reference.deliveries;
        let commits = self.config.has_sink(SinkKind::Transactional);
        let mut landmarks = Vec::new();
        for end in self.grid(period, phase) {
            let count = deliveries.partition_point(|delivery| delivery.at < end + period / 2);
            let last_result = deliveries[..count].last().filter(|_| !commits);
            landmarks.push(self.around(end, last_result.map_or(end, |last| last.at.max(end))));
        }
        // Results that come long after such an end have a landmark of their own. They are those of
        // a late watermark, or of a window that its first tuple opens.
        for pair in deliveries.windows(2).filter(|_| !commits) {
            let at = pair[1].at;
            let is_after_pause = at - pair[0].at > period / 2;
            let is_late = (at + period - phase % period) % period > period / 20;
            if is_after_pause && is_late && self.cycle.contains(&at) {
                landmarks.push(self.around(at.saturating_sub(2 * self.transit_ns()), at));
            }
        }
        landmarks.sort_by_key(|landmark| landmark.before);
        landmarks
    }

    /// The starts at which a fault of a source makes the most events late. A redelivery then ends
    /// with a window, and an outage ends just after the watermark has closed one.
    fn most_late_events(
        &self,
        targets: &[InstanceId],
        period: Nanos,
        phase: Nanos,
    ) -> Vec<Landmark> {
        let source = &self.config.cluster.source;
        let mut faults = self.config.faults.iter();
        let stepped = faults.find(|fault| matches!(fault.at, FaultAt::Stepped { .. }));
        let Some(FaultConfig { settings, for_ns: Some(length), .. }) = stepped else {
            return Vec::new();
        };
        let hits_source = targets.iter().any(|it| self.reference.plan.systems.is_source(*it));
        let (end, margin) = match settings.effect() {
            Effect::Link(LinkEffect::Again { first_fails_millionths: 1.., .. }) => (phase, 0),
            _ if hits_source && source.idle_timeout.ns() > 0 => {
                (phase + source.max_disorder.ns(), source.watermark_every.ns())
            }
            _ => return Vec::new(),
        };
        let starts = self.grid(period, (end + period - length % period) % period);
        starts.map(|at| self.around(at, at + margin)).collect()
    }

    /// The heartbeats, if the scenario fixes their phase. Otherwise each step chooses that phase.
    fn fixed_heartbeats(&self) -> Vec<Landmark> {
        let timing = &self.config.cluster.timing;
        let Some(phase) = timing.phases.heartbeat else { return Vec::new() };
        self.grid(timing.heartbeat.ns(), phase.ns()).map(|at| self.around(at, at)).collect()
    }

    /// The instants `phase + k * period` from the start of the cycle to its end.
    fn grid(&self, period: Nanos, phase: Nanos) -> impl Iterator<Item = Nanos> {
        let first = next_on_grid(self.cycle.start.saturating_sub(1), period, phase);
        (first..=self.cycle.end).step_by(period as usize).take(EVENTS_MAX)
    }

    /// A lost machine loses its messages in flight, so an event is over only when they have arrived.
    fn around(&self, first: Nanos, last: Nanos) -> Landmark {
        let before = first.saturating_sub(self.reference.plan.tick_ns).max(self.cycle.start);
        Landmark { before, after: (last + self.transit_ns()).min(self.cycle.end) }
    }

    fn transit_ns(&self) -> Nanos {
        transit_ns(self.config)
    }
}

/// The time after which a message has surely crossed an ordinary link, ns.
pub(super) fn transit_ns(config: &RunConfig) -> Nanos {
    let network = &config.cluster.network;
    network.latency.ns() + network.jitter.ns() + network.tick.ns()
}

/// The time from a landmark to the nearest of others, which are in the order of time.
fn distance(landmark: Landmark, others: &[Landmark]) -> Nanos {
    let next = others.partition_point(|other| other.before < landmark.before);
    let neighbours = &others[next.saturating_sub(1)..others.len().min(next + 1)];
    neighbours.iter().map(|other| other.before.abs_diff(landmark.before)).min().unwrap_or(0)
}

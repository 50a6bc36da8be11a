//! Openings: starts of a schedule that single faults rarely add up to. Each step draws one fault
//! and names the step after it. The rest of the schedule is drawn as usual.

use super::{Aim, AimedFault, Reached};
use aftermath_core::seed::Seed;
use aftermath_judge::plan::swarm::GRAIN;
use aftermath_scenario::config::{FaultConfig, FaultPlace, LinkEnd};
use aftermath_systems::claim::FaultKind;
use aftermath_systems::plan::ChannelPlan;
use aftermath_systems::protocol::{Nanos, NodeId};
use std::ops::Range;

/// Each opening begins one of so many schedules.
const OPENINGS: u64 = 8;

/// The next step of an opening.
#[derive(Clone, Copy)]
pub(super) enum Opening {
    /// A spare is lost, so the other faults meet a system without redundancy.
    LostSpare,

    /// A sender is cut off from one of its receivers, and then lost with what it could not send.
    /// Its receivers then disagree about what it has sent.
    PartialSend,
    LostSender(NodeId),

    /// A source is killed, and then one of its readers, which is down when the source returns or
    /// fails while it catches up. Last, the reader's leader is killed.
    LostSource,
    LostReader(NodeId),

    /// Messages of an instance are redelivered, and its leader is killed twice. So messages of
    /// the first recovery may arrive during and after the second.
    OldMessages,
    FirstOfTwoKills(NodeId),

    /// One input of an instance is late by more than an interval, and a save is refused meanwhile.
    /// The next checkpoint then overtakes the aborted one. Last, the receiver is killed.
    SlowBranch,
    RefusedSave {
        sender: NodeId,
        receiver: NodeId,
    },

    /// The leader of this machine's instance is killed soon after the previous fault has ended.
    KillAfter(NodeId),
}

impl Opening {
    pub(super) fn of_seed(seed: Seed) -> Option<Opening> {
        use Opening::*;
        let first = [LostSpare, PartialSend, LostSource, OldMessages, SlowBranch];
        first.get(seed.stream("swarm/spare").below(OPENINGS) as usize).copied()
    }
}

impl Aim<'_> {
    /// The fault of the opening's next step. `None`: the opening is over, or does not fit the
    /// dataflow. `last`: the latest fault.
    pub(super) fn open(
        &mut self,
        last: Option<&AimedFault>,
        reached: &[Reached],
    ) -> Option<FaultConfig> {
        let (fault, next) = match self.opening.take()? {
            Opening::LostSpare => (self.lost_spare()?, None),
            Opening::PartialSend => self.cut_off_receiver()?,
            Opening::LostSender(sender) => (self.lost_sender(sender, last?)?, None),
            Opening::LostSource => self.lost_source()?,
            Opening::LostReader(reader) => {
                (self.lost_reader(reader, last?)?, Some(Opening::KillAfter(reader)))
            }
            Opening::OldMessages => self.old_messages()?,
            Opening::FirstOfTwoKills(node) => {
                let begun = last?.lasted.start;
                let place = self.places.leader(node)?;
                let kill = self.brief_kill(place, begun..begun + self.recovery_ns)?;
                (kill, Some(Opening::KillAfter(node)))
            }
            Opening::SlowBranch => self.slow_branch()?,
            Opening::RefusedSave { sender, receiver } => {
                (self.refused_save(sender, last?)?, Some(Opening::KillAfter(receiver)))
            }
            Opening::KillAfter(node) => (self.kill_after(node, last?, reached)?, None),
        };
        self.opening = next;
        Some(fault)
    }

    /// Kills a spare near the start of the stream, until after its end.
    fn lost_spare(&mut self) -> Option<FaultConfig> {
        let instances = self.plan.systems.instances.iter();
        let spares = Vec::from_iter(instances.filter_map(|it| it.replicas.get(1).copied()));
        let spare = self.pick(&spares)?;
        let kind = self.kill()?;
        let start = self.within(self.very_early());
        let for_ns = self.outlasting(start.instant).map(|ns| ns.next_multiple_of(GRAIN));
        let place = FaultPlace::nodes(vec![self.places.target(spare, true)]);
        Some(FaultConfig { for_ns, ..self.placed(kind, place, start, true) })
    }

    /// Cuts the link from the first leader of a channel's sender to one replica of its receiver.
    fn cut_off_receiver(&mut self) -> Option<(FaultConfig, Option<Opening>)> {
        let kind = self.allowed(FaultKind::Partition)?;
        let (sender, receiver) = self.ends(|_| true)?;
        let from = self.places.machine(sender);
        let to = self.places.machine(receiver);
        let start = self.within(self.early());
        let fault = self.placed(kind, FaultPlace::OneWay { from, to }, start, false);
        let fault = FaultConfig { settings: (kind.default)(), ..fault };
        Some((fault, Some(Opening::LostSender(sender))))
    }

    fn lost_sender(&mut self, sender: NodeId, cut: &AimedFault) -> Option<FaultConfig> {
        let kind = self.allowed(FaultKind::MachineLoss)?;
        let place = self.places.leader(sender)?;
        let start = self.within(self.in_span(cut.lasted.clone())?);
        Some(self.placed(kind, place, start, false))
    }

    fn lost_source(&mut self) -> Option<(FaultConfig, Option<Opening>)> {
        let systems = &self.plan.systems;
        let (source, reader) = self.ends(|channel| systems.is_source(channel.from))?;
        let kill = self.brief_kill(self.places.leader(source)?, self.early())?;
        Some((kill, Some(Opening::LostReader(reader))))
    }

    fn lost_reader(&mut self, reader: NodeId, source: &AimedFault) -> Option<FaultConfig> {
        self.places.leader(reader)?;
        let place = FaultPlace::nodes(vec![self.places.target(reader, true)]);
        let Range { start, end } = source.lasted.clone();
        let detection = self.detection_ns();
        self.brief_kill(place, end.saturating_sub(detection).max(start)..end + detection / 4)
    }

    fn old_messages(&mut self) -> Option<(FaultConfig, Option<Opening>)> {
        let kind = self.allowed(FaultKind::Redelivery)?;
        let systems = &self.plan.systems;
        let instances = systems.instances.iter().filter(|it| it.replicas.len() > 1);
        let node = self.pick(&Vec::from_iter(instances.map(|it| it.replicas[0])))?;
        let other = self.pick(&self.plan.contacts(node))?;
        // All replicas, so that the messages of successors are among them.
        let between =
            [node, other].map(|end| LinkEnd { replica: None, ..self.places.machine(end) });
        let start = self.within(self.very_early());
        let for_ns = Some(self.rounded(3 * self.recovery_ns));
        let fault = self.placed(kind, FaultPlace::BothWays { between }, start, false);
        // Short delays meet the replay of a recovery, and long ones the next recovery.
        let long = 3 * self.recovery_ns;
        let delay = self.pick(&[self.detection_ns() / 4, long, long])?;
        let settings = fault.settings.clone().delaying_all(self.rounded(delay));
        Some((FaultConfig { settings, for_ns, ..fault }, Some(Opening::FirstOfTwoKills(node))))
    }

    fn slow_branch(&mut self) -> Option<(FaultConfig, Option<Opening>)> {
        let systems = &self.plan.systems;
        let kind = self.allowed(FaultKind::SlowLink)?;
        self.allowed(FaultKind::StorageRefuse)?;
        let places = &self.places;
        let is_branch = |channel: &ChannelPlan| {
            systems.instance(channel.to).inputs.len() > 1
                && places.saves(systems.instance(channel.from).replicas[0])
        };
        let branches = Vec::from_iter(systems.channels.iter().filter(|it| is_branch(it)));
        let branch = self.pick(&branches)?;
        let [sender, receiver] =
            [branch.from, branch.to].map(|it| systems.instance(it).replicas[0]);
        let from = self.places.machine(sender);
        let to = self.places.machine(receiver);
        let start = self.within(self.very_early());
        let fault = self.placed(kind, FaultPlace::OneWay { from, to }, start, false);
        // The abort follows the refusal, and the next checkpoint begins up to an interval later.
        let overtaken = self.checkpoint_ns();
        let delay = overtaken + self.draw.below(overtaken / 2);
        let settings = fault.settings.clone().delaying_all(self.rounded(delay));
        let for_ns = Some(self.rounded(2 * systems.settings.interval));
        let next = Opening::RefusedSave { sender, receiver };
        Some((FaultConfig { settings, for_ns, ..fault }, Some(next)))
    }

    /// Refuses the saves of one interval, from the start of the slow link.
    fn refused_save(&mut self, sender: NodeId, slow: &AimedFault) -> Option<FaultConfig> {
        let kind = self.allowed(FaultKind::StorageRefuse)?;
        let place = self.places.leader(sender)?;
        let start = self.at_instant(slow.lasted.start)?;
        let for_ns = Some(self.rounded(self.plan.systems.settings.interval));
        let fault = self.placed(kind, place, start, false);
        Some(FaultConfig { settings: (kind.default)(), for_ns, ..fault })
    }

    fn kill_after(
        &mut self,
        node: NodeId,
        fault: &AimedFault,
        reached: &[Reached],
    ) -> Option<FaultConfig> {
        let kind = self.kill()?;
        let place = self.places.leader(node)?;
        let end = fault.lasted.end;
        let time =
            self.in_span(end..end.saturating_add(self.recovery_ns + self.checkpoint_ns()))?;
        let point = if self.one_in(2) { None } else { self.at_point(reached, time.clone()) };
        let start = point.unwrap_or_else(|| self.within(time));
        Some(self.placed(kind, place, start, false))
    }

    /// A kill that lasts long enough to be detected, and leaves time for further faults.
    fn brief_kill(&mut self, place: FaultPlace, time: Range<Nanos>) -> Option<FaultConfig> {
        let kind = self.kill()?;
        let start = self.within(self.in_span(time)?);
        let length = self.detection_ns() + self.draw.below(self.detection_ns());
        let for_ns = Some(self.rounded(length));
        Some(FaultConfig { for_ns, ..self.placed(kind, place, start, false) })
    }

    /// The first leader of the sender of one of these channels, and any replica of its receiver.
    pub(super) fn ends(
        &mut self,
        suits: impl Fn(&ChannelPlan) -> bool,
    ) -> Option<(NodeId, NodeId)> {
        let systems = &self.plan.systems;
        let channel = self.pick(&Vec::from_iter(systems.channels.iter().filter(|it| suits(it))))?;
        let receiver = self.pick(&systems.instance(channel.to).replicas)?;
        Some((systems.instance(channel.from).replicas[0], receiver))
    }

    /// An interval and a save.
    fn checkpoint_ns(&self) -> Nanos {
        self.plan.systems.settings.interval + self.plan.storage.latency.ns()
    }

    pub(super) fn very_early(&self) -> Range<Nanos> {
        let Range { start, end } = self.swarm.span();
        start..start + (end - start).div_ceil(8)
    }

    /// The part of this time in which faults may begin, if there is one.
    pub(super) fn in_span(&self, time: Range<Nanos>) -> Option<Range<Nanos>> {
        let span = self.swarm.span();
        Some(time.start.max(span.start)..time.end.min(span.end)).filter(|it| !it.is_empty())
    }
}

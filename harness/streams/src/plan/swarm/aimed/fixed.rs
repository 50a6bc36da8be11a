//! Whole schedules that drawn faults seldom add up to. Only their places and times are drawn.

use super::Aim;
use aftermath_scenario::config::{FaultConfig, FaultPlace, LinkEnd};
use aftermath_systems::claim::FaultKind;

/// Each schedule is tried by one of so many seeds.
const SEEDS: u64 = 8;

impl Aim<'_> {
    /// Draws the seed's fixed schedule. `None`: it has none, or the swarm or the dataflow rules it
    /// out.
    pub fn fixed_schedule(&mut self) -> Option<Vec<FaultConfig>> {
        let faults = match self.draw.below(SEEDS) {
            0 => self.overtaken_replay()?,
            1 => self.lagging_standby()?,
            _ => return None,
        };
        (faults.len() <= self.swarm.most as usize).then_some(faults)
    }

    /// A reader of a source restarts, and asks for its inputs again. Lost messages stall that replay,
    /// while copies from before the crash keep arriving. A reader that accepts such a copy skips the
    /// inputs before it.
    fn overtaken_replay(&mut self) -> Option<Vec<FaultConfig>> {
        let redelivery = self.allowed(FaultKind::Redelivery)?;
        let crash = self.allowed(FaultKind::ProcessCrash)?;
        let loss = self.allowed(FaultKind::MessageLoss)?;
        let systems = &self.plan.systems;
        let (source, reader) = self.ends(|channel| systems.is_source(channel.from))?;
        let leader = self.places.leader(reader)?;
        let link = FaultPlace::OneWay {
            from: self.places.machine(source),
            to: LinkEnd { replica: None, ..self.places.machine(reader) },
        };

        let recovery_ns = self.rounded(self.recovery_ns);
        let copies_start = self.within(self.very_early());
        let copies_ns = copies_start.instant..copies_start.instant + recovery_ns;
        let crash_start = self.within(self.in_span(copies_ns)?);
        let loss_start = self.at_instant(crash_start.instant)?;

        let copies = self.placed(redelivery, link.clone(), copies_start, false);
        let copies = FaultConfig {
            settings: copies.settings.clone().delaying_all(recovery_ns),
            for_ns: Some(2 * recovery_ns),
            ..copies
        };
        // No spare takes over after so short a crash, and the copies are addressed to this machine.
        let restart = FaultConfig {
            for_ns: Some(self.rounded(self.detection_ns() / 4)),
            ..self.placed(crash, leader, crash_start, false)
        };
        let stall =
            FaultConfig { for_ns: Some(recovery_ns), ..self.placed(loss, link, loss_start, false) };
        Some(vec![copies, restart, stall])
    }

    /// A standby gets no inputs from a sender while its primary acknowledges them. Then that sender
    /// is lost, and its successor must still have what the standby lacks.
    fn lagging_standby(&mut self) -> Option<Vec<FaultConfig>> {
        let partition = self.allowed(FaultKind::Partition)?;
        let machine_loss = self.allowed(FaultKind::MachineLoss)?;
        let systems = &self.plan.systems;
        let pairs = systems.channels.iter().filter_map(|channel| {
            let senders = &systems.instance(channel.from).replicas;
            let standby = *systems.instance(channel.to).replicas.get(1)?;
            (senders.len() > 1).then(|| (senders[0], standby))
        });
        let (sender, standby) = self.pick(&Vec::from_iter(pairs))?;
        let leader = self.places.leader(sender)?;
        let link = FaultPlace::OneWay {
            from: self.places.machine(sender),
            to: self.places.machine(standby),
        };

        let lag_ns = self.rounded(self.recovery_ns + systems.settings.interval);
        let cut_start = self.within(self.very_early());
        let loss_start = self.at_instant(cut_start.instant + lag_ns)?;

        let cut = FaultConfig {
            settings: (partition.default)(),
            for_ns: Some(self.rounded(lag_ns + self.detection_ns())),
            ..self.placed(partition, link, cut_start, false)
        };
        Some(vec![cut, self.placed(machine_loss, leader, loss_start, false)])
    }
}

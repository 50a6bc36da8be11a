//! A whole schedule that drawn faults seldom add up to: old copies of inputs overtake their replay.
//!
//! A reader of a source restarts, and asks for its inputs again. Lost messages stall that replay,
//! while copies from before the crash keep arriving. A reader that accepts such a copy skips the
//! inputs before it.

use super::Aim;
use aftermath_scenario::config::{FaultConfig, FaultPlace, LinkEnd};
use aftermath_systems::claim::FaultKind;

/// One of so many seeds has this schedule.
const SEEDS: u64 = 8;

/// The number of its faults.
const FAULTS: u32 = 3;

impl Aim<'_> {
    /// Draws the schedule. `None`: this seed has none, or the swarm or the dataflow rules it out.
    pub fn overtaken_replay(&mut self) -> Option<Vec<FaultConfig>> {
        if self.swarm.most < FAULTS || !self.one_in(SEEDS) {
            return None;
        }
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
}

//! The faults of the storage device, and the count of their effects.

use super::types::fail;
use aftermath_core::faults::StorageEffect;
use aftermath_core::seed::Draw;
use std::collections::BTreeMap;
use std::io::Result;
use std::time::Duration;

pub(super) struct Device {
    /// The active faults, with their numbers.
    faults: Vec<(usize, StorageEffect)>,
    /// How often each fault had each effect.
    effects: BTreeMap<(usize, &'static str), u64>,
    draw: Draw,
    /// Whether an fsync was skipped since the last power loss.
    pub has_skipped: bool,
}

impl Device {
    pub fn new(draw: Draw) -> Device {
        Device { faults: Vec::new(), effects: BTreeMap::new(), draw, has_skipped: false }
    }

    pub fn begin(&mut self, fault: usize, effect: StorageEffect) {
        self.faults.push((fault, effect));
    }

    pub fn end(&mut self, fault: usize) {
        self.faults.retain(|(number, _)| *number != fault);
    }

    pub fn take_effects(&mut self, fault: usize) -> Vec<(&'static str, u64)> {
        let mut taken = Vec::new();
        self.effects.retain(|(number, effect), times| {
            if *number == fault {
                taken.push((*effect, *times));
            }
            *number != fault
        });
        taken
    }

    pub fn count(&mut self, fault: usize, effect: &'static str, times: u64) {
        if times > 0 {
            *self.effects.entry((fault, effect)).or_default() += times;
        }
    }

    /// The active `storage-tear` fault.
    pub fn tear(&self) -> Option<usize> {
        let tear = self.faults.iter().find(|(_, effect)| *effect == StorageEffect::Tear);
        tear.map(|(fault, _)| *fault)
    }

    /// Lets a change or an fsync pass, unless `storage-refuse` rejects it with `ENOSPC`.
    pub fn admit(&mut self) -> Result<()> {
        for &(fault, effect) in &self.faults {
            if let StorageEffect::Refuse { millionths } = effect
                && self.draw.below(1_000_000) < millionths.into()
            {
                self.count(fault, "writes failed", 1);
                return fail(libc::ENOSPC);
            }
        }
        Ok(())
    }

    /// Starts an fsync. Returns its extra delay, and whether the device only pretends to do it.
    pub fn sync(&mut self) -> Result<(Duration, bool)> {
        self.admit()?;
        let (mut delay, mut is_skipped) = (Duration::ZERO, false);
        for (fault, effect) in self.faults.clone() {
            match effect {
                StorageEffect::Slow { by_ns } => {
                    delay += Duration::from_nanos(by_ns);
                    self.count(fault, "fsyncs delayed", 1);
                }
                StorageEffect::Lose { millionths }
                    if self.draw.below(1_000_000) < millionths.into() =>
                {
                    is_skipped = true;
                    self.count(fault, "fsyncs acknowledged and skipped", 1);
                }
                _ => {}
            }
        }
        self.has_skipped |= is_skipped;
        Ok((delay, is_skipped))
    }
}

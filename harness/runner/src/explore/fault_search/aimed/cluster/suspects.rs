//! Keeps one bug from hiding the others.
//!
//! A run has most kinds of fault. If one kind alone breaks the server, every run ends in that bug.
//! So after a broken run each of its kinds is sometimes left out, until enough runs with it
//! have not broken. The same goes for each fault that the run had at a step.

use super::episode::Episode;
use aftermath_core::seed::Draw;
use std::collections::{BTreeMap, BTreeSet};

/// A kind stays in at least one of so many runs.
const KEPT_MIN: u64 = 8;

/// For each kind of fault and each group of aimed faults, what has become of the runs that had it.
#[derive(Default)]
pub struct Suspects(BTreeMap<String, Runs>);

#[derive(Clone, Copy, Default)]
struct Runs {
    broken: u64,
    others: u64,
}

impl Suspects {
    /// Counts a run with the faults that have started in it.
    pub fn count(&mut self, injected: &[Episode], is_broken: bool) {
        let mut names: BTreeSet<&str> = BTreeSet::new();
        for episode in injected {
            names.extend(episode.faults.iter().map(|fault| fault.settings.entry().name));
            names.extend(episode.aim.as_ref().map(|aim| aim.group.as_str()));
        }
        for name in names {
            let runs = self.0.entry(name.to_string()).or_default();
            runs.broken += u64::from(is_broken);
            runs.others += u64::from(!is_broken);
        }
    }

    /// Draws whether the next run may have a kind or a group. It may as often as runs with it did
    /// not break.
    pub fn is_kept(&self, name: &str, draw: &mut Draw) -> bool {
        let Runs { broken, others } = self.0.get(name).copied().unwrap_or_default();
        broken == 0 || draw.below(broken + others + 1) >= broken || draw.below(KEPT_MIN) == 0
    }
}

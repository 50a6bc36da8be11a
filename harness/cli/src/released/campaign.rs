//! The campaign API of release ab02119, as an adapter over [`aftermath_runner::explore::campaign`].

pub use aftermath_runner::explore::campaign::Outcome;

use aftermath_core::Registry;
use aftermath_record::record::Record;
use aftermath_runner::explore::campaign;
use aftermath_scenario::config::{Scenario, Worlds};
use std::ops::Range;

/// The same fields as [`campaign::Campaign`].
#[deprecated(note = "use `aftermath::Scenario`")]
pub struct Campaign<'a> {
    pub scenarios: &'a [Scenario],
    pub seeds: Option<Range<u64>>,
    pub strategies: Vec<String>,
    pub jobs: usize,
    pub worlds: Option<Worlds>,
}

#[allow(deprecated)]
impl Campaign<'_> {
    /// Runs all cases and calls `done` after each run. The registry is ignored: a scenario keeps
    /// the one that it was loaded with.
    pub fn run(&self, _registry: &Registry, done: &(dyn Fn(&Record) + Sync)) -> Outcome {
        for scenario in self.scenarios {
            eprint!("{}", scenario.warning_lines());
        }
        let campaign = campaign::Campaign {
            scenarios: self.scenarios,
            seeds: self.seeds.clone(),
            strategies: self.strategies.clone(),
            jobs: self.jobs,
            worlds: self.worlds,
        };
        campaign.run(done)
    }
}

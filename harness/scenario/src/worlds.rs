//! In which worlds runs are run.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Worlds {
    #[default]
    Events,
    Turmoil,
    // In both, and they must agree exactly.
    Both,
    // In the event world, and some seeds in both: see `of_seed`.
    Sample,
}

impl Worlds {
    /// Names in scenarios, on the command line and in records.
    pub const ALL: &[(&'static str, Worlds)] = &[
        ("events", Worlds::Events),
        ("turmoil", Worlds::Turmoil),
        ("both", Worlds::Both),
        ("sample", Worlds::Sample),
    ];

    /// [`Worlds::Sample`] cross-checks the seeds that are multiples of this number.
    pub const SAMPLE_EVERY: u64 = 20;

    /// The worlds in which this seed runs; never [`Worlds::Sample`]. They depend on the seed alone,
    /// so shards and replays agree with the whole campaign.
    pub fn of_seed(self, seed: u64) -> Worlds {
        match self {
            Worlds::Sample if seed.is_multiple_of(Worlds::SAMPLE_EVERY) => Worlds::Both,
            Worlds::Sample => Worlds::Events,
            other => other,
        }
    }

    pub fn name(self) -> &'static str {
        let found = Worlds::ALL.iter().find(|(_, worlds)| *worlds == self);
        found.map_or("", |(name, _)| name)
    }
}

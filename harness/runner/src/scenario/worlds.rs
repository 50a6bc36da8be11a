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
}

impl Worlds {
    /// Names in scenarios, on the command line and in records.
    pub const ALL: &[(&'static str, Worlds)] =
        &[("events", Worlds::Events), ("turmoil", Worlds::Turmoil), ("both", Worlds::Both)];

    pub fn name(self) -> &'static str {
        let found = Worlds::ALL.iter().find(|(_, worlds)| *worlds == self);
        found.map_or("", |(name, _)| name)
    }
}

//! What a run of a sweep shows.

use serde::{Deserialize, Serialize};

/// The visible results of a failure, from harmless to bad.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Seen {
    /// The outputs equal those of the reference run.
    Nothing,
    Duplicated,
    Lost,
    /// A value or a final state is wrong.
    Wrong,
    /// The stream did not drain.
    Stuck,
}

impl Seen {
    pub const ALL: [Seen; 5] =
        [Seen::Nothing, Seen::Duplicated, Seen::Lost, Seen::Wrong, Seen::Stuck];

    pub fn name(self) -> &'static str {
        match self {
            Seen::Nothing => "held",
            Seen::Duplicated => "duplicated",
            Seen::Lost => "lost",
            Seen::Wrong => "wrong",
            Seen::Stuck => "stuck",
        }
    }
}
